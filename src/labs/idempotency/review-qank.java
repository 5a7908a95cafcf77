package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.sql.SQLException;
import java.util.Map;
import org.json.JSONArray;
import org.json.JSONObject;

class Exercise {
    static final Database database = new Database("POSTGRES");

    static JSONObject reply(int status, String field, Object value) {
        return new JSONObject().put("status", status).put("body", Map.of(field, value.toString()));
    }

    static JSONObject settle(Session session, String order, String owner, long amount, long balance)
            throws SQLException {
        if (balance < amount) {
            return reply(402, "error", "insufficient_funds");
        }
        session.update("UPDATE account SET balance = ? WHERE owner = ?", balance - amount, owner);
        var sql = "INSERT INTO charge (order_id, customer, amount) VALUES (?, ?, ?) RETURNING id";
        return reply(201, "charge", session.query(sql, order, owner, amount).get(0).get("id"));
    }

    static Object pay(JSONObject payment) throws Exception {
        var key = payment.getString("key");
        var order = payment.getString("order");
        var customer = payment.getString("customer");
        long amount = payment.getLong("amount");
        var fingerprint = new JSONArray().put(order).put(customer).put(amount).toString();
        return database.transaction(session -> {
            var account = "SELECT balance FROM account WHERE owner = ? FOR UPDATE";
            long balance = session.query(account, customer).get(0).getLong("balance");
            var lookUp = "SELECT fingerprint, answer::text FROM idempotency_key WHERE key = ?";
            var seen = session.query(lookUp, key);
            if (!seen.isEmpty()) {
                return seen.get(0).getString("fingerprint").equals(fingerprint)
                    ? new JSONObject(seen.get(0).getString("answer"))
                    : reply(422, "error", "key_reused");
            }
            var result = settle(session, order, customer, amount, balance);
            var store = "INSERT INTO idempotency_key (key, fingerprint, answer) VALUES (?, ?, ?)";
            session.update(store, key, fingerprint, result.toString());
            return result;
        });
    }

    public static void main(String[] args) {
        serve(Map.of("payments", Map.of("pay", Exercise::pay)));
    }
}
