import java.util.Map;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.params.SetParams;

class Exercise {
    static final RedisClient client = connectRedis("REDIS");
    static final String name = System.getenv("CLIENT_NAME");

    static Map<String, ?> acquire(String key, long ttl) throws Exception {
        while (client.set(key, name, new SetParams().nx().px(ttl)) == null) Thread.sleep(50);
        return Map.of();
    }

    static boolean release(String key) {
        return client.del(key) == 1;
    }

    public static void main(String[] args) {
        serve(null);
    }

    //use redis lock
}
