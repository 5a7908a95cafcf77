import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;

class Exercise {
    static final CuratorFramework zookeeper = connectZooKeeper();

    static void waitForChange(String path) throws Exception {
        var changed = new CountDownLatch(1);
        Watcher watcher = event -> changed.countDown();
        if (zookeeper.checkExists().usingWatcher(watcher).forPath(path) != null) changed.await();
    }

    static Map<String, ?> acquire(String key, long ttl) throws Exception {
        while (true) {
            try {
                zookeeper.create().withMode(CreateMode.EPHEMERAL).forPath(key);
                return Map.of();
            } catch (KeeperException.NodeExistsException taken) {
                waitForChange(key);
            } catch (KeeperException error) {
                Thread.sleep(50);
            }
        }
    }

    static boolean release(String key) throws Exception {
        zookeeper.delete().forPath(key);
        return true;
    }

    public static void main(String[] args) {
        serve(null);
    }

    //use zookeeper lock
}
