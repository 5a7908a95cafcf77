package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.sql.SQLException;
import java.util.Map;
import org.json.JSONException;
import org.json.JSONObject;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.params.XReadGroupParams;

class Exercise {
    static final int MAX_ATTEMPTS = 5;
    static final long RETRY_DELAY_MS = 20;

    static final RedisClient broker = connectRedis("BROKER");
    static final Database database = new Database("POSTGRES");

    record Message(String key, long number, String payload) {
        static Message from(Map<String, String> fields) {
            return new Message(fields.get("key"), Long.parseLong(fields.get("number")), fields.get("payload"));
        }
    }

    static Object place(JSONObject order) throws Exception {
        var id = order.getString("id");
        var customer = order.getString("customer");
        database.transaction(session -> {
            var insert = "INSERT INTO orders VALUES (?, ?, ?, ?, ?, 'placed')";
            session.update(insert, id, customer, order.get("item"), order.get("quantity"), order.get("amount"));
            // The outbox row commits or rolls back with the order. The relay publishes it.
            // zh-cn 消息和订单一起提交或回滚，之后由 relay 发送。
            var enqueue = "INSERT INTO outbox (key, number, payload) VALUES (?, outbox_number(?), ?)";
            return session.update(enqueue, customer, customer, order.toString());
        });
        return Map.of("id", id);
    }

    static int park(Session session, Message message, int tries, String error) throws SQLException {
        var insert = """
            INSERT INTO inbox_trouble (key, number, payload, tries, error, parked) VALUES (?, ?, ?, ?, ?, true)
            ON CONFLICT DO NOTHING""";
        return session.update(insert, message.key(), message.number(), message.payload(), tries, error);
    }

    static void handle(Session session, Message message) throws SQLException {
        // A message must not overtake a parked message with the same key.
        // zh-cn 同一个 key 已有死信时，后面的消息不能越过它。
        var blockers = "SELECT 1 FROM inbox_trouble WHERE key = ? AND number <= ? AND parked LIMIT 1";
        if (!session.query(blockers, message.key(), message.number()).isEmpty()) {
            park(session, message, 0, "earlier_message_parked");
            return;
        }
        // hint 2
        var remember = "INSERT INTO inbox (key, number) VALUES (?, ?) ON CONFLICT DO NOTHING";
        if (session.update(remember, message.key(), message.number()) == 0) {
            // The message has already been processed.
            // zh-cn 这条消息已经处理过了。
            return;
        }
        // end hint 2
        var order = new JSONObject(message.payload());
        var withdraw = "INSERT INTO withdrawal (order_id, item, quantity) VALUES (?, ?, ?)";
        session.update(withdraw, order.get("id"), order.get("item"), order.get("quantity"));
    }

    // If parking fails too, the exception stops the consumer before it acknowledges the message.
    // zh-cn 如果转死信也失败，异常会让消费者在确认这条消息之前停止。
    static void handleWithRetries(Message message) throws Exception {
        for (int attempt = 1; ; attempt++) {
            try {
                database.transaction(session -> {
                    handle(session, message);
                    return null;
                });
                return;
            } catch (SQLException | JSONException error) {
                if (attempt == MAX_ATTEMPTS) {
                    database.session(session -> park(session, message, MAX_ATTEMPTS, error.toString()));
                    return;
                }
            }
            Thread.sleep(RETRY_DELAY_MS);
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
                handleWithRetries(Message.from(entry.getFields()));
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
