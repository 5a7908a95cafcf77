package exercise;

import static exercise.Lab.call;
import static exercise.Lab.serve;

import exercise.Lab.Database;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.json.JSONObject;

class Exercise {
    static final Database database = new Database("POSTGRES");
    static final AtomicInteger turn = new AtomicInteger();

    static Object send(JSONObject change) throws Exception {
        return call(turn.incrementAndGet() % 2 == 1 ? "service-1" : "service-2", "write", change);
    }

    static Object write(JSONObject change) throws Exception {
        // A row with a null value is a tombstone. It keeps the version, so older changes are ignored.
        // zh-cn value 为 null 的行就是墓碑。它保留了版本号，所以更旧的变更会被忽略。
        var value = change.isNull("quantity") ? null : change.get("quantity").toString();
        // One statement compares and writes, so the other instance cannot write in between.
        // zh-cn 比较和写入在同一条语句里完成，另一个实例无法在两者之间写入。
        var put = """
            INSERT INTO entry (key, version, value) VALUES (?, ?, ?)
            ON CONFLICT (key) DO UPDATE SET version = EXCLUDED.version, value = EXCLUDED.value
            WHERE entry.version < EXCLUDED.version""";
        database.update(put, change.getString("key"), change.getLong("version"), value);
        return null;
    }

    static Object run(JSONObject nothing) throws Exception {
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of(
            "shop", Map.of("send", Exercise::send),
            "cartService", Map.of("write", Exercise::write, "run", Exercise::run)));
    }
}
