package distributedlab.agent;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/** Follows the send thread of a ZooKeeper client, which encodes one packet and writes it completely before the next. */
final class ZooKeeperPackets {
    /** The packet that this thread encoded last. */
    private static final ThreadLocal<Object> ENCODED = new ThreadLocal<>();
    /** The buffer that this thread wrote last. A large packet takes several writes. */
    private static final ThreadLocal<ByteBuffer> WRITTEN = new ThreadLocal<>();

    private ZooKeeperPackets() {
    }

    static void encoded(Object packet) {
        ENCODED.set(packet);
    }

    static void writing(SocketChannel channel, ByteBuffer buffer) throws IOException, ReflectiveOperationException {
        Recording recording = Recording.of(channel.socket());
        if (recording == null || WRITTEN.get() == buffer) {
            return;
        }
        WRITTEN.set(buffer);
        Object packet = ENCODED.get();
        Origin origin = null;
        try {
            if (packet != null && Members.read(packet, "bb") == buffer) {
                origin = QueuedCommands.originOf(packet);
            }
        } finally {
            recording.sending(buffer.remaining(), origin);
        }
    }
}
