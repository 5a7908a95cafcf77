import "context"
import "database/sql"

var database = connectPostgres("POSTGRES")

type Payment struct {
	Key, Order, Customer string
	Amount               int
}

func charge(tx *sql.Tx, p Payment) JSON {
	if update(tx, "UPDATE account SET balance = balance - $2 WHERE owner = $1 AND balance >= $2", p.Customer, p.Amount) == 0 {
		return JSON{"status": 402, "body": JSON{"error": "There is not enough money."}}
	}
	var id string
	note := "INSERT INTO charge (order_id, customer, amount) VALUES ($1, $2, $3) RETURNING id"
	check(tx.QueryRow(note, p.Order, p.Customer, p.Amount).Scan(&id))
	return JSON{"status": 201, "body": JSON{"charge": id, "amount": p.Amount}}
}

func pay(_ context.Context, payment Payment) (answer any) {
	transaction(database, func(tx *sql.Tx) {
		answer = charge(tx, payment)
	})
	return answer
}

func main() {
	serve(Parts{"payments": {"pay": on(pay)}})
}

//use postgres service errors
