import "context"
import "sync"

var zookeeper, events = connectZooKeeper()
var known sync.Map

func lookup(_ context.Context, question struct{ Service string }) any {
	if data, _, err := zookeeper.Get("/services/" + question.Service); err == nil {
		known.Store(question.Service, string(data))
	}
	// Better the address of a moment ago than none.
	//zh-cn 刚才的地址总比没有强。
	address, _ := known.LoadOrStore(question.Service, "")
	return JSON{"address": address}
}

func main() {
	serve(Parts{"discovery": {"lookup": on(lookup)}})
}

//use zookeeper service errors
