package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	maxAttempts = 5
	retryDelay  = 20 * time.Millisecond
)

var broker = connectRedis("BROKER")
var database = connectPostgres("POSTGRES")

type Order struct {
	ID       string `json:"id"`
	Customer string `json:"customer"`
	Item     string `json:"item"`
	Quantity int    `json:"quantity"`
	Amount   int    `json:"amount"`
}

type Message struct {
	Key     string
	Number  int64
	Payload string
}

func messageOf(entry redis.XMessage) Message {
	return Message{
		Key:     entry.Values["key"].(string),
		Number:  must(strconv.ParseInt(entry.Values["number"].(string), 10, 64)),
		Payload: entry.Values["payload"].(string),
	}
}

func place(_ context.Context, o Order) any {
	payload := string(must(json.Marshal(o)))
	transaction(database, func(tx *sql.Tx) {
		insert := "INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')"
		update(tx, insert, o.ID, o.Customer, o.Item, o.Quantity, o.Amount)
		// The outbox row commits or rolls back with the order. The relay publishes it.
		// zh-cn 消息和订单一起提交或回滚，之后由 relay 发送。
		update(tx, "INSERT INTO outbox (key, number, payload) VALUES ($1, outbox_number($1), $2)", o.Customer, payload)
	})
	return JSON{"id": o.ID}
}

func park(session Session, m Message, tries int, reason string) {
	insert := `INSERT INTO inbox_trouble (key, number, payload, tries, error, parked) VALUES ($1, $2, $3, $4, $5, true)
		ON CONFLICT DO NOTHING`
	update(session, insert, m.Key, m.Number, m.Payload, tries, reason)
}

func handle(m Message) {
	transaction(database, func(tx *sql.Tx) {
		// A message must not overtake a parked message with the same key.
		// zh-cn 同一个 key 已有死信时，后面的消息不能越过它。
		var blocked bool
		blockers := "SELECT EXISTS (SELECT FROM inbox_trouble WHERE key = $1 AND number <= $2 AND parked)"
		check(tx.QueryRow(blockers, m.Key, m.Number).Scan(&blocked))
		if blocked {
			park(tx, m, 0, "An earlier message is parked.")
			return
		}
		// hint 2
		if update(tx, "INSERT INTO inbox (key, number) VALUES ($1, $2) ON CONFLICT DO NOTHING", m.Key, m.Number) == 0 {
			// The message has already been processed.
			// zh-cn 这条消息已经处理过了。
			return
		}
		// end hint 2
		var o Order
		check(json.Unmarshal([]byte(m.Payload), &o))
		update(tx, "INSERT INTO withdrawal (order_id, item, quantity) VALUES ($1, $2, $3)", o.ID, o.Item, o.Quantity)
	})
}

// If parking fails too, the error stops the consumer before it acknowledges the message.
// zh-cn 如果转死信也失败，错误会让消费者在确认这条消息之前停止。
func handleWithRetries(m Message) {
	for tries := 1; ; tries++ {
		err := attempt(func() { handle(m) })
		if err == nil {
			return
		}
		if tries == maxAttempts {
			park(database, m, tries, err.Error())
			return
		}
		time.Sleep(retryDelay)
	}
}

// read returns this consumer's pending (unacknowledged) messages for "0", and waits for new messages for ">".
// zh-cn from 为 "0" 时，read 返回这个消费者还没确认的消息；为 ">" 时，等待新消息。
func read(ctx context.Context, from string) []redis.XMessage {
	streams, err := broker.XReadGroup(ctx, &redis.XReadGroupArgs{
		Group: "stock", Consumer: "stock", Streams: []string{"messages", from}, Count: 10, Block: time.Second,
	}).Result()
	if errors.Is(err, redis.Nil) {
		return nil
	}
	check(err)
	return streams[0].Messages
}

func run(ctx context.Context, _ any) any {
	if err := broker.XGroupCreateMkStream(ctx, "messages", "stock", "0").Err(); !redis.HasErrorPrefix(err, "BUSYGROUP") {
		check(err)
	}
	for {
		// go-redis retries a read whose response was lost, and the retry skips the messages in that response.
		// They are still pending, so process only the pending list, and use ">" just to add new messages to it.
		// zh-cn 响应丢失时，go-redis 会自动重试，而重试会跳过丢失的那批消息。
		// zh-cn 这些消息仍在待确认列表里，所以只处理这个列表，">" 只用来把新消息加入列表。
		entries := read(ctx, "0")
		if len(entries) == 0 {
			read(ctx, ">")
		}
		for _, entry := range entries {
			handleWithRetries(messageOf(entry))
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
