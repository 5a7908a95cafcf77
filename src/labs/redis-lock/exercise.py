import os
import time
import redis

name = os.environ["CLIENT_NAME"]


def acquire(key, ttl):
    while True:
        try:
            if client.set(key, name, nx=True, px=ttl):
                return
        except redis.RedisError:
            # Retry after a network error.
            #zh-cn 网络出错，重试。
            pass
        time.sleep(0.05)


def release(key):
    return client.delete(key) == 1


#use redis lock


client = connect_redis("REDIS")
serve(acquire, release)
