package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.serve;
import static exercise.Lab.triedTwice;

import exercise.Lab.Database;
import java.util.Map;
import java.util.UUID;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.params.SetParams;

class Exercise {
    static final String COMPARE_AND_DELETE = """
        if redis.call('get', KEYS[1]) == ARGV[1] then
          return redis.call('del', KEYS[1])
        end
        return 0""";

    static final RedisClient client = connectRedis("REDIS");
    static final Database database = new Database("POSTGRES");
    static long fence;
    static String token = "";

    static Map<String, ?> acquire(String key, long ttl) throws Exception {
        while (true) {
            token = UUID.randomUUID().toString();
            // Read the fencing token, acquire the lock, then increment the token with compare-and-set.
            // The update matches no row if another client incremented the token in between.
            // zh-cn 先读隔离令牌，再加锁，最后用 CAS 把令牌加一。
            // zh-cn 如果其间有别的客户端加过，这条 UPDATE 就匹配不到任何行。
            long seen = database.query("SELECT fence FROM orders WHERE id = ?", key).get(0).getLong("fence");
            try {
                if (client.set(key, token, new SetParams().nx().px(ttl)) != null) {
                    // hint 3
                    var compareAndSet = "UPDATE orders SET fence = ? WHERE id = ? AND fence = ?";
                    int rows = database.update(compareAndSet, seen + 1, key, seen);
                    // end hint 3
                    if (rows == 1) {
                        fence = seen + 1;
                        return Map.of("token", token, "fence", fence);
                    }
                    release(key);
                }
            } catch (JedisException error) {
                // Commands fail during a failover. A later attempt connects to the new primary.
                // zh-cn 主从切换期间命令会失败，之后的尝试会连上新的主库。
                System.err.println("Retrying after " + error);
            }
            Thread.sleep(50);
        }
    }

    // The store accepts the write only if it has not issued a newer token.
    // zh-cn 存储没有发放过更新的令牌，才接受这次写入。
    static boolean write(String key, String value) throws Exception {
        var fenced = "UPDATE orders SET status = ? WHERE id = ? AND fence = ?";
        return database.update(fenced, value, key, fence) == 1;
    }

    // The pooled connection may still lead to the old primary. The script is safe to run twice.
    // zh-cn 连接池里的连接可能还指向旧主库。这段脚本执行两次也是安全的。
    static boolean release(String key) {
        return triedTwice(() -> client.eval(COMPARE_AND_DELETE, 1, key, token)).equals(1L);
    }

    public static void main(String[] args) {
        serve(Exercise::write);
    }
}
