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

    record Payment(String key, String order, String customer, long amount) {
        static Payment from(JSONObject json) {
            return new Payment(
                json.getString("key"), json.getString("order"), json.getString("customer"), json.getLong("amount"));
        }

        // The fields that must match for two requests to count as the same.
        // zh-cn 这些字段全部相同，才算同一个请求。
        String fingerprint() {
            return new JSONArray().put(order).put(customer).put(amount).toString();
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
        var id = session.query(note, payment.order(), payment.customer(), payment.amount()).get(0).get("id");
        return answer(201, Map.of("charge", id.toString(), "amount", payment.amount()));
    }

    // Returns the stored response to the first request. The key and the response were committed together.
    // zh-cn 返回第一个请求保存的响应。key 和响应是一起提交的。
    static JSONObject replay(Session session, Payment payment) throws SQLException {
        var find = "SELECT fingerprint, answer::text FROM idempotency_key WHERE key = ?";
        var first = session.query(find, payment.key()).get(0);
        if (!first.getString("fingerprint").equals(payment.fingerprint())) {
            return answer(422, Map.of("error", "key_reused"));
        }
        return new JSONObject(first.getString("answer"));
    }

    static Object pay(JSONObject request) throws Exception {
        var payment = Payment.from(request);
        return database.transaction(session -> {
            // If another transaction has inserted this key, the INSERT waits for it to finish.
            // zh-cn 如果另一个事务已经插入了这个 key，INSERT 会等它结束。
            // hint 1
            var claim = "INSERT INTO idempotency_key (key, fingerprint) VALUES (?, ?) ON CONFLICT (key) DO NOTHING";
            int inserted = session.update(claim, payment.key(), payment.fingerprint());
            // end hint 1
            if (inserted == 0) {
                return replay(session, payment);
            }
            // hint 2
            var answer = charge(session, payment);
            session.update("UPDATE idempotency_key SET answer = ? WHERE key = ?", answer.toString(), payment.key());
            // end hint 2
            return answer;
        });
    }

    public static void main(String[] args) {
        serve(Map.of("payments", Map.of("pay", Exercise::pay)));
    }
}
