# A payment has to be charged once, however often it is asked for, at whichever instances, and every request for it gets the
# answer of the first. Five instances run this code; a balancer stands before them. What is not answered, because an instance
# has died or its answer got lost, it asks the next instance for; what is in progress it asks for again.
#
#   pay   charges a payment, and answers with a status as in HTTP:
#         201   it is charged; also, with the same charge, when it was charged before
#         402   there is not enough money
#         409   the same payment is in progress: the balancer asks again 100 ms later, up to 15 times in all
#         422   the key was another request's: with another amount, it is another request
#
# `with database() as session` is a transaction of psycopg (pip install "psycopg[binary]").
#
#   account (owner, balance)
#   charge (id, order_id, customer, amount): leave `id` to Postgres
#   idempotency_key (key text PRIMARY KEY, fingerprint text NOT NULL, answer json, created)
#zh-cn 同一笔付款不管请求多少次、落在哪个实例上，都只扣一次款，每个请求得到的都是第一次的应答。
#zh-cn 五个实例跑这份代码，前面是负载均衡。实例宕机或者应答丢了，它就去问下一个实例；正在处理的，它过一会儿再来问。
#zh-cn
#zh-cn   pay   扣款，并像 HTTP 那样返回状态码：
#zh-cn         201   扣款成功；以前扣过的，也返回 201 和那一笔扣款
#zh-cn         402   余额不足
#zh-cn         409   同一笔付款正在处理：负载均衡 100 ms 后再来问，一共最多 15 次
#zh-cn         422   这个 key 是另一个请求的：金额变了，就是另一个请求
#zh-cn
#zh-cn `with database() as session` 是 psycopg 的一个事务（先 pip install "psycopg[binary]"）。
#zh-cn
#zh-cn   account (owner, balance)
#zh-cn   charge (id, order_id, customer, amount)：`id` 由 Postgres 填
#zh-cn   idempotency_key (key text PRIMARY KEY, fingerprint text NOT NULL, answer json, created)
import json
import os
import sys
import threading

import psycopg


def database():
    return psycopg.connect(os.environ["POSTGRES_URL"])


def charge(session, payment):
    take = "UPDATE account SET balance = balance - %(amount)s WHERE owner = %(customer)s AND balance >= %(amount)s"
    if session.execute(take, payment).rowcount == 0:
        return {"status": 402, "body": {"error": "There is not enough money."}}
    note = "INSERT INTO charge (order_id, customer, amount) VALUES (%(order)s, %(customer)s, %(amount)s) RETURNING id"
    [number] = session.execute(note, payment).fetchone()
    return {"status": 201, "body": {"charge": str(number), "amount": payment["amount"]}}


# A payment has key, order, customer and amount.
#zh-cn 一笔付款有 key、order、customer、amount。
def pay(payment):
    with database() as session:
        return charge(session, payment)


def serve(asked):
    try:
        act = {"pay": pay}.get(asked["op"])
        answer = {"reply": act and act(asked["request"])}
    except Exception as error:
        answer = {"error": repr(error)}
    sys.stdout.write(json.dumps({"id": asked["id"], **answer}) + "\n")


# The lab asks in lines of JSON, several things at once, and waits for a line with the id of each.
#zh-cn 实验每问一件事就发来一行 JSON，可能同时问好几件，每件都等你回一行 id 相同的 JSON。
for line in sys.stdin:
    asked = json.loads(line)
    threading.Thread(target=serve, args=[asked], name=str(asked["id"])).start()
