import os
from contextlib import suppress

import redis


# A client of redis-py (pip install redis). A command raises redis.ConnectionError when the network fails.
#zh-cn redis-py 的客户端（先 pip install redis）。网络出错时，命令会抛出 redis.ConnectionError。
def connect_redis(name):
    client = redis.from_url(os.environ[f"{name}_URL"], decode_responses=True)
    with suppress(redis.RedisError):
        client.ping()
    return client
