import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import org.json.JSONObject;
import org.json.JSONTokener;

// Asks another process for a JSONObject, a JSONArray or JSONObject.NULL. An IOException with 500 is the other's error;
// after 504 nobody knows whether it was done.
//zh-cn 调用另一个进程，得到 JSONObject、JSONArray 或 JSONObject.NULL。带 500 的 IOException 是对方报的错；
//zh-cn 如果是 504，谁也不知道对方做了没有。
static Object call(String process, String operation, Object request) throws IOException {
    var url = "%s/%s/%s?id=%s".formatted(System.getenv("CALL_URL"), process, operation, askedId.get());
    var http = (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
    http.setDoOutput(true);
    http.getOutputStream().write(JSONObject.valueToString(request).getBytes());
    int status = http.getResponseCode();
    if (status != 200) throw new IOException(status + " " + new String(http.getErrorStream().readAllBytes()));
    return new JSONTokener(new String(http.getInputStream().readAllBytes())).nextValue();
}
