import random
import time
import uuid
from contextlib import suppress
import redis

granted = []
token = ""
compare_and_delete = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"


def acquire(key, ttl):
    global token
    token = uuid.uuid4().hex
    while True:
        granted.clear()
        failed = 0
        for master in masters:
            try:
                if master.set(key, token, nx=True, px=ttl):
                    granted.append(master)
            except redis.ConnectionError:
                failed += 1
        if len(granted) >= 3:
            return {"token": token}
        if failed >= 3:
            return {"refused": f"{failed} of 5 masters do not answer"}
        release(key)
        time.sleep(random.uniform(0.03, 0.07))


def release(key):
    for master in granted:
        with suppress(redis.ConnectionError):
            master.eval(compare_and_delete, 1, key, token)
    return True


#use redis lock


masters = [connect_redis(f"REDIS_{n}") for n in range(1, 6)]
serve(acquire, release)
