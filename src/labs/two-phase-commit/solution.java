package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    // The SQLSTATEs for a prepared transaction that does not exist, and for one that another session is resolving.
    // zh-cn 已准备的事务不存在，或正由另一个会话了结时，Postgres 返回的 SQLSTATE。
    static final String UNDEFINED_OBJECT = "42704";
    static final String BUSY = "55000";
    static final List<String> BRANCHES = List.of("orders", "inventory", "accounts");

    static final Map<String, Database> databases = Map.of(
        "orders", new Database("ORDERS"),
        "inventory", new Database("INVENTORY"),
        "accounts", new Database("ACCOUNTS"));

    enum Decision {
        COMMIT("commit", "COMMIT PREPARED"),
        ABORT("abort", "ROLLBACK PREPARED");

        final String label;
        final String command;

        Decision(String label, String command) {
            this.label = label;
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

    // Logs a decision unless one already exists, and returns whichever was logged first.
    // zh-cn 还没有决定时才写入，并返回最先写入的那个决定。
    static Decision decide(String id, Decision proposed) throws Exception {
        var log = """
            INSERT INTO decisions AS made (id, outcome) VALUES (?, ?)
            ON CONFLICT (id) DO UPDATE SET outcome = made.outcome RETURNING outcome""";
        var logged = databases.get("orders").query(log, id, proposed.label).get(0).getString("outcome");
        return logged.equals(Decision.COMMIT.label) ? Decision.COMMIT : Decision.ABORT;
    }

    static void resolve(String id, String name, Decision decision) throws Exception {
        try {
            databases.get(name).update("%s '%s:%s'".formatted(decision.command, id, name));
        } catch (SQLException error) {
            if (BUSY.equals(error.getSQLState())) {
                Thread.sleep(10);
                resolve(id, name, decision);
                return;
            }
            // A transaction that does not exist was never prepared, or has already been resolved.
            // zh-cn 事务不存在，说明它从未准备成功，或者已经提交或回滚。
            if (!UNDEFINED_OBJECT.equals(error.getSQLState())) {
                throw error;
            }
        }
    }

    static Object place(JSONObject order) throws Exception {
        var id = order.getString("id");
        var proposed = Decision.COMMIT;
        try {
            for (var name : BRANCHES) {
                prepare(order, name);
            }
        } catch (SQLException error) {
            proposed = Decision.ABORT;
        }
        var decision = decide(id, proposed);
        // Resolve every branch, because a PREPARE can succeed even though its response is lost.
        // zh-cn 每个分支都要处理，因为 PREPARE 的响应丢失时，它仍可能已经成功。
        for (var name : BRANCHES) {
            resolve(id, name, decision);
        }
        return Map.of("outcome", decision == Decision.COMMIT ? "committed" : "aborted");
    }

    static Object recoverAll(JSONObject nothing) throws Exception {
        for (var name : BRANCHES) {
            // hint 2
            var prepared = databases.get(name).query(
                "SELECT gid FROM pg_prepared_xacts WHERE database = current_database()");
            // end hint 2
            for (var row : prepared) {
                var id = row.getString("gid").split(":")[0];
                // Log an abort unless a decision exists. The logged decision is final.
                // zh-cn 还没有决定就记为中止。日志中的决定不再更改。
                resolve(id, name, decide(id, Decision.ABORT));
            }
        }
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of("coordinator", Map.of("order", Exercise::place, "recover", Exercise::recoverAll)));
    }
}
