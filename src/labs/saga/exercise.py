steps = [
    ("order-service", "open"),
    ("account-service", "charge"),
    ("stock-service", "reserve"),
    ("order-service", "approve"),
]


def place(order):
    for service, operation in steps:
        if call(service, operation, order)["state"] != "done":
            return {"order": order["id"], "state": "rejected"}
    return {"order": order["id"], "state": "approved"}


def recover_all(_):
    pass


#use postgres call service


database = Database("POSTGRES")
serve(coordinator={"order": place, "recover": recover_all})
