package exercise;

import static exercise.Lab.call;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.io.IOException;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final String MOVE = """
        UPDATE saga_log SET state = CASE WHEN state = ? THEN ? ELSE state END
        WHERE id = ? RETURNING state""";
    static final Database database = new Database("POSTGRES");

    static boolean send(String service, String operation, JSONObject order) throws Exception {
        while (true) {
            try {
                var reply = (JSONObject) call(service, operation, order);
                return reply.getString("state").equals("done");
            } catch (IOException error) {
                Thread.sleep(40);
            }
        }
    }

    static String move(JSONObject order, String from, String to) throws Exception {
        return database.query(MOVE, from, to, order.getString("id")).get(0).getString("state");
    }

    static String proceed(JSONObject order, String state) throws Exception {
        return switch (state) {
            case "started" -> {
                boolean paid = send("order-service", "open", order)
                    && send("stock-service", "reserve", order)
                    && send("account-service", "charge", order);
                yield proceed(order, move(order, state, paid ? "paid" : "undoing"));
            }
            case "paid" -> {
                send("order-service", "approve", order);
                yield move(order, state, "approved");
            }
            case "undoing" -> {
                send("account-service", "refund", order);
                send("stock-service", "unreserve", order);
                send("order-service", "reject", order);
                yield move(order, state, "rejected");
            }
            default -> state;
        };
    }

    static Object order(JSONObject order) throws Exception {
        var id = order.getString("id");
        database.update("INSERT INTO saga_log VALUES (?, ?, 'started')", id, order.toString());
        return Map.of("order", id, "state", proceed(order, "started"));
    }

    static Object recover(JSONObject request) throws Exception {
        var sql = "SELECT request::text, state FROM saga_log WHERE state IN ('paid', 'undoing')";
        for (var saga : database.query(sql)) {
            proceed(new JSONObject(saga.getString("request")), saga.getString("state"));
        }
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of(
            "coordinator", Map.of("order", Exercise::order, "recover", Exercise::recover)));
    }
}
