import json
import sys
import threading


# The lab asks in lines of JSON, several things at once, and waits for a line with the id of each.
# The first line says which of the parts this process is.
#zh-cn 实验每问一件事就发来一行 JSON，可能同时问好几件，每件都等你回一行 id 相同的 JSON。
#zh-cn 第一行会告诉你这个进程是哪个角色。
def serve(**parts):
    def answer(asked):
        try:
            line = json.dumps({"id": asked["id"], "reply": operations[asked["op"]](asked["request"])})
        except Exception as error:
            line = json.dumps({"id": asked["id"], "error": repr(error)})
        sys.stdout.write(line + "\n")

    operations = parts[json.loads(sys.stdin.readline())["part"]]
    print('{"id":0}')
    for asked in map(json.loads, sys.stdin):
        threading.Thread(target=answer, args=[asked], name=str(asked["id"]), daemon=True).start()
