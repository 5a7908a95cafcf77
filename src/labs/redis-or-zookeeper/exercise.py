import time
import uuid

token = ""
compare_and_delete = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"


def acquire(key, ttl):
    global token
    token = uuid.uuid4().hex
    while not client.set(key, token, nx=True, px=ttl):
        time.sleep(0.1)
    return {"token": token}


def release(key):
    return client.eval(compare_and_delete, 1, key, token) == 1


#use redis lock


client = connect_redis("REDIS")
serve(acquire, release)
