# Write a lock on ZooKeeper in which clients get in one by one, in the order in which they came.
#
#   acquire  waits until it is this client's turn in the queue below the znode `key`.
#   release  leaves the queue. It tells whether the lock was still yours.
#
# `zookeeper` is a session of kazoo (pip install kazoo). After ConnectionLoss nobody knows whether
# a request was carried out. Call lost() when the lock is in doubt: the work stops then.
#zh-cn 在 ZooKeeper 上写一把先来先得的锁，客户端一个一个地进来。
#zh-cn
#zh-cn   acquire  在 znode `key` 下面排队，一直等到轮到自己。
#zh-cn   release  离开队列。返回锁当时还是不是你的。
#zh-cn
#zh-cn `zookeeper` 是 kazoo 的会话（先 pip install kazoo）。碰到 ConnectionLoss，谁也不知道请求执行了没有。
#zh-cn 拿不准锁还在不在，就调用 lost()，手上的活会停下来。
import json
import os
import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss

zookeeper = KazooClient(os.environ["ZOOKEEPER_HOSTS"], timeout=int(os.environ["ZOOKEEPER_SESSION_TIMEOUT"]) / 1000)
zookeeper.start()
mine = ""


def stand_in(queue):
    while True:
        try:
            return zookeeper.create(f"{queue}/lock-", ephemeral=True, sequence=True, makepath=True)
        except ConnectionLoss:
            time.sleep(0.05)


def acquire(key):
    global mine
    mine = stand_in(key)
    before = [name for name in zookeeper.get_children(key) if f"{key}/{name}" < mine]
    gone = threading.Event()
    if before and zookeeper.exists(f"{key}/{max(before)}", watch=lambda _: gone.set()):
        gone.wait()


def release(key):
    return zookeeper.delete(mine)


def lost():
    sys.stdout.write('{"lost":true}\n')


# The lab asks in lines of JSON, and waits for one with the same id.
#zh-cn 实验每次发来一行 JSON，等你回一行 id 相同的 JSON。
for line in sys.stdin:
    asked = json.loads(line)
    answer = {"id": asked["id"]}
    try:
        if asked["op"] == "acquire":
            acquire(asked["key"])
        elif asked["op"] == "release":
            answer["ok"] = release(asked["key"])
    except Exception as error:
        answer["error"] = repr(error)
    sys.stdout.write(json.dumps(answer) + "\n")
