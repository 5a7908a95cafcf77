package distributedlab.agent;

import java.util.concurrent.atomic.AtomicLong;

/** A request, job or delivery, or a part of one that was handed to another thread. See rule 9 in channel.ts. */
final class Activity {
    static final AtomicLong SEQUENCE = new AtomicLong();
    static final ThreadLocal<Activity> CURRENT = new InheritableThreadLocal<Activity>() {
        /** Runs in the constructor of a thread. Thread itself is loaded too early to be patched. */
        @Override
        protected Activity childValue(Activity parent) {
            try {
                return Handoffs.from(parent);
            } catch (Throwable error) {
                return null;
            }
        }
    };

    final long number;
    /** The number of the handoff, or 0 on the activity's own thread. */
    final long handoff;
    final boolean isJob;
    /** The line that announces the activity, until it is written. An activity that does nothing is never announced. */
    private StringBuilder announcement;

    Activity(long number, long handoff, boolean isJob) {
        this.number = number;
        this.handoff = handoff;
        this.isJob = isJob;
    }

    /** Begins an activity on this thread, until the innermost {@link Scope} ends. */
    static void begin(String kind, String name) {
        Activity activity = new Activity(SEQUENCE.incrementAndGet(), 0, kind.equals("job"));
        activity.announcement = ActivityLog.named("began", kind, name).append(",\"sequence\":").append(activity.number);
        CURRENT.set(activity);
    }

    /** Returns the number of the activity's next command or step. */
    synchronized long next() {
        if (announcement != null) {
            ActivityLog.write(announcement, null);
            announcement = null;
        }
        return SEQUENCE.incrementAndGet();
    }

    synchronized void finish(int status) {
        if (announcement == null) {
            ActivityLog.finished(number, status);
        }
    }
}
