package exercise;

import static exercise.Lab.call;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final int MAX_STEP_ATTEMPTS = 4;
    static final long UNLIMITED = Long.MAX_VALUE;
    static final long FIRST_BACKOFF_MS = 40;
    static final long MAX_BACKOFF_MS = 200;

    static final Database database = new Database("POSTGRES");

    enum Outcome { DONE, REFUSED, COMPENSATED, UNKNOWN }

    enum State {
        RUNNING, COMPENSATING, APPROVED, REJECTED;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    record Step(String service, String operation, String compensation) {
        boolean isCompensable() {
            return compensation != null;
        }
    }

    // Reserve before charging, so that a sold-out item never causes a visible charge and refund.
    // zh-cn 先预留再扣款，这样商品售罄时，客户不会看到先扣款再退款。
    static final List<Step> STEPS = List.of(
        new Step("order-service", "open", "reject"),
        new Step("stock-service", "reserve", "unreserve"),
        new Step("account-service", "charge", "refund"),
        new Step("order-service", "approve", null));

    // Retries with backoff. Returns UNKNOWN if every attempt fails.
    // zh-cn 退避重试。所有尝试都失败时返回 UNKNOWN。
    static Outcome ask(String service, String operation, JSONObject order, long maxAttempts)
            throws InterruptedException {
        long backoff = FIRST_BACKOFF_MS;
        for (long attempt = 1; ; attempt++) {
            try {
                var response = (JSONObject) call(service, operation, order);
                return Outcome.valueOf(response.getString("state").toUpperCase(Locale.ROOT));
            } catch (IOException error) {
                if (attempt == maxAttempts) {
                    return Outcome.UNKNOWN;
                }
            }
            Thread.sleep(backoff);
            backoff = Math.min(2 * backoff, MAX_BACKOFF_MS);
        }
    }

    static void logState(JSONObject order, State state) throws Exception {
        database.update("UPDATE saga_log SET state = ? WHERE id = ?", state.label(), order.getString("id"));
    }

    // Runs every step from the start. Steps that already ran return their earlier result.
    // zh-cn 从头执行所有步骤。已经执行过的步骤会返回上次的结果。
    static boolean runSteps(JSONObject order) throws Exception {
        // hint 2
        for (var step : STEPS) {
            long maxAttempts = step.isCompensable() ? MAX_STEP_ATTEMPTS : UNLIMITED;
            if (ask(step.service(), step.operation(), order, maxAttempts) != Outcome.DONE) {
                logState(order, State.COMPENSATING);
                return false;
            }
        }
        // end hint 2
        return true;
    }

    // Compensates all steps in reverse order, because even an unacknowledged step can take effect.
    // zh-cn 按相反的顺序补偿所有步骤，因为没有收到响应的步骤也可能生效。
    static void compensate(JSONObject order) throws InterruptedException {
        for (int i = STEPS.size() - 1; i >= 0; i--) {
            var step = STEPS.get(i);
            if (step.isCompensable()) {
                ask(step.service(), step.compensation(), order, UNLIMITED);
            }
        }
    }

    static State drive(JSONObject order, State from) throws Exception {
        var state = from == State.RUNNING && runSteps(order) ? State.APPROVED : State.REJECTED;
        if (state == State.REJECTED) {
            compensate(order);
        }
        logState(order, state);
        return state;
    }

    static Object place(JSONObject order) throws Exception {
        var id = order.getString("id");
        database.update("INSERT INTO saga_log VALUES (?, ?, 'running')", id, order.toString());
        return Map.of("order", id, "state", drive(order, State.RUNNING).label());
    }

    static Object recoverAll(JSONObject nothing) throws Exception {
        // hint 3
        var unfinished = "SELECT request::text, state FROM saga_log WHERE state IN ('running', 'compensating')";
        for (var row : database.query(unfinished)) {
            var state = State.valueOf(row.getString("state").toUpperCase(Locale.ROOT));
            drive(new JSONObject(row.getString("request")), state);
        }
        // end hint 3
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of("coordinator", Map.of("order", Exercise::place, "recover", Exercise::recoverAll)));
    }
}
