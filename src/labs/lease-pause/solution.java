package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.lost;
import static exercise.Lab.serve;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import exercise.Lab.Database;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisException;

class Exercise {
    // Acquires the lock and increments the counter atomically, so a later holder always gets a higher fencing token.
    // zh-cn 加锁和计数器加一是一个原子操作，所以后来的持有者总是拿到更大的隔离令牌。
    static final String ACQUIRE_AND_INCREMENT = """
        if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
          return redis.call('incr', KEYS[2])
        end
        return 0""";
    static final String COMPARE_AND_EXTEND = """
        if redis.call('get', KEYS[1]) == ARGV[1] then
          return redis.call('pexpire', KEYS[1], ARGV[2])
        end
        return 0""";
    static final String COMPARE_AND_DELETE = """
        if redis.call('get', KEYS[1]) == ARGV[1] then
          return redis.call('del', KEYS[1])
        end
        return 0""";

    static final RedisClient client = connectRedis("REDIS");
    static final Database database = new Database("POSTGRES");
    static String token = "";
    static long fence;
    static Watchdog watchdog;

    static Map<String, ?> acquire(String key, long ttl) throws InterruptedException {
        token = UUID.randomUUID().toString();
        while (true) {
            long sent = System.nanoTime();
            // hint 2
            fence = (Long) client.eval(ACQUIRE_AND_INCREMENT, 2, key, "fence:" + key, token, String.valueOf(ttl));
            // end hint 2
            if (fence > 0) {
                watchdog = new Watchdog(key, token, ttl, sent);
                watchdog.start();
                return Map.of("token", token, "fence", fence, "valid", watchdog.remainingMillis());
            }
            Thread.sleep(ThreadLocalRandom.current().nextLong(25, 50));
        }
    }

    // Checks and writes atomically. The store rejects a token lower than the stored token.
    // zh-cn 检查和写入是一个原子操作。令牌比已保存的小，存储就拒绝写入。
    static boolean write(String key, String value) throws Exception {
        // hint 2
        var fenced = "UPDATE orders SET status = ?, fence = ? WHERE id = ? AND fence <= ?";
        int rows = database.update(fenced, value, fence, key, fence);
        // end hint 2
        return rows == 1;
    }

    static boolean release(String key) {
        watchdog.stop();
        return client.eval(COMPARE_AND_DELETE, 1, key, token).equals(1L);
    }

    // Renews one lease every ttl / 3. Calls lost() if Redis rejects a renewal, or if none succeeds in time.
    // zh-cn 每隔 ttl / 3 续期一次。Redis 拒绝续期，或者租约到期前没有一次续期成功，就调用 lost()。
    static final class Watchdog {
        // A renewal can block for longer than the lease, so the expiry check needs a second thread.
        // zh-cn 续期请求阻塞的时间可能超过租约，所以到期检查需要另一个线程。
        private final ScheduledExecutorService timers = Executors.newScheduledThreadPool(2);
        private final String key;
        private final String owner;
        private final long ttl;
        private volatile long leaseStart;

        Watchdog(String key, String owner, long ttl, long leaseStart) {
            this.key = key;
            this.owner = owner;
            this.ttl = ttl;
            this.leaseStart = leaseStart;
        }

        synchronized void start() {
            timers.scheduleAtFixedRate(this::renew, ttl / 3, ttl / 3, MILLISECONDS);
            timers.scheduleAtFixedRate(this::checkExpiry, ttl / 10, ttl / 10, MILLISECONDS);
        }

        synchronized void stop() {
            timers.shutdown();
        }

        long remainingMillis() {
            return ttl - NANOSECONDS.toMillis(System.nanoTime() - leaseStart);
        }

        private void renew() {
            long sent = System.nanoTime();
            try {
                if (client.eval(COMPARE_AND_EXTEND, 1, key, owner, String.valueOf(ttl)).equals(1L)) {
                    leaseStart = sent;
                } else {
                    markLost();
                }
            } catch (JedisException error) {
                // An uncaught exception would cancel all later renewals.
                // zh-cn 异常如果不捕获，之后的续期都会被取消。
                System.err.println("renew: " + error);
            }
        }

        private void checkExpiry() {
            if (remainingMillis() <= 0) {
                markLost();
            }
        }

        // A renewal that ends after release must not stop the work under the next lock.
        // zh-cn 释放之后才结束的续期，不能打断下一次持锁期间的业务。
        private synchronized void markLost() {
            if (!timers.isShutdown()) {
                stop();
                lost();
            }
        }
    }

    public static void main(String[] args) {
        serve(Exercise::write);
    }
}
