import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;

// The lab brings Curator along; here it sends nothing twice. After a ConnectionLossException nobody knows whether
// a request was carried out. `getConnectionStateListenable()` tells of SUSPENDED and LOST.
//zh-cn Curator 由实验提供，这里不做自动重试。碰到 ConnectionLossException，谁也不知道请求执行了没有。
//zh-cn 用 `getConnectionStateListenable()` 可以得知 SUSPENDED 和 LOST。
static CuratorFramework connectZooKeeper() {
    var host = System.getenv("ZOOKEEPER_HOSTS");
    int timeout = Integer.parseInt(System.getenv("ZOOKEEPER_SESSION_TIMEOUT"));
    // It waits a second each time that it is through with its list. An ensemble has three.
    //zh-cn 每轮完一遍地址列表，它都要等一秒。真实的集群有三个地址。
    var client = CuratorFrameworkFactory.builder().connectString(String.join(",", host, host, host)).ensembleTracker(false)
        .sessionTimeoutMs(timeout).connectionTimeoutMs(100).retryPolicy(new RetryNTimes(0, 0)).defaultData(new byte[0]).build();
    client.start();
    try {
        client.blockUntilConnected();
        client.checkExists().forPath("/");
    } catch (Exception error) {
        System.err.println(error);
    }
    return client;
}
