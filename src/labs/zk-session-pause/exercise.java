import java.util.Comparator;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;

class Exercise {
    static final CuratorFramework zookeeper = connectZooKeeper();
    static final Database database = new Database("POSTGRES");
    static String mine = "";

    static void waitForChange(String path) throws Exception {
        var changed = new CountDownLatch(1);
        Watcher watcher = event -> changed.countDown();
        if (zookeeper.checkExists().usingWatcher(watcher).forPath(path) != null) changed.await();
    }

    static String turn(String queue, String mark) throws Exception {
        zookeeper.create().idempotent().forPath(queue);
        while (true) {
            var line = zookeeper.getChildren().forPath(queue);
            line.sort(Comparator.comparing(name -> name.substring(name.length() - 10)));
            int place = line.stream().map(name -> name.startsWith(mark)).toList().indexOf(true);
            if (place == 0) return queue + "/" + line.get(0);
            if (place > 0) waitForChange(queue + "/" + line.get(place - 1));
            else zookeeper.create().withMode(CreateMode.EPHEMERAL_SEQUENTIAL).forPath(queue + "/" + mark + "-");
        }
    }

    static Map<String, ?> acquire(String key, long ttl) throws Exception {
        var mark = UUID.randomUUID().toString();
        while (true) {
            try {
                mine = turn(key, mark);
                return Map.of("token", mine);
            } catch (KeeperException error) {
                Thread.sleep(50);
            }
        }
    }

    static boolean write(String key, String value) throws Exception {
        return database.update("UPDATE orders SET status = ? WHERE id = ?", value, key.substring(1)) == 1;
    }

    static boolean release(String key) throws Exception {
        try {
            zookeeper.delete().forPath(mine);
            return true;
        } catch (KeeperException error) {
            return false;
        }
    }

    public static void main(String[] args) {
        serve(Exercise::write);
    }

    //use zookeeper postgres lock
}
