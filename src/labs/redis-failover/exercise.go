import "time"

var client = connectRedis("REDIS")
var database = connectPostgres("POSTGRES")
var fence int64
var token string

const compareAndDelete = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"
const takeAndCount = "if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return redis.call('incr', KEYS[2]) end return 0"

func acquire(key string, ttl time.Duration) Lease {
	for token = newToken(); ; time.Sleep(50 * time.Millisecond) {
		// The connection breaks when the primary dies: try again, it will lead to the new one.
		//zh-cn 主库宕机时连接会断：再试一次，它会指向新的主库。
		fence, _ = client.Eval(ctx, takeAndCount, []string{key, "fence:" + key}, token, ttl.Milliseconds()).Int64()
		if fence > 0 {
			return Lease{Token: token, Fence: fence}
		}
	}
}

func write(key, value string) bool {
	return update(database, "UPDATE orders SET status = $2, fence = $3 WHERE id = $1 AND fence <= $3", key, value, fence) == 1
}

func release(key string) bool {
	return must(client.Eval(ctx, compareAndDelete, []string{key}, token).Int()) == 1
}

func main() {
	serve(write)
}

//use token redis postgres lock errors
