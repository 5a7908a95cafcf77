package distributedlab.agent;

import java.nio.charset.StandardCharsets;

/** Notices when the program reads a clock that is behind. See timer-channel.ts and {@link ClockCalls}. */
final class ClockReads {
    static volatile boolean isWatched;
    static volatile boolean wasRead;

    /** These libraries, and {@link Timers#HOUSEKEEPING}, only measure their own work, or add timestamps. */
    private static final String[] MEASURING = {
        "org.springframework.boot.", "org.springframework.context.", "org.springframework.core.",
        "org.springframework.web.", "org.springframework.http.", "org.springframework.transaction.",
        "org.springframework.data.", "org.springframework.scheduling.", "org.hibernate.", "org.apache.ibatis.",
        "io.lettuce.", "redis.clients.", "io.netty.", "reactor.", "org.slf4j.", "org.apache.maven.", "org.gradle.",
    };
    private static final String[] NAMES = {"currentTimeMillis", "nanoTime", "java/time/", "java/util/Date", "Calendar"};

    private ClockReads() {
    }

    /** Returns the class with its reads marked, or null if it has none that count. */
    static byte[] patched(String internalName, byte[] bytes) {
        if (!counts(new StackTraceElement(internalName.replace('/', '.'), "", null, 0))) {
            return null;
        }
        String content = new String(bytes, StandardCharsets.ISO_8859_1);
        try {
            for (String name : NAMES) {
                if (content.contains(name)) {
                    return PatchCache.patcher().apply(bytes);
                }
            }
        } catch (Exception unmarked) {
            wasRead = true;
        }
        return null;
    }

    static void read() {
        if (isWatched && !wasRead) {
            StackTraceElement caller = Timers.callerIn(new Throwable().getStackTrace());
            if (caller != null && counts(caller)) {
                wasRead = true;
            }
        }
    }

    private static boolean counts(StackTraceElement frame) {
        return !Origin.isIn(Timers.PLATFORM, frame) && !Origin.isIn(Timers.HOUSEKEEPING, frame)
            && !Origin.isIn(MEASURING, frame);
    }
}
