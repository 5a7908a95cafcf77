package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.sql.SQLException;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final Database database = new Database("POSTGRES");

    static class InsufficientFundsException extends Exception {
        InsufficientFundsException(String customer) {
            super(customer + " has insufficient funds");
        }
    }

    static boolean reserve(Session session, JSONObject order) throws SQLException {
        int amount = order.getInt("amount");
        var setAside = """
            UPDATE account SET balance = balance - ?, reserved = reserved + ?
            WHERE owner = ? AND balance >= ?""";
        return session.update(setAside, amount, amount, order.get("customer"), amount) == 1;
    }

    static void pay(Session session, JSONObject order) throws SQLException {
        var customer = order.getString("customer");
        int amount = order.getInt("amount");
        session.update("UPDATE account SET reserved = reserved - ? WHERE owner = ?", amount, customer);
        session.update("UPDATE account SET balance = balance + ? WHERE owner = 'shop'", amount);
        var insert = "INSERT INTO payment (order_id, customer, amount) VALUES (?, ?, ?)";
        session.update(insert, order.get("id"), customer, amount);
    }

    static void giveBack(Session session, JSONObject order) throws SQLException {
        int amount = order.getInt("amount");
        var release = "UPDATE account SET balance = balance + ?, reserved = reserved - ? WHERE owner = ?";
        session.update(release, amount, amount, order.get("customer"));
    }

    // Returns false if the branch already has a row. Waits for any transaction that is inserting that row.
    // zh-cn 分支已有记录时返回 false。如果另一个事务正在插入这一行，会先等它结束。
    static boolean insertFence(Session session, String branch, String state) throws SQLException {
        var insert = "INSERT INTO tcc_fence (branch, state) VALUES (?, ?) ON CONFLICT (branch) DO NOTHING";
        return session.update(insert, branch, state) == 1;
    }

    static String stateOf(Session session, String branch) throws SQLException {
        var rows = session.query("SELECT state FROM tcc_fence WHERE branch = ?", branch);
        return rows.isEmpty() ? "absent" : rows.get(0).getString("state");
    }

    static Object tryIt(JSONObject message) throws Exception {
        var branch = message.getString("branch");
        var order = message.getJSONObject("request");
        try {
            return database.transaction(session -> {
                if (!insertFence(session, branch, "tried")) {
                    // This Try is a duplicate, or its Cancel arrived first.
                    // zh-cn 这是重复的 Try，或者它的 Cancel 先到了。
                    return Map.of("state", stateOf(session, branch));
                }
                if (!reserve(session, order)) {
                    // The exception rolls back the fence row, so that Cancel does not release unreserved money.
                    // zh-cn 抛出异常会回滚刚插入的记录，这样 Cancel 就不会退回从未预留的钱。
                    throw new InsufficientFundsException(order.getString("customer"));
                }
                return Map.of("state", "tried");
            });
        } catch (InsufficientFundsException error) {
            return Map.of("state", "refused", "reason", error.getMessage());
        }
    }

    static Object confirm(JSONObject message) throws Exception {
        var branch = message.getString("branch");
        return database.transaction(session -> {
            // hint 1
            var transition = "UPDATE tcc_fence SET state = 'confirmed' WHERE branch = ? AND state = 'tried'";
            if (session.update(transition, branch) == 1) {
                pay(session, message.getJSONObject("request"));
            }
            // end hint 1
            return Map.of("state", stateOf(session, branch));
        });
    }

    // Inserts first, because an UPDATE would miss a Try in progress.
    // zh-cn 必须先插入，因为 UPDATE 看不见尚未提交的 Try。
    static Object cancel(JSONObject message) throws Exception {
        var branch = message.getString("branch");
        return database.transaction(session -> {
            // The tombstone blocks a late Try.
            // zh-cn 墓碑会挡住迟到的 Try。
            if (insertFence(session, branch, "cancelled")) {
                return Map.of("state", "cancelled");
            }
            var transition = "UPDATE tcc_fence SET state = 'cancelled' WHERE branch = ? AND state = 'tried'";
            if (session.update(transition, branch) == 1) {
                giveBack(session, message.getJSONObject("request"));
            }
            return Map.of("state", stateOf(session, branch));
        });
    }

    public static void main(String[] args) {
        serve(Map.of(
            "accountService",
            Map.of("try", Exercise::tryIt, "confirm", Exercise::confirm, "cancel", Exercise::cancel)));
    }
}
