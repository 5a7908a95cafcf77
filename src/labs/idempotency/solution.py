import json
from typing import Any, TypedDict

from psycopg import Connection
from psycopg.types.json import Json

from lab import Database, serve


class Payment(TypedDict):
    key: str
    order: str
    customer: str
    amount: int


class Answer(TypedDict):
    status: int
    body: dict[str, object]


database = Database("POSTGRES")


def charge(session: Connection[Any], payment: Payment) -> Answer:
    take = "UPDATE account SET balance = balance - %(amount)s WHERE owner = %(customer)s AND balance >= %(amount)s"
    if session.execute(take, payment).rowcount == 0:
        return {"status": 402, "body": {"error": "There is not enough money."}}
    note = "INSERT INTO charge (order_id, customer, amount) VALUES (%(order)s, %(customer)s, %(amount)s) RETURNING id"
    [row] = session.execute(note, payment)
    return {"status": 201, "body": {"charge": str(row["id"]), "amount": payment["amount"]}}


# The fields that must match for two requests to count as the same.
# zh-cn 这些字段全部相同，才算同一个请求。
def fingerprint(payment: Payment) -> str:
    return json.dumps([payment["order"], payment["customer"], payment["amount"]])


# Returns the stored response to the first request. The key and the response were committed together.
# zh-cn 返回第一个请求保存的响应。key 和响应是一起提交的。
def replay(session: Connection[Any], payment: Payment) -> Answer:
    [first] = session.execute("SELECT fingerprint, answer FROM idempotency_key WHERE key = %s", [payment["key"]])
    if first["fingerprint"] != fingerprint(payment):
        return {"status": 422, "body": {"error": "The key was used for another request."}}
    answer: Answer = first["answer"]
    return answer


def pay(payment: Payment) -> Answer:
    with database.transaction() as session:
        # If another transaction has inserted this key, the INSERT waits for it to finish.
        # zh-cn 如果另一个事务已经插入了这个 key，INSERT 会等它结束。
        # hint 1
        claim = "INSERT INTO idempotency_key (key, fingerprint) VALUES (%s, %s) ON CONFLICT (key) DO NOTHING"
        inserted = session.execute(claim, [payment["key"], fingerprint(payment)]).rowcount
        # end hint 1
        if inserted == 0:
            return replay(session, payment)
        # hint 2
        answer = charge(session, payment)
        session.execute("UPDATE idempotency_key SET answer = %s WHERE key = %s", [Json(answer), payment["key"]])
        # end hint 2
        return answer


serve(payments={"pay": pay})
