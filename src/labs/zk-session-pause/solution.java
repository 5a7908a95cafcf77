package exercise;

import static exercise.Lab.connectZooKeeper;
import static exercise.Lab.lost;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.util.Comparator;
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
    static final Database database = new Database("POSTGRES");
    static long fence;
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

    static String turn(String queue, String id) throws Exception {
        zookeeper.create().idempotent().forPath(queue);
        while (true) {
            var line = zookeeper.getChildren().forPath(queue);
            line.sort(Comparator.comparing(name -> name.substring(name.length() - SEQUENCE_DIGITS)));
            int place = line.stream().map(name -> name.startsWith(id)).toList().indexOf(true);
            if (place == 0) {
                return queue + "/" + line.get(0);
            }
            if (place > 0) {
                waitForChange(queue + "/" + line.get(place - 1));
            } else {
                zookeeper.create().withMode(CreateMode.EPHEMERAL_SEQUENTIAL).forPath(queue + "/" + id + "-");
            }
        }
    }

    static Map<String, ?> acquire(String key, long ttl) throws Exception {
        var id = UUID.randomUUID().toString();
        while (true) {
            try {
                mine = turn(key, id);
                // Newer nodes have higher czxids, so the czxid can serve as the fencing token.
                // zh-cn 越新的节点 czxid 越大，所以 czxid 可以用作隔离令牌。
                // hint 2
                var stat = new Stat();
                zookeeper.getData().storingStatIn(stat).forPath(mine);
                fence = stat.getCzxid();
                // end hint 2
                session = stat.getEphemeralOwner();
                if (session == currentSession()) {
                    return Map.of("token", mine, "fence", fence);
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

    static boolean write(String key, String value) throws Exception {
        // A suspended session either reconnects or is replaced, so wait to see which.
        // zh-cn suspended 的会话要么恢复连接，要么被新会话取代，所以先等出结果。
        while (session == currentSession() && !zookeeper.getZookeeperClient().isConnected()) {
            Thread.sleep(20);
        }
        if (session != currentSession()) {
            return false;
        }
        // The write can still arrive late, so the store must check the fencing token.
        // zh-cn 写入仍然可能迟到，所以存储必须检查隔离令牌。
        // hint 2
        var fenced = "UPDATE orders SET status = ?, fence = ? WHERE id = ? AND fence <= ?";
        int rows = database.update(fenced, value, fence, key.substring(1), fence);
        // end hint 2
        return rows == 1;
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
        // Stop working on SUSPENDED. By the time LOST arrives, another client may hold the lock.
        // zh-cn 收到 SUSPENDED 就停止业务。等到 LOST 时，锁可能已经属于其他客户端。
        // hint 3
        zookeeper.getConnectionStateListenable().addListener((client, state) -> {
            if (!state.isConnected()) {
                lost();
            }
        });
        // end hint 3
        serve(Exercise::write);
    }
}
