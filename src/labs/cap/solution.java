package exercise;

import static exercise.Lab.connectZooKeeper;
import static exercise.Lab.serve;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.curator.framework.CuratorFramework;
import org.json.JSONObject;

class Exercise {
    static final long TIMEOUT_MS = 1000;

    static final CuratorFramework zookeeper = connectZooKeeper();
    static final ExecutorService readers = Executors.newCachedThreadPool();

    // A write needs a quorum. If it succeeds, this server has applied all earlier writes.
    // zh-cn 写入需要过半确认。写入成功，就说明这台服务器已经应用了之前所有的写入。
    static String consistentRead(String service) throws Exception {
        // hint 3
        zookeeper.setData().forPath("/services", new byte[0]);
        byte[] address = zookeeper.getData().forPath("/services/" + service);
        // end hint 3
        return new String(address, StandardCharsets.UTF_8);
    }

    static Object lookup(JSONObject question) throws InterruptedException {
        var service = question.getString("service");
        // Without a quorum, the write blocks until the server notices, so run it on another thread with a timeout.
        // zh-cn 没有多数派时，写入会一直阻塞到服务器察觉为止，所以放到另一个线程执行，并设置超时。
        var address = readers.submit(() -> consistentRead(service));
        try {
            return Map.of("address", address.get(TIMEOUT_MS, TimeUnit.MILLISECONDS));
        } catch (ExecutionException error) {
            return Map.of("unknown", error.getCause().toString());
        } catch (TimeoutException error) {
            address.cancel(true);
            return Map.of("unknown", "Timed out waiting for a quorum.");
        }
    }

    public static void main(String[] args) {
        serve(Map.of("discovery", Map.of("lookup", Exercise::lookup)));
    }
}
