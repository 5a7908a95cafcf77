package gym;

import org.redisson.api.RAtomicLong;
import org.redisson.api.RBucket;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

@Component
public class Redis {
    private final RedissonClient client;
    private final String prefix;

    Redis(RedissonClient client, @Value("${REDIS_PREFIX:}") String prefix) {
        this.client = client;
        this.prefix = prefix;
    }

    RBucket<String> value(String key) {
        return client.getBucket(prefix + key);
    }

    RAtomicLong counter(String key) {
        return client.getAtomicLong(prefix + key);
    }

    RLock mutex(String name) {
        return client.getLock(prefix + "mutex:" + name);
    }
}
