import "context"

var database = connectPostgres("POSTGRES")

type Line struct {
	Order    int     `json:"order"`
	Customer *string `json:"customer"`
	City     *string `json:"city"`
	Title    *string `json:"title"`
	Quantity int     `json:"quantity"`
	Price    *int    `json:"price"`
	InStock  *int    `json:"inStock"`
	Arriving *int    `json:"arriving"`
}

const everything = `
SELECT o.id AS "order", c.name AS customer, c.city, p.title, l.quantity, price.amount AS price,
  coalesce(s.quantity, 0) AS "inStock",
  coalesce((SELECT sum(quantity) FROM purchase WHERE product_id = l.product_id), 0)::int AS arriving
FROM orders o
JOIN order_line l ON l.order_id = o.id
JOIN customer c ON c.id = o.customer_id
JOIN product p ON p.id = l.product_id
JOIN price ON price.product_id = l.product_id
LEFT JOIN stock s ON s.product_id = l.product_id
ORDER BY o.id, p.title`

func roundOne(ctx context.Context, _ any) any {
	rows := must(database.Query(everything))
	defer rows.Close()
	lines := []Line{}
	for rows.Next() {
		var l Line
		check(rows.Scan(&l.Order, &l.Customer, &l.City, &l.Title, &l.Quantity, &l.Price, &l.InStock, &l.Arriving))
		lines = append(lines, l)
	}
	return must(lines, rows.Err())
}

func roundTwo(ctx context.Context, _ any) any {
	return roundOne(ctx, nil)
}

func main() {
	serve(Parts{
		"roundOne": {"report": on(roundOne)},
		"roundTwo": {"report": on(roundTwo)},
	})
}

//use postgres call service errors
