package exercise;

import static exercise.Lab.call;
import static exercise.Lab.serve;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    record Step(String service, String operation, String compensation) {}

    static final List<Step> steps = List.of(
        new Step("order-service", "open", "reject"),
        new Step("account-service", "charge", "refund"),
        new Step("stock-service", "reserve", "unreserve"),
        new Step("order-service", "approve", null));

    // Throws if the service refuses the step, reports an error or does not respond.
    // zh-cn 服务拒绝这一步、报错或没有响应时，抛出异常。
    static void run(Step step, JSONObject order) throws IOException {
        var outcome = (JSONObject) call(step.service(), step.operation(), order);
        if (!outcome.getString("state").equals("done")) {
            throw new IOException(step.operation() + ": " + outcome.optString("reason"));
        }
    }

    // Runs the steps. If one fails, compensates the acknowledged steps in reverse order.
    // zh-cn 依次执行各个步骤。某一步失败时，按相反的顺序补偿已确认成功的步骤。
    static Object place(JSONObject order) throws Exception {
        var id = order.getString("id");
        var done = new ArrayDeque<Step>();
        try {
            for (var step : steps) {
                run(step, order);
                done.push(step);
            }
            return Map.of("order", id, "state", "approved");
        } catch (IOException error) {
            for (var step : done) {
                call(step.service(), step.compensation(), order);
            }
            return Map.of("order", id, "state", "rejected", "reason", error.toString());
        }
    }

    static Object recoverAll(JSONObject nothing) throws Exception {
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of(
            "coordinator", Map.of("order", Exercise::place, "recover", Exercise::recoverAll)));
    }
}
