import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final Database database = new Database("POSTGRES");
    static final String everything = """
        SELECT o.id AS "order", c.name AS customer, c.city, p.title, l.quantity, price.amount AS price,
          coalesce(s.quantity, 0) AS "inStock",
          coalesce((SELECT sum(quantity) FROM purchase WHERE product_id = l.product_id), 0)::int AS arriving
        FROM orders o
        JOIN order_line l ON l.order_id = o.id
        JOIN customer c ON c.id = o.customer_id
        JOIN product p ON p.id = l.product_id
        JOIN price ON price.product_id = l.product_id
        LEFT JOIN stock s ON s.product_id = l.product_id
        ORDER BY o.id, p.title""";

    static Object roundOne(JSONObject nothing) throws Exception {
        return database.query(everything);
    }

    static Object roundTwo(JSONObject nothing) throws Exception {
        return database.query(everything);
    }

    public static void main(String[] args) {
        serve(Map.of(
            "roundOne", Map.of("report", Exercise::roundOne),
            "roundTwo", Map.of("report", Exercise::roundTwo)));
    }

    //use postgres call service
}
