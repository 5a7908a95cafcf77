import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Scanner;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.json.JSONObject;

/**
 * Loads the classes that a typical exercise needs, so that the JVM can list them for a class data sharing archive.
 * The arguments name further training classes, one for each client library.
 */
final class Training {
    private Training() { }

    public static void main(String[] args) {
        try {
            useProtocol();
            callService();
            useUtilities();
            for (String name : args) {
                Class.forName(name).getDeclaredMethod("train").invoke(null);
            }
        } catch (Exception error) {
            error.printStackTrace();
            System.exit(1);
        }
        // Client libraries leave threads running.
        System.exit(0);
    }

    /** Runs a query through JDBC. */
    static void query(String url) throws SQLException {
        Connection connection = DriverManager.getConnection(url);
        PreparedStatement statement = connection.prepareStatement("SELECT ?");
        statement.setObject(1, 1);
        ResultSet rows = statement.executeQuery();
        rows.next();
        rows.getMetaData().getColumnLabel(1);
        rows.getObject(1);
        connection.close();
    }

    private static void useProtocol() {
        byte[] input = "{\"id\":1,\"op\":\"init\",\"request\":{\"items\":[1.5]}}\n".getBytes(StandardCharsets.UTF_8);
        Scanner lines = new Scanner(new ByteArrayInputStream(input));
        while (lines.hasNextLine()) {
            JSONObject request = new JSONObject(lines.nextLine());
            System.out.println(request.put("reply", JSONObject.wrap(Map.of("items", List.of(1L)))));
        }
    }

    private static void callService() throws IOException {
        int port = StubServer.start((input, output) -> {
            output.writeBytes("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}");
            input.readAllBytes();
        });
        URI uri = URI.create(String.format("http://127.0.0.1:%s/", port));
        HttpURLConnection http = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
        http.setDoOutput(true);
        http.getOutputStream().write(0);
        http.getInputStream().readAllBytes();
    }

    private static void useUtilities() throws Exception {
        Executors.newSingleThreadScheduledExecutor().schedule(() -> UUID.randomUUID(), 0, TimeUnit.SECONDS).get();
        System.getenv().keySet().stream().map(String::trim).sorted().toArray(String[]::new);
        new ConcurrentLinkedQueue<>(List.of("a")).stream().filter(Objects::nonNull).collect(Collectors.toList());
        // The driver hooks look up source lines on the stack.
        StackWalker.getInstance().walk(frames -> frames.map(StackWalker.StackFrame::getLineNumber).findFirst());
    }
}
