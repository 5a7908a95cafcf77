package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.sql.SQLException;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final Database database = new Database("POSTGRES");

    record Payment(String key, String order, String customer, long amount) {
        static Payment from(JSONObject json) {
            return new Payment(
                json.getString("key"), json.getString("order"),
                json.getString("customer"), json.getLong("amount"));
        }
    }

    static JSONObject answer(int status, Map<String, ?> body) {
        return new JSONObject().put("status", status).put("body", body);
    }

    static JSONObject charge(Session session, Payment payment) throws SQLException {
        var take = "UPDATE account SET balance = balance - ? WHERE owner = ? AND balance >= ?";
        if (session.update(take, payment.amount(), payment.customer(), payment.amount()) == 0) {
            return answer(402, Map.of("error", "insufficient_funds"));
        }
        var note = "INSERT INTO charge (order_id, customer, amount) VALUES (?, ?, ?) RETURNING id";
        var rows = session.query(note, payment.order(), payment.customer(), payment.amount());
        var id = rows.get(0).get("id");
        return answer(201, Map.of("charge", id.toString(), "amount", payment.amount()));
    }

    // Looks up the key, charges if the key is missing, and then stores the key.
    // zh-cn 先查 key 在不在，不在就扣款，然后把 key 记下来。
    static Object pay(JSONObject request) throws Exception {
        var payment = Payment.from(request);
        var find = "SELECT answer::text FROM idempotency_key WHERE key = ?";
        var found = database.query(find, payment.key());
        if (!found.isEmpty()) {
            return new JSONObject(found.get(0).getString("answer"));
        }
        var answer = database.transaction(session -> charge(session, payment));
        var store = "INSERT INTO idempotency_key (key, fingerprint, answer) VALUES (?, '', ?)";
        database.update(store + " ON CONFLICT DO NOTHING", payment.key(), answer.toString());
        return answer;
    }

    public static void main(String[] args) {
        serve(Map.of("payments", Map.of("pay", Exercise::pay)));
    }
}
