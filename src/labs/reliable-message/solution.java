package exercise;

import static exercise.Lab.call;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    // The SQLSTATE that Postgres returns when lock_timeout expires.
    // zh-cn 等锁超过 lock_timeout 时，Postgres 返回的 SQLSTATE。
    static final String LOCK_NOT_AVAILABLE = "55P03";

    static final Database database = new Database("POSTGRES");

    static Object place(JSONObject order) throws Exception {
        var id = order.getString("id");
        var customer = order.getString("customer");
        // hint 1
        var message = Map.of("transaction", id, "payload", order.toString());
        var prepared = (JSONObject) call("message-broker", "prepare", message);
        var half = prepared.get("half");
        // end hint 1
        // If this throws, the transaction may still have committed, so leave the outcome to a status check.
        // zh-cn 即使这里抛出异常，事务也可能已经提交，所以把结果留给回查来确定。
        database.transaction(session -> {
            // Insert this row first to block concurrent checks. If a check has already run, the INSERT fails.
            // zh-cn 先插入这一行，让并发的回查等待。如果回查已经执行过，这条 INSERT 会失败。
            session.update("INSERT INTO message_transaction (id, state) VALUES (?, 'committed')", id);
            var insert = "INSERT INTO orders VALUES (?, ?, ?, ?, ?, 'placed')";
            return session.update(insert, id, customer, order.get("item"), order.get("quantity"), order.get("amount"));
        });
        try {
            call("message-broker", "commit", Map.of("half", half));
        } catch (IOException error) {
            // The order has committed, and the broker's status check will find that out.
            // zh-cn 订单已经提交，broker 会通过回查得知。
            System.err.println(error);
        }
        return Map.of("id", id);
    }

    static Object checkBack(JSONObject question) throws Exception {
        var id = question.getString("transaction");
        try {
            return database.transaction(session -> {
                session.update("SET LOCAL lock_timeout = '50ms'");
                // Record the rollback, so that a delayed transaction cannot commit after this check.
                // zh-cn 把回滚记录下来，这样迟到的事务就不能在回查之后提交。
                session.update(
                    "INSERT INTO message_transaction (id, state) VALUES (?, 'rolled-back') ON CONFLICT DO NOTHING", id);
                var row = session.query("SELECT state FROM message_transaction WHERE id = ?", id).get(0);
                return Map.of("state", row.getString("state"));
            });
        } catch (SQLException error) {
            if (!LOCK_NOT_AVAILABLE.equals(error.getSQLState())) {
                throw error;
            }
            // The order's transaction is still running.
            // zh-cn 订单的事务还在执行。
            return Map.of("state", "unknown");
        }
    }

    public static void main(String[] args) {
        serve(Map.of("orderService", Map.of("order", Exercise::place, "check", Exercise::checkBack)));
    }
}
