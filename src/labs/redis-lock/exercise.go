import "os"
import "time"

var client = connectRedis("REDIS")
var name = os.Getenv("CLIENT_NAME")

func acquire(key string, ttl time.Duration) Lease {
	for !client.SetNX(ctx, key, name, ttl).Val() {
		time.Sleep(50 * time.Millisecond)
	}
	return Lease{}
}

func release(key string) bool {
	return client.Del(ctx, key).Val() == 1
}

func main() {
	serve(nil)
}

//use redis lock errors
