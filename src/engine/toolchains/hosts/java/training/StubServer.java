import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** A loopback server that sends canned responses. The archive is created before any real server is running. */
final class StubServer {
    /** Handles one connection. */
    interface Handler {
        void handle(DataInputStream input, DataOutputStream output) throws IOException;
    }

    private StubServer() { }

    /** Starts a server that accepts a single connection, and returns its port. */
    static int start(Handler handler) throws IOException {
        ServerSocket server = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
        new Thread(() -> {
            try (server; Socket socket = server.accept()) {
                socket.setTcpNoDelay(true);
                DataInputStream input = new DataInputStream(socket.getInputStream());
                handler.handle(input, new DataOutputStream(socket.getOutputStream()));
            } catch (IOException error) {
                System.err.println(error);
            }
        }).start();
        return server.getLocalPort();
    }
}
