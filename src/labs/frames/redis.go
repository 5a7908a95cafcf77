import "context"
import "os"
import "github.com/redis/go-redis/v9"

// The lab brings go-redis along. That sends a command again by itself when the connection breaks.
//zh-cn go-redis 由实验提供。连接断开时，它会自动重发命令。
func connectRedis(name string) *redis.Client {
	options := must(redis.ParseURL(os.Getenv(name + "_URL")))
	options.ContextTimeoutEnabled = true
	options.Dialer = lineDialer(callerLine).DialContext
	client := redis.NewClient(options)
	client.Ping(context.Background())
	return client
}
