import java.util.Map;
import java.util.UUID;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.params.SetParams;

class Exercise {
    static final RedisClient client = connectRedis("REDIS");
    static final Database database = new Database("POSTGRES");
    static String token = "";
    static final String compareAndDelete =
        "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

    static Map<String, ?> acquire(String key, long ttl) throws Exception {
        token = UUID.randomUUID().toString();
        while (client.set(key, token, new SetParams().nx().px(ttl)) == null) Thread.sleep(50);
        return Map.of("token", token);
    }

    static boolean write(String key, String value) throws Exception {
        return database.update("UPDATE orders SET status = ? WHERE id = ?", value, key) == 1;
    }

    static boolean release(String key) {
        return client.eval(compareAndDelete, 1, key, token).equals(1L);
    }

    public static void main(String[] args) {
        serve(Exercise::write);
    }

    //use redis postgres lock
}
