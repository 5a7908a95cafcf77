package exercise;

import static exercise.Lab.call;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.io.IOException;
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
        RUNNING, APPROVING, COMPENSATING, APPROVED, REJECTED;

        static State of(JSONObject row) {
            return valueOf(row.getString("state").toUpperCase(Locale.ROOT));
        }

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    interface Request {
        Object send() throws IOException;
    }

    // Retries with backoff. Returns UNKNOWN if every attempt fails.
    // zh-cn 退避重试。所有尝试都失败时返回 UNKNOWN。
    static Outcome retry(long maxAttempts, Request request) throws InterruptedException {
        long backoff = FIRST_BACKOFF_MS;
        for (long attempt = 1; ; attempt++) {
            try {
                var response = (JSONObject) request.send();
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

    // hint 2
    static boolean succeeds(Request step) throws InterruptedException {
        return retry(MAX_STEP_ATTEMPTS, step) == Outcome.DONE;
    }
    // end hint 2

    // Changes the state only if no other coordinator has changed it. Returns the stored state.
    // zh-cn 只在其他协调者还没有修改状态时才修改它，并返回日志中的状态。
    static State advance(JSONObject order, State from, State to) throws Exception {
        // hint 1
        var rows = database.query(
            "UPDATE saga_log SET state = CASE WHEN state = ? THEN ? ELSE state END WHERE id = ? RETURNING state",
            from.label(), to.label(), order.getString("id"));
        // end hint 1
        return State.of(rows.get(0));
    }

    // Runs every step from the start. Steps that already ran return their earlier result.
    // zh-cn 从头执行所有步骤。已经执行过的步骤会返回上次的结果。
    static boolean runSteps(JSONObject order) throws InterruptedException {
        // Reserve before charging, so that a sold-out item never causes a visible charge and refund.
        // zh-cn 先预留再扣款，这样商品售罄时，客户不会看到先扣款再退款。
        return succeeds(() -> call("order-service", "open", order))
            && succeeds(() -> call("stock-service", "reserve", order))
            && succeeds(() -> call("account-service", "charge", order));
    }

    // Compensates all steps in reverse order, because even an unacknowledged step can take effect.
    // zh-cn 按相反的顺序补偿所有步骤，因为没有收到响应的步骤也可能生效。
    static void compensate(JSONObject order) throws InterruptedException {
        retry(UNLIMITED, () -> call("account-service", "refund", order));
        retry(UNLIMITED, () -> call("stock-service", "unreserve", order));
        retry(UNLIMITED, () -> call("order-service", "reject", order));
    }

    // Logs the decision before acting on it. The first decision is final, and every coordinator follows it.
    // zh-cn 先记录决定，再执行。最先记录的决定不再更改，所有协调者都照此执行。
    static State drive(JSONObject order, State from) throws Exception {
        var state = from;
        if (state == State.RUNNING) {
            var decision = runSteps(order) ? State.APPROVING : State.COMPENSATING;
            state = advance(order, State.RUNNING, decision);
        }
        if (state == State.APPROVING) {
            retry(UNLIMITED, () -> call("order-service", "approve", order));
            state = advance(order, State.APPROVING, State.APPROVED);
        }
        if (state == State.COMPENSATING) {
            compensate(order);
            state = advance(order, State.COMPENSATING, State.REJECTED);
        }
        return state;
    }

    static Object place(JSONObject order) throws Exception {
        var id = order.getString("id");
        database.update("INSERT INTO saga_log VALUES (?, ?, 'running')", id, order.toString());
        return Map.of("order", id, "state", drive(order, State.RUNNING).label());
    }

    static Object recoverAll(JSONObject nothing) throws Exception {
        // hint 3
        var unfinished = "SELECT request::text, state FROM saga_log WHERE state NOT IN ('approved', 'rejected')";
        for (var row : database.query(unfinished)) {
            drive(new JSONObject(row.getString("request")), State.of(row));
        }
        // end hint 3
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of("coordinator", Map.of("order", Exercise::place, "recover", Exercise::recoverAll)));
    }
}
