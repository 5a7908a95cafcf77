import os

from kazoo.client import KazooClient


# A client of kazoo (pip install kazoo). After ConnectionLoss nobody knows whether a request was carried out;
# without a connection a request waits for one. `add_listener` tells of SUSPENDED and LOST.
#zh-cn kazoo 的客户端（先 pip install kazoo）。碰到 ConnectionLoss，谁也不知道请求执行了没有；
#zh-cn 没有连接时，请求会一直等。用 `add_listener` 可以得知 SUSPENDED 和 LOST。
def connect_zookeeper():
    timeout = int(os.environ["ZOOKEEPER_SESSION_TIMEOUT"]) / 1000
    client = KazooClient(os.environ["ZOOKEEPER_HOSTS"], timeout, connection_retry={"max_tries": -1, "backoff": 1})
    client.start()
    return client
