package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.serve;

import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisException;

class Exercise {
    static final String TAKE = """
        local holder = redis.call('get', KEYS[1])
        if holder and holder ~= ARGV[1] then return 0 end
        redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2])
        return 1""";
    static final long DRIFT_MS = 20;

    static final RedisClient redis = connectRedis("REDIS");
    static long expiresAt;

    static Map<String, ?> acquire(String key, long ttl) throws InterruptedException {
        var token = UUID.randomUUID().toString();
        while (true) {
            long requestedAt = System.nanoTime();
            try {
                if ((Long) redis.eval(TAKE, 1, key, token, String.valueOf(ttl)) == 1) {
                    expiresAt = requestedAt + Duration.ofMillis(ttl - DRIFT_MS).toNanos();
                    return Map.of("token", token);
                }
            } catch (JedisException error) {
                System.err.println(error);
            }
            Thread.sleep(40);
        }
    }

    static boolean release(String key) {
        if (System.nanoTime() - expiresAt >= 0) {
            return false;
        }
        return redis.del(key) == 1;
    }

    public static void main(String[] args) {
        serve(null);
    }
}
