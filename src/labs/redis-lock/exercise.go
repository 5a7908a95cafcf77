// Write a lock on one Redis that holds when its holder is slow, dies, or loses a reply.
//
//	acquire  waits until the key is yours. A lease of `ttl` goes with it.
//	release  gives up your own lock, and never another's. It tells whether it was still yours.
//
// The lab brings go-redis along. That sends a command again by itself when the connection breaks.
//zh-cn 在一台 Redis 上写一把锁：持有者变慢、宕机，或者回复丢了，它都要守得住。
//zh-cn
//zh-cn	acquire  一直等到 key 归你。锁带着 `ttl` 的租约。
//zh-cn	release  只释放自己的锁，绝不碰别人的。返回锁当时还是不是你的。
//zh-cn
//zh-cn go-redis 由实验提供。连接断开时，它会自动重发命令。
package main

import (
	"context"
	"encoding/json"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

var ctx = context.Background()
var name = os.Getenv("CLIENT_NAME")
var client *redis.Client

func acquire(key string, ttl time.Duration) {
	for !client.SetNX(ctx, key, name, ttl).Val() {
		time.Sleep(50 * time.Millisecond)
	}
}

func release(key string) bool {
	return client.Del(ctx, key).Val() == 1
}

// The lab asks in lines of JSON, and waits for one with the same id.
//zh-cn 实验每次发来一行 JSON，等你回一行 id 相同的 JSON。
func main() {
	options, err := redis.ParseURL(os.Getenv("REDIS_URL"))
	if err != nil {
		panic(err)
	}
	client = redis.NewClient(options)
	var asked struct {
		ID, TTL int
		Op, Key string
	}
	for in := json.NewDecoder(os.Stdin); in.Decode(&asked) == nil; {
		ok := true
		switch asked.Op {
		case "acquire":
			acquire(asked.Key, time.Duration(asked.TTL)*time.Millisecond)
		case "release":
			ok = release(asked.Key)
		}
		json.NewEncoder(os.Stdout).Encode(map[string]any{"id": asked.ID, "ok": ok})
	}
}
