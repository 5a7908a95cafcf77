package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.serve;

import java.util.Map;
import java.util.UUID;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisException;

class Exercise {
    static final String ENTER = """
        local holder = redis.call('get', KEYS[1])
        if holder and holder ~= ARGV[1] then
          return math.max(1, redis.call('pttl', KEYS[1]))
        end
        redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2])
        return 0""";
    static final String LEAVE = """
        if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
        return redis.call('del', KEYS[1])""";

    static final RedisClient redis = connectRedis("REDIS");
    static String ticket = "";

    static Map<String, ?> acquire(String key, long ttl) throws InterruptedException {
        ticket = UUID.randomUUID().toString();
        while (true) {
            long wait;
            try {
                wait = (Long) redis.eval(ENTER, 1, key, ticket, String.valueOf(ttl));
            } catch (JedisException error) {
                wait = 50;
            }
            if (wait == 0) {
                return Map.of("token", ticket);
            }
            Thread.sleep(Math.min(wait, 100));
        }
    }

    static boolean release(String key) {
        return (Long) redis.eval(LEAVE, 1, key, ticket) == 1;
    }

    public static void main(String[] args) {
        serve(null);
    }
}
