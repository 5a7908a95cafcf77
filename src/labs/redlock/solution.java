package exercise;

import static exercise.Lab.connectRedis;
import static exercise.Lab.serve;
import static exercise.Lab.triedTwice;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.params.SetParams;

class Exercise {
    static final String COMPARE_AND_DELETE = """
        if redis.call('get', KEYS[1]) == ARGV[1] then
          return redis.call('del', KEYS[1])
        end
        return 0""";
    static final int MAJORITY = 3;

    enum Vote { YES, NO, SILENT }

    // Each master has one thread, so a release cannot overtake a slow SET on another pooled connection.
    // zh-cn 每个节点只用一个线程，释放命令就不会经由连接池里的另一个连接，抢在缓慢的 SET 之前到达。
    record Master(RedisClient client, ExecutorService executor) {
        // hint 3
        CompletableFuture<Vote> ask(Predicate<RedisClient> command) {
            return CompletableFuture.supplyAsync(() -> triedTwice(() -> command.test(client)), executor)
                .thenApply(agreed -> agreed ? Vote.YES : Vote.NO)
                .exceptionally(error -> Vote.SILENT)
                .completeOnTimeout(Vote.SILENT, timeout, MILLISECONDS);
        }
        // end hint 3
    }

    static final List<Master> masters = IntStream.rangeClosed(1, 5)
        .mapToObj(n -> new Master(connectRedis("REDIS_" + n), Executors.newSingleThreadExecutor()))
        .toList();
    static String token = "";
    // The timeout for each master in milliseconds, much shorter than the lease.
    // zh-cn 每个节点的超时时间（毫秒），远小于租约。
    static long timeout;

    // hint 3
    static List<Vote> askAll(Predicate<RedisClient> command) {
        var pending = masters.stream().map(master -> master.ask(command)).toList();
        return pending.stream().map(CompletableFuture::join).toList();
    }
    // end hint 3

    static Map<String, ?> acquire(String key, long ttl) throws InterruptedException {
        timeout = Math.max(10, ttl / 5);
        while (true) {
            // Use a new token for each attempt, so late votes from earlier attempts do not count.
            // zh-cn 每次尝试都换一个 token，之前的尝试迟到的票就不会被算进来。
            String attempt = UUID.randomUUID().toString();
            long sent = System.nanoTime();
            var votes = askAll(client -> client.set(key, attempt, new SetParams().nx().px(ttl)) != null);
            // The lease starts when the requests are sent. Subtract 1% plus 2 ms for clock drift.
            // zh-cn 租约从发出请求时算起，再减去 1% 加 2 毫秒，作为时钟漂移的余量。
            // hint 2
            long valid = ttl - NANOSECONDS.toMillis(System.nanoTime() - sent) - (ttl / 100 + 2);
            boolean won = Collections.frequency(votes, Vote.YES) >= MAJORITY && valid > 0;
            // end hint 2
            if (won) {
                token = attempt;
                return Map.of("token", token, "valid", valid);
            }
            releaseVotes(key, attempt);
            int silent = Collections.frequency(votes, Vote.SILENT);
            if (silent >= MAJORITY) {
                return Map.of("refused", silent + " of " + masters.size() + " masters did not respond");
            }
            Thread.sleep(ThreadLocalRandom.current().nextLong(20, 80));
        }
    }

    // Releases the lock on every master. Even a master that timed out may have granted the lock.
    // zh-cn 在所有节点上释放锁。超时的节点也可能已经加锁成功。
    static boolean releaseVotes(String key, String owner) {
        var votes = askAll(client -> client.eval(COMPARE_AND_DELETE, 1, key, owner).equals(1L));
        return Collections.frequency(votes, Vote.YES) >= MAJORITY;
    }

    static boolean release(String key) {
        return releaseVotes(key, token);
    }

    public static void main(String[] args) {
        serve(null);
        masters.forEach(master -> master.executor().shutdown());
    }
}
