import json
import itertools

services = itertools.cycle(["service-1", "service-2"])


# A change has the `key` of a line, its `quantity` from now on (null: none), and a `version`: 1, 2, 3…
#zh-cn 一次变更包括：哪一行（`key`）、从现在起的数量（`quantity`，null 表示没有了）、第几次变更（`version`）。
def send(change):
    call(next(services), "write", change)


def write(change):
    if change["quantity"] is None:
        database.execute("DELETE FROM entry WHERE key = %(key)s", change)
    else:
        put = "INSERT INTO entry (key, value) VALUES (%s, %s) ON CONFLICT (key) DO UPDATE SET value = EXCLUDED.value"
        database.execute(put, [change["key"], json.dumps(change["quantity"])])


def run(_):
    pass


#use redis postgres call service


broker = connect_redis("BROKER")
database = Database("POSTGRES")
serve(
    shop={"send": send},
    cartService={"write": write, "run": run},
)
