import threading
import time
import uuid

from kazoo.exceptions import ConnectionLoss, NoNodeError, SessionExpiredError

from lab import connect_zookeeper, serve

SEQUENCE_DIGITS = 10

# Our node, and the session that owns it.
# zh-cn 自己的节点，以及它所属的会话。
mine = ""
session = 0


# kazoo also fires the watch when the connection drops, so this cannot wait forever.
# zh-cn 连接断开时 kazoo 也会触发 watch，所以这里不会永远等下去。
def wait_for_change(path: str) -> None:
    changed = threading.Event()
    if zookeeper.exists(path, watch=lambda _: changed.set()):
        changed.wait()


# Lists the queue by sequence number. Sorting whole names would sort by their random prefix.
# zh-cn 按编号列出队列。如果按整个名字排序，排的就是随机前缀。
def in_line(queue: str) -> list[str]:
    try:
        return sorted(zookeeper.get_children(queue), key=lambda name: name[-SEQUENCE_DIGITS:])
    except NoNodeError:
        return []


# Joins the queue, reusing our node if an earlier create succeeded but its response was lost.
# zh-cn 加入队列。如果之前的创建已经成功，只是响应丢了，就沿用那个节点。
def join_queue(queue: str, node_id: str) -> str:
    # hint 3
    for name in in_line(queue):
        if name.startswith(node_id):
            return f"{queue}/{name}"
    node: str = zookeeper.create(f"{queue}/{node_id}-", ephemeral=True, sequence=True, makepath=True)
    # end hint 3
    return node


# Rechecks the queue after every wait, because the predecessor may just have stopped waiting.
# zh-cn 每次等待之后都重新检查队列，因为前一个客户端可能只是不再等了。
def wait_for_turn(queue: str, node: str) -> None:
    own = node.removeprefix(f"{queue}/")
    # hint 2
    while own in (line := in_line(queue)):
        place = line.index(own)
        if place == 0:
            return
        wait_for_change(f"{queue}/{line[place - 1]}")
    # end hint 2
    raise NoNodeError(node)


def acquire(key: str, ttl: int) -> dict[str, object]:
    global mine, session
    node_id = uuid.uuid4().hex
    while True:
        try:
            mine = join_queue(key, node_id)
            wait_for_turn(key, mine)
            _, stat = zookeeper.get(mine)
            session = stat.ephemeralOwner
            if is_current(session):
                return {"token": mine}
            # kazoo replaces an expired session silently. A node from the old session is about to disappear.
            # zh-cn kazoo 会自动替换过期的会话，而旧会话的节点马上就会消失。
            zookeeper.delete(mine)
        except (ConnectionLoss, NoNodeError, SessionExpiredError):
            # Retry with the same ID. If our node was created, the retry finds it.
            # zh-cn 用同一个 ID 重试。如果节点已经创建，重试时就能找到它。
            time.sleep(0.05)


# Retries until ZooKeeper responds. A leftover node blocks the queue until our session ends.
# zh-cn 一直重试到 ZooKeeper 响应为止。残留的节点会堵住队列，直到会话结束。
def release(key: str) -> bool:
    retried = False
    while True:
        try:
            zookeeper.delete(mine)
            return True
        except NoNodeError:
            # If the session is still alive, an earlier delete succeeded but its response was lost.
            # zh-cn 如果会话还在，说明之前的删除已经成功，只是响应丢了。
            return retried and is_current(session)
        except SessionExpiredError:
            return False
        except ConnectionLoss:
            retried = True
            time.sleep(0.05)


def is_current(session_id: int) -> bool:
    client_id = zookeeper.client_id
    return client_id is not None and client_id[0] == session_id


zookeeper = connect_zookeeper()
serve(acquire, release)
