import random
import time
import uuid

import redis

from lab import connect_redis, serve

# Deletes the key only if it still contains our token. Redis runs the script atomically.
# zh-cn 只有 key 里仍是自己的 token 才删除。Redis 会原子地执行脚本。
COMPARE_AND_DELETE = """
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0"""

token = ""


def acquire(key: str, ttl: int) -> dict[str, object]:
    global token
    # The token is random and unique, so a key that contains it must be our lock.
    # zh-cn token 随机且唯一，所以 key 里是它，就说明锁是自己的。
    # hint 2
    token = uuid.uuid4().hex
    # end hint 2
    first_failed_attempt = None
    while True:
        sent = time.monotonic()
        try:
            # hint 2
            granted = client.set(key, token, nx=True, px=ttl)
            # end hint 2
            if granted:
                return lease(sent, ttl)
            # If the key contains our token, an earlier SET succeeded but its response was lost.
            # zh-cn key 里是自己的 token，说明之前的 SET 已经成功，只是响应丢了。
            if first_failed_attempt is not None and client.get(key) == token:
                return lease(first_failed_attempt, ttl)
        except redis.RedisError:
            if first_failed_attempt is None:
                first_failed_attempt = sent
        time.sleep(random.uniform(0.025, 0.05))


# Measures the lease from the request, because it starts before the response arrives.
# zh-cn 租约在响应到达之前就已开始，所以从发出请求时算起。
def lease(sent: float, ttl: int) -> dict[str, object]:
    return {"token": token, "valid": ttl - (time.monotonic() - sent) * 1000}


def release(key: str) -> bool:
    # hint 2
    deleted = client.eval(COMPARE_AND_DELETE, 1, key, token)
    # end hint 2
    return bool(deleted)


client = connect_redis("REDIS")
serve(acquire, release)
