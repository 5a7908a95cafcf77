import java.util.Scanner;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.json.JSONObject;

/** The InterProcessMutex of Curator, as a client of a lab. */
public final class Client {
    public static void main(String[] args) throws Exception {
        var hosts = System.getenv("ZOOKEEPER_HOSTS");
        int session = Integer.parseInt(System.getenv("ZOOKEEPER_SESSION_TIMEOUT"));
        // ZooKeeper's client waits a second each time that it is through with its list. An ensemble has three.
        var curator = CuratorFrameworkFactory.newClient(
            String.join(",", hosts, hosts, hosts), session, session, new RetryForever(50));
        // As its manual asks: at SUSPENDED the lock is in doubt, and the work stops.
        curator.getConnectionStateListenable().addListener((client, state) -> {
            if (!state.isConnected()) System.out.println("{\"lost\":true}");
        });
        curator.start();
        curator.blockUntilConnected();

        InterProcessMutex mutex = null;
        for (var lines = new Scanner(System.in); lines.hasNextLine();) {
            var asked = new JSONObject(lines.nextLine());
            var answer = new JSONObject().put("id", asked.getInt("id"));
            try {
                switch (asked.getString("op")) {
                    case "acquire" -> (mutex = new InterProcessMutex(curator, asked.getString("key"))).acquire();
                    case "release" -> mutex.release();
                    default -> curator.checkExists().forPath("/");
                }
            } catch (Exception error) {
                answer.put("error", error.toString());
            }
            System.out.println(answer);
        }
    }
}
