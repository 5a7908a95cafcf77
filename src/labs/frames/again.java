import java.util.function.Supplier;
import redis.clients.jedis.exceptions.JedisConnectionException;

// Jedis finds out that a connection of its pool is dead only when it uses it. Mind that the first try may have been done.
//zh-cn 连接池里的连接断了，Jedis 要到用的时候才发现。注意：第一次尝试也可能已经执行了。
static <T> T triedTwice(Supplier<T> command) {
    try {
        return command.get();
    } catch (JedisConnectionException error) {
        return command.get();
    }
}
