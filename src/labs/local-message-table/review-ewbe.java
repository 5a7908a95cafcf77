package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.sql.SQLException;
import java.util.Map;
import org.json.JSONObject;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.params.XReadGroupParams;

class Exercise {
    static final String CONSUMER = "stock-service";
    static final String PARK = """
        INSERT INTO inbox_trouble (key, number, payload, tries, error, parked)
        VALUES (?, ?, ?, ?, ?, true) ON CONFLICT DO NOTHING""";
    static final RedisClient broker = connectRedis("BROKER");
    static final Database database = new Database("POSTGRES");

    static Object order(JSONObject order) throws Exception {
        var customer = order.getString("customer");
        return database.transaction(session -> {
            session.update("INSERT INTO orders VALUES (?, ?, ?, ?, ?, 'placed')", order.get("id"),
                customer, order.get("item"), order.get("quantity"), order.get("amount"));
            var sql = "INSERT INTO outbox (key, number, payload) VALUES (?, outbox_number(?), ?)";
            session.update(sql, customer, customer, order.toString());
            return Map.of("id", order.get("id"));
        });
    }

    static int apply(Session session, String key, long number, String payload) throws SQLException {
        var blocked = "SELECT 1 FROM inbox_trouble WHERE key = ? AND number <= ? AND parked";
        if (!session.query(blocked, key, number).isEmpty()) {
            return session.update(PARK, key, number, payload, 0, "blocked");
        }
        var receive = "INSERT INTO inbox (key, number) VALUES (?, ?) ON CONFLICT DO NOTHING";
        if (session.update(receive, CONSUMER, number) == 0) {
            return 0;
        }
        var order = new JSONObject(payload);
        var withdraw = "INSERT INTO withdrawal (order_id, item, quantity) VALUES (?, ?, ?)";
        return session.update(withdraw, order.get("id"), order.get("item"), order.get("quantity"));
    }

    static void consume(Map<String, String> fields) throws Exception {
        var key = fields.get("key");
        long number = Long.parseLong(fields.get("number"));
        var payload = fields.get("payload");
        for (int tries = 1; ; tries++) {
            try {
                database.transaction(session -> apply(session, key, number, payload));
                return;
            } catch (SQLException error) {
                if (tries == 5) {
                    database.update(PARK, key, number, payload, tries, error.toString());
                    return;
                }
                Thread.sleep(20);
            }
        }
    }

    static Object run(JSONObject request) throws Exception {
        var cursor = new StreamEntryID();
        try {
            broker.xgroupCreate("messages", "stock", cursor, true);
        } catch (JedisDataException error) {
            System.err.println(error);
        }
        var options = new XReadGroupParams().count(10).block(1000);
        while (true) {
            var batch = broker.xreadGroup("stock", CONSUMER, options, Map.of("messages", cursor));
            if (batch == null || batch.get(0).getValue().isEmpty()) {
                cursor = StreamEntryID.XREADGROUP_UNDELIVERED_ENTRY;
                continue;
            }
            for (var entry : batch.get(0).getValue()) {
                consume(entry.getFields());
                broker.xack("messages", "stock", entry.getID());
            }
        }
    }

    public static void main(String[] args) {
        serve(Map.of(
            "orderService", Map.of("order", Exercise::order),
            "stockService", Map.of("run", Exercise::run)));
    }
}
