package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final Database database = new Database("POSTGRES");

    // A purchase has order, customer, product and quantity.
    // zh-cn 购买请求包含 order、customer、product 和 quantity。
    static Object buy(JSONObject purchase) throws Exception {
        String product = purchase.getString("product");
        int quantity = purchase.getInt("quantity");
        return database.transaction(session -> {
            // Postgres holds the row lock until the transaction ends.
            // zh-cn Postgres 会持有行锁，直到事务结束。
            // hint 2
            var rows = session.query("SELECT stock FROM product WHERE id = ? FOR UPDATE", product);
            // end hint 2
            int stock = rows.get(0).getInt("stock");
            if (stock < quantity) {
                return Map.of("status", "sold-out");
            }
            session.update("UPDATE product SET stock = ? WHERE id = ?", stock - quantity, product);
            var insert = "INSERT INTO orders VALUES (?, ?, ?, ?)";
            session.update(insert, purchase.getString("order"), purchase.getString("customer"), product, quantity);
            return Map.of("status", "sold");
        });
    }

    public static void main(String[] args) {
        serve(Map.of("shop", Map.of("buy", Exercise::buy)));
    }
}
