import threading
import time
from kazoo.exceptions import KazooException, NodeExistsError


def wait_for_change(path):
    changed = threading.Event()
    if zookeeper.exists(path, watch=lambda _: changed.set()):
        changed.wait()


def acquire(key, ttl):
    while True:
        try:
            zookeeper.create(key, ephemeral=True)
            return
        except NodeExistsError:
            wait_for_change(key)
        except KazooException:
            time.sleep(0.05)


def release(key):
    return zookeeper.delete(key)


#use zookeeper lock


zookeeper = connect_zookeeper()
serve(acquire, release)
