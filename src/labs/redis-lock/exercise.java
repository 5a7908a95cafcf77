import java.util.Map;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.params.SetParams;

class Exercise {
    static final RedisClient client = connectRedis("REDIS");
    static final String name = System.getenv("CLIENT_NAME");

    static Map<String, ?> acquire(String key, long ttl) throws Exception {
        while (true) {
            try {
                if (client.set(key, name, new SetParams().nx().px(ttl)) != null) return Map.of();
            } catch (JedisException error) {
                // Retry after a network error.
                //zh-cn 网络出错，重试。
            }
            Thread.sleep(50);
        }
    }

    static boolean release(String key) {
        return client.del(key) == 1;
    }

    public static void main(String[] args) {
        serve(null);
    }

    //use redis lock
}
