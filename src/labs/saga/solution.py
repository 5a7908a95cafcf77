from __future__ import annotations

import math
import time
from collections.abc import Callable
from typing import Any, Literal
from urllib.error import URLError

from psycopg.types.json import Jsonb

from lab import Database, call, serve

Order = dict[str, Any]
Outcome = Literal["done", "refused", "compensated", "unknown"]
State = Literal["running", "approving", "compensating", "approved", "rejected"]

MAX_STEP_ATTEMPTS = 4
FIRST_BACKOFF_SECONDS = 0.04
MAX_BACKOFF_SECONDS = 0.2

database = Database("POSTGRES")


# Retries with backoff. Returns "unknown" if every attempt fails.
# zh-cn 退避重试。所有尝试都失败时返回 "unknown"。
def retry(max_attempts: float, send: Callable[[], Any]) -> Outcome:
    failures = 0
    backoff = FIRST_BACKOFF_SECONDS
    while True:
        try:
            outcome: Outcome = send()["state"]
        except URLError:
            failures += 1
            if failures >= max_attempts:
                return "unknown"
            time.sleep(backoff)
            backoff = min(2 * backoff, MAX_BACKOFF_SECONDS)
        else:
            return outcome


# hint 2
def succeeds(step: Callable[[], Any]) -> bool:
    return retry(MAX_STEP_ATTEMPTS, step) == "done"
    # end hint 2


# Changes the state only if no other coordinator has changed it. Returns the stored state.
# zh-cn 只在其他协调者还没有修改状态时才修改它，并返回日志中的状态。
def advance(order: Order, expected: State, target: State) -> State:
    # hint 1
    transition = "UPDATE saga_log SET state = CASE WHEN state = %s THEN %s ELSE state END WHERE id = %s RETURNING state"
    stored: State = database.execute(transition, [expected, target, order["id"]]).fetchone()["state"]
    # end hint 1
    return stored


# Runs every step from the start. Steps that already ran return their earlier result.
# zh-cn 从头执行所有步骤。已经执行过的步骤会返回上次的结果。
def run_steps(order: Order) -> bool:
    # Reserve before charging, so that a sold-out item never causes a visible charge and refund.
    # zh-cn 先预留再扣款，这样商品售罄时，客户不会看到先扣款再退款。
    return (
        succeeds(lambda: call("order-service", "open", order))
        and succeeds(lambda: call("stock-service", "reserve", order))
        and succeeds(lambda: call("account-service", "charge", order))
    )


# Compensates all steps in reverse order, because even an unacknowledged step can take effect.
# zh-cn 按相反的顺序补偿所有步骤，因为没有收到响应的步骤也可能生效。
def compensate(order: Order) -> None:
    retry(math.inf, lambda: call("account-service", "refund", order))
    retry(math.inf, lambda: call("stock-service", "unreserve", order))
    retry(math.inf, lambda: call("order-service", "reject", order))


# Logs the decision before acting on it. The first decision is final, and every coordinator follows it.
# zh-cn 先记录决定，再执行。最先记录的决定不再更改，所有协调者都照此执行。
def drive(order: Order, state: State) -> State:
    if state == "running":
        decision: State = "approving" if run_steps(order) else "compensating"
        state = advance(order, "running", decision)
    if state == "approving":
        retry(math.inf, lambda: call("order-service", "approve", order))
        state = advance(order, "approving", "approved")
    if state == "compensating":
        compensate(order)
        state = advance(order, "compensating", "rejected")
    return state


def place(order: Order) -> dict[str, str]:
    database.execute("INSERT INTO saga_log VALUES (%s, %s, 'running')", [order["id"], Jsonb(order)])
    return {"order": order["id"], "state": drive(order, "running")}


def recover_all(_: None) -> None:
    # hint 3
    unfinished = "SELECT request, state FROM saga_log WHERE state NOT IN ('approved', 'rejected')"
    for row in database.execute(unfinished).fetchall():
        drive(row["request"], row["state"])
    # end hint 3


serve(coordinator={"order": place, "recover": recover_all})
