import "context"
import "encoding/json"
import "fmt"
import "os"
import "time"

var ctx = context.Background()

// What acquire may tell: what marks the lock as yours, the fencing token, the ms that it is valid yet, or why it refuses.
//zh-cn acquire 可以告诉实验：锁上属于你的标记、隔离令牌、租约还剩多少毫秒，或者拒绝加锁的原因。
type Lease struct {
	Token   string `json:"token,omitempty"`
	Fence   int64  `json:"fence,omitempty,string"`
	Valid   int64  `json:"valid,omitempty"`
	Refused string `json:"refused,omitempty"`
}

// Call it when the lock is gone or in doubt: the work stops then.
//zh-cn 锁丢了，或者拿不准还在不在，就调用它，手上的活会停下来。
func lost() {
	fmt.Println(`{"lost":true}`)
}

// The lab asks in lines of JSON, and waits for one with the same id.
//zh-cn 实验每次发来一行 JSON，等你回一行 id 相同的 JSON。
func serve(write func(key, value string) bool) {
	var asked struct {
		ID, TTL        int
		Op, Key, Value string
	}
	for in := json.NewDecoder(os.Stdin); in.Decode(&asked) == nil; {
		answer := struct {
			ID    int    `json:"id"`
			OK    bool   `json:"ok"`
			Error string `json:"error,omitempty"`
			Lease
		}{ID: asked.ID, OK: true}
		if err := attempt(func() {
			switch asked.Op {
			case "acquire":
				answer.Lease = acquire(asked.Key, time.Duration(asked.TTL)*time.Millisecond)
			case "write":
				answer.OK = write(asked.Key, asked.Value)
			case "release":
				answer.OK = release(asked.Key)
			}
		}); err != nil {
			answer.Error = err.Error()
		}
		check(json.NewEncoder(os.Stdout).Encode(answer))
	}
}
