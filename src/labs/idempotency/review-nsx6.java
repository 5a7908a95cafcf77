package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.sql.SQLException;
import java.util.Map;
import org.json.JSONArray;
import org.json.JSONObject;

class Exercise {
    static final String CLAIM = """
        INSERT INTO idempotency_key AS entry (key, fingerprint) VALUES (?, ?)
        ON CONFLICT (key) DO UPDATE SET fingerprint = entry.fingerprint
        RETURNING fingerprint, answer::text""";
    static final String COMPLETE = "UPDATE idempotency_key SET answer = ? WHERE key = ?";
    static final Database database = new Database("POSTGRES");

    static JSONObject reply(int status, String field, Object value) {
        return new JSONObject().put("status", status).put("body", Map.of(field, value.toString()));
    }

    static JSONObject execute(Session session, String order, String customer, long amount)
            throws SQLException {
        var debit = "UPDATE account SET balance = balance - ? WHERE owner = ? AND balance >= ?";
        if (session.update(debit, amount, customer, amount) == 0) {
            return reply(402, "error", "insufficient_funds");
        }
        var sql = "INSERT INTO charge (order_id, customer, amount) VALUES (?, ?, ?) RETURNING id";
        return reply(201, "charge", session.query(sql, order, customer, amount).get(0).get("id"));
    }

    static Object pay(JSONObject payment) throws Exception {
        var key = payment.getString("key");
        var order = payment.getString("order");
        var customer = payment.getString("customer");
        long amount = payment.getLong("amount");
        var fingerprint = new JSONArray().put(order).put(customer).put(amount).toString();
        try {
            return database.transaction(session -> {
                var entry = session.query(CLAIM, key, fingerprint).get(0);
                if (!entry.getString("fingerprint").equals(fingerprint)) {
                    return reply(422, "error", "key_reused");
                }
                if (entry.has("answer")) {
                    return new JSONObject(entry.getString("answer"));
                }
                var reply = execute(session, order, customer, amount);
                session.update(COMPLETE, reply.toString(), key);
                return reply;
            });
        } catch (SQLException error) {
            database.update("DELETE FROM idempotency_key WHERE key = ?", key);
            throw error;
        }
    }

    public static void main(String[] args) {
        serve(Map.of("payments", Map.of("pay", Exercise::pay)));
    }
}
