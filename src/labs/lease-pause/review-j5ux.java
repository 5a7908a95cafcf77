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
import redis.clients.jedis.params.SetParams;

class Exercise {
    static final String EXTEND = """
        if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
        return redis.call('pexpire', KEYS[1], ARGV[2])""";
    static final String UNLOCK = """
        if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
        return redis.call('del', KEYS[1])""";

    static final RedisClient redis = connectRedis("REDIS");
    static final Database database = new Database("POSTGRES");
    static String owner = "";
    static long epoch;
    static ScheduledExecutorService heartbeat;

    static void startHeartbeat(String key, String id, long ttl, long requestedAt) {
        var pool = Executors.newScheduledThreadPool(2);
        var expiresAt = new AtomicLong(requestedAt + MILLISECONDS.toNanos(ttl));
        pool.scheduleAtFixedRate(() -> {
            long now = System.nanoTime();
            try {
                boolean extended = redis.eval(EXTEND, 1, key, id, String.valueOf(ttl)).equals(1L);
                expiresAt.set(extended ? now + MILLISECONDS.toNanos(ttl) : now);
            } catch (JedisException error) {
                System.err.println(error);
            }
        }, ttl / 4, ttl / 4, MILLISECONDS);
        pool.scheduleAtFixedRate(() -> watch(pool, expiresAt), ttl / 8, ttl / 8, MILLISECONDS);
        heartbeat = pool;
    }

    static synchronized void watch(ScheduledExecutorService pool, AtomicLong expiresAt) {
        if (!pool.isShutdown() && System.nanoTime() - expiresAt.get() >= 0) {
            lost();
        }
    }

    static Map<String, ?> acquire(String key, long ttl) throws InterruptedException {
        owner = UUID.randomUUID().toString();
        while (true) {
            long requestedAt = System.nanoTime();
            if (redis.set(key, owner, new SetParams().nx().px(ttl)) != null) {
                epoch = redis.incr(key + ":epoch");
                startHeartbeat(key, owner, ttl, requestedAt);
                return Map.of("token", owner, "fence", epoch);
            }
            Thread.sleep(40);
        }
    }

    static boolean write(String key, String value) throws Exception {
        var store = "UPDATE orders SET status = ?, fence = ? WHERE id = ? AND fence <= ?";
        return database.update(store, value, epoch, key, epoch) == 1;
    }

    static synchronized boolean release(String key) {
        heartbeat.shutdown();
        return redis.eval(UNLOCK, 1, key, owner).equals(1L);
    }

    public static void main(String[] args) {
        serve(Exercise::write);
    }
}
