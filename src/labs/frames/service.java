import java.util.Map;
import java.util.Scanner;
import org.json.JSONObject;

interface Operation {
    Object apply(JSONObject request) throws Exception;
}

static final ThreadLocal<Integer> askedId = new InheritableThreadLocal<>();

// The lab asks in lines of JSON, several things at once, and waits for a line with the id of each.
// The first line says which of the parts this process is.
//zh-cn 实验每问一件事就发来一行 JSON，可能同时问好几件，每件都等你回一行 id 相同的 JSON。
//zh-cn 第一行会告诉你这个进程是哪个角色。
static void serve(Map<String, Map<String, Operation>> parts) {
    var lines = new Scanner(System.in);
    var operations = parts.get(new JSONObject(lines.nextLine()).getString("part"));
    System.out.println(new JSONObject().put("id", 0));
    while (lines.hasNextLine()) {
        var asked = new JSONObject(lines.nextLine());
        askedId.set(asked.getInt("id"));
        new Thread(() -> {
            var answer = new JSONObject().put("id", askedId.get());
            try {
                var reply = operations.get(asked.getString("op")).apply(asked.optJSONObject("request"));
                answer.put("reply", JSONObject.wrap(reply));
            } catch (Exception error) {
                answer.put("error", error.toString());
            }
            System.out.println(answer);
        }).start();
    }
    System.exit(0);
}
