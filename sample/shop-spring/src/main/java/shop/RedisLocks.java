package shop;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.stereotype.Component;

@Component
public class RedisLocks {
    record Lock(String key, String token) {}

    private static final Duration LEASE = Duration.ofSeconds(30);
    private static final RedisScript<Long> DELETE_IF_OWNER = RedisScript.of(
            "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0", Long.class);

    private final StringRedisTemplate redis;

    RedisLocks(StringRedisTemplate redis) {
        this.redis = redis;
    }

    Lock acquire(String key) {
        String token = UUID.randomUUID().toString();
        if (!Boolean.TRUE.equals(redis.opsForValue().setIfAbsent(key, token, LEASE))) {
            throw new ConflictException("Another order is in progress.");
        }
        return new Lock(key, token);
    }

    void release(Lock lock) {
        redis.execute(DELETE_IF_OWNER, List.of(lock.key()), lock.token());
    }
}
