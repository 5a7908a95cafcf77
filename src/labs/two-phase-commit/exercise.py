import psycopg

branches = {
    "orders": ["INSERT INTO orders VALUES (%(id)s, %(customer)s, %(item)s, %(quantity)s, %(amount)s, 'placed')"],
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
# Orders that are decided, with the databases that have not been told yet.
#zh-cn 已经拍板的订单，以及还没通知到的库。
untold = {}


def prepare(order, name):
    with databases[name].session() as session:
        session.execute("BEGIN")
        for statement in branches[name]:
            session.execute(statement, order)
        session.execute(f"PREPARE TRANSACTION '{order['id']}:{name}'")


def commit(order_id):
    for name in list(untold[order_id]):
        databases[name].execute(f"COMMIT PREPARED '{order_id}:{name}'")
        untold[order_id].remove(name)
    del untold[order_id]


def place(order):
    prepared = []
    try:
        for name in branches:
            prepare(order, name)
            prepared.append(name)
    except psycopg.Error:
        for name in prepared:
            databases[name].execute(f"ROLLBACK PREPARED '{order['id']}:{name}'")
        return {"outcome": "aborted"}
    untold[order["id"]] = prepared
    commit(order["id"])
    return {"outcome": "committed"}


def recover_all(_):
    for order_id in list(untold):
        commit(order_id)


#use postgres service


databases = {name: Database(name.upper()) for name in branches}
serve(coordinator={"order": place, "recover": recover_all})
