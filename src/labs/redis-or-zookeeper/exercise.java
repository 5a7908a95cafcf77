import java.util.Map;
import java.util.UUID;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.params.SetParams;

class Exercise {
    static final RedisClient client = connectRedis("REDIS");
    static String token = "";
    static final String compareAndDelete =
        "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

    static Map<String, ?> acquire(String key, long ttl) throws Exception {
        token = UUID.randomUUID().toString();
        while (client.set(key, token, new SetParams().nx().px(ttl)) == null) Thread.sleep(100);
        return Map.of("token", token);
    }

    static boolean release(String key) {
        return client.eval(compareAndDelete, 1, key, token).equals(1L);
    }

    public static void main(String[] args) {
        serve(null);
    }

    //use redis lock
}
