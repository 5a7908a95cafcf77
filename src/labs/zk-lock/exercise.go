import "time"
import "github.com/go-zookeeper/zk"

var zookeeper, events = connectZooKeeper()

func waitForChange(path string) {
	there, _, changed, err := zookeeper.ExistsW(path)
	check(err)
	if there {
		<-changed
	}
}

func acquire(key string, _ time.Duration) Lease {
	for {
		switch _, err := zookeeper.Create(key, nil, zk.FlagEphemeral, open); err {
		case nil:
			return Lease{}
		case zk.ErrNodeExists:
			waitForChange(key)
		default:
			time.Sleep(50 * time.Millisecond)
		}
	}
}

func release(key string) bool {
	check(zookeeper.Delete(key, -1))
	return true
}

func main() {
	serve(nil)
}

//use zookeeper lock errors
