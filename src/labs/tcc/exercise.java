import java.sql.SQLException;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final Database database = new Database("POSTGRES");

    static boolean reserve(Session session, JSONObject order) throws SQLException {
        int amount = order.getInt("amount");
        var setAside = "UPDATE account SET balance = balance - ?, reserved = reserved + ? WHERE owner = ? AND balance >= ?";
        return session.update(setAside, amount, amount, order.get("customer"), amount) == 1;
    }

    static void pay(Session session, JSONObject order) throws SQLException {
        Object customer = order.get("customer"), amount = order.get("amount");
        session.update("UPDATE account SET reserved = reserved - ? WHERE owner = ?", amount, customer);
        session.update("UPDATE account SET balance = balance + ? WHERE owner = 'shop'", amount);
        session.update("INSERT INTO payment (order_id, customer, amount) VALUES (?, ?, ?)", order.get("id"), customer, amount);
    }

    static void giveBack(Session session, JSONObject order) throws SQLException {
        Object customer = order.get("customer"), amount = order.get("amount");
        session.update("UPDATE account SET balance = balance + ?, reserved = reserved - ? WHERE owner = ?", amount, amount, customer);
    }

    static Object tryIt(JSONObject message) throws Exception {
        return database.session(session -> {
            if (reserve(session, message.getJSONObject("request"))) return Map.of("state", "tried");
            return Map.of("state", "refused", "reason", "not enough money");
        });
    }

    static Object confirm(JSONObject message) throws Exception {
        return database.transaction(session -> {
            pay(session, message.getJSONObject("request"));
            return Map.of("state", "confirmed");
        });
    }

    static Object cancel(JSONObject message) throws Exception {
        return database.session(session -> {
            giveBack(session, message.getJSONObject("request"));
            return Map.of("state", "cancelled");
        });
    }

    public static void main(String[] args) {
        serve(Map.of(
            "accountService", Map.of("try", Exercise::tryIt, "confirm", Exercise::confirm, "cancel", Exercise::cancel)));
    }

    //use postgres service
}
