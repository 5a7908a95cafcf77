package gym;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.redisson.api.RLock;
import org.springframework.stereotype.Component;

@Component
public class Locks {
    private final Redis redis;

    Locks(Redis redis) {
        this.redis = redis;
    }

    <T> T withLock(String name, Supplier<T> work) {
        RLock lock = redis.mutex(name);
        acquire(lock);
        try {
            return work.get();
        } finally {
            lock.unlock();
        }
    }

    private static void acquire(RLock lock) {
        try {
            if (!lock.tryLock(10, TimeUnit.SECONDS)) {
                throw new ApiException(409, "Another request is in progress.");
            }
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
            throw new ApiException(503, "The service is stopping.");
        }
    }
}
