import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;

/**
 * Logs in with the Postgres JDBC driver and runs a query.
 * Source: https://www.postgresql.org/docs/current/protocol-message-formats.html
 */
final class PostgresTraining {
    /** A RowDescription with one text column. */
    private static final String COLUMNS = "\0\1name\0" + "\0\0\0\0\0\0" + "\0\0\0\31" + "\377\377\377\377\377\377\0\0";

    private PostgresTraining() { }

    static void train() throws IOException, SQLException {
        int port = StubServer.start(PostgresTraining::respond);
        Training.query("jdbc:postgresql://127.0.0.1:" + port + "/lab?sslmode=disable&user=user&password=password");
    }

    private static void respond(DataInputStream input, DataOutputStream output) throws IOException {
        readBody(input);
        send(output, 'R', "\0\0\0\12SCRAM-SHA-256\0\0");
        input.readByte();
        String clientFirst = readBody(input);
        String nonce = clientFirst.substring(clientFirst.indexOf(",r=") + 1);
        send(output, 'R', "\0\0\0\13" + nonce + "x,s=c2FsdA==,i=4096");
        input.readByte();
        readBody(input);
        send(output, 'R', "\0\0\0\0");
        send(output, 'S', "server_version\0" + "15.0\0");
        send(output, 'Z', "I");
        for (byte type = input.readByte(); type != 'X'; type = input.readByte()) {
            readBody(input);
            // Sync ends an extended query, and Query is a complete simple query.
            if (type == 'S' || type == 'Q') {
                send(output, 'T', COLUMNS);
                send(output, 'D', "\0\1\0\0\0\1x");
                send(output, 'C', "SELECT 1\0");
                send(output, 'Z', "I");
            }
        }
    }

    private static String readBody(DataInputStream input) throws IOException {
        return new String(input.readNBytes(input.readInt() - Integer.BYTES), StandardCharsets.ISO_8859_1);
    }

    private static void send(DataOutputStream output, char type, String body) throws IOException {
        output.writeByte(type);
        output.writeInt(Integer.BYTES + body.length());
        output.writeBytes(body);
    }
}
