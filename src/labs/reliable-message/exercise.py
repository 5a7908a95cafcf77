import json


def place(order):
    with database.transaction() as session:
        session.execute("INSERT INTO orders VALUES (%(id)s, %(customer)s, %(item)s, %(quantity)s, %(amount)s, 'placed')", order)
    call("message-broker", "send", {"key": order["id"], "payload": json.dumps(order)})
    return {"id": order["id"]}


def check_back(question):
    return {"state": "unknown"}


#use postgres call service


database = Database("POSTGRES")
serve(orderService={"order": place, "check": check_back})
