package distributedlab.agent;

import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Follows the work that the user's code gives to other threads. Tasks are never wrapped, hashed or compared. */
final class Handoffs {
    /** The classes between the user's code and the start of a thread or a task. */
    private static final String[] EXECUTORS = {
        "distributedlab.", "java.lang.Thread", "java.lang.VirtualThread", "java.lang.BaseVirtualThread",
        "java.lang.System$", "java.lang.Iterable", "java.util.ArrayList", "java.util.Immutable",
        "java.util.Spliterator", "java.util.stream.", "java.util.concurrent.", "org.springframework.core.task.",
        "org.springframework.scheduling.", "org.springframework.util.CustomizableThreadCreator",
        "org.springframework.security.concurrent.", "org.springframework.security.task.",
        "com.google.common.util.concurrent.", "com.alibaba.ttl.", "cn.hutool.core.thread.",
    };
    /** The parts of Spring that hand off the user's code. */
    private static final String[] DELEGATES = {
        "org.springframework.aop.interceptor.AsyncExecution", "org.springframework.context.event.",
        "org.springframework.web.context.request.async.",
    };
    /** The methods that start a pool's worker, possibly with the user's thread factory, or a timer. */
    private static final List<String> HOUSEKEEPING = Arrays.asList(
        "ThreadPoolExecutor.addWorker", "ForkJoinPool.createWorker", "ForkJoinPool.startDelayScheduler",
        "SingleThreadEventExecutor.startThread", "CompletableFuture.orTimeout", "CompletableFuture.completeOnTimeout",
        "ReschedulingRunnable.schedule");
    private static final int MAX_QUEUED = 2000;
    private static final Queue<Task> QUEUED = new ConcurrentLinkedQueue<>();

    private Handoffs() {
    }

    /** Reports a handoff and returns the other thread's activity, or returns null if a library is the caller. */
    static Activity from(Activity activity) {
        if (activity == null || !Budget.HANDOFF.take()) {
            return null;
        }
        StackTraceElement[] frames = new Throwable().getStackTrace();
        int caller = 0;
        while (caller < frames.length && Origin.isIn(EXECUTORS, frames[caller])) {
            caller++;
        }
        // Without a caller, one stage of a CompletableFuture is starting the next.
        boolean isDelegated = caller == frames.length || Origin.isIn(DELEGATES, frames[caller]);
        if (!isDelegated && SourceFiles.pathOf(frames[caller]) == null) {
            return null;
        }
        String name = "thread";
        for (int index = 0; index < frames.length; index++) {
            String method = CallStack.nameOf(frames[index]);
            if (HOUSEKEEPING.contains(method)) {
                return null;
            } else if (index <= caller && method.startsWith("CompletableFuture")) {
                name = "CompletableFuture";
            } else if (index == caller && method.startsWith("AsyncExecution")) {
                name = "@Async";
            }
        }
        Origin origin = Origin.in(activity, Origin.of(Thread.currentThread(), frames, true));
        ActivityLog.step("handoff", name, origin);
        return new Activity(activity.number, origin.sequence, activity.isJob);
    }

    static void submitted(Object task) {
        Activity activity = from(Activity.CURRENT.get());
        if (activity != null) {
            QUEUED.add(new Task(task, activity));
            if (QUEUED.size() > MAX_QUEUED) {
                QUEUED.poll();
            }
        }
    }

    static void running(Object task) {
        Activity.CURRENT.set(take(task));
    }

    static Activity take(Object task) {
        for (Task queued : QUEUED) {
            Object candidate = queued.get();
            if ((candidate == null || candidate == task) && QUEUED.remove(queued) && candidate != null) {
                return queued.activity;
            }
        }
        return null;
    }

    private static final class Task extends WeakReference<Object> {
        private final Activity activity;

        Task(Object task, Activity activity) {
            super(task);
            this.activity = activity;
        }
    }
}
