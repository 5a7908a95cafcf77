import "sort"
import "time"
import "github.com/go-zookeeper/zk"

var zookeeper, events = connectZooKeeper()
var mine string

func waitForChange(path string) {
	there, _, changed, err := zookeeper.ExistsW(path)
	check(err)
	if there {
		<-changed
	}
}

func standIn(queue string) string {
	for ; ; time.Sleep(50 * time.Millisecond) {
		zookeeper.Create(queue, nil, 0, open)
		if path, err := zookeeper.Create(queue+"/lock-", nil, zk.FlagEphemeral|zk.FlagSequence, open); err == nil {
			return path
		}
	}
}

func acquire(key string, _ time.Duration) Lease {
	mine = standIn(key)
	line, _, err := zookeeper.Children(key)
	check(err)
	sort.Strings(line)
	if place := sort.SearchStrings(line, mine[len(key)+1:]); place > 0 {
		waitForChange(key + "/" + line[place-1])
	}
	return Lease{Token: mine}
}

func release(key string) bool {
	check(zookeeper.Delete(mine, -1))
	return true
}

func main() {
	serve(nil)
}

//use zookeeper lock errors
