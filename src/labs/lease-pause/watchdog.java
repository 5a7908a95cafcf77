package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.lost;
import static exercise.Lab.serve;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import exercise.Lab.Database;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisException;

class Exercise {
    static final String ACQUIRE_AND_INCREMENT = """
        if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
          return redis.call('incr', KEYS[2])
        end
        return 0""";
    static final String COMPARE_AND_EXTEND = """
        if redis.call('get', KEYS[1]) == ARGV[1] then
          return redis.call('pexpire', KEYS[1], ARGV[2])
        end
        return 0""";
    static final String COMPARE_AND_DELETE = """
        if redis.call('get', KEYS[1]) == ARGV[1] then
          return redis.call('del', KEYS[1])
        end
        return 0""";

    static final RedisClient client = connectRedis("REDIS");
    static final Database database = new Database("POSTGRES");
    static String token = "";
    static long fence;
    static Watchdog watchdog;

    static Map<String, ?> acquire(String key, long ttl) throws InterruptedException {
        token = UUID.randomUUID().toString();
        while (true) {
            long sent = System.nanoTime();
            fence = (Long) client.eval(
                ACQUIRE_AND_INCREMENT, 2, key, "fence:" + key, token, String.valueOf(ttl));
            if (fence > 0) {
                watchdog = new Watchdog(key, token, ttl, sent);
                watchdog.start();
                return Map.of("token", token, "valid", watchdog.remainingMillis());
            }
            Thread.sleep(ThreadLocalRandom.current().nextLong(25, 50));
        }
    }

    // Writes only if the watchdog reports that the lease is still valid.
    // zh-cn 只有看门狗认为租约仍然有效时才写入。
    static boolean write(String key, String value) throws Exception {
        if (!watchdog.isValid()) {
            return false;
        }
        int rows = database.update("UPDATE orders SET status = ? WHERE id = ?", value, key);
        return rows == 1;
    }

    static boolean release(String key) {
        watchdog.stop();
        return client.eval(COMPARE_AND_DELETE, 1, key, token).equals(1L);
    }

    // Renews one lease every ttl / 3. Calls lost() if a renewal is rejected or the lease expires.
    // zh-cn 每隔 ttl / 3 续期一次。续期被拒绝或租约到期时，调用 lost()。
    static final class Watchdog {
        // A renewal can block for longer than the lease, so the expiry check needs a second thread.
        // zh-cn 续期请求阻塞的时间可能超过租约，所以到期检查需要另一个线程。
        private final ScheduledExecutorService timers = Executors.newScheduledThreadPool(2);
        private final String key;
        private final String owner;
        private final long ttl;
        private volatile long leaseStart;

        Watchdog(String key, String owner, long ttl, long leaseStart) {
            this.key = key;
            this.owner = owner;
            this.ttl = ttl;
            this.leaseStart = leaseStart;
        }

        synchronized void start() {
            timers.scheduleAtFixedRate(this::renew, ttl / 3, ttl / 3, MILLISECONDS);
            timers.scheduleAtFixedRate(this::checkExpiry, ttl / 10, ttl / 10, MILLISECONDS);
        }

        synchronized void stop() {
            timers.shutdown();
        }

        boolean isValid() {
            return !timers.isShutdown() && remainingMillis() > 0;
        }

        long remainingMillis() {
            return ttl - NANOSECONDS.toMillis(System.nanoTime() - leaseStart);
        }

        private void renew() {
            long sent = System.nanoTime();
            try {
                var renewed = client.eval(COMPARE_AND_EXTEND, 1, key, owner, String.valueOf(ttl));
                if (renewed.equals(1L)) {
                    leaseStart = sent;
                } else {
                    markLost();
                }
            } catch (JedisException error) {
                // An uncaught exception would cancel all later renewals.
                // zh-cn 异常如果不捕获，之后的续期都会被取消。
                System.err.println("renew: " + error);
            }
        }

        private void checkExpiry() {
            if (remainingMillis() <= 0) {
                markLost();
            }
        }

        // A renewal that ends after release must not stop the work under the next lock.
        // zh-cn 释放之后才结束的续期，不能打断下一次持锁期间的业务。
        private synchronized void markLost() {
            if (!timers.isShutdown()) {
                stop();
                lost();
            }
        }
    }

    public static void main(String[] args) {
        serve(Exercise::write);
    }
}
