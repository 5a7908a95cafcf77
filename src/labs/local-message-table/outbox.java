package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.sql.SQLException;
import java.util.Map;
import org.json.JSONObject;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.params.XReadGroupParams;

class Exercise {
    static final long RETRY_DELAY_MS = 50;

    static final RedisClient broker = connectRedis("BROKER");
    static final Database database = new Database("POSTGRES");

    // Writes the message to the outbox in the order's transaction. The relay publishes it.
    // zh-cn 在订单的事务里把消息写入消息表，之后由 relay 发送。
    static Object place(JSONObject order) throws Exception {
        var id = order.getString("id");
        var customer = order.getString("customer");
        database.transaction(session -> {
            var insert = "INSERT INTO orders VALUES (?, ?, ?, ?, ?, 'placed')";
            session.update(
                insert, id, customer, order.get("item"), order.get("quantity"), order.get("amount"));
            var enqueue = "INSERT INTO outbox (key, number, payload) VALUES (?, outbox_number(?), ?)";
            return session.update(enqueue, customer, customer, order.toString());
        });
        return Map.of("id", id);
    }

    // Deducts the order's stock. Returns false if the transaction fails.
    // zh-cn 为订单扣库存。事务失败时返回 false。
    static boolean handle(Map<String, String> message) throws Exception {
        var order = new JSONObject(message.get("payload"));
        try {
            return database.transaction(session -> {
                var withdraw = "INSERT INTO withdrawal (order_id, item, quantity) VALUES (?, ?, ?)";
                session.update(withdraw, order.get("id"), order.get("item"), order.get("quantity"));
                return true;
            });
        } catch (SQLException error) {
            return false;
        }
    }

    static Object run(JSONObject nothing) throws Exception {
        // Read this consumer's pending (unacknowledged) messages first, then new messages.
        // zh-cn 先读以前投递给这个消费者、还没确认的消息，再读新消息。
        var from = new StreamEntryID();
        try {
            broker.xgroupCreate("messages", "stock", from, true);
        } catch (JedisDataException error) {
            if (!error.getMessage().startsWith("BUSYGROUP")) {
                throw error;
            }
        }
        var batch = new XReadGroupParams().count(10).block(1000);
        while (true) {
            var streams = broker.xreadGroup("stock", "stock", batch, Map.of("messages", from));
            if (streams == null) {
                continue;
            }
            var entries = streams.get(0).getValue();
            if (entries.isEmpty()) {
                from = StreamEntryID.XREADGROUP_UNDELIVERED_ENTRY;
            }
            for (var entry : entries) {
                while (!handle(entry.getFields())) {
                    Thread.sleep(RETRY_DELAY_MS);
                }
                broker.xack("messages", "stock", entry.getID());
            }
        }
    }

    public static void main(String[] args) {
        serve(Map.of(
            "orderService", Map.of("order", Exercise::place),
            "stockService", Map.of("run", Exercise::run)));
    }
}
