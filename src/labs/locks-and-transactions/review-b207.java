package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final String SELL = """
        WITH available AS (
          SELECT id FROM product WHERE id = ? AND stock >= ?
        ), taken AS (
          UPDATE product SET stock = stock - ?, version = version + 1
          WHERE id IN (SELECT id FROM available)
          RETURNING id
        )
        INSERT INTO orders (id, customer, product, quantity)
        SELECT ?, ?, id, ? FROM taken""";

    static final Database database = new Database("POSTGRES");

    static Object buy(JSONObject purchase) throws Exception {
        var order = purchase.getString("order");
        var customer = purchase.getString("customer");
        var product = purchase.getString("product");
        int quantity = purchase.getInt("quantity");
        int rows = database.update(SELL, product, quantity, quantity, order, customer, quantity);
        return Map.of("status", rows == 1 ? "sold" : "sold-out");
    }

    public static void main(String[] args) {
        serve(Map.of("shop", Map.of("buy", Exercise::buy)));
    }
}
