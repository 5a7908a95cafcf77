import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.spi.ToolProvider;

/**
 * Runs javac once for each line on standard input, and exits when the input ends. A request consists of javac's
 * arguments, and a response consists of its exit code and output. Fields are separated by spaces, and text is encoded
 * in Base64.
 */
final class CompileServer {
    private CompileServer() { }

    public static void main(String[] args) throws IOException {
        ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        for (String request = requests.readLine(); request != null; request = requests.readLine()) {
            String[] arguments = Arrays.stream(request.split(" ")).map(CompileServer::decode).toArray(String[]::new);
            StringWriter output = new StringWriter();
            PrintWriter writer = new PrintWriter(output);
            int exitCode = javac.run(writer, writer, arguments);
            System.out.println(exitCode + " " + encode(output.toString()));
        }
    }

    private static String decode(String field) {
        return new String(Base64.getDecoder().decode(field), StandardCharsets.UTF_8);
    }

    private static String encode(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}
