import os
import time

name = os.environ["CLIENT_NAME"]


def acquire(key, ttl):
    while not client.set(key, name, nx=True, px=ttl):
        time.sleep(0.05)


def release(key):
    return client.delete(key) == 1


#use redis lock


client = connect_redis("REDIS")
serve(acquire, release)
