import java.sql.SQLException;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final Database database = new Database("POSTGRES");

    static JSONObject answer(int status, Map<String, ?> body) {
        return new JSONObject().put("status", status).put("body", body);
    }

    static JSONObject charge(Session session, JSONObject payment) throws SQLException {
        Object customer = payment.get("customer"), amount = payment.get("amount");
        var take = "UPDATE account SET balance = balance - ? WHERE owner = ? AND balance >= ?";
        if (session.update(take, amount, customer, amount) == 0) return answer(402, Map.of("error", "insufficient_funds"));
        var note = "INSERT INTO charge (order_id, customer, amount) VALUES (?, ?, ?) RETURNING id";
        var id = session.query(note, payment.get("order"), customer, amount).get(0).get("id");
        return answer(201, Map.of("charge", id.toString(), "amount", amount));
    }

    static Object pay(JSONObject payment) throws Exception {
        return database.transaction(session -> {
            return charge(session, payment);
        });
    }

    public static void main(String[] args) {
        serve(Map.of("payments", Map.of("pay", Exercise::pay)));
    }

    //use postgres service
}
