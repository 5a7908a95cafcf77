package main

import (
	"context"
	"time"
)

// acquireAndIncrement is atomic, so a later holder always gets a higher fencing token.
// go-redis resends a command after a lost response, so the script must also recognize our own lock.
// zh-cn 加锁和计数器加一是一个原子操作，所以后来的持有者总是拿到更大的隔离令牌。
// zh-cn 响应丢失后 go-redis 会自动重发命令，所以脚本还要能认出自己的锁。
const acquireAndIncrement = `
if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
  return redis.call('incr', KEYS[2])
end
if redis.call('get', KEYS[1]) == ARGV[1] then
  return tonumber(redis.call('get', KEYS[2]))
end
return 0`

const compareAndExtend = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('pexpire', KEYS[1], ARGV[2])
end
return 0`

const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`

var client = connectRedis("REDIS")
var database = connectPostgres("POSTGRES")
var token string
var fence int64
var stopWatchdog context.CancelFunc

func acquire(key string, ttl time.Duration) Lease {
	token = newToken()
	for {
		validUntil := time.Now().Add(ttl)
		// hint 2
		keys := []string{key, "fence:" + key}
		fence = must(client.Eval(ctx, acquireAndIncrement, keys, token, ttl.Milliseconds()).Int64())
		// end hint 2
		if fence > 0 {
			var held context.Context
			held, stopWatchdog = context.WithCancel(ctx)
			go watchdog(held, key, token, ttl, validUntil)
			return Lease{Token: token, Fence: fence, Valid: time.Until(validUntil).Milliseconds()}
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// watchdog renews the lease every ttl / 3 until held is canceled.
// It calls lost if Redis rejects a renewal, or if none succeeds in time.
// zh-cn 每隔 ttl / 3 续期一次，直到 held 被取消。
// zh-cn Redis 拒绝续期，或者租约到期前没有一次续期成功，就调用 lost。
func watchdog(held context.Context, key, token string, ttl time.Duration, validUntil time.Time) {
	ticker := time.NewTicker(ttl / 3)
	defer ticker.Stop()
	for {
		select {
		case <-held.Done():
			return
		case <-ticker.C:
		}
		sent := time.Now()
		// The deadline ends a renewal whose response never arrives.
		// zh-cn 响应一直不来时，deadline 会结束这次续期。
		renewal, cancel := context.WithDeadline(held, validUntil)
		renewed, err := client.Eval(renewal, compareAndExtend, []string{key}, token, ttl.Milliseconds()).Bool()
		cancel()
		switch {
		case held.Err() != nil:
			return
		case renewed:
			validUntil = sent.Add(ttl)
		case err == nil || time.Now().After(validUntil):
			lost()
			return
		}
	}
}

// write checks and writes atomically. The store rejects a token lower than the stored token.
// zh-cn 检查和写入是一个原子操作。令牌比已保存的小，存储就拒绝写入。
func write(key, value string) bool {
	// hint 2
	const fenced = "UPDATE orders SET status = $2, fence = $3 WHERE id = $1 AND fence <= $3"
	rows := update(database, fenced, key, value, fence)
	// end hint 2
	return rows == 1
}

func release(key string) bool {
	stopWatchdog()
	return must(client.Eval(ctx, compareAndDelete, []string{key}, token).Int()) == 1
}

func main() {
	serve(write)
}
