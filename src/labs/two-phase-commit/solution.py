from __future__ import annotations

import time
from typing import Any, Literal

import psycopg
from psycopg.errors import ObjectNotInPrerequisiteState, UndefinedObject

from lab import Database, serve

Order = dict[str, Any]
Decision = Literal["commit", "abort"]

branches = {
    "orders": [
        "INSERT INTO orders VALUES (%(id)s, %(customer)s, %(item)s, %(quantity)s, %(amount)s, 'placed')",
    ],
    "inventory": [
        "UPDATE stock SET quantity = quantity - %(quantity)s WHERE item = %(item)s",
        "INSERT INTO shipments VALUES (%(id)s, %(item)s, %(quantity)s)",
    ],
    "accounts": [
        "UPDATE account SET balance = balance - %(amount)s WHERE owner = %(customer)s",
        "UPDATE account SET balance = balance + %(amount)s WHERE owner = 'shop'",
        "INSERT INTO payments VALUES (%(id)s, %(customer)s, %(amount)s)",
    ],
}
databases = {name: Database(name.upper()) for name in branches}


def prepare(order: Order, name: str) -> None:
    with databases[name].session() as session:
        session.execute("BEGIN")
        for statement in branches[name]:
            session.execute(statement, order)
        session.execute(f"PREPARE TRANSACTION '{order['id']}:{name}'")


# Logs a decision unless one already exists, and returns whichever was logged first.
# zh-cn 还没有决定时才写入，并返回最先写入的那个决定。
def decide(order_id: str, proposed: Decision) -> Decision:
    insert = "INSERT INTO decisions (id, outcome) VALUES (%s, %s) ON CONFLICT DO NOTHING"
    databases["orders"].execute(insert, [order_id, proposed])
    select = "SELECT outcome FROM decisions WHERE id = %s"
    logged: Decision = databases["orders"].execute(select, [order_id]).fetchone()["outcome"]
    return logged


def resolve(order_id: str, name: str, decision: Decision) -> None:
    verb = "COMMIT" if decision == "commit" else "ROLLBACK"
    try:
        databases[name].execute(f"{verb} PREPARED '{order_id}:{name}'")
    except ObjectNotInPrerequisiteState:
        # Another session is resolving the transaction.
        # zh-cn 另一个会话正在了结这个事务。
        time.sleep(0.01)
        resolve(order_id, name, decision)
    except UndefinedObject:
        # A transaction that does not exist was never prepared, or has already been resolved.
        # zh-cn 事务不存在，说明它从未准备成功，或者已经提交或回滚。
        return


def place(order: Order) -> dict[str, str]:
    proposed: Decision = "commit"
    try:
        for name in branches:
            prepare(order, name)
    except psycopg.Error:
        proposed = "abort"
    decision = decide(order["id"], proposed)
    # Resolve every branch, because a PREPARE can succeed even though its response is lost.
    # zh-cn 每个分支都要处理，因为 PREPARE 的响应丢失时，它仍可能已经成功。
    for name in branches:
        resolve(order["id"], name, decision)
    return {"outcome": "committed" if decision == "commit" else "aborted"}


def recover_all(_: None) -> None:
    for name in branches:
        # hint 2
        select = "SELECT gid FROM pg_prepared_xacts WHERE database = current_database()"
        prepared = databases[name].execute(select).fetchall()
        # end hint 2
        for row in prepared:
            order_id = row["gid"].split(":")[0]
            # Log an abort unless a decision exists. The logged decision is final.
            # zh-cn 还没有决定就记为中止。日志中的决定不再更改。
            resolve(order_id, name, decide(order_id, "abort"))


serve(coordinator={"order": place, "recover": recover_all})
