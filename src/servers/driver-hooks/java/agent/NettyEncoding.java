package distributedlab.agent;

import java.io.IOException;

/**
 * The command that an event loop thread is encoding. Lettuce and Redisson pass every command through one encoder method
 * in the order of sending, so the sizes of the encoded commands add up to the connection's offset.
 */
final class NettyEncoding {
    private static final ThreadLocal<NettyEncoding> CURRENT = new ThreadLocal<>();

    private final Recording recording;
    private int start = -1;
    private Origin origin;

    private NettyEncoding(Recording recording) {
        this.recording = recording;
    }

    static void started(Object context, Object buffer) throws IOException, ReflectiveOperationException {
        NettyEncoding failed = CURRENT.get();
        if (failed != null) {
            // The encoder threw an exception. Netty then discards the buffer, which may contain counted commands.
            failed.recording.stop();
            CURRENT.set(null);
        }
        Recording recording = Recording.of(Members.call(context, "channel"));
        if (recording != null) {
            NettyEncoding encoding = new NettyEncoding(recording);
            CURRENT.set(encoding);
            encoding.start = (Integer) Members.call(buffer, "writerIndex");
        }
    }

    /** Names the command that is being encoded, by its key in {@link QueuedCommands}. */
    static void identified(Object command) {
        NettyEncoding encoding = CURRENT.get();
        if (encoding != null) {
            encoding.origin = QueuedCommands.originOf(command);
        }
    }

    static void finished(Object buffer) throws ReflectiveOperationException {
        NettyEncoding encoding = CURRENT.get();
        if (encoding != null && encoding.start >= 0) {
            encoding.recording.sending((Integer) Members.call(buffer, "writerIndex") - encoding.start, encoding.origin);
            CURRENT.set(null);
        }
    }
}
