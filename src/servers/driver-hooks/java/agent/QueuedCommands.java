package distributedlab.agent;

import java.util.Map;
import java.util.WeakHashMap;

/** Keeps the origin of a command from its creation on the caller's thread until another thread writes it. */
final class QueuedCommands {
    /** Keys are compared by identity. An entry lasts as long as the command, so a resent command keeps its line. */
    private static final Map<Object, Origin> ORIGINS = new WeakHashMap<>();

    private QueuedCommands() {
    }

    static void created(Object command, Budget budget) {
        Origin origin = Origin.capture(budget);
        synchronized (ORIGINS) {
            // If calls from different places share the object, its origin is ambiguous.
            boolean isCertain = origin != null && (!ORIGINS.containsKey(command) || origin.isSameAs(originOf(command)));
            ORIGINS.put(command, isCertain ? origin : null);
        }
    }

    /** Passes a command's origin on to the object that carries the command next. */
    static void inherit(Object carrier, Object command) {
        synchronized (ORIGINS) {
            ORIGINS.put(carrier, ORIGINS.get(command));
        }
    }

    /** Returns an origin only once, because the carrier may be reused for another command. */
    static Origin take(Object carrier) {
        synchronized (ORIGINS) {
            return ORIGINS.remove(carrier);
        }
    }

    static Origin originOf(Object command) {
        synchronized (ORIGINS) {
            return ORIGINS.get(command);
        }
    }
}
