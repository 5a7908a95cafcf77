package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.json.JSONObject;

// Logs each commit decision before sending it. Recovery rolls back orders that have no decision.
// zh-cn 先把提交的决定写入日志，再通知各库。恢复流程回滚没有决定的订单。
class Exercise {
    // The SQLSTATE that Postgres returns when a prepared transaction does not exist.
    // zh-cn 已准备的事务不存在时，Postgres 返回的 SQLSTATE。
    static final String UNDEFINED_OBJECT = "42704";
    static final List<String> BRANCHES = List.of("orders", "inventory", "accounts");

    static final Map<String, Database> databases = Map.of(
        "orders", new Database("ORDERS"),
        "inventory", new Database("INVENTORY"),
        "accounts", new Database("ACCOUNTS"));

    enum Decision {
        COMMIT("COMMIT PREPARED"),
        ABORT("ROLLBACK PREPARED");

        final String command;

        Decision(String command) {
            this.command = command;
        }
    }

    static void prepare(JSONObject order, String name) throws Exception {
        var id = order.getString("id");
        var customer = order.getString("customer");
        var item = order.getString("item");
        int quantity = order.getInt("quantity");
        int amount = order.getInt("amount");
        databases.get(name).session(session -> {
            session.update("BEGIN");
            if (name.equals("orders")) {
                var insert = "INSERT INTO orders VALUES (?, ?, ?, ?, ?, 'placed')";
                session.update(insert, id, customer, item, quantity, amount);
            } else if (name.equals("inventory")) {
                session.update("UPDATE stock SET quantity = quantity - ? WHERE item = ?", quantity, item);
                session.update("INSERT INTO shipments VALUES (?, ?, ?)", id, item, quantity);
            } else {
                session.update("UPDATE account SET balance = balance - ? WHERE owner = ?", amount, customer);
                session.update("UPDATE account SET balance = balance + ? WHERE owner = 'shop'", amount);
                session.update("INSERT INTO payments VALUES (?, ?, ?)", id, customer, amount);
            }
            return session.update("PREPARE TRANSACTION '%s:%s'".formatted(id, name));
        });
    }

    static void resolve(String id, String name, Decision decision) throws Exception {
        try {
            databases.get(name).update("%s '%s:%s'".formatted(decision.command, id, name));
        } catch (SQLException error) {
            // A transaction that does not exist was never prepared, or has already been resolved.
            // zh-cn 事务不存在，说明它从未准备成功，或者已经提交或回滚。
            if (!UNDEFINED_OBJECT.equals(error.getSQLState())) {
                throw error;
            }
        }
    }

    static Object place(JSONObject order) throws Exception {
        var id = order.getString("id");
        try {
            for (var name : BRANCHES) {
                prepare(order, name);
            }
        } catch (SQLException error) {
            for (var name : BRANCHES) {
                resolve(id, name, Decision.ABORT);
            }
            return Map.of("outcome", "aborted");
        }
        databases.get("orders").update("INSERT INTO decisions (id, outcome) VALUES (?, 'commit')", id);
        for (var name : BRANCHES) {
            resolve(id, name, Decision.COMMIT);
        }
        return Map.of("outcome", "committed");
    }

    static Object recoverAll(JSONObject nothing) throws Exception {
        for (var name : BRANCHES) {
            var prepared = databases.get(name).query(
                "SELECT gid FROM pg_prepared_xacts WHERE database = current_database()");
            for (var row : prepared) {
                var id = row.getString("gid").split(":")[0];
                var logged = databases.get("orders").query("SELECT id FROM decisions WHERE id = ?", id);
                resolve(id, name, logged.isEmpty() ? Decision.ABORT : Decision.COMMIT);
            }
        }
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of("coordinator", Map.of("order", Exercise::place, "recover", Exercise::recoverAll)));
    }
}
