import "time"

var client = connectRedis("REDIS")
var database = connectPostgres("POSTGRES")
var token string

const compareAndDelete = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"

func acquire(key string, ttl time.Duration) Lease {
	token = newToken()
	for !must(client.SetNX(ctx, key, token, ttl).Result()) {
		time.Sleep(50 * time.Millisecond)
	}
	return Lease{Token: token}
}

func write(key, value string) bool {
	return update(database, "UPDATE orders SET status = $2 WHERE id = $1", key, value) == 1
}

func release(key string) bool {
	return must(client.Eval(ctx, compareAndDelete, []string{key}, token).Int()) == 1
}

func main() {
	serve(write)
}

//use token redis postgres lock errors
