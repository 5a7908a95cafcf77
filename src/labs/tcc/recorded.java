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
        var release = """
            UPDATE account SET balance = balance + ?, reserved = reserved - ?
            WHERE owner = ?""";
        session.update(release, amount, amount, order.get("customer"));
    }

    // Returns false if the branch already has a row.
    // zh-cn 分支已有记录时返回 false。
    static boolean insertFence(Session session, String branch, String state) throws SQLException {
        var insert = "INSERT INTO tcc_fence (branch, state) VALUES (?, ?) ON CONFLICT (branch) DO NOTHING";
        return session.update(insert, branch, state) == 1;
    }

    // Records the branch in the same transaction as the balance change.
    // zh-cn 在修改余额的同一个事务里记录分支。
    static Object tryIt(JSONObject message) throws Exception {
        var branch = message.getString("branch");
        var order = message.getJSONObject("request");
        try {
            return database.transaction(session -> {
                if (insertFence(session, branch, "tried") && !reserve(session, order)) {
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
            var transition = "UPDATE tcc_fence SET state = 'confirmed' WHERE branch = ? AND state = 'tried'";
            if (session.update(transition, branch) == 1) {
                pay(session, message.getJSONObject("request"));
            }
            return Map.of("state", "confirmed");
        });
    }

    static Object cancel(JSONObject message) throws Exception {
        var branch = message.getString("branch");
        return database.transaction(session -> {
            var transition = "UPDATE tcc_fence SET state = 'cancelled' WHERE branch = ? AND state = 'tried'";
            if (session.update(transition, branch) == 1) {
                giveBack(session, message.getJSONObject("request"));
            }
            return Map.of("state", "cancelled");
        });
    }

    public static void main(String[] args) {
        serve(Map.of(
            "accountService",
            Map.of("try", Exercise::tryIt, "confirm", Exercise::confirm, "cancel", Exercise::cancel)));
    }
}
