package distributedlab.agent;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.instrument.Instrumentation;
import java.lang.reflect.Field;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RunnableScheduledFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Reports what the program has scheduled, and moves its jobs forward. See timer-channel.ts. */
final class Timers extends Thread {
    static final String PORT = System.getenv(Settings.TIMERS_VARIABLE);
    static final String[] PLATFORM = {"java.", "jdk.", "sun.", "distributedlab."};
    /** The libraries that wait only for work to arrive, or to look after their connections. */
    static final String[] HOUSEKEEPING = {
        "org.apache.catalina.", "org.apache.tomcat.", "org.apache.coyote.", "org.eclipse.jetty.", "org.xnio.",
        "com.zaxxer.", "com.alibaba.druid.", "org.apache.commons.pool2.", "com.mysql.", "org.postgresql.",
        "org.mariadb.", "com.rabbitmq.", "org.springframework.amqp.", "org.apache.zookeeper.",
        "io.netty.util.HashedWheelTimer", "io.micrometer.", "ch.qos.logback.", "org.apache.logging.",
    };
    /** The parts of the platform that run tasks which this class cannot see. */
    private static final String[] HIDDEN = {"java.util.TimerThread", "java.util.concurrent.DelayScheduler"};
    /** The answer for a thread that waits for an unknown time, in milliseconds. */
    private static final long UNKNOWN = 25;
    private static final Queue<Task> TASKS = new ConcurrentLinkedQueue<>();

    private final Instrumentation instrumentation;
    private Field dueTime;

    Timers(Instrumentation instrumentation) {
        super(Thread.currentThread().getThreadGroup().getParent(), "distributed-lab-timers");
        this.instrumentation = instrumentation;
        setDaemon(true);
    }

    static void scheduled(RunnableScheduledFuture<?> future, ThreadPoolExecutor executor) {
        StackTraceElement caller = callerIn(new Throwable().getStackTrace());
        if (caller == null || !Origin.isIn(HOUSEKEEPING, caller)) {
            boolean isJob = caller != null && future.isPeriodic() && Activity.CURRENT.get() == null
                && (caller.getClassName().startsWith("org.springframework.scheduling.")
                || SourceFiles.pathOf(caller) != null);
            TASKS.add(new Task(future, executor.getQueue(), isJob));
        }
    }

    static StackTraceElement callerIn(StackTraceElement[] frames) {
        for (StackTraceElement frame : frames) {
            if (!Origin.isIn(PLATFORM, frame)) {
                return frame;
            }
        }
        return null;
    }

    @Override
    public void run() {
        try (Socket socket = new Socket("127.0.0.1", Integer.parseInt(PORT))) {
            socket.setTcpNoDelay(true);
            BufferedReader lines =
                new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                socket.getOutputStream().write(advance(Long.parseLong(line)).getBytes(StandardCharsets.US_ASCII));
            }
        } catch (Throwable ignored) {
            // Without answers, the sandbox waits in real time.
        }
    }

    private String advance(long millis) throws ReflectiveOperationException {
        if (millis != 0) {
            ClockReads.isWatched = millis > 0;
        }
        long job = Settings.NEVER;
        long other = Settings.NEVER;
        for (Task task : TASKS) {
            if (task.future.isDone()) {
                TASKS.remove(task);
            } else if (task.queue.contains(task.future)) {
                if (task.isJob && millis > 0 && task.queue.remove(task.future)) {
                    Field time = dueTimeOf(task.future);
                    time.setLong(task.future, time.getLong(task.future) - TimeUnit.MILLISECONDS.toNanos(millis));
                    task.queue.add(task.future);
                }
                long left = Math.max(0, task.future.getDelay(TimeUnit.MILLISECONDS) + 1);
                job = task.isJob ? Math.min(job, left) : job;
                other = task.isJob ? other : Math.min(other, left);
            }
        }
        for (Map.Entry<Thread, StackTraceElement[]> entry : Thread.getAllStackTraces().entrySet()) {
            if (entry.getKey() != this && entry.getValue().length > 0) {
                other = Math.min(other, untilRunning(entry.getKey(), entry.getValue()));
            }
        }
        return job + " " + other + (ClockReads.wasRead ? " 1\n" : " 0\n");
    }

    /** A thread in a native method waits for input, and one that waits without a limit needs another to wake it. */
    private static long untilRunning(Thread thread, StackTraceElement[] frames) {
        State state = thread.getState();
        if (state != State.TIMED_WAITING) {
            return state == State.RUNNABLE && !frames[0].isNativeMethod() ? 0 : Settings.NEVER;
        }
        StackTraceElement caller = callerIn(frames);
        boolean isHarmless = caller == null || Origin.isIn(HOUSEKEEPING, caller);
        for (StackTraceElement frame : frames) {
            // The JDK's HTTP server has timers for its connections.
            isHarmless &= !Origin.isIn(HIDDEN, frame) || thread.getName().endsWith("-timeout-task");
        }
        return isHarmless ? Settings.NEVER : UNKNOWN;
    }

    /** The agent is compiled for Java 8, which has no modules to open. */
    private Field dueTimeOf(Object future) throws ReflectiveOperationException {
        if (dueTime == null) {
            if (!System.getProperty("java.version").startsWith("1.")) {
                Object base = Members.call(Object.class, "getModule");
                Set<Object> agent = Collections.singleton(Members.call(Timers.class, "getModule"));
                Instrumentation.class.getMethod("redefineModule", base.getClass(), Set.class, Map.class, Map.class,
                    Set.class, Map.class).invoke(instrumentation, base, Collections.emptySet(), Collections.emptyMap(),
                    Collections.singletonMap("java.util.concurrent", agent), Collections.emptySet(),
                    Collections.emptyMap());
            }
            dueTime = future.getClass().getDeclaredField("time");
            dueTime.setAccessible(true);
        }
        return dueTime;
    }

    private static final class Task {
        final RunnableScheduledFuture<?> future;
        final Queue<Runnable> queue;
        final boolean isJob;

        Task(RunnableScheduledFuture<?> future, Queue<Runnable> queue, boolean isJob) {
            this.future = future;
            this.queue = queue;
            this.isJob = isJob;
        }
    }
}
