import "os"
import "time"
import "github.com/go-zookeeper/zk"

var open = zk.WorldACL(zk.PermAll)

// The lab brings go-zookeeper along. After zk.ErrConnectionClosed nobody knows whether a request was carried out.
// The channel tells of zk.StateDisconnected and zk.StateExpired.
//zh-cn go-zookeeper 由实验提供。碰到 zk.ErrConnectionClosed，谁也不知道请求执行了没有。
//zh-cn 从返回的 channel 可以得知 zk.StateDisconnected 和 zk.StateExpired。
func connectZooKeeper() (*zk.Conn, <-chan zk.Event) {
	host, timeout := os.Getenv("ZOOKEEPER_HOSTS"), must(time.ParseDuration(os.Getenv("ZOOKEEPER_SESSION_TIMEOUT")+"ms"))
	dialer := lineDialer(func() sourceLine { return waitingLine("github.com/go-zookeeper/zk.(*Conn).request") })
	// It waits a second each time that it is through with its list. An ensemble has three.
	//zh-cn 每轮完一遍地址列表，它都要等一秒。真实的集群有三个地址。
	client, events, err := zk.Connect([]string{host, host, host}, timeout, zk.WithLogInfo(false), zk.WithDialer(dialer.DialTimeout))
	check(err)
	client.Exists("/")
	return client, events
}
