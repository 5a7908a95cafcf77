import "bytes"
import "context"
import "encoding/json"
import "fmt"
import "io"
import "net/http"
import "os"

// Asks another process. An error with 500 is the other's own; after 504 nobody knows whether it was done.
//zh-cn 调用另一个进程。500 是对方自己报的错；如果是 504，谁也不知道对方做了没有。
func call[Reply any](ctx context.Context, process, operation string, request any) (reply Reply, err error) {
	id, _ := ctx.Value(askedID{}).(int)
	url := fmt.Sprintf("%s/%s/%s?id=%d", os.Getenv("CALL_URL"), process, operation, id)
	line := callerLine()
	dialer := lineDialer(func() sourceLine { return line })
	client := http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
	response := must(client.Post(url, "application/json", bytes.NewReader(must(json.Marshal(request)))))
	defer response.Body.Close()
	body := must(io.ReadAll(response.Body))
	if response.StatusCode != http.StatusOK {
		return reply, fmt.Errorf("%d %s", response.StatusCode, body)
	}
	err = json.Unmarshal(body, &reply)
	return reply, err
}
