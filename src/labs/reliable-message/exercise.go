import "context"
import "database/sql"
import "encoding/json"

var database = connectPostgres("POSTGRES")

type Order struct {
	ID       string `json:"id"`
	Customer string `json:"customer"`
	Item     string `json:"item"`
	Quantity int    `json:"quantity"`
	Amount   int    `json:"amount"`
}

func place(ctx context.Context, o Order) any {
	payload := string(must(json.Marshal(o)))
	transaction(database, func(tx *sql.Tx) {
		update(tx, "INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", o.ID, o.Customer, o.Item, o.Quantity, o.Amount)
	})
	must(call[any](ctx, "message-broker", "send", JSON{"key": o.ID, "payload": payload}))
	return JSON{"id": o.ID}
}

func checkBack(ctx context.Context, question struct{ Transaction string }) any {
	return JSON{"state": "unknown"}
}

func main() {
	serve(Parts{"orderService": {"order": on(place), "check": on(checkBack)}})
}

//use postgres call service errors
