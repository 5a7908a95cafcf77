package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.sql.SQLException;
import java.util.Map;
import org.json.JSONArray;
import org.json.JSONObject;

class Exercise {
    static final String UNIQUE_VIOLATION = "23505";
    static final Database database = new Database("POSTGRES");

    static JSONObject reply(int status, String field, Object value) {
        return new JSONObject().put("status", status).put("body", Map.of(field, value.toString()));
    }

    static JSONObject collect(Session session, String order, String customer, long amount)
            throws SQLException {
        var debit = "UPDATE account SET balance = balance - ? WHERE owner = ? AND balance >= ?";
        if (session.update(debit, amount, customer, amount) == 0) {
            return reply(402, "error", "insufficient_funds");
        }
        var book = "INSERT INTO charge (order_id, customer, amount) VALUES (?, ?, ?) RETURNING id";
        return reply(201, "charge", session.query(book, order, customer, amount).get(0).get("id"));
    }

    static Object pay(JSONObject payment) throws Exception {
        var key = payment.getString("key");
        var order = payment.getString("order");
        var customer = payment.getString("customer");
        long amount = payment.getLong("amount");
        var fingerprint = new JSONArray().put(order).put(customer).put(amount).toString();
        try {
            return database.transaction(session -> {
                var reply = collect(session, order, customer, amount);
                var sql = "INSERT INTO idempotency_key (key, fingerprint, answer) VALUES (?, ?, ?)";
                session.update(sql, key, fingerprint, reply.toString());
                return reply;
            });
        } catch (SQLException error) {
            if (!UNIQUE_VIOLATION.equals(error.getSQLState())) {
                throw error;
            }
        }
        var load = "SELECT fingerprint, answer::text FROM idempotency_key WHERE key = ?";
        var receipt = database.query(load, key).get(0);
        if (receipt.getString("fingerprint").equals(fingerprint)) {
            return new JSONObject(receipt.getString("answer"));
        }
        return reply(422, "error", "key_reused");
    }

    public static void main(String[] args) {
        serve(Map.of("payments", Map.of("pay", Exercise::pay)));
    }
}
