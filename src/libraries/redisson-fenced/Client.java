import java.sql.DriverManager;
import java.util.Scanner;
import org.json.JSONObject;
import org.redisson.Redisson;
import org.redisson.config.Config;

/** The RFencedLock of Redisson with its watchdog, and a store that compares its tokens, as a client of a lab. */
public final class Client {
    public static void main(String[] args) throws Exception {
        var config = new Config();
        // The lease of the lab's scenes. It is 30 s unless it is said.
        config.setLockWatchdogTimeout(1000);
        config.useSingleServer().setAddress(System.getenv("REDIS_URL")).setConnectionMinimumIdleSize(1);
        var redisson = Redisson.create(config);
        var write = DriverManager.getConnection(System.getenv("POSTGRES_JDBC_URL"))
            .prepareStatement("UPDATE orders SET status = ?, fence = ? WHERE id = ? AND fence <= ?");

        long fence = 0;
        for (var lines = new Scanner(System.in); lines.hasNextLine();) {
            var asked = new JSONObject(lines.nextLine());
            var answer = new JSONObject().put("id", asked.getInt("id"));
            var lock = redisson.getFencedLock(asked.optString("key", "none"));
            try {
                switch (asked.getString("op")) {
                    case "acquire" -> answer.put("fence", fence = lock.lockAndGetToken());
                    case "write" -> {
                        write.setString(1, asked.getString("value"));
                        write.setLong(2, fence);
                        write.setString(3, asked.getString("key"));
                        write.setLong(4, fence);
                        answer.put("ok", write.executeUpdate() == 1);
                    }
                    case "release" -> lock.unlock();
                    default -> lock.isLocked();
                }
            } catch (IllegalMonitorStateException notItsOwn) {
                answer.put("ok", false);
            } catch (Exception error) {
                answer.put("error", error.toString());
            }
            System.out.println(answer);
        }
        redisson.shutdown();
    }
}
