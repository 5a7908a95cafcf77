import threading
import time
from kazoo.exceptions import ConnectionLoss

mine = ""


def wait_for_change(path):
    changed = threading.Event()
    if zookeeper.exists(path, watch=lambda _: changed.set()):
        changed.wait()


def stand_in(queue):
    while True:
        try:
            return zookeeper.create(f"{queue}/lock-", ephemeral=True, sequence=True, makepath=True)
        except ConnectionLoss:
            time.sleep(0.05)


def acquire(key, ttl):
    global mine
    mine = stand_in(key)
    if before := [name for name in zookeeper.get_children(key) if f"{key}/{name}" < mine]:
        wait_for_change(f"{key}/{max(before)}")
    return {"token": mine}


def release(key):
    return zookeeper.delete(mine)


#use zookeeper lock


zookeeper = connect_zookeeper()
serve(acquire, release)
