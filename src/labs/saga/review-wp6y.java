package exercise;

import static exercise.Lab.call;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.io.IOException;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final Database database = new Database("POSTGRES");

    static String invoke(String service, String operation, JSONObject order) throws Exception {
        while (true) {
            try {
                return ((JSONObject) call(service, operation, order)).getString("state");
            } catch (IOException error) {
                Thread.sleep(30);
            }
        }
    }

    static void step(String service, String operation, JSONObject order) throws Exception {
        var state = invoke(service, operation, order);
        if (!state.equals("done")) {
            throw new IllegalStateException(operation + " was " + state);
        }
    }

    static Object close(JSONObject order, String state) throws Exception {
        var id = order.getString("id");
        var sql = "UPDATE saga_log SET state = ? WHERE id = ? AND state = 'active'";
        database.update(sql, state, id);
        return Map.of("order", id, "state", state);
    }

    static Object fulfill(JSONObject order) throws Exception {
        try {
            step("order-service", "open", order);
            step("stock-service", "reserve", order);
            step("account-service", "charge", order);
            step("order-service", "approve", order);
            return close(order, "approved");
        } catch (Exception error) {
            invoke("account-service", "refund", order);
            invoke("stock-service", "unreserve", order);
            invoke("order-service", "reject", order);
            return close(order, "rejected");
        }
    }

    static Object order(JSONObject order) throws Exception {
        var begin = "INSERT INTO saga_log VALUES (?, ?, 'active')";
        database.update(begin, order.getString("id"), order.toString());
        return fulfill(order);
    }

    static Object recover(JSONObject request) throws Exception {
        var active = "SELECT request::text FROM saga_log WHERE state = 'active'";
        for (var saga : database.query(active)) {
            fulfill(new JSONObject(saga.getString("request")));
        }
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of(
            "coordinator", Map.of("order", Exercise::order, "recover", Exercise::recover)));
    }
}
