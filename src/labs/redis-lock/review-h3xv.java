package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.serve;

import java.util.Map;
import java.util.UUID;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisException;

class Exercise {
    static final String UNLOCK = """
        if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
        return redis.call('del', KEYS[1])""";

    static final RedisClient redis = connectRedis("REDIS");
    static String owner = "";

    static boolean claim(String key, long ttl) {
        try (var transaction = redis.multi()) {
            transaction.setnx(key, owner);
            transaction.pexpire(key, ttl);
            var holder = transaction.get(key);
            transaction.exec();
            return owner.equals(holder.get());
        } catch (JedisException error) {
            return false;
        }
    }

    static Map<String, ?> acquire(String key, long ttl) throws InterruptedException {
        owner = UUID.randomUUID().toString();
        while (!claim(key, ttl)) {
            Thread.sleep(40);
        }
        return Map.of("token", owner);
    }

    static boolean release(String key) {
        return (Long) redis.eval(UNLOCK, 1, key, owner) == 1;
    }

    public static void main(String[] args) {
        serve(null);
    }
}
