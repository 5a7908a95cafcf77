package distributedlab.agent;

import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RunnableScheduledFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Function;

/**
 * Receives the calls from patched classes: three values, followed by the ordinal of a {@link Hook}, or by its
 * complement at the end of a {@link Scope}. The patched class catches and ignores anything that a hook throws.
 */
public final class Dispatcher implements Function<Object[], Object> {
    private static final Hook[] HOOKS = Hook.values();

    @Override
    public Object apply(Object[] call) {
        try {
            int number = (Integer) call[3];
            if (number < 0 && Agent.RECORDS_ORIGINS) {
                Scope.leave(HOOKS[~number], call[0]);
            }
            return number < 0 ? null : dispatch(HOOKS[number], call[0], call[1], call[2]);
        } catch (Exception error) {
            return call[0];
        }
    }

    private static Object dispatch(Hook hook, Object first, Object second, Object third) throws Exception {
        if (hook.isForGuard()) {
            return Guard.FOLDER == null ? first : Guard.dispatch(hook, first, second);
        }
        if (!Agent.RECORDS_ORIGINS) {
            return first;
        }
        switch (hook) {
            case SOCKET_STREAM:
                return RecordingStream.wrap((OutputStream) first, (Socket) second);
            case JEDIS_STREAM:
                RecordingStream.bufferedByJedis(first, second);
                break;
            case JEDIS_COMMAND:
                RecordingStream.jedisCommand(first, Members.call(second, "getCommand"));
                break;
            case JEDIS_3_COMMAND:
                RecordingStream.jedisCommand(first, new String((byte[]) second, StandardCharsets.ISO_8859_1));
                break;
            case LETTUCE_CREATED:
                QueuedCommands.created(first, Budget.ofRedisCommand(second));
                break;
            case LETTUCE_ENCODING:
                NettyEncoding.started(first, second);
                break;
            case LETTUCE_UNWRAPPED:
                NettyEncoding.identified(first);
                break;
            case REDISSON_CREATED:
                // Redisson creates a new command object for each attempt. All of them share the array of arguments.
                QueuedCommands.created(first, Budget.ofRedisCommand(Members.call(second, "getName")));
                break;
            case REDISSON_CALLBACK:
            case REDISSON_UNLOCKING:
                return Callbacks.bind(first);
            case REDISSON_ENCODING:
                NettyEncoding.started(first, second);
                NettyEncoding.identified(Members.call(third, "getParams"));
                break;
            case LETTUCE_ENCODED:
            case REDISSON_ENCODED:
                NettyEncoding.finished(second);
                break;
            case ZOOKEEPER_CREATED:
                QueuedCommands.created(first, Budget.LOCK);
                break;
            case ZOOKEEPER_ENCODED:
                ZooKeeperPackets.encoded(first);
                break;
            case ZOOKEEPER_WRITE:
                ZooKeeperPackets.writing((SocketChannel) first, (ByteBuffer) second);
                break;
            case JDK_CREATED:
            case OKHTTP_CREATED:
            case OKHTTP_3_CREATED:
            case WEB_CLIENT_CREATED:
            case REST_CLIENT_CREATED:
                QueuedCommands.created(first, Budget.REQUEST);
                break;
            case JDK_ATTEMPTED:
            case JDK_ASSIGNED:
            case WEB_CLIENT_COPIED:
            case WEB_CLIENT_BUILT:
                QueuedCommands.inherit(first, second);
                break;
            case JDK_CONNECTED:
                HttpCalls.jdkConnected(first, (SocketChannel) second);
                break;
            case JDK_SECURED:
                HttpCalls.jdkSecured(first, second);
                break;
            case JDK_QUEUED:
                HttpCalls.jdkQueued(first, second, (List<?>) third);
                break;
            case OKHTTP_RUNNING:
            case OKHTTP_3_RUNNING:
                Callbacks.enter(QueuedCommands.take(first));
                break;
            case WEB_CLIENT_ASSIGNED:
                QueuedCommands.inherit(Members.call(Members.read(second, "request"), "channel"), first);
                break;
            case REST_CLIENT_ASSIGNED:
                QueuedCommands.inherit(Members.call(second, "channel"), first);
                break;
            case NETTY_HTTP_ENCODED:
                HttpCalls.nettyEncoded(Members.call(first, "channel"), (List<?>) second);
                break;
            case RABBIT_CONSUMING:
                RabbitMessages.consuming(first, (String) second);
                break;
            case RABBIT_SENDING:
                RabbitMessages.sending(first, Members.call(second, "getMethod"));
                break;
            case SPRING_RECEIVED:
                Scope.received(first);
                break;
            case TASK_SUBMITTED:
                Handoffs.submitted(first);
                break;
            case TASK_SCHEDULED:
                if (!((RunnableScheduledFuture<?>) first).isPeriodic()) {
                    Handoffs.submitted(first);
                }
                if (Timers.PORT != null) {
                    Timers.scheduled((RunnableScheduledFuture<?>) first, (ThreadPoolExecutor) second);
                }
                break;
            case CLOCK_READ:
                ClockReads.read();
                break;
            case STAGE_SUBMITTED:
                // Such a pool also schedules virtual threads, and a hook must not take a lock there.
                if (first instanceof CompletableFuture.AsynchronousCompletionTask) {
                    Handoffs.submitted(first);
                }
                break;
            case TASK_REJECTED:
                Handoffs.take(first);
                break;
            case FIRST_TASK:
            case NEXT_TASK:
                Handoffs.running(first);
                break;
            default:
                if (hook.point == Hook.AROUND) {
                    Scope.enter(hook, first, second);
                }
                break;
        }
        return first;
    }
}
