package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.serve;

import java.util.Map;
import java.util.UUID;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisException;

class Exercise {
    static final String CLAIM = """
        if redis.call('setnx', KEYS[1], ARGV[1]) == 1 then
          redis.call('pexpire', KEYS[1], ARGV[2])
        end
        return redis.call('get', KEYS[1])""";
    static final String EXPIRE = """
        if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
        return redis.call('pexpire', KEYS[1], 0)""";

    static final RedisClient redis = connectRedis("REDIS");
    static String id = "";

    static Map<String, ?> acquire(String key, long ttl) throws InterruptedException {
        id = System.getenv("CLIENT_NAME") + ":" + UUID.randomUUID();
        while (true) {
            try {
                if (id.equals(redis.eval(CLAIM, 1, key, id, String.valueOf(ttl)))) {
                    return Map.of("token", id);
                }
            } catch (JedisException error) {
                System.err.println(error);
            }
            Thread.sleep(35);
        }
    }

    static boolean release(String key) {
        return (Long) redis.eval(EXPIRE, 1, key, id) == 1;
    }

    public static void main(String[] args) {
        serve(null);
    }
}
