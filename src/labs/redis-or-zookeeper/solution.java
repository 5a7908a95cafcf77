package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.serve;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisException;

class Exercise {
    // A token has the form 'client:number:ttl', so a script can find a waiter's channel and lease.
    // A waiter that is no longer subscribed is skipped. If it crashes later, its lease simply expires.
    // zh-cn token 的格式是 'client:number:ttl'，脚本据此得知等待者的频道和租约。
    // zh-cn 不再订阅的等待者会被跳过。如果它在此之后才宕机，等它的租约到期即可。
    static final String HELPERS = """
        local function wake(token)
          return redis.call('publish', 'wake:' .. string.match(token, '^[^:]+'), '') > 0
        end
        local function grantToFirst()
          local first = redis.call('lpop', KEYS[2])
          if not first then return redis.call('del', KEYS[1]) end
          if first ~= ARGV[1] and not wake(first) then return grantToFirst() end
          redis.call('set', KEYS[1], first, 'PX', string.match(first, '%d+$'))
        end
        """;
    // Acquires the lock or joins the queue. A free lock is always granted to the first waiter.
    // Returns [held, remaining lease in ms]. `held` is 1 if the caller holds the lock, and 0 if not.
    // zh-cn 加锁或者排队。锁空闲时，总是交给第一个等待者。
    // zh-cn 返回 [held, 租约剩余的毫秒数]。调用方持有锁时 `held` 为 1，否则为 0。
    static final String TRY_ACQUIRE = HELPERS + """
        if redis.call('get', KEYS[1]) ~= ARGV[1] then
          if not redis.call('lpos', KEYS[2], ARGV[1]) then redis.call('rpush', KEYS[2], ARGV[1]) end
          if redis.call('exists', KEYS[1]) == 0 then grantToFirst() end
        end
        local mine = redis.call('get', KEYS[1]) == ARGV[1] and 1 or 0
        return {mine, redis.call('pttl', KEYS[1])}""";
    // Hands the lock to the first waiter. The others sleep until the old lease ends, so they are
    // woken too if the new lease ends sooner.
    // zh-cn 把锁移交给第一个等待者。其他等待者会一直等到旧租约结束，
    // zh-cn 所以如果新租约结束得更早，也要唤醒它们。
    static final String HAND_OVER = HELPERS + """
        if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
        local left = redis.call('pttl', KEYS[1])
        grantToFirst()
        if redis.call('pttl', KEYS[1]) < left then
          for _, waiter in ipairs(redis.call('lrange', KEYS[2], 0, -1)) do wake(waiter) end
        end
        return 1""";
    // Every token starts with this ID, so all of this client's notifications use one channel.
    // zh-cn 每个 token 都以这个 ID 开头，所以发给本客户端的通知都走同一个频道。
    static final String CLIENT_ID = UUID.randomUUID().toString();

    static final RedisClient client = connectRedis("REDIS");
    static final Semaphore wakeups = new Semaphore(0);
    static long acquisitions;
    static String token = "";

    static Map<String, ?> acquire(String key, long ttl) throws InterruptedException {
        token = CLIENT_ID + ":" + ++acquisitions + ":" + ttl;
        while (true) {
            // Discard old notifications before the request, so that a new one cannot be discarded with them.
            // zh-cn 在发出请求之前清掉旧的通知，新的通知就不会被一起清掉。
            wakeups.drainPermits();
            long sent = System.nanoTime();
            try {
                var reply = (List<?>) client.eval(TRY_ACQUIRE, 2, key, queueOf(key), token);
                long left = (Long) reply.get(1);
                if (reply.get(0).equals(1L)) {
                    return Map.of("token", token, "valid", left - NANOSECONDS.toMillis(System.nanoTime() - sent));
                }
                // Wait for a notification, but only until the current lease expires, because the holder may crash.
                // zh-cn 等待通知，但最多等到当前租约到期，因为持有者可能宕机。
                wakeups.tryAcquire(Math.max(left, 0) + 5, MILLISECONDS);
            } catch (JedisException error) {
                // The script is safe to repeat, because it recognizes our token in the key and in the queue.
                // zh-cn 脚本能认出 key 和队列里自己的 token，所以重复执行是安全的。
                Thread.sleep(ThreadLocalRandom.current().nextLong(25, 50));
            }
        }
    }

    static boolean release(String key) {
        return client.eval(HAND_OVER, 2, key, queueOf(key), token).equals(1L);
    }

    static String queueOf(String key) {
        return "{" + key + "}:queue";
    }

    // Receives notifications until the connection breaks.
    // zh-cn 持续接收通知，直到连接断开。
    static void listen() {
        var subscriber = new JedisPubSub() {
            // Messages published while we were not subscribed are lost, so check the lock again.
            // zh-cn 未订阅期间发布的消息已经丢失，所以要重新检查一次锁。
            @Override
            public void onSubscribe(String channel, int subscriptions) {
                wakeups.release();
            }

            @Override
            public void onMessage(String channel, String message) {
                wakeups.release();
            }
        };
        try {
            client.subscribe(subscriber, "wake:" + CLIENT_ID);
        } catch (JedisException error) {
            System.err.println("Subscribing again after " + error);
        }
    }

    public static void main(String[] args) throws InterruptedException {
        // Jedis does not restore a subscription, so call listen() again whenever it returns.
        // zh-cn Jedis 不会自动恢复订阅，所以 listen() 每次返回后都要再调用。
        var daemon = Executors.newSingleThreadScheduledExecutor(task -> {
            var thread = new Thread(task, "subscriber");
            thread.setDaemon(true);
            return thread;
        });
        daemon.scheduleWithFixedDelay(Exercise::listen, 0, 50, MILLISECONDS);
        // Wait for the subscription before requesting any lock, or we could miss the notification.
        // zh-cn 订阅成功之后再加锁，否则可能错过通知。
        wakeups.acquire();
        serve(null);
    }
}
