import java.util.Map;
import java.util.UUID;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisConnectionException;

class Exercise {
    static final RedisClient client = connectRedis("REDIS");
    static final Database database = new Database("POSTGRES");
    static long fence = 0;
    static String token = "";
    static final String compareAndDelete =
        "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
    static final String takeAndCount =
        "if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return redis.call('incr', KEYS[2]) end return 0";

    static Map<String, ?> acquire(String key, long ttl) throws Exception {
        for (token = UUID.randomUUID().toString();; Thread.sleep(50)) {
            try {
                fence = (Long) client.eval(takeAndCount, 2, key, "fence:" + key, token, String.valueOf(ttl));
                if (fence > 0) return Map.of("token", token, "fence", fence);
            } catch (JedisConnectionException error) {
                // The connection breaks when the primary dies: try again, it will lead to the new one.
                //zh-cn 主库宕机时连接会断：再试一次，它会指向新的主库。
            }
        }
    }

    static boolean write(String key, String value) throws Exception {
        var fenced = "UPDATE orders SET status = ?, fence = ? WHERE id = ? AND fence <= ?";
        return database.update(fenced, value, fence, key, fence) == 1;
    }

    static boolean release(String key) {
        return triedTwice(() -> client.eval(compareAndDelete, 1, key, token)).equals(1L);
    }

    public static void main(String[] args) {
        serve(Exercise::write);
    }

    //use again redis postgres lock
}
