def reserve(session, order):
    set_aside = """UPDATE account SET balance = balance - %(amount)s, reserved = reserved + %(amount)s
        WHERE owner = %(customer)s AND balance >= %(amount)s"""
    return session.execute(set_aside, order).rowcount == 1


def pay(session, order):
    session.execute("UPDATE account SET reserved = reserved - %(amount)s WHERE owner = %(customer)s", order)
    session.execute("UPDATE account SET balance = balance + %(amount)s WHERE owner = 'shop'", order)
    session.execute("INSERT INTO payment (order_id, customer, amount) VALUES (%(id)s, %(customer)s, %(amount)s)", order)


def give_back(session, order):
    back = "UPDATE account SET balance = balance + %(amount)s, reserved = reserved - %(amount)s WHERE owner = %(customer)s"
    session.execute(back, order)


def try_it(message):
    if reserve(database, message["request"]):
        return {"state": "tried"}
    return {"state": "refused", "reason": "not enough money"}


def confirm(message):
    with database.transaction() as session:
        pay(session, message["request"])
    return {"state": "confirmed"}


def cancel(message):
    give_back(database, message["request"])
    return {"state": "cancelled"}


#use postgres service


database = Database("POSTGRES")
serve(accountService={"try": try_it, "confirm": confirm, "cancel": cancel})
