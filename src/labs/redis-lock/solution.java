package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.serve;

import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.params.SetParams;

class Exercise {
    // Deletes the key only if it still contains our token. Redis runs the script atomically.
    // zh-cn 只有 key 里仍是自己的 token 才删除。Redis 会原子地执行脚本。
    static final String COMPARE_AND_DELETE = """
        if redis.call('get', KEYS[1]) == ARGV[1] then
          return redis.call('del', KEYS[1])
        end
        return 0""";

    static final RedisClient client = connectRedis("REDIS");
    static String token = "";

    static Map<String, ?> acquire(String key, long ttl) throws InterruptedException {
        // The token is random and unique, so a key that contains it must be our lock.
        // zh-cn token 随机且唯一，所以 key 里是它，就说明锁是自己的。
        // hint 2
        token = UUID.randomUUID().toString();
        // end hint 2
        var firstFailedAttempt = OptionalLong.empty();
        while (true) {
            long sent = System.nanoTime();
            try {
                // hint 2
                boolean granted = client.set(key, token, new SetParams().nx().px(ttl)) != null;
                // end hint 2
                if (granted) {
                    return lease(sent, ttl);
                }
                // If the key contains our token, an earlier SET succeeded but its response was lost.
                // zh-cn key 里是自己的 token，说明之前的 SET 已经成功，只是响应丢了。
                if (firstFailedAttempt.isPresent() && token.equals(client.get(key))) {
                    return lease(firstFailedAttempt.getAsLong(), ttl);
                }
            } catch (JedisException error) {
                firstFailedAttempt = OptionalLong.of(firstFailedAttempt.orElse(sent));
            }
            Thread.sleep(ThreadLocalRandom.current().nextLong(25, 50));
        }
    }

    // Measures the lease from the request, because it starts before the response arrives.
    // zh-cn 租约在响应到达之前就已开始，所以从发出请求时算起。
    static Map<String, ?> lease(long sent, long ttl) {
        long elapsed = Duration.ofNanos(System.nanoTime() - sent).toMillis();
        return Map.of("token", token, "valid", ttl - elapsed);
    }

    static boolean release(String key) {
        // hint 2
        long deleted = (Long) client.eval(COMPARE_AND_DELETE, 1, key, token);
        // end hint 2
        return deleted == 1;
    }

    public static void main(String[] args) {
        serve(null);
    }
}
