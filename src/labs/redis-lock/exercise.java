// Write a lock on one Redis that holds when its holder is slow, dies, or loses a reply.
//
//   acquire  waits until the key is yours. A lease of `ttl` ms goes with it.
//   release  gives up your own lock, and never another's. It tells whether it was still yours.
//
// The lab brings Jedis along. A command throws JedisConnectionException when the network fails.
//zh-cn 在一台 Redis 上写一把锁：持有者变慢、宕机，或者回复丢了，它都要守得住。
//zh-cn
//zh-cn   acquire  一直等到 key 归你。锁带着 `ttl` 毫秒的租约。
//zh-cn   release  只释放自己的锁，绝不碰别人的。返回锁当时还是不是你的。
//zh-cn
//zh-cn Jedis 由实验提供。网络出错时，命令会抛出 JedisConnectionException。
import java.net.URI;
import java.util.Scanner;
import org.json.JSONObject;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.params.SetParams;

class Lock {
    static final String name = System.getenv("CLIENT_NAME");
    static final RedisClient client = RedisClient.create(URI.create(System.getenv("REDIS_URL")));

    static void acquire(String key, long ttl) throws InterruptedException {
        while (true) {
            try {
                if (client.set(key, name, new SetParams().nx().px(ttl)) != null) return;
            } catch (JedisConnectionException error) {
                // The network failed: try again.
                //zh-cn 网络出错：再试一次。
            }
            Thread.sleep(50);
        }
    }

    static boolean release(String key) {
        return client.del(key) == 1;
    }

    // The lab asks in lines of JSON, and waits for one with the same id.
    //zh-cn 实验每次发来一行 JSON，等你回一行 id 相同的 JSON。
    public static void main(String[] args) throws InterruptedException {
        for (var lines = new Scanner(System.in); lines.hasNextLine();) {
            var asked = new JSONObject(lines.nextLine());
            var answer = new JSONObject().put("id", asked.getInt("id"));
            try {
                switch (asked.getString("op")) {
                    case "acquire" -> acquire(asked.getString("key"), asked.getLong("ttl"));
                    case "release" -> answer.put("ok", release(asked.getString("key")));
                    default -> client.ping();
                }
            } catch (RuntimeException error) {
                if (!asked.getString("op").equals("init")) answer.put("error", error.toString());
            }
            System.out.println(answer);
        }
    }
}
