import "context"
import "encoding/json"
import "fmt"
import "os"

type JSON = map[string]any
type Operation func(context.Context, json.RawMessage) any
type Parts map[string]map[string]Operation
type askedID struct{}

func on[Request any](act func(context.Context, Request) any) Operation {
	return func(ctx context.Context, text json.RawMessage) any {
		var request Request
		check(json.Unmarshal(text, &request))
		return act(ctx, request)
	}
}

// The lab asks in lines of JSON, several things at once, and waits for a line with the id of each.
// The first line says which of the parts this process is.
//zh-cn 实验每问一件事就发来一行 JSON，可能同时问好几件，每件都等你回一行 id 相同的 JSON。
//zh-cn 第一行会告诉你这个进程是哪个角色。
func serve(parts Parts) {
	in := json.NewDecoder(os.Stdin)
	var first struct{ Part string }
	check(in.Decode(&first))
	fmt.Println(`{"id":0}`)
	for in.More() {
		var asked struct {
			ID      int
			Op      string
			Request json.RawMessage
		}
		check(in.Decode(&asked))
		go func() {
			ctx := context.WithValue(context.Background(), askedID{}, asked.ID)
			answer := JSON{"id": asked.ID}
			if err := attempt(func() { answer["reply"] = parts[first.Part][asked.Op](ctx, asked.Request) }); err != nil {
				answer["error"] = err.Error()
			}
			check(json.NewEncoder(os.Stdout).Encode(answer))
		}()
	}
}
