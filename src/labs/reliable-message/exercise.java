import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final Database database = new Database("POSTGRES");

    static Object place(JSONObject order) throws Exception {
        String id = order.getString("id"), customer = order.getString("customer");
        database.transaction(session -> {
            var insert = "INSERT INTO orders VALUES (?, ?, ?, ?, ?, 'placed')";
            return session.update(insert, id, customer, order.get("item"), order.get("quantity"), order.get("amount"));
        });
        call("message-broker", "send", Map.of("key", id, "payload", order.toString()));
        return Map.of("id", id);
    }

    static Object checkBack(JSONObject question) throws Exception {
        return Map.of("state", "unknown");
    }

    public static void main(String[] args) {
        serve(Map.of("orderService", Map.of("order", Exercise::place, "check", Exercise::checkBack)));
    }

    //use postgres call service
}
