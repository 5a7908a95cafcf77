package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.sql.SQLException;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final int MAX_ATTEMPTS = 3;
    static final String LOCK_PRODUCT = "SELECT stock FROM product WHERE id = ? FOR UPDATE";
    static final String ADD_ORDER = """
        INSERT INTO orders (id, customer, product, quantity) VALUES (?, ?, ?, ?)
        ON CONFLICT (id) DO NOTHING""";
    static final String TAKE_STOCK = "UPDATE product SET stock = stock - ? WHERE id = ?";
    static final String CHECK_VIOLATION = "23514";

    static final Database database = new Database("POSTGRES");

    static String place(Session session, JSONObject purchase) throws SQLException {
        var order = purchase.getString("order");
        var customer = purchase.getString("customer");
        var product = purchase.getString("product");
        int quantity = purchase.getInt("quantity");
        int stock = session.query(LOCK_PRODUCT, product).get(0).getInt("stock");
        if (stock < quantity) {
            return "sold-out";
        }
        if (session.update(ADD_ORDER, order, customer, product, quantity) == 1) {
            session.update(TAKE_STOCK, quantity, product);
        }
        return "sold";
    }

    static Object buy(JSONObject purchase) throws Exception {
        for (int attempt = 1; ; attempt++) {
            try {
                var status = database.transaction(session -> place(session, purchase));
                return Map.of("status", status);
            } catch (SQLException error) {
                if (CHECK_VIOLATION.equals(error.getSQLState()) || attempt == MAX_ATTEMPTS) {
                    throw error;
                }
            }
            Thread.sleep(20L * attempt);
        }
    }

    public static void main(String[] args) {
        serve(Map.of("shop", Map.of("buy", Exercise::buy)));
    }
}
