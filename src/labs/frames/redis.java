import java.net.URI;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisConnectionException;

// The lab brings Jedis along. A command throws JedisConnectionException when the network fails.
//zh-cn Jedis 由实验提供。网络出错时，命令会抛出 JedisConnectionException。
static RedisClient connectRedis(String name) {
    var client = RedisClient.create(URI.create(System.getenv(name + "_URL")));
    try {
        client.ping();
    } catch (JedisConnectionException error) {
        System.err.println(error);
    }
    return client;
}
