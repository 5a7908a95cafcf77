import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;

/**
 * Logs in with MySQL Connector/J and runs a query.
 * Source: https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_basics.html
 */
final class MysqlTraining {
    /** A version 10 handshake that offers protocol 4.1 and authentication plugins, but no TLS. */
    private static final String HANDSHAKE = "\n8.0.36\0" + "\1\0\0\0" + "12345678\0" + "\17\202" + "\55" + "\2\0"
        + "\10\0" + "\25" + "\0".repeat(10) + "123456789012\0" + "mysql_native_password\0";
    private static final String OK = "\0\0\0\2\0\0\0";
    private static final String EOF = "\376\0\0\2\0";
    /** A text column. The driver reads this server variable when it connects. */
    private static final String COLUMN = "\3def\0\0\0\22max_allowed_packet\0"
        + "\14" + "\55\0" + "\377\0\0\0" + "\375" + "\0\0\0\0\0";

    private MysqlTraining() { }

    static void train() throws IOException, SQLException {
        int port = StubServer.start(MysqlTraining::respond);
        Training.query("jdbc:mysql://127.0.0.1:" + port + "/lab?sslMode=DISABLED&user=user&password=password");
    }

    private static void respond(DataInputStream input, DataOutputStream output) throws IOException {
        send(output, 0, HANDSHAKE);
        while (true) {
            int header = Integer.reverseBytes(input.readInt());
            String request = new String(input.readNBytes(header & 0xffffff), StandardCharsets.ISO_8859_1);
            int sequence = (header >>> 24) + 1;
            if (request.contains("SELECT")) {
                send(output, sequence, "\1", COLUMN, EOF, "\5" + "65536", EOF);
            } else {
                send(output, sequence, OK);
            }
        }
    }

    private static void send(DataOutputStream output, int sequence, String... packets) throws IOException {
        for (int i = 0; i < packets.length; i++) {
            output.writeInt(Integer.reverseBytes(packets[i].length() | (sequence + i) << 24));
            output.writeBytes(packets[i]);
        }
    }
}
