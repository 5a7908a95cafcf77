package exercise;

import static exercise.Lab.call;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.json.JSONObject;

class Exercise {
    static final int MAX_ATTEMPTS = 5;
    static final int SENDER_THREADS = 10;
    static final long POLL_INTERVAL_MS = 50;

    static final Database database = new Database("POSTGRES");

    // The state of the payment for order `key`. `version` increases with each state change.
    // zh-cn 订单 `key` 的付款状态。状态每变一次，`version` 加一。
    record Notice(String key, long version, String body) {
        static Notice from(JSONObject json) {
            return new Notice(json.getString("key"), json.getLong("version"), json.getString("body"));
        }

        JSONObject toJson() {
            return new JSONObject().put("key", key).put("version", version).put("body", body);
        }
    }

    // The notification commits or rolls back together with the payment change.
    // zh-cn 通知和付款的变更一起提交或回滚。
    // hint 1
    static int store(Session session, Notice notice) throws SQLException {
        var insert = "INSERT INTO notification (key, version, body) VALUES (?, ?, ?)";
        return session.update(insert, notice.key(), notice.version(), JSONObject.quote(notice.body()));
    }

    static Object pay(JSONObject payment) throws Exception {
        var order = payment.getString("order");
        database.transaction(session -> {
            var insert = "INSERT INTO payment VALUES (?, ?, ?, 'paid', 1)";
            session.update(insert, order, payment.get("customer"), payment.get("amount"));
            return store(session, new Notice(order, 1, "paid"));
        });
        return Map.of("order", order, "state", "paid");
    }
    // end hint 1

    static Object refund(JSONObject payment) throws Exception {
        var order = payment.getString("order");
        var change = """
            UPDATE payment SET state = 'refunded', version = version + 1
            WHERE order_id = ? RETURNING version""";
        database.transaction(session -> {
            long version = session.query(change, order).get(0).getLong("version");
            return store(session, new Notice(order, version, "refunded"));
        });
        return Map.of("order", order, "state", "refunded");
    }

    static boolean isAcknowledged(Notice notice) {
        try {
            call("order-service", "notify", notice.toJson());
            return true;
        } catch (IOException error) {
            return false;
        }
    }

    static void send(Notice notice, int attempt) throws Exception {
        var finish = "UPDATE notification SET state = ? WHERE key = ? AND version = ?";
        // The count exceeds the limit if the process crashed during the last attempt.
        // zh-cn 如果进程在最后一次尝试时宕机，次数就会超过上限。
        if (attempt <= MAX_ATTEMPTS && isAcknowledged(notice)) {
            database.update(finish, "acknowledged", notice.key(), notice.version());
        } else if (attempt >= MAX_ATTEMPTS) {
            database.update(finish, "given up", notice.key(), notice.version());
        }
    }

    // Counts each attempt before sending, so that a crash cannot cause unlimited retries.
    // zh-cn 先计数再发送，这样即使宕机也不会无限重试。
    static void sendDue(ExecutorService senders) throws Exception {
        var due = database.query("""
            UPDATE notification SET tries = tries + 1, next_try = now() + 50 * 2 ^ tries * interval '1 ms'
            WHERE state = 'pending' AND next_try <= now()
            RETURNING key, version, body #>> '{}' AS body, tries""");
        var attempts = new ArrayList<Callable<Void>>();
        for (var row : due) {
            attempts.add(() -> {
                send(Notice.from(row), row.getInt("tries"));
                return null;
            });
        }
        for (var result : senders.invokeAll(attempts)) {
            result.get();
        }
    }

    static Object run(JSONObject nothing) throws Exception {
        var senders = Executors.newFixedThreadPool(SENDER_THREADS);
        try {
            while (true) {
                sendDue(senders);
                Thread.sleep(POLL_INTERVAL_MS);
            }
        } finally {
            senders.shutdown();
        }
    }

    static Object lookUp(JSONObject payment) throws Exception {
        var now = "SELECT order_id AS key, version, state AS body FROM payment WHERE order_id = ?";
        return database.query(now, payment.get("order")).stream().findFirst().orElse(null);
    }

    // Applies a notification, unless the same or a newer version has already been applied.
    // zh-cn 处理一条通知；如果已经处理过相同或更新的版本，就忽略它。
    static Object takeIn(JSONObject request) throws Exception {
        var notice = Notice.from(request);
        var advance = """
            INSERT INTO received (key, version) VALUES (?, ?)
            ON CONFLICT (key) DO UPDATE SET version = EXCLUDED.version WHERE received.version < EXCLUDED.version""";
        return database.transaction(session -> {
            if (session.update(advance, notice.key(), notice.version()) == 0) {
                return null;
            }
            session.update("UPDATE orders SET status = ? WHERE id = ?", notice.body(), notice.key());
            if (notice.body().equals("paid")) {
                session.update("INSERT INTO shipment (order_id) VALUES (?)", notice.key());
            }
            return null;
        });
    }

    static Object reconcile(JSONObject nothing) throws Exception {
        // A refund is final. Any other order may have changed.
        // zh-cn 已退款是最终状态，其他订单都可能有变化。
        for (var order : database.query("SELECT id FROM orders WHERE status <> 'refunded'")) {
            if (call("account-service", "payment", Map.of("order", order.get("id"))) instanceof JSONObject latest) {
                takeIn(latest);
            }
        }
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of(
            "accountService",
            Map.of("pay", Exercise::pay, "refund", Exercise::refund, "run", Exercise::run, "payment", Exercise::lookUp),
            "orderService",
            Map.of("notify", Exercise::takeIn, "reconcile", Exercise::reconcile)));
    }
}
