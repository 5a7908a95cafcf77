package distributedlab.agent;

import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Map;
import java.util.Queue;
import java.util.WeakHashMap;

/**
 * The output stream of a blocking socket. JDBC drivers and HttpURLConnection write during the user's call, so the
 * origin is captured at the write. Jedis buffers the commands of pipelines and transactions, so their origins are
 * captured when they enter its buffer.
 */
final class RecordingStream extends OutputStream {
    /** Keyed by the RedisOutputStream that writes to the value. */
    private static final Map<Object, RecordingStream> JEDIS_STREAMS = Collections.synchronizedMap(new WeakHashMap<>());

    private final OutputStream socket;
    private final Recording recording;
    /** The commands that start in the buffer of Jedis, in order. Null for other drivers. */
    private Queue<BufferedCommand> buffered;
    /** The origin of the Jedis command whose bytes were written last. */
    private Origin current;

    private RecordingStream(OutputStream socket, Recording recording) {
        this.socket = socket;
        this.recording = recording;
    }

    static OutputStream wrap(OutputStream stream, Socket socket) throws IOException, ReflectiveOperationException {
        Recording recording = Recording.of(socket);
        return recording == null ? stream : new RecordingStream(stream, recording);
    }

    static void bufferedByJedis(Object jedisStream, Object target) {
        if (target instanceof RecordingStream) {
            ((RecordingStream) target).buffered = new ArrayDeque<>();
            JEDIS_STREAMS.put(jedisStream, (RecordingStream) target);
        }
    }

    static void jedisCommand(Object jedisStream, Object name) throws ReflectiveOperationException {
        RecordingStream stream = JEDIS_STREAMS.get(jedisStream);
        if (stream == null) {
            return;
        }
        // Without its start offset, this command would be counted as a part of the previous one.
        boolean isQueued = false;
        try {
            long start = stream.recording.offset() + (Integer) Members.read(jedisStream, "count");
            BufferedCommand command = new BufferedCommand(start, Origin.capture(Budget.ofRedisCommand(name)));
            synchronized (stream.recording) {
                isQueued = stream.buffered.add(command);
            }
        } finally {
            if (!isQueued) {
                stream.recording.stop();
            }
        }
    }

    @Override
    public void write(int value) throws IOException {
        sending(1);
        socket.write(value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        sending(length);
        socket.write(bytes, offset, length);
    }

    @Override
    public void flush() throws IOException {
        socket.flush();
    }

    @Override
    public void close() throws IOException {
        recording.stop();
        socket.close();
    }

    private void sending(int length) {
        try {
            if (buffered == null) {
                recording.sending(length, Origin.captureWrite());
            } else {
                sendingBuffered(length);
            }
        } catch (Throwable error) {
            recording.stop();
        }
    }

    private void sendingBuffered(int length) {
        synchronized (recording) {
            long end = recording.offset() + length;
            while (!buffered.isEmpty() && buffered.peek().start < end) {
                BufferedCommand next = buffered.remove();
                recording.sending(next.start - recording.offset(), current);
                current = next.origin;
            }
            recording.sending(end - recording.offset(), current);
        }
    }

    private static final class BufferedCommand {
        private final long start;
        private final Origin origin;

        BufferedCommand(long start, Origin origin) {
            this.start = start;
            this.origin = origin;
        }
    }
}
