package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.sql.SQLException;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final String SERIALIZATION_FAILURE = "40001";
    static final Database database = new Database("POSTGRES");

    static String checkOut(Session session, JSONObject purchase) throws SQLException {
        var order = purchase.getString("order");
        var customer = purchase.getString("customer");
        var product = purchase.getString("product");
        int quantity = purchase.getInt("quantity");
        session.update("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
        var rows = session.query("SELECT stock FROM product WHERE id = ?", product);
        int left = rows.get(0).getInt("stock") - quantity;
        if (left < 0) {
            return "sold-out";
        }
        session.update("UPDATE product SET stock = ? WHERE id = ?", left, product);
        var insert = "INSERT INTO orders VALUES (?, ?, ?, ?)";
        session.update(insert, order, customer, product, quantity);
        return "sold";
    }

    static Object buy(JSONObject purchase) throws Exception {
        while (true) {
            try {
                var status = database.transaction(session -> checkOut(session, purchase));
                return Map.of("status", status);
            } catch (SQLException error) {
                if (!SERIALIZATION_FAILURE.equals(error.getSQLState())) {
                    throw error;
                }
            }
        }
    }

    public static void main(String[] args) {
        serve(Map.of("shop", Map.of("buy", Exercise::buy)));
    }
}
