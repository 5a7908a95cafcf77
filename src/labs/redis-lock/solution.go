package main

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

// compareAndDelete deletes the key only if it still contains our token. Redis runs the script atomically.
// zh-cn 只有 key 里仍是自己的 token 才删除。Redis 会原子地执行脚本。
const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`

var client = connectRedis("REDIS")
var token string

func acquire(key string, ttl time.Duration) Lease {
	// The token is random and unique, so a key that contains it must be our lock.
	// zh-cn token 随机且唯一，所以 key 里是它，就说明锁是自己的。
	// hint 2
	random := make([]byte, 20)
	must(rand.Read(random))
	token = hex.EncodeToString(random)
	// end hint 2
	start := time.Now()
	for {
		held, err := tryAcquire(key, ttl)
		if held {
			return Lease{Token: token, Valid: (ttl - time.Since(start)).Milliseconds()}
		}
		// A failed attempt may have acquired the lock, so keep measuring the lease from that attempt.
		// zh-cn 出错的那次尝试可能已经拿到了锁，所以租约仍从那一次算起。
		if err == nil {
			start = time.Now()
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func tryAcquire(key string, ttl time.Duration) (bool, error) {
	// hint 2
	granted, err := client.SetNX(ctx, key, token, ttl).Result()
	// end hint 2
	if granted || err != nil {
		return granted, err
	}
	// go-redis resends a command after a lost response, so even without an error the key may be ours.
	// zh-cn 响应丢失后 go-redis 会自动重发命令，所以即使没有报错，key 也可能是自己设置的。
	owner, err := client.Get(ctx, key).Result()
	if errors.Is(err, redis.Nil) {
		return false, nil
	}
	return owner == token, err
}

func release(key string) bool {
	// hint 2
	deleted := must(client.Eval(ctx, compareAndDelete, []string{key}, token).Int())
	// end hint 2
	return deleted == 1
}

func main() {
	serve(nil)
}
