import "context"
import "database/sql"
import "fmt"
import "sync"

var names = []string{"orders", "inventory", "accounts"}
var databases = map[string]*sql.DB{
	"orders": connectPostgres("ORDERS"), "inventory": connectPostgres("INVENTORY"), "accounts": connectPostgres("ACCOUNTS"),
}

// Orders that are decided, with the databases that have not been told yet.
//zh-cn 已经拍板的订单，以及还没通知到的库。
var untold sync.Map

type Order struct {
	ID       string `json:"id"`
	Customer string `json:"customer"`
	Item     string `json:"item"`
	Quantity int    `json:"quantity"`
	Amount   int    `json:"amount"`
}

func prepare(ctx context.Context, o Order, name string) {
	session := must(databases[name].Conn(ctx))
	defer session.Close()
	do := func(statement string, values ...any) {
		if _, err := session.ExecContext(ctx, statement, values...); err != nil {
			session.ExecContext(ctx, "ROLLBACK")
			panic(err)
		}
	}
	do("BEGIN")
	switch name {
	case "orders":
		do("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", o.ID, o.Customer, o.Item, o.Quantity, o.Amount)
	case "inventory":
		do("UPDATE stock SET quantity = quantity - $2 WHERE item = $1", o.Item, o.Quantity)
		do("INSERT INTO shipments VALUES ($1, $2, $3)", o.ID, o.Item, o.Quantity)
	case "accounts":
		do("UPDATE account SET balance = balance - $2 WHERE owner = $1", o.Customer, o.Amount)
		do("UPDATE account SET balance = balance + $1 WHERE owner = 'shop'", o.Amount)
		do("INSERT INTO payments VALUES ($1, $2, $3)", o.ID, o.Customer, o.Amount)
	}
	do(fmt.Sprintf("PREPARE TRANSACTION '%s:%s'", o.ID, name))
}

func commit(id string, left []string) {
	for i, name := range left {
		untold.Store(id, left[i:])
		update(databases[name], fmt.Sprintf("COMMIT PREPARED '%s:%s'", id, name))
	}
	untold.Delete(id)
}

func place(ctx context.Context, order Order) any {
	for i, name := range names {
		if attempt(func() { prepare(ctx, order, name) }) != nil {
			for _, prepared := range names[:i] {
				update(databases[prepared], fmt.Sprintf("ROLLBACK PREPARED '%s:%s'", order.ID, prepared))
			}
			return JSON{"outcome": "aborted"}
		}
	}
	commit(order.ID, names)
	return JSON{"outcome": "committed"}
}

func recoverAll(ctx context.Context, _ any) any {
	untold.Range(func(id, left any) bool {
		commit(id.(string), left.([]string))
		return true
	})
	return nil
}

func main() {
	serve(Parts{"coordinator": {"order": on(place), "recover": on(recoverAll)}})
}

//use postgres service errors
