import java.util.Scanner;
import org.json.JSONObject;

// Call it when the lock is gone or in doubt: the work stops then.
//zh-cn 锁丢了，或者拿不准还在不在，就调用它，手上的活会停下来。
static void lost() {
    System.out.println("{\"lost\":true}");
}

interface Write {
    boolean to(String key, String value) throws Exception;
}

// The lab asks in lines of JSON, and waits for one with the same id. `acquire` may tell the "token" that marks
// the lock as yours, a "fence" (the fencing token), the ms that it is "valid" yet, or why it is "refused".
//zh-cn 实验每次发来一行 JSON，等你回一行 id 相同的 JSON。`acquire` 的返回值里，"token" 标明锁是你的，
//zh-cn "fence" 是隔离令牌，"valid" 是租约还剩多少毫秒，"refused" 是拒绝加锁的原因，都可以不填。
static void serve(Write write) {
    for (var lines = new Scanner(System.in); lines.hasNextLine();) {
        var asked = new JSONObject(lines.nextLine());
        var key = asked.optString("key");
        var answer = new JSONObject();
        try {
            switch (asked.getString("op")) {
                case "acquire" -> answer = new JSONObject(Exercise.acquire(key, asked.optLong("ttl")));
                case "write" -> answer.put("ok", write.to(key, asked.getString("value")));
                case "release" -> answer.put("ok", Exercise.release(key));
            }
        } catch (Exception error) {
            answer.put("error", error.toString());
        }
        System.out.println(answer.put("id", asked.getInt("id")));
    }
}
