import time
import uuid

token = ""
compare_and_delete = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"


def acquire(key, ttl):
    global token
    token = uuid.uuid4().hex
    while not client.set(key, token, nx=True, px=ttl):
        time.sleep(0.05)
    return {"token": token}


def write(key, value):
    return database.execute("UPDATE orders SET status = %s WHERE id = %s", [value, key]).rowcount == 1


def release(key):
    return client.eval(compare_and_delete, 1, key, token) == 1


#use redis postgres lock


client = connect_redis("REDIS")
database = Database("POSTGRES")
serve(acquire, release, write)
