import java.util.Scanner;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.client.RedisException;
import org.redisson.config.Config;

/** The RLock of Redisson, as a client of a lab. */
public final class Client {
    public static void main(String[] args) {
        var config = new Config();
        // 24 connections unless it is said: a process has one lock here.
        config.useSingleServer().setAddress(System.getenv("REDIS_URL")).setConnectionMinimumIdleSize(1);
        var redisson = Redisson.create(config);

        for (var lines = new Scanner(System.in); lines.hasNextLine();) {
            var asked = lines.nextLine();
            var answer = switch (field(asked, "op")) {
                case "acquire" -> acquire(redisson.getLock(field(asked, "key")), Long.parseLong(field(asked, "ttl")));
                case "release" -> release(redisson.getLock(field(asked, "key")));
                default -> "\"ok\":true";
            };
            System.out.println("{\"id\":" + field(asked, "id") + "," + answer + "}");
        }
        redisson.shutdown();
    }

    private static String acquire(RLock lock, long ttl) {
        while (true) {
            try {
                lock.lock(ttl, TimeUnit.MILLISECONDS);
                return "\"ok\":true";
            } catch (RedisException error) {
                // It has given up: it is asked once more.
                System.err.println(error);
            }
        }
    }

    private static String release(RLock lock) {
        try {
            lock.unlock();
            return "\"ok\":true";
        } catch (IllegalMonitorStateException notItsOwn) {
            return "\"ok\":false";
        } catch (RedisException error) {
            return "\"error\":\"" + error.getClass().getSimpleName() + "\"";
        }
    }

    /** A field of a line of JSON that has only numbers and plain text in it. */
    private static String field(String json, String name) {
        var found = Pattern.compile("\"" + name + "\":\"?([^\",}]+)").matcher(json);
        return found.find() ? found.group(1) : "";
    }
}
