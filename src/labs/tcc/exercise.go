import "context"
import "database/sql"

var database = connectPostgres("POSTGRES")

type Order struct {
	ID, Customer string
	Amount       int
}

type Message struct {
	Branch  string
	Request Order
}

func reserve(session Session, o Order) bool {
	setAside := "UPDATE account SET balance = balance - $2, reserved = reserved + $2 WHERE owner = $1 AND balance >= $2"
	return update(session, setAside, o.Customer, o.Amount) == 1
}

func pay(session Session, o Order) {
	update(session, "UPDATE account SET reserved = reserved - $2 WHERE owner = $1", o.Customer, o.Amount)
	update(session, "UPDATE account SET balance = balance + $1 WHERE owner = 'shop'", o.Amount)
	update(session, "INSERT INTO payment (order_id, customer, amount) VALUES ($1, $2, $3)", o.ID, o.Customer, o.Amount)
}

func giveBack(session Session, o Order) {
	update(session, "UPDATE account SET balance = balance + $2, reserved = reserved - $2 WHERE owner = $1", o.Customer, o.Amount)
}

func tryIt(_ context.Context, message Message) any {
	if reserve(database, message.Request) {
		return JSON{"state": "tried"}
	}
	return JSON{"state": "refused", "reason": "not enough money"}
}

func confirm(_ context.Context, message Message) any {
	transaction(database, func(tx *sql.Tx) { pay(tx, message.Request) })
	return JSON{"state": "confirmed"}
}

func cancel(_ context.Context, message Message) any {
	giveBack(database, message.Request)
	return JSON{"state": "cancelled"}
}

func main() {
	serve(Parts{"accountService": {"try": on(tryIt), "confirm": on(confirm), "cancel": on(cancel)}})
}

//use postgres service errors
