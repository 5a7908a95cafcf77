import threading
import time
import uuid
from kazoo.exceptions import KazooException

mine = ""


def wait_for_change(path):
    changed = threading.Event()
    if zookeeper.exists(path, watch=lambda _: changed.set()):
        changed.wait()


def turn(queue, mark):
    zookeeper.ensure_path(queue)
    while True:
        line = sorted(zookeeper.get_children(queue), key=lambda name: name[-10:])
        place = next((i for i, name in enumerate(line) if name.startswith(mark)), None)
        if place is None:
            zookeeper.create(f"{queue}/{mark}-", ephemeral=True, sequence=True)
        elif place == 0:
            return f"{queue}/{line[0]}"
        else:
            wait_for_change(f"{queue}/{line[place - 1]}")


def acquire(key, ttl):
    global mine
    mark = uuid.uuid4().hex
    while True:
        try:
            mine = turn(key, mark)
            return {"token": mine}
        except KazooException:
            time.sleep(0.05)


def write(key, value):
    return database.execute("UPDATE orders SET status = %s WHERE id = %s", [value, key[1:]]).rowcount == 1


def release(key):
    try:
        return zookeeper.delete(mine)
    except KazooException:
        return False


#use zookeeper postgres lock


zookeeper = connect_zookeeper()
database = Database("POSTGRES")
serve(acquire, release, write)
