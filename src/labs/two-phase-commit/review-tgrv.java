package exercise;

import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    static final List<String> REMOTE = List.of("inventory", "accounts");
    static final String UNDEFINED_OBJECT = "42704";
    static final String ABORT = """
        INSERT INTO decisions (id, outcome) VALUES (?, 'abort')
        ON CONFLICT (id) DO UPDATE SET outcome = decisions.outcome RETURNING outcome""";
    static final String PREPARED = """
        SELECT split_part(gid, ':', 1) AS id FROM pg_prepared_xacts
        WHERE database = current_database()""";
    static final Map<String, Database> databases = Map.of("orders", new Database("ORDERS"),
        "inventory", new Database("INVENTORY"), "accounts", new Database("ACCOUNTS"));

    static void apply(Session db, String name, JSONObject order) throws SQLException {
        var id = order.getString("id");
        var customer = order.getString("customer");
        var item = order.getString("item");
        int quantity = order.getInt("quantity");
        int amount = order.getInt("amount");
        if (name.equals("orders")) {
            var insert = "INSERT INTO orders VALUES (?, ?, ?, ?, ?, 'placed')";
            db.update(insert, id, customer, item, quantity, amount);
        } else if (name.equals("inventory")) {
            db.update("UPDATE stock SET quantity = quantity - ? WHERE item = ?", quantity, item);
            db.update("INSERT INTO shipments VALUES (?, ?, ?)", id, item, quantity);
        } else {
            db.update("UPDATE account SET balance = balance - ? WHERE owner = ?", amount, customer);
            db.update("UPDATE account SET balance = balance + ? WHERE owner = 'shop'", amount);
            db.update("INSERT INTO payments VALUES (?, ?, ?)", id, customer, amount);
        }
    }

    static void attempt(String id, JSONObject order) throws Exception {
        for (var name : REMOTE) {
            databases.get(name).session(session -> {
                session.update("BEGIN");
                apply(session, name, order);
                return session.update("PREPARE TRANSACTION '%s:%s'".formatted(id, name));
            });
        }
        databases.get("orders").transaction(session -> {
            apply(session, "orders", order);
            return session.update("INSERT INTO decisions (id, outcome) VALUES (?, 'commit')", id);
        });
    }

    static boolean conclude(String id) throws Exception {
        var decision = databases.get("orders").query(ABORT, id).get(0);
        boolean commit = decision.getString("outcome").equals("commit");
        for (var name : REMOTE) {
            try {
                var verb = commit ? "COMMIT" : "ROLLBACK";
                databases.get(name).update("%s PREPARED '%s:%s'".formatted(verb, id, name));
            } catch (SQLException error) {
                if (!UNDEFINED_OBJECT.equals(error.getSQLState())) {
                    throw error;
                }
            }
        }
        return commit;
    }

    static Object order(JSONObject order) throws Exception {
        var id = order.getString("id");
        try {
            attempt(id, order);
        } catch (SQLException error) {
            System.err.println(error);
        }
        return Map.of("outcome", conclude(id) ? "committed" : "aborted");
    }

    static Object recover(JSONObject request) throws Exception {
        for (var name : REMOTE) {
            for (var row : databases.get(name).query(PREPARED)) {
                conclude(row.getString("id"));
            }
        }
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of(
            "coordinator", Map.of("order", Exercise::order, "recover", Exercise::recover)));
    }
}
