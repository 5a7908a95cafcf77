from contextlib import suppress
from kazoo.exceptions import KazooException

known = {}


def lookup(question):
    service = question["service"]
    # Better the address of a moment ago than none.
    #zh-cn 刚才的地址总比没有强。
    with suppress(KazooException, zookeeper.handler.timeout_exception):
        data, _ = zookeeper.get_async(f"/services/{service}").get(timeout=1)
        known[service] = data.decode()
    return {"address": known.get(service, "")}


#use zookeeper service


zookeeper = connect_zookeeper()
serve(discovery={"lookup": lookup})
