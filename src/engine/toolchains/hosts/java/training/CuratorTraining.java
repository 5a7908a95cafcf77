import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;

/** Connects with Curator and sends the requests of a lock. */
final class CuratorTraining {
    /** Longer than any response whose strings and lists are all empty. */
    private static final int RESPONSE_BYTES = 128;
    private static final int SESSION_TIMEOUT = 30_000;

    private CuratorTraining() { }

    static void train() throws Exception {
        int port = StubServer.start(CuratorTraining::respond);
        CuratorFramework client = CuratorFrameworkFactory.builder().connectString("127.0.0.1:" + port)
            .ensembleTracker(false).retryPolicy(new RetryNTimes(0, 0)).build();
        client.start();
        client.blockUntilConnected();
        client.create().creatingParentsIfNeeded().withMode(CreateMode.EPHEMERAL_SEQUENTIAL).forPath("/lock");
        client.getChildren().forPath("/lock");
        client.checkExists().usingWatcher((Watcher) event -> { }).forPath("/lock");
        client.getData().forPath("/lock");
        client.setData().forPath("/lock");
        client.delete().forPath("/lock");
        KeeperException.create(KeeperException.Code.NONODE);
    }

    /** Accepts the session, then answers each request with its ID followed by zeros, which decode as a success. */
    private static void respond(DataInputStream input, DataOutputStream output) throws IOException {
        input.readNBytes(input.readInt());
        output.write(newResponse().putInt(0).putInt(SESSION_TIMEOUT).putLong(1).array());
        while (true) {
            int id = ByteBuffer.wrap(input.readNBytes(input.readInt())).getInt();
            output.write(newResponse().putInt(id).array());
        }
    }

    private static ByteBuffer newResponse() {
        return ByteBuffer.allocate(Integer.BYTES + RESPONSE_BYTES).putInt(RESPONSE_BYTES);
    }
}
