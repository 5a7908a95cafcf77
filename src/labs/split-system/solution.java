package exercise;

import static exercise.Lab.call;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.json.JSONArray;
import org.json.JSONObject;

class Exercise {
    static final String OWN_LINES = """
        SELECT o.id AS "order", o.customer_id AS customer, l.product_id AS product, l.quantity
        FROM orders o
        JOIN order_line l ON l.order_id = o.id
        ORDER BY o.id""";

    // A new thread inherits the ID of the current request, which `call` sends. A pooled thread would keep an old ID.
    // zh-cn 新线程会继承当前请求的 ID，`call` 要发送这个 ID。线程池里的线程保留的则是旧 ID。
    static final Executor THREAD_PER_CALL = task -> new Thread(task).start();

    static final Database database = new Database("POSTGRES");

    record Records(boolean available, Map<Integer, JSONObject> byId) {
        static final Records UNAVAILABLE = new Records(false, Map.of());

        // A missing record has a default value. After a failed call, the value is unknown (null).
        // zh-cn 没有记录时取默认值；调用失败时，值是未知的（null）。
        Object field(int id, String name, Object ifMissing) {
            if (!available) {
                return JSONObject.NULL;
            }
            return byId.containsKey(id) ? byId.get(id).get(name) : ifMissing;
        }
    }

    interface Batch {
        Object send() throws IOException;
    }

    // Fetches a service's records in one batch. Each call handles its own failure, so that the others still count.
    // zh-cn 一次批量取回一个服务的记录。每个调用各自处理失败，不影响其他调用的结果。
    static CompletableFuture<Records> fetch(Batch batch) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return index((JSONArray) batch.send());
            } catch (IOException error) {
                return Records.UNAVAILABLE;
            }
        }, THREAD_PER_CALL);
    }

    static Records index(JSONArray found) {
        // hint 2
        // `found` is the response to call("stock", "inStock", Map.of("ids", ids)), for example.
        // zh-cn `found` 是一次批量调用的响应，例如 call("stock", "inStock", Map.of("ids", ids))。
        var byId = new HashMap<Integer, JSONObject>();
        for (int i = 0; i < found.length(); i++) {
            var entity = found.getJSONObject(i);
            byId.put(entity.getInt("id"), entity);
        }
        // end hint 2
        return new Records(true, byId);
    }

    static List<Integer> idsOf(List<JSONObject> lines, String column) {
        return lines.stream().map(line -> line.getInt(column)).distinct().toList();
    }

    static List<JSONObject> enrich(List<JSONObject> lines, CompletableFuture<Records> prices) {
        // Start all calls before waiting for any, so that the report takes only as long as the slowest one.
        // zh-cn 先发出所有调用再等待，报表的耗时就只取决于最慢的那一个。
        var productIds = idsOf(lines, "product");
        var customers = fetch(() -> call("users", "customers", Map.of("ids", idsOf(lines, "customer"))));
        var products = fetch(() -> call("goods", "products", Map.of("ids", productIds)));
        var stock = fetch(() -> call("stock", "inStock", Map.of("ids", productIds)));
        var purchases = fetch(() -> call("purchasing", "arriving", Map.of("ids", productIds)));
        return lines.stream().map(line -> {
            int customer = line.getInt("customer");
            int product = line.getInt("product");
            return new JSONObject()
                .put("order", line.getInt("order"))
                .put("customer", customers.join().field(customer, "name", JSONObject.NULL))
                .put("city", customers.join().field(customer, "city", JSONObject.NULL))
                .put("title", products.join().field(product, "title", JSONObject.NULL))
                .put("quantity", line.getInt("quantity"))
                .put("price", prices.join().field(product, "amount", JSONObject.NULL))
                .put("inStock", stock.join().field(product, "quantity", 0))
                .put("arriving", purchases.join().field(product, "quantity", 0));
        }).toList();
    }

    static Object roundOne(JSONObject nothing) throws Exception {
        var lines = database.query(OWN_LINES);
        var prices = index(new JSONArray(database.query("SELECT product_id AS id, amount FROM price")));
        return enrich(lines, CompletableFuture.completedFuture(prices));
    }

    static Object roundTwo(JSONObject nothing) throws Exception {
        var lines = database.query(OWN_LINES);
        return enrich(lines, fetch(() -> call("price", "prices", Map.of("ids", idsOf(lines, "product")))));
    }

    public static void main(String[] args) {
        serve(Map.of(
            "roundOne", Map.of("report", Exercise::roundOne),
            "roundTwo", Map.of("report", Exercise::roundTwo)));
    }
}
