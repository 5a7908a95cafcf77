import json
import time
from contextlib import suppress
from typing import Any, NamedTuple

import psycopg
import redis

from lab import Database, connect_redis, serve

MAX_ATTEMPTS = 5
RETRY_DELAY_SECONDS = 0.02


class Message(NamedTuple):
    key: str
    number: int
    payload: str


broker = connect_redis("BROKER")
database = Database("POSTGRES")


def place(order: dict[str, Any]) -> dict[str, str]:
    with database.transaction() as session:
        insert = "INSERT INTO orders VALUES (%(id)s, %(customer)s, %(item)s, %(quantity)s, %(amount)s, 'placed')"
        session.execute(insert, order)
        # The outbox row commits or rolls back with the order. The relay publishes it.
        # zh-cn 消息和订单一起提交或回滚，之后由 relay 发送。
        enqueue = "INSERT INTO outbox (key, number, payload) VALUES (%(key)s, outbox_number(%(key)s), %(payload)s)"
        session.execute(enqueue, {"key": order["customer"], "payload": json.dumps(order)})
    return {"id": order["id"]}


def park(session: psycopg.Connection[Any], message: Message, tries: int, error: str) -> None:
    insert = """
        INSERT INTO inbox_trouble (key, number, payload, tries, error, parked) VALUES (%s, %s, %s, %s, %s, true)
        ON CONFLICT DO NOTHING"""
    session.execute(insert, [message.key, message.number, message.payload, tries, error])


def handle(message: Message) -> None:
    with database.transaction() as session:
        # A message must not overtake a parked message with the same key.
        # zh-cn 同一个 key 已有死信时，后面的消息不能越过它。
        blockers = "SELECT 1 FROM inbox_trouble WHERE key = %s AND number <= %s AND parked LIMIT 1"
        if session.execute(blockers, [message.key, message.number]).fetchone():
            park(session, message, 0, "An earlier message is parked.")
            return
        # hint 2
        remember = "INSERT INTO inbox (key, number) VALUES (%s, %s) ON CONFLICT DO NOTHING"
        if session.execute(remember, [message.key, message.number]).rowcount == 0:
            # The message has already been processed.
            # zh-cn 这条消息已经处理过了。
            return
        # end hint 2
        withdraw = "INSERT INTO withdrawal (order_id, item, quantity) VALUES (%(id)s, %(item)s, %(quantity)s)"
        session.execute(withdraw, json.loads(message.payload))


# If parking fails too, the exception stops the consumer before it acknowledges the message.
# zh-cn 如果转死信也失败，异常会让消费者在确认这条消息之前停止。
def handle_with_retries(message: Message) -> None:
    for attempt in range(1, MAX_ATTEMPTS + 1):
        try:
            handle(message)
        except (psycopg.Error, json.JSONDecodeError) as error:
            if attempt < MAX_ATTEMPTS:
                time.sleep(RETRY_DELAY_SECONDS)
            else:
                with database.session() as session:
                    park(session, message, attempt, str(error))
        else:
            return


def run(_: None) -> None:
    with suppress(redis.ResponseError):
        broker.xgroup_create("messages", "stock", "0", mkstream=True)
    # Read this consumer's pending (unacknowledged) messages first, then new messages.
    # zh-cn 先读以前投递给这个消费者、还没确认的消息，再读新消息。
    start = "0"
    while True:
        for _stream, entries in broker.xreadgroup("stock", "stock", {"messages": start}, count=10, block=1000):
            if not entries:
                start = ">"
            for entry, fields in entries:
                handle_with_retries(Message(fields["key"], int(fields["number"]), fields["payload"]))
                broker.xack("messages", "stock", entry)


serve(
    orderService={"order": place},
    stockService={"run": run},
)
