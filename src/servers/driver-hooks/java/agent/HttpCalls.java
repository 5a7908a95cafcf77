package distributedlab.agent;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Counts the bytes of the HTTP/1 clients that write to non-blocking channels. Requests are never modified. Only the
 * start of a request has a record, because the relay looks up its first byte.
 */
final class HttpCalls {
    /** Keyed by a connection of java.net.http, whose members are closed to reflection. */
    private static final Map<Object, Recording> JDK_CONNECTIONS = Collections.synchronizedMap(new WeakHashMap<>());

    private HttpCalls() {
    }

    static void jdkConnected(Object connection, SocketChannel channel)
        throws IOException, ReflectiveOperationException {
        JDK_CONNECTIONS.put(connection, Recording.of(channel.socket()));
    }

    static void jdkSecured(Object connection, Object plain) {
        JDK_CONNECTIONS.put(connection, JDK_CONNECTIONS.get(plain));
    }

    static void jdkQueued(Object exchange, Object connection, List<?> buffers) {
        Recording recording = JDK_CONNECTIONS.get(connection);
        if (recording == null) {
            return;
        }
        long length = 0;
        for (Object buffer : buffers) {
            length += ((ByteBuffer) buffer).remaining();
        }
        recording.sending(length, QueuedCommands.take(exchange));
    }

    static void nettyEncoded(Object channel, List<?> buffers) throws IOException, ReflectiveOperationException {
        Recording recording = Recording.of(channel);
        if (recording == null) {
            return;
        }
        try {
            long length = 0;
            for (Object buffer : buffers) {
                length += (Integer) Members.call(buffer, "readableBytes");
            }
            recording.sending(length, QueuedCommands.take(channel));
        } catch (ReflectiveOperationException | RuntimeException error) {
            // A file is sent without a buffer, so later offsets would be wrong.
            recording.stop();
        }
    }
}
