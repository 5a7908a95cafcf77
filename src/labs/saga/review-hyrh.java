package exercise;

import static exercise.Lab.call;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    record Action(String service, String operation) {}

    static final List<Action> STEPS = List.of(
        new Action("order-service", "open"),
        new Action("stock-service", "reserve"),
        new Action("account-service", "charge"),
        new Action("order-service", "approve"));
    static final List<Action> COMPENSATIONS = List.of(
        new Action("account-service", "refund"),
        new Action("stock-service", "unreserve"),
        new Action("order-service", "reject"));
    static final Database database = new Database("POSTGRES");

    static String deliver(Action action, JSONObject order) throws InterruptedException {
        for (long delay = 20; ; delay = Math.min(2 * delay, 200)) {
            try {
                var reply = (JSONObject) call(action.service(), action.operation(), order);
                return reply.getString("state");
            } catch (IOException error) {
                Thread.sleep(delay);
            }
        }
    }

    static boolean forward(JSONObject order) throws InterruptedException {
        for (var step : STEPS) {
            if (!deliver(step, order).equals("done")) {
                return false;
            }
        }
        return true;
    }

    static String execute(JSONObject order) throws Exception {
        var state = forward(order) ? "approved" : "rejected";
        database.update("UPDATE saga_log SET state = ? WHERE id = ?", state, order.get("id"));
        if (state.equals("rejected")) {
            for (var compensation : COMPENSATIONS) {
                deliver(compensation, order);
            }
        }
        return state;
    }

    static Object order(JSONObject order) throws Exception {
        var id = order.getString("id");
        database.update("INSERT INTO saga_log VALUES (?, ?, 'pending')", id, order.toString());
        return Map.of("order", id, "state", execute(order));
    }

    static Object recover(JSONObject request) throws Exception {
        var pending = "SELECT request::text FROM saga_log WHERE state = 'pending'";
        for (var saga : database.query(pending)) {
            execute(new JSONObject(saga.getString("request")));
        }
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of(
            "coordinator", Map.of("order", Exercise::order, "recover", Exercise::recover)));
    }
}
