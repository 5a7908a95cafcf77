package distributedlab.agent;

/** The line of the user's code that called a driver, the thread that ran it, and its activity. */
final class Origin {
    /** The drivers that write each command to the socket during the call that issues it. */
    static final String[] BLOCKING_DRIVERS = {
        "org.postgresql.", "com.mysql.", "org.mariadb.jdbc.", "sun.net.www.", "org.apache.http.", "org.apache.hc.",
        "okhttp3.", "com.rabbitmq.client.", "com.sun.mail.", "org.eclipse.angus.mail.",
    };
    /**
     * Classes that run work on behalf of other callers. The frames below them belong to the code that happened to
     * trigger the work, for example by releasing a connection, so they do not show who issued the command.
     */
    private static final String[] SCHEDULERS = {
        "io.netty.", "io.reactivex.", "reactor.core.", "java.util.concurrent.ForkJoinTask",
        "org.redisson.misc.AsyncSemaphore", "org.redisson.pubsub.AsyncSemaphore",
        "org.apache.zookeeper.ClientCnxn$EventThread",
    };
    private static final Origin NOWHERE = new Origin(SourceFiles.UNKNOWN, 0, 0, CallStack.EMPTY, null);

    /** An absolute path, or {@link SourceFiles#UNKNOWN}. */
    final String file;
    final int line;
    /** The thread's ID, or 0 in a callback, where the thread does not identify a task. */
    final long thread;
    final CallStack stack;
    /** Null outside an activity. */
    final Activity activity;
    final long sequence;

    private Origin(String file, int line, long thread, CallStack stack, Activity activity) {
        this.activity = activity;
        this.sequence = activity == null ? 0 : activity.next();
        this.stack = stack;
        this.file = file;
        this.line = line;
        this.thread = thread;
    }

    /** Returns the origin of the current call, or null if it is unknown. Beyond the budget, it has no line. */
    static Origin capture(Budget budget) {
        return inCurrentActivity(budget.take() ? find(true) : null);
    }

    /** Returns the origin of a socket write. Unknown drivers may buffer commands, so their writes have no line. */
    static Origin captureWrite() {
        return inCurrentActivity(Budget.REQUEST.take() ? find(false) : null);
    }

    /** Returns null outside an activity. */
    static Origin captureStep() {
        boolean mayHaveActivity = Activity.CURRENT.get() != null || Callbacks.runningOrigin() != null;
        Origin origin = mayHaveActivity ? capture(Budget.STEP) : null;
        return origin == null || origin.activity == null ? null : origin;
    }

    /** A callback's origin already has an activity, which is that of the call that registered it. */
    private static Origin inCurrentActivity(Origin found) {
        Activity activity = found != null && found.activity != null ? found.activity : Activity.CURRENT.get();
        return activity != null && Budget.NUMBER.take() ? in(activity, found) : found;
    }

    /** Returns the origin of an activity's next command or step. The place may be null. */
    static Origin in(Activity activity, Origin place) {
        Origin known = place == null ? NOWHERE : place;
        return new Origin(known.file, known.line, known.thread, known.stack, activity);
    }

    boolean isSameAs(Origin other) {
        return other != null && file.equals(other.file) && line == other.line && thread == other.thread
            && activity == other.activity;
    }

    private static Origin find(boolean calledByHook) {
        return of(Thread.currentThread(), new Throwable().getStackTrace(), calledByHook);
    }

    static Origin of(Thread caller, StackTraceElement[] frames, boolean calledByHook) {
        boolean inDriver = calledByHook;
        int index = 0;
        for (; index < frames.length && !runsOtherWork(frames[index]); index++) {
            StackTraceElement frame = frames[index];
            if (isIn(Callbacks.WRAPPERS, frame) && !isBeingCreated(frame)) {
                return inDriver ? Callbacks.runningOrigin() : null;
            }
            // The user's filter is not the origin of what Spring sends for a controller, such as its COMMIT.
            if (frame.getClassName().equals("org.springframework.web.servlet.DispatcherServlet")) {
                break;
            }
            String file = SourceFiles.pathOf(frame);
            if (file != null) {
                int end = endOfTask(frames, index);
                long thread = end < frames.length ? 0 : caller.getId();
                CallStack stack = CallStack.ofUserCode(frames, index, end);
                return inDriver ? new Origin(file, frame.getLineNumber(), thread, stack, null) : null;
            }
            inDriver = inDriver || isIn(BLOCKING_DRIVERS, frame);
        }
        CallStack stack = CallStack.ofLibraries(frames, inDriver ? index : 0);
        return stack.isEmpty() ? null : new Origin(SourceFiles.UNKNOWN, 0, 0, stack, null);
    }

    /** A patched constructor calls its hook through a method that the agent has added to the same class. */
    private static boolean isBeingCreated(StackTraceElement frame) {
        String method = frame.getMethodName();
        return method.equals("<init>") || method.startsWith("distributedLab$");
    }

    /** Returns the index of the scheduler that runs a callback, or the number of frames if there is none. */
    private static int endOfTask(StackTraceElement[] frames, int userFrame) {
        for (int index = userFrame + 1; index < frames.length; index++) {
            if (runsOtherWork(frames[index])) {
                return index;
            }
        }
        return frames.length;
    }

    private static boolean runsOtherWork(StackTraceElement frame) {
        String type = frame.getClassName();
        String method = frame.getMethodName();
        if (type.equals("java.util.concurrent.CompletableFuture")) {
            return method.equals("postComplete");
        }
        // The failover pipelines and transactions of Jedis keep their commands until one of these methods is called.
        if (type.startsWith("redis.clients.jedis.mcf.")) {
            return method.equals("sync") || method.equals("exec");
        }
        return isIn(SCHEDULERS, frame);
    }

    static boolean isIn(String[] prefixes, StackTraceElement frame) {
        for (String prefix : prefixes) {
            if (frame.getClassName().startsWith(prefix)) {
                return true;
            }
        }
        return false;
    }
}
