import "fmt"
import "time"
import "github.com/redis/go-redis/v9"

var masters = []*redis.Client{
	connectRedis("REDIS_1"), connectRedis("REDIS_2"), connectRedis("REDIS_3"), connectRedis("REDIS_4"), connectRedis("REDIS_5"),
}
var granted []*redis.Client
var token string

const compareAndDelete = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"

func acquire(key string, ttl time.Duration) Lease {
	token = newToken()
	for {
		granted = nil
		failed := 0
		for _, master := range masters {
			if won, err := master.SetNX(ctx, key, token, ttl).Result(); err != nil {
				failed++
			} else if won {
				granted = append(granted, master)
			}
		}
		if len(granted) >= 3 {
			return Lease{Token: token}
		}
		if failed >= 3 {
			return Lease{Refused: fmt.Sprintf("%d of 5 masters do not answer", failed)}
		}
		release(key)
		time.Sleep(time.Duration(30+time.Now().UnixMicro()%40) * time.Millisecond)
	}
}

func release(key string) bool {
	for _, master := range granted {
		master.Eval(ctx, compareAndDelete, []string{key}, token)
	}
	return true
}

func main() {
	serve(nil)
}

//use token redis lock errors
