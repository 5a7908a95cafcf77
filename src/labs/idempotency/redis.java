package exercise;

import static exercise.Lab.serve;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import exercise.Lab.Database;
import exercise.Lab.Session;
import java.net.URI;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import org.json.JSONArray;
import org.json.JSONObject;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.params.SetParams;

class Exercise {
    static final long LEASE_MS = 1000;
    static final long KEEP_MS = 60_000;
    static final URI REDIS = URI.create(System.getenv("REDIS_URL"));
    static final String COMPARE_AND_EXTEND = """
        if redis.call('get', KEYS[1]) == ARGV[1] then
          return redis.call('pexpire', KEYS[1], ARGV[2])
        end
        return 0""";

    static final Database database = new Database("POSTGRES");
    static final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    record Payment(String key, String order, String customer, long amount) {
        static Payment from(JSONObject json) {
            return new Payment(
                json.getString("key"), json.getString("order"),
                json.getString("customer"), json.getLong("amount"));
        }

        // The fields that must match for two requests to count as the same.
        // zh-cn 这些字段全部相同，才算同一个请求。
        String fingerprint() {
            return new JSONArray().put(order).put(customer).put(amount).toString();
        }
    }

    static JSONObject answer(int status, Map<String, ?> body) {
        return new JSONObject().put("status", status).put("body", body);
    }

    static JSONObject charge(Session session, Payment payment) throws SQLException {
        var take = "UPDATE account SET balance = balance - ? WHERE owner = ? AND balance >= ?";
        if (session.update(take, payment.amount(), payment.customer(), payment.amount()) == 0) {
            return answer(402, Map.of("error", "insufficient_funds"));
        }
        var note = "INSERT INTO charge (order_id, customer, amount) VALUES (?, ?, ?) RETURNING id";
        var rows = session.query(note, payment.order(), payment.customer(), payment.amount());
        var id = rows.get(0).get("id");
        return answer(201, Map.of("charge", id.toString(), "amount", payment.amount()));
    }

    // Returns the value for Redis: the request's fingerprint, with its claim or its response.
    // zh-cn 返回存入 Redis 的值：请求指纹，加上占位标记或响应。
    static String entry(Payment payment, String field, Object value) {
        return new JSONObject(Map.of("fingerprint", payment.fingerprint(), field, value)).toString();
    }

    // Returns the stored response to the first request, or 409 if there is none yet.
    // zh-cn 返回第一个请求保存的响应。还没有响应时返回 409。
    static JSONObject replay(String stored, Payment payment) {
        var first = stored == null ? new JSONObject() : new JSONObject(stored);
        if (stored != null && !first.getString("fingerprint").equals(payment.fingerprint())) {
            return answer(422, Map.of("error", "key_reused"));
        }
        if (!first.has("answer")) {
            return answer(409, Map.of("error", "in_progress"));
        }
        return first.getJSONObject("answer");
    }

    // Renews the claim three times per lease, so that it outlasts a slow charge.
    // zh-cn 每个租约内续期三次，这样扣款再慢，占位也不会过期。
    static Future<?> keepRenewing(String key, String claim) {
        Runnable renew = () -> {
            try (var redis = new Jedis(REDIS)) {
                redis.eval(COMPARE_AND_EXTEND, 1, key, claim, String.valueOf(LEASE_MS));
            } catch (JedisException error) {
                System.err.println("renew: " + error);
            }
        };
        return timer.scheduleAtFixedRate(renew, LEASE_MS / 3, LEASE_MS / 3, MILLISECONDS);
    }

    // Claims the key in Redis, charges in Postgres, and replaces the claim with the response.
    // zh-cn 先在 Redis 里占住 key，再到 Postgres 扣款，最后把占位标记换成响应。
    static Object pay(JSONObject request) throws Exception {
        var payment = Payment.from(request);
        var key = "idempotency:" + payment.key();
        var claim = entry(payment, "claim", UUID.randomUUID().toString());
        try (var redis = new Jedis(REDIS)) {
            if (redis.set(key, claim, new SetParams().nx().px(LEASE_MS)) == null) {
                return replay(redis.get(key), payment);
            }
            var renewals = keepRenewing(key, claim);
            try {
                var answer = database.transaction(session -> charge(session, payment));
                redis.set(key, entry(payment, "answer", answer), new SetParams().px(KEEP_MS));
                return answer;
            } finally {
                renewals.cancel(false);
            }
        }
    }

    public static void main(String[] args) {
        serve(Map.of("payments", Map.of("pay", Exercise::pay)));
    }
}
