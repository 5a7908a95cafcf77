import java.sql.SQLException;
import java.util.Map;
import org.json.JSONObject;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.params.XReadGroupParams;

class Exercise {
    static final RedisClient broker = connectRedis("BROKER");
    static final Database database = new Database("POSTGRES");

    static Object place(JSONObject order) throws Exception {
        String id = order.getString("id"), customer = order.getString("customer");
        database.transaction(session -> {
            var insert = "INSERT INTO orders VALUES (?, ?, ?, ?, ?, 'placed')";
            return session.update(insert, id, customer, order.get("item"), order.get("quantity"), order.get("amount"));
        });
        broker.xadd("messages", StreamEntryID.NEW_ENTRY, Map.of("key", customer, "payload", order.toString()));
        return Map.of("id", id);
    }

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
        // First what this consumer was given before and has not acknowledged, then what is new.
        //zh-cn 先读以前投递给这个消费者、还没确认的，再读新的。
        var from = new StreamEntryID();
        try {
            broker.xgroupCreate("messages", "stock", from, true);
        } catch (JedisDataException error) {
            if (!error.getMessage().startsWith("BUSYGROUP")) throw error;
        }
        while (true) {
            var streams = broker.xreadGroup("stock", "stock", new XReadGroupParams().count(10).block(1000), Map.of("messages", from));
            if (streams == null) continue;
            var entries = streams.get(0).getValue();
            if (entries.isEmpty()) from = StreamEntryID.XREADGROUP_UNDELIVERED_ENTRY;
            for (var entry : entries) {
                while (!handle(entry.getFields())) Thread.sleep(50);
                broker.xack("messages", "stock", entry.getID());
            }
        }
    }

    public static void main(String[] args) {
        serve(Map.of(
            "orderService", Map.of("order", Exercise::place),
            "stockService", Map.of("run", Exercise::run)));
    }

    //use redis postgres service
}
