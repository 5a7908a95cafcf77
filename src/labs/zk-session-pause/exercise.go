import "sort"
import "strings"
import "time"
import "github.com/go-zookeeper/zk"

var zookeeper, events = connectZooKeeper()
var database = connectPostgres("POSTGRES")
var mine string

func waitForChange(path string) {
	there, _, changed, err := zookeeper.ExistsW(path)
	check(err)
	if there {
		<-changed
	}
}

func turn(queue, mark string) string {
	zookeeper.Create(queue, nil, 0, open)
	for {
		line, _, err := zookeeper.Children(queue)
		check(err)
		number := func(i int) string { return line[i][len(line[i])-10:] }
		sort.Slice(line, func(a, b int) bool { return number(a) < number(b) })
		place := 0
		for place < len(line) && !strings.HasPrefix(line[place], mark) {
			place++
		}
		switch place {
		case len(line):
			must(zookeeper.Create(queue+"/"+mark+"-", nil, zk.FlagEphemeral|zk.FlagSequence, open))
		case 0:
			return queue + "/" + line[0]
		default:
			waitForChange(queue + "/" + line[place-1])
		}
	}
}

func acquire(key string, _ time.Duration) Lease {
	mark := newToken()
	for attempt(func() { mine = turn(key, mark) }) != nil {
		time.Sleep(50 * time.Millisecond)
	}
	return Lease{Token: mine}
}

func write(key, value string) bool {
	return update(database, "UPDATE orders SET status = $2 WHERE id = $1", key[1:], value) == 1
}

func release(key string) bool {
	return zookeeper.Delete(mine, -1) == nil
}

func main() {
	serve(write)
}

//use token zookeeper postgres lock errors
