import "time"

var client = connectRedis("REDIS")
var token string

const compareAndDelete = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"

func acquire(key string, ttl time.Duration) Lease {
	token = newToken()
	for !must(client.SetNX(ctx, key, token, ttl).Result()) {
		time.Sleep(100 * time.Millisecond)
	}
	return Lease{Token: token}
}

func release(key string) bool {
	return must(client.Eval(ctx, compareAndDelete, []string{key}, token).Int()) == 1
}

func main() {
	serve(nil)
}

//use token redis lock errors
