import time
import uuid
from contextlib import suppress
import redis

fence = 0
token = ""
compare_and_delete = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"
take_and_count = "if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return redis.call('incr', KEYS[2]) end return 0"


def acquire(key, ttl):
    global token, fence
    token = uuid.uuid4().hex
    while True:
        # The connection breaks when the primary dies: try again, it will lead to the new one.
        #zh-cn 主库宕机时连接会断：再试一次，它会指向新的主库。
        with suppress(redis.ConnectionError):
            fence = client.eval(take_and_count, 2, key, f"fence:{key}", token, ttl)
            if fence > 0:
                return {"token": token, "fence": fence}
        time.sleep(0.05)


def write(key, value):
    fenced = "UPDATE orders SET status = %s, fence = %s WHERE id = %s AND fence <= %s"
    return database.execute(fenced, [value, fence, key, fence]).rowcount == 1


def release(key):
    return client.eval(compare_and_delete, 1, key, token) == 1


#use redis postgres lock


client = connect_redis("REDIS")
database = Database("POSTGRES")
serve(acquire, release, write)
