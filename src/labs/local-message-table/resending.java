package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.json.JSONObject;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.params.XReadGroupParams;

class Exercise {
    static final long RETRY_DELAY_MS = 50;
    static final Duration SCAN_INTERVAL = Duration.ofMillis(400);

    static final RedisClient broker = connectRedis("BROKER");
    static final Database database = new Database("POSTGRES");
    static final Executor scans = Executors.newSingleThreadExecutor();

    // Keeps each message in the outbox until the consumer confirms it.
    // zh-cn 每条消息都留在消息表里，直到收到消费者的回执。
    static Object place(JSONObject order) throws Exception {
        var id = order.getString("id");
        var customer = order.getString("customer");
        try {
            database.transaction(session -> {
                var insert = "INSERT INTO orders VALUES (?, ?, ?, ?, ?, 'placed')";
                session.update(insert, id, customer, order.get("item"), order.get("quantity"),
                    order.get("amount"));
                var enqueue =
                    "INSERT INTO outbox (key, number, payload) VALUES (?, outbox_number(?), ?)";
                return session.update(enqueue, customer, customer, order.toString());
            });
        } finally {
            // Scan in the background, even after an error, because the order may have committed.
            // zh-cn 在后台扫描。即使出错也要扫描，因为订单可能已经提交。
            scans.execute(Exercise::resendUntilConfirmed);
        }
        return Map.of("id", id);
    }

    // Returns false if no message is waiting for a confirmation.
    // zh-cn 没有消息在等待回执时，返回 false。
    static boolean scan() throws Exception {
        if (database.query("SELECT id FROM outbox LIMIT 1").isEmpty()) {
            return false;
        }
        // Delete the messages that the consumer has confirmed.
        // zh-cn 删除已经收到回执的消息。
        for (var entry : broker.xrange("confirmations", "-", "+")) {
            var delete = "DELETE FROM outbox WHERE key = ? AND number = ?";
            database.update(delete, entry.getFields().get("key"), entry.getFields().get("number"));
            broker.xdel("confirmations", entry.getID());
        }
        // Make the relay resend any message that is still unconfirmed after one second.
        // zh-cn 发出一秒后仍没有回执的消息，让 relay 重发。
        database.update("UPDATE outbox SET sent_at = NULL WHERE sent_at < now() - interval '1 s'");
        return true;
    }

    static void resendUntilConfirmed() {
        while (true) {
            try {
                if (!scan()) {
                    return;
                }
            } catch (Exception error) {
                System.err.println(error);
            }
            LockSupport.parkNanos(SCAN_INTERVAL.toNanos());
        }
    }

    // Deducts the order's stock once. Returns false if the transaction fails.
    // zh-cn 每笔订单只扣一次库存。事务失败时返回 false。
    static boolean handle(Map<String, String> message) throws Exception {
        var order = new JSONObject(message.get("payload"));
        try {
            return database.transaction(session -> {
                var remember = "INSERT INTO inbox (key, number) VALUES (?, ?) ON CONFLICT DO NOTHING";
                if (session.update(remember, message.get("key"), message.get("number")) == 0) {
                    return true;
                }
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
                var message = entry.getFields();
                while (!handle(message)) {
                    Thread.sleep(RETRY_DELAY_MS);
                }
                // The consumer confirms each message after its transaction commits.
                // zh-cn 消费者在事务提交之后，为每条消息发送回执。
                var confirmation = Map.of("key", message.get("key"), "number", message.get("number"));
                broker.xadd("confirmations", StreamEntryID.NEW_ENTRY, confirmation);
                broker.xack("messages", "stock", entry.getID());
            }
        }
    }

    public static void main(String[] args) {
        // A crash may have left unconfirmed messages, so scan at startup too.
        // zh-cn 宕机可能留下还没收到回执的消息，所以启动时也要扫描。
        if ("order-service".equals(System.getenv("CLIENT_NAME"))) {
            scans.execute(Exercise::resendUntilConfirmed);
        }
        serve(Map.of(
            "orderService", Map.of("order", Exercise::place),
            "stockService", Map.of("run", Exercise::run)));
    }
}
