package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.lost;
import static exercise.Lab.serve;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import exercise.Lab.Database;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisException;

class Exercise {
    static final String TAKE = """
        local holder = redis.call('get', KEYS[1])
        if holder and holder ~= ARGV[1] then return 0 end
        redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2])
        return redis.call('incr', KEYS[2])""";
    static final String SET_LEASE = """
        if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
        return redis.call('pexpire', KEYS[1], ARGV[2])""";

    static final RedisClient redis = connectRedis("REDIS");
    static final Database database = new Database("POSTGRES");
    static String token = "";
    static long fence;
    static ScheduledExecutorService timers;

    static boolean setLease(String key, String owner, long ttl) {
        return redis.eval(SET_LEASE, 1, key, owner, String.valueOf(ttl)).equals(1L);
    }

    static ScheduledExecutorService keepAlive(String key, String owner, long ttl, long since) {
        var pool = Executors.newScheduledThreadPool(2);
        var deadline = new AtomicLong(since + MILLISECONDS.toNanos(ttl));
        pool.scheduleAtFixedRate(() -> {
            long sent = System.nanoTime();
            try {
                deadline.set(setLease(key, owner, ttl) ? sent + MILLISECONDS.toNanos(ttl) : sent);
            } catch (JedisException error) {
                System.err.println(error);
            }
        }, ttl / 3, ttl / 3, MILLISECONDS);
        pool.scheduleAtFixedRate(() -> check(pool, deadline), ttl / 10, ttl / 10, MILLISECONDS);
        return pool;
    }

    static synchronized void check(ScheduledExecutorService pool, AtomicLong deadline) {
        if (!pool.isShutdown() && System.nanoTime() - deadline.get() >= 0) {
            lost();
        }
    }

    static Map<String, ?> acquire(String key, long ttl) throws InterruptedException {
        token = UUID.randomUUID().toString();
        while (true) {
            long sent = System.nanoTime();
            try {
                fence = (Long) redis.eval(TAKE, 2, key, key + ":fence", token, String.valueOf(ttl));
                if (fence > 0) {
                    timers = keepAlive(key, token, ttl, sent);
                    return Map.of("token", token, "fence", fence);
                }
            } catch (JedisException error) {
                System.err.println(error);
            }
            Thread.sleep(50);
        }
    }

    static boolean write(String key, String value) throws Exception {
        var save = "UPDATE orders SET status = ?, fence = ? WHERE id = ? AND fence <= ?";
        return database.update(save, value, fence, key, fence) == 1;
    }

    static synchronized boolean release(String key) {
        timers.shutdown();
        return setLease(key, token, 0);
    }

    public static void main(String[] args) {
        serve(Exercise::write);
    }
}
