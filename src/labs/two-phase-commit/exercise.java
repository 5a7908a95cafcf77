import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.json.JSONObject;

class Exercise {
    static final Map<String, Database> databases =
        Map.of("orders", new Database("ORDERS"), "inventory", new Database("INVENTORY"), "accounts", new Database("ACCOUNTS"));
    // Orders that are decided, with the databases that have not been told yet.
    //zh-cn 已经拍板的订单，以及还没通知到的库。
    static final Map<String, List<String>> untold = new ConcurrentHashMap<>();

    static void prepare(JSONObject order, String name) throws Exception {
        String id = order.getString("id"), customer = order.getString("customer"), item = order.getString("item");
        int quantity = order.getInt("quantity"), amount = order.getInt("amount");
        databases.get(name).session(session -> {
            session.update("BEGIN");
            if (name.equals("orders")) {
                session.update("INSERT INTO orders VALUES (?, ?, ?, ?, ?, 'placed')", id, customer, item, quantity, amount);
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

    static void commit(String id) throws Exception {
        for (var name : List.copyOf(untold.get(id))) {
            databases.get(name).update("COMMIT PREPARED '%s:%s'".formatted(id, name));
            untold.get(id).remove(name);
        }
        untold.remove(id);
    }

    static Object place(JSONObject order) throws Exception {
        var id = order.getString("id");
        var prepared = new ArrayList<String>();
        try {
            for (var name : List.of("orders", "inventory", "accounts")) {
                prepare(order, name);
                prepared.add(name);
            }
        } catch (SQLException error) {
            for (var name : prepared) databases.get(name).update("ROLLBACK PREPARED '%s:%s'".formatted(id, name));
            return Map.of("outcome", "aborted");
        }
        untold.put(id, prepared);
        commit(id);
        return Map.of("outcome", "committed");
    }

    static Object recoverAll(JSONObject nothing) throws Exception {
        for (var id : untold.keySet()) commit(id);
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of("coordinator", Map.of("order", Exercise::place, "recover", Exercise::recoverAll)));
    }

    //use postgres service
}
