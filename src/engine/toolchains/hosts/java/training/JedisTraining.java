import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.params.SetParams;

/** Connects with Jedis and sends the commands of a lock. */
final class JedisTraining {
    private JedisTraining() { }

    static void train() throws IOException {
        int port = StubServer.start(JedisTraining::respond);
        RedisClient client = RedisClient.create(URI.create("redis://user:password@127.0.0.1:" + port));
        client.ping();
        client.set("key", "value", new SetParams().nx().px(1));
        client.get("key");
        client.eval("return 1", List.of("key"), List.of("value"));
    }

    /** Answers every command with OK. A command starts with an array header, and no argument above looks like one. */
    private static void respond(DataInputStream input, DataOutputStream output) throws IOException {
        BufferedReader lines = new BufferedReader(new InputStreamReader(input, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            if (line.startsWith("*")) {
                output.writeBytes("+OK\r\n");
            }
        }
    }
}
