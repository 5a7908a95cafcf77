import json
import time
from contextlib import suppress
import psycopg
import redis


def place(order):
    with database.transaction() as session:
        session.execute("INSERT INTO orders VALUES (%(id)s, %(customer)s, %(item)s, %(quantity)s, %(amount)s, 'placed')", order)
    broker.xadd("messages", {"key": order["customer"], "payload": json.dumps(order)})
    return {"id": order["id"]}


def handle(message):
    order = json.loads(message["payload"])
    with database.transaction() as session:
        session.execute("INSERT INTO withdrawal (order_id, item, quantity) VALUES (%(id)s, %(item)s, %(quantity)s)", order)


def insist(message):
    while True:
        try:
            return handle(message)
        except psycopg.Error:
            time.sleep(0.05)


def run(_):
    with suppress(redis.ResponseError):
        broker.xgroup_create("messages", "stock", "0", mkstream=True)
    # First what this consumer was given before and has not acknowledged, then what is new.
    #zh-cn 先读以前投递给这个消费者、还没确认的，再读新的。
    start = "0"
    while True:
        for _, entries in broker.xreadgroup("stock", "stock", {"messages": start}, count=10, block=1000):
            if not entries:
                start = ">"
            for entry, message in entries:
                insist(message)
                broker.xack("messages", "stock", entry)


#use redis postgres service


broker = connect_redis("BROKER")
database = Database("POSTGRES")
serve(
    orderService={"order": place},
    stockService={"run": run},
)
