# Write the coordinator of a saga: an order is carried out whole, or leaves nothing behind, whatever dies and whenever.
#
#   order    carries out one order. It returns { order, state }, state 'approved' or 'rejected'.
#   recover  is asked after a start: it brings to an end whatever this process, or another, had begun before it died.
#
# `call(service, operation, order)` returns { state: 'done' }, { state: 'refused', reason } or
# { state: 'compensated' }. It raises when there is no such answer: the step may be done then, or be done later.
#
#   order-service    open, reject (undoes open), approve
#   stock-service    reserve, unreserve (undoes reserve)
#   account-service  charge, refund (undoes charge)
#
# Each service remembers what it did for an order. Asked again, it does nothing and answers the same. Asked to undo what
# it has not done, it will not do that later either.
#
# `database` is yours: saga_log (id text PRIMARY KEY, request jsonb NOT NULL, state text NOT NULL).
# `with database() as session` is a transaction of psycopg (pip install "psycopg[binary]").
#zh-cn 写 Saga 的协调者：不管谁、什么时候宕机，一笔订单要么全部做完，要么什么都不留下。
#zh-cn
#zh-cn   order    执行一笔订单。返回 { order, state }，state 是 'approved' 或 'rejected'。
#zh-cn   recover  启动之后会被调用：宕机前没做完的 Saga，不管是哪个进程开始的，都要做完或者撤销。
#zh-cn
#zh-cn `call(服务, 操作, 订单)` 返回 { state: 'done' }、{ state: 'refused', reason } 或
#zh-cn { state: 'compensated' }。没有这样的回答就抛异常：那一步可能已经做了，也可能过后才做。
#zh-cn
#zh-cn   order-service    open、reject（撤销 open）、approve
#zh-cn   stock-service    reserve、unreserve（撤销 reserve）
#zh-cn   account-service  charge、refund（撤销 charge）
#zh-cn
#zh-cn 每个服务都记得自己为一笔订单做过什么。再调用一次，什么也不做，回答不变。要它撤销没做过的，
#zh-cn 它以后也不会再做。
#zh-cn
#zh-cn `database` 是你的：saga_log (id text PRIMARY KEY, request jsonb NOT NULL, state text NOT NULL)。
#zh-cn `with database() as session` 是 psycopg 的一个事务（先 pip install "psycopg[binary]"）。
import json
import os
import sys
import threading
from urllib.request import ProxyHandler, build_opener

import psycopg


def database():
    return psycopg.connect(os.environ["POSTGRES_URL"])


steps = [
    ("order-service", "open"),
    ("account-service", "charge"),
    ("stock-service", "reserve"),
    ("order-service", "approve"),
]


def order(request):
    for service, operation in steps:
        if call(service, operation, request)["state"] != "done":
            return {"order": request["id"], "state": "rejected"}
    return {"order": request["id"], "state": "approved"}


def recover(_):
    pass


def call(service, operation, request):
    url = f"{os.environ['CALL_URL']}/{service}/{operation}?id={threading.current_thread().name}"
    return json.load(build_opener(ProxyHandler({})).open(url, json.dumps(request).encode()))


def serve(asked):
    try:
        act = {"order": order, "recover": recover}.get(asked["op"])
        answer = {"reply": act and act(asked["request"])}
    except Exception as error:
        answer = {"error": repr(error)}
    sys.stdout.write(json.dumps({"id": asked["id"], **answer}) + "\n")


# The lab asks in lines of JSON, several things at once, and waits for a line with the id of each.
#zh-cn 实验每问一件事就发来一行 JSON，可能同时问好几件，每件都等你回一行 id 相同的 JSON。
for line in sys.stdin:
    asked = json.loads(line)
    threading.Thread(target=serve, args=[asked], name=str(asked["id"])).start()
