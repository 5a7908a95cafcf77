import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;

class Exercise {
    static final CuratorFramework zookeeper = connectZooKeeper();
    static String mine = "";

    static void waitForChange(String path) throws Exception {
        var changed = new CountDownLatch(1);
        Watcher watcher = event -> changed.countDown();
        if (zookeeper.checkExists().usingWatcher(watcher).forPath(path) != null) changed.await();
    }

    static String standIn(String queue) throws Exception {
        while (true) {
            try {
                return zookeeper.create().creatingParentsIfNeeded().withMode(CreateMode.EPHEMERAL_SEQUENTIAL).forPath(queue + "/lock-");
            } catch (KeeperException error) {
                Thread.sleep(50);
            }
        }
    }

    static Map<String, ?> acquire(String key, long ttl) throws Exception {
        mine = standIn(key);
        var line = zookeeper.getChildren().forPath(key).stream().map(name -> key + "/" + name).sorted().toList();
        int place = line.indexOf(mine);
        if (place > 0) waitForChange(line.get(place - 1));
        return Map.of("token", mine);
    }

    static boolean release(String key) throws Exception {
        zookeeper.delete().forPath(mine);
        return true;
    }

    public static void main(String[] args) {
        serve(null);
    }

    //use zookeeper lock
}
