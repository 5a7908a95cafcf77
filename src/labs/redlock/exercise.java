import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.params.SetParams;

class Exercise {
    static final List<RedisClient> masters = Stream.of(1, 2, 3, 4, 5).map(n -> connectRedis("REDIS_" + n)).toList();
    static final List<RedisClient> granted = new ArrayList<>();
    static String token = "";
    static final String compareAndDelete =
        "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

    static Map<String, ?> acquire(String key, long ttl) throws Exception {
        token = UUID.randomUUID().toString();
        while (true) {
            granted.clear();
            int failed = 0;
            for (var master : masters) {
                try {
                    if (triedTwice(() -> master.set(key, token, new SetParams().nx().px(ttl))) != null) granted.add(master);
                } catch (JedisConnectionException error) {
                    failed++;
                }
            }
            if (granted.size() >= 3) return Map.of("token", token);
            if (failed >= 3) return Map.of("refused", failed + " of 5 masters do not answer");
            release(key);
            Thread.sleep(30 + (long) (Math.random() * 40));
        }
    }

    static boolean release(String key) {
        for (var master : granted) {
            try {
                master.eval(compareAndDelete, 1, key, token);
            } catch (JedisConnectionException error) {
                System.err.println(error);
            }
        }
        return true;
    }

    public static void main(String[] args) {
        serve(null);
    }

    //use again redis lock
}
