everything = """
SELECT o.id AS "order", c.name AS customer, c.city, p.title, l.quantity, price.amount AS price,
  coalesce(s.quantity, 0) AS "inStock",
  coalesce((SELECT sum(quantity) FROM purchase WHERE product_id = l.product_id), 0)::int AS arriving
FROM orders o
JOIN order_line l ON l.order_id = o.id
JOIN customer c ON c.id = o.customer_id
JOIN product p ON p.id = l.product_id
JOIN price ON price.product_id = l.product_id
LEFT JOIN stock s ON s.product_id = l.product_id
ORDER BY o.id, p.title"""


def round_one(_):
    return database.execute(everything).fetchall()


def round_two(_):
    return database.execute(everything).fetchall()


#use postgres call service


database = Database("POSTGRES")
serve(
    roundOne={"report": round_one},
    roundTwo={"report": round_two},
)
