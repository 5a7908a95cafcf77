import random
import threading
import time
import uuid
from contextlib import suppress

import redis

from lab import Database, connect_redis, lost, serve

# Acquires the lock and increments the counter atomically, so a later holder always gets a higher fencing token.
# zh-cn 加锁和计数器加一是一个原子操作，所以后来的持有者总是拿到更大的隔离令牌。
ACQUIRE_AND_INCREMENT = """
if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
  return redis.call('incr', KEYS[2])
end
return 0"""

COMPARE_AND_EXTEND = """
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('pexpire', KEYS[1], ARGV[2])
end
return 0"""

COMPARE_AND_DELETE = """
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0"""


# Renews one lease every ttl / 3. Calls lost() if Redis rejects a renewal, or if none succeeds in time.
# zh-cn 每隔 ttl / 3 续期一次。Redis 拒绝续期，或者租约到期前没有一次续期成功，就调用 lost()。
class Watchdog:
    def __init__(self, key: str, owner: str, ttl: int, lease_start: float) -> None:
        self._key = key
        self._owner = owner
        self._ttl = ttl
        self._lease_start = lease_start
        self._stopped = threading.Event()

    def start(self) -> None:
        # A renewal can block for longer than the lease, so the expiry check needs a second thread.
        # zh-cn 续期请求阻塞的时间可能超过租约，所以到期检查需要另一个线程。
        for task in (self._renew, self._check_expiry):
            threading.Thread(target=task, daemon=True).start()

    def stop(self) -> None:
        self._stopped.set()

    def remaining_ms(self) -> float:
        return self._ttl - (time.monotonic() - self._lease_start) * 1000

    def _renew(self) -> None:
        while not self._stopped.wait(self._ttl / 1000 / 3):
            sent = time.monotonic()
            # After an error, the next renewal may still succeed in time.
            # zh-cn 这次出错，下一次续期仍可能来得及。
            with suppress(redis.RedisError):
                if client.eval(COMPARE_AND_EXTEND, 1, self._key, self._owner, self._ttl):
                    self._lease_start = sent
                else:
                    self._mark_lost()

    def _check_expiry(self) -> None:
        while not self._stopped.wait(self._ttl / 1000 / 10):
            if self.remaining_ms() <= 0:
                self._mark_lost()

    # A renewal that ends after release must not stop the work under the next lock.
    # zh-cn 释放之后才结束的续期，不能打断下一次持锁期间的业务。
    def _mark_lost(self) -> None:
        if not self._stopped.is_set():
            self.stop()
            lost()


token = ""
fence = 0
watchdog: Watchdog


def acquire(key: str, ttl: int) -> dict[str, object]:
    global token, fence, watchdog
    token = uuid.uuid4().hex
    while True:
        sent = time.monotonic()
        # hint 2
        fence = client.eval(ACQUIRE_AND_INCREMENT, 2, key, f"fence:{key}", token, ttl)
        # end hint 2
        if fence > 0:
            watchdog = Watchdog(key, token, ttl, sent)
            watchdog.start()
            return {"token": token, "fence": fence, "valid": watchdog.remaining_ms()}
        time.sleep(random.uniform(0.025, 0.05))


# Checks and writes atomically. The store rejects a token lower than the stored token.
# zh-cn 检查和写入是一个原子操作。令牌比已保存的小，存储就拒绝写入。
def write(key: str, value: str) -> bool:
    # hint 2
    fenced = "UPDATE orders SET status = %s, fence = %s WHERE id = %s AND fence <= %s"
    rows: int = database.execute(fenced, [value, fence, key, fence]).rowcount
    # end hint 2
    return rows == 1


def release(key: str) -> bool:
    watchdog.stop()
    return bool(client.eval(COMPARE_AND_DELETE, 1, key, token))


client = connect_redis("REDIS")
database = Database("POSTGRES")
serve(acquire, release, write)
