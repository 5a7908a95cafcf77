import "context"
import "database/sql"
import "encoding/json"
import "time"
import "github.com/redis/go-redis/v9"

var broker = connectRedis("BROKER")
var database = connectPostgres("POSTGRES")

type Order struct {
	ID       string `json:"id"`
	Customer string `json:"customer"`
	Item     string `json:"item"`
	Quantity int    `json:"quantity"`
	Amount   int    `json:"amount"`
}

func place(ctx context.Context, o Order) any {
	payload := string(must(json.Marshal(o)))
	transaction(database, func(tx *sql.Tx) {
		update(tx, "INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", o.ID, o.Customer, o.Item, o.Quantity, o.Amount)
	})
	check(broker.XAdd(ctx, &redis.XAddArgs{Stream: "messages", Values: []string{"key", o.Customer, "payload", payload}}).Err())
	return JSON{"id": o.ID}
}

func handle(message map[string]any) {
	var o Order
	check(json.Unmarshal([]byte(message["payload"].(string)), &o))
	transaction(database, func(tx *sql.Tx) {
		update(tx, "INSERT INTO withdrawal (order_id, item, quantity) VALUES ($1, $2, $3)", o.ID, o.Item, o.Quantity)
	})
}

func run(ctx context.Context, _ any) any {
	broker.XGroupCreateMkStream(ctx, "messages", "stock", "0")
	// First what this consumer was given before and has not acknowledged, then what is new.
	//zh-cn 先读以前投递给这个消费者、还没确认的，再读新的。
	asked := redis.XReadGroupArgs{Group: "stock", Consumer: "stock", Streams: []string{"messages", "0"}, Count: 10, Block: time.Second}
	for {
		streams, err := broker.XReadGroup(ctx, &asked).Result()
		if err == redis.Nil {
			continue
		}
		entries := must(streams, err)[0].Messages
		if len(entries) == 0 {
			asked.Streams[1] = ">"
		}
		for _, entry := range entries {
			for attempt(func() { handle(entry.Values) }) != nil {
				time.Sleep(50 * time.Millisecond)
			}
			check(broker.XAck(ctx, "messages", "stock", entry.ID).Err())
		}
	}
}

func main() {
	serve(Parts{
		"orderService": {"order": on(place)},
		"stockService": {"run": on(run)},
	})
}

//use redis postgres service errors
