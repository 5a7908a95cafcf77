import "context"
import "database/sql"

var database = connectPostgres("POSTGRES")

type Purchase struct {
	Order, Customer, Product string
	Quantity                 int
}

func sell(tx *sql.Tx, p Purchase) JSON {
	var stock int
	check(tx.QueryRow("SELECT stock FROM product WHERE id = $1", p.Product).Scan(&stock))
	if stock < p.Quantity {
		return JSON{"status": "sold-out"}
	}
	update(tx, "UPDATE product SET stock = $2 WHERE id = $1", p.Product, stock-p.Quantity)
	update(tx, "INSERT INTO orders VALUES ($1, $2, $3, $4)", p.Order, p.Customer, p.Product, p.Quantity)
	return JSON{"status": "sold"}
}

func buy(_ context.Context, purchase Purchase) (receipt any) {
	transaction(database, func(tx *sql.Tx) {
		receipt = sell(tx, purchase)
	})
	return receipt
}

func main() {
	serve(Parts{"shop": {"buy": on(buy)}})
}

// use postgres service errors
