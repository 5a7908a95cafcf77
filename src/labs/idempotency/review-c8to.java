package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.sql.SQLException;
import java.util.Map;
import org.json.JSONArray;
import org.json.JSONObject;

class Exercise {
    static final String RESERVE = """
        INSERT INTO idempotency_key (key, fingerprint) VALUES (?, ?)
        ON CONFLICT (key) DO NOTHING""";
    static final Database database = new Database("POSTGRES");

    static JSONObject reply(int status, String field, Object value) {
        return new JSONObject().put("status", status).put("body", Map.of(field, value.toString()));
    }

    static class DeclinedException extends Exception {}

    static JSONObject handle(Session session, JSONObject payment)
            throws SQLException, DeclinedException {
        var key = payment.getString("key");
        var order = payment.getString("order");
        var customer = payment.getString("customer");
        long amount = payment.getLong("amount");
        var fingerprint = new JSONArray().put(order).put(customer).put(amount).toString();
        if (session.update(RESERVE, key, fingerprint) == 0) {
            var find = "SELECT fingerprint, answer::text FROM idempotency_key WHERE key = ?";
            var stored = session.query(find, key).get(0);
            return stored.getString("fingerprint").equals(fingerprint)
                ? new JSONObject(stored.getString("answer"))
                : reply(422, "error", "key_reused");
        }
        var withdraw = "UPDATE account SET balance = balance - ? WHERE owner = ? AND balance >= ?";
        if (session.update(withdraw, amount, customer, amount) == 0) {
            throw new DeclinedException();
        }
        var sql = "INSERT INTO charge (order_id, customer, amount) VALUES (?, ?, ?) RETURNING id";
        var charge = session.query(sql, order, customer, amount).get(0);
        var outcome = reply(201, "charge", charge.get("id"));
        var finish = "UPDATE idempotency_key SET answer = ? WHERE key = ?";
        session.update(finish, outcome.toString(), key);
        return outcome;
    }

    static Object pay(JSONObject payment) throws Exception {
        try {
            return database.transaction(session -> handle(session, payment));
        } catch (DeclinedException declined) {
            return reply(402, "error", "insufficient_funds");
        }
    }

    public static void main(String[] args) {
        serve(Map.of("payments", Map.of("pay", Exercise::pay)));
    }
}
