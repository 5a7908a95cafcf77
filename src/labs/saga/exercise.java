import java.util.List;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final Database database = new Database("POSTGRES");

    record Step(String service, String operation) {}

    static final List<Step> steps = List.of(
        new Step("order-service", "open"),
        new Step("account-service", "charge"),
        new Step("stock-service", "reserve"),
        new Step("order-service", "approve"));

    static Object place(JSONObject order) throws Exception {
        for (var step : steps) {
            var outcome = (JSONObject) call(step.service(), step.operation(), order);
            if (!outcome.get("state").equals("done")) {
                return Map.of("order", order.get("id"), "state", "rejected");
            }
        }
        return Map.of("order", order.get("id"), "state", "approved");
    }

    static Object recoverAll(JSONObject nothing) throws Exception {
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of("coordinator", Map.of("order", Exercise::place, "recover", Exercise::recoverAll)));
    }

    //use postgres call service
}
