package exercise;

import static exercise.Lab.connectZooKeeper;
import static exercise.Lab.serve;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.data.Stat;

class Exercise {
    static final int SEQUENCE_DIGITS = 10;

    static final CuratorFramework zookeeper = connectZooKeeper();
    // Our node, and the session that owns it.
    // zh-cn 自己的节点，以及它所属的会话。
    static String mine = "";
    static long session;

    // The watcher also fires when the connection drops or the session expires, so this cannot wait forever.
    // zh-cn 连接断开或会话过期时 watcher 也会触发，所以这里不会永远等下去。
    static void waitForChange(String path) throws Exception {
        var changed = new CountDownLatch(1);
        Watcher watcher = event -> changed.countDown();
        if (zookeeper.checkExists().usingWatcher(watcher).forPath(path) != null) {
            changed.await();
        }
    }

    // Lists the queue by sequence number. Sorting whole names would sort by their random prefix.
    // zh-cn 按编号列出队列。如果按整个名字排序，排的就是随机前缀。
    static List<String> inLine(String queue) throws Exception {
        try {
            return zookeeper.getChildren().forPath(queue).stream()
                .sorted(Comparator.comparing(name -> name.substring(name.length() - SEQUENCE_DIGITS)))
                .toList();
        } catch (KeeperException.NoNodeException error) {
            return List.of();
        }
    }

    // Joins the queue and returns our node once it is first.
    // zh-cn 加入队列，等自己的节点排到第一，再返回它。
    static String waitForTurn(String queue, String id) throws Exception {
        while (true) {
            // hint 3
            var line = inLine(queue);
            int place = line.stream().map(name -> name.startsWith(id)).toList().indexOf(true);
            if (place == 0) {
                return queue + "/" + line.get(0);
            }
            if (place > 0) {
                // Watch only the predecessor, so each node has a single watcher.
                // zh-cn 只监听前一个节点，这样每个节点只有一个监听者。
                waitForChange(queue + "/" + line.get(place - 1));
            } else {
                zookeeper.create().creatingParentsIfNeeded().withMode(CreateMode.EPHEMERAL_SEQUENTIAL)
                    .forPath(queue + "/" + id + "-");
            }
            // end hint 3
        }
    }

    static Map<String, ?> acquire(String key, long ttl) throws Exception {
        var id = UUID.randomUUID().toString();
        while (true) {
            try {
                mine = waitForTurn(key, id);
                var stat = new Stat();
                zookeeper.getData().storingStatIn(stat).forPath(mine);
                session = stat.getEphemeralOwner();
                if (session == currentSession()) {
                    return Map.of("token", mine);
                }
                // Curator replaces an expired session silently. A node from the old session is about to disappear.
                // zh-cn Curator 会自动替换过期的会话，而旧会话的节点马上就会消失。
                zookeeper.delete().forPath(mine);
            } catch (KeeperException error) {
                // Retry with the same ID. If our node was created, the retry finds it.
                // zh-cn 用同一个 ID 重试。如果节点已经创建，重试时就能找到它。
                Thread.sleep(50);
            }
        }
    }

    // Retries until ZooKeeper responds. A leftover node blocks the queue until our session ends.
    // zh-cn 一直重试到 ZooKeeper 响应为止。残留的节点会堵住队列，直到会话结束。
    static boolean release(String key) throws Exception {
        for (int tries = 1; session == currentSession(); tries++) {
            try {
                zookeeper.delete().forPath(mine);
                return true;
            } catch (KeeperException.NoNodeException error) {
                // If the session is still alive, an earlier delete succeeded but its response was lost.
                // zh-cn 如果会话还在，说明之前的删除已经成功，只是响应丢了。
                return tries > 1 && session == currentSession();
            } catch (KeeperException error) {
                Thread.sleep(50);
            }
        }
        return false;
    }

    static long currentSession() throws Exception {
        return zookeeper.getZookeeperClient().getZooKeeper().getSessionId();
    }

    public static void main(String[] args) {
        serve(null);
    }
}
