package distributedlab.agent;

import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Passes the origin of a call on to the callbacks that the driver registers during the call. Redisson sends some
 * commands from callbacks, for example when it repeats a script call after a NOSCRIPT error.
 */
final class Callbacks {
    /** The class name prefixes by which a wrapper is recognized in a stack trace. Each calls {@link #enter}. */
    static final String[] WRAPPERS = {
        "distributedlab.agent.Callbacks$", "okhttp3.RealCall$AsyncCall",
        "okhttp3.internal.connection.RealCall$AsyncCall",
    };
    private static final ThreadLocal<Origin> RUNNING = new ThreadLocal<>();

    private Callbacks() {
    }

    /** Returns the origin of the innermost wrapper that is running on this thread. */
    static Origin runningOrigin() {
        return RUNNING.get();
    }

    @SuppressWarnings("unchecked")
    static Object bind(Object callback) {
        Origin origin = Origin.capture(Budget.LOCK);
        if (origin == null) {
            return callback;
        }
        if (callback instanceof BiConsumer) {
            return new BiConsumer<Object, Object>() {
                @Override
                public void accept(Object value, Object error) {
                    Origin outer = enter(origin);
                    try {
                        ((BiConsumer<Object, Object>) callback).accept(value, error);
                    } finally {
                        RUNNING.set(outer);
                    }
                }
            };
        }
        if (callback instanceof BiFunction) {
            return new BiFunction<Object, Object, Object>() {
                @Override
                public Object apply(Object value, Object error) {
                    Origin outer = enter(origin);
                    try {
                        return ((BiFunction<Object, Object, Object>) callback).apply(value, error);
                    } finally {
                        RUNNING.set(outer);
                    }
                }
            };
        }
        if (callback instanceof Function) {
            return new Function<Object, Object>() {
                @Override
                public Object apply(Object value) {
                    Origin outer = enter(origin);
                    try {
                        return ((Function<Object, Object>) callback).apply(value);
                    } finally {
                        RUNNING.set(outer);
                    }
                }
            };
        }
        return callback;
    }

    static Origin enter(Origin origin) {
        Origin outer = RUNNING.get();
        RUNNING.set(origin);
        return outer;
    }
}
