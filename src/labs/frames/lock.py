import json
import sys


# Call it when the lock is gone or in doubt: the work stops then.
#zh-cn 锁丢了，或者拿不准还在不在，就调用它，手上的活会停下来。
def lost():
    sys.stdout.write('{"lost":true}\n')


# The lab asks in lines of JSON, and waits for one with the same id. `acquire` may return a dict: the "token"
# that marks the lock as yours, a "fence" (the fencing token), the ms that it is "valid" yet, or why it is "refused".
#zh-cn 实验每次发来一行 JSON，等你回一行 id 相同的 JSON。`acquire` 可以返回一个 dict："token" 标明锁是你的，
#zh-cn "fence" 是隔离令牌，"valid" 是租约还剩多少毫秒，"refused" 是拒绝加锁的原因。
def serve(acquire, release, write=None):
    for line in sys.stdin:
        asked = json.loads(line)
        answer = {"id": asked["id"]}
        try:
            if asked["op"] == "acquire":
                answer.update(acquire(asked["key"], asked["ttl"]) or {})
            elif asked["op"] == "write":
                answer["ok"] = write(asked["key"], asked["value"])
            elif asked["op"] == "release":
                answer["ok"] = release(asked["key"])
        except Exception as error:
            answer["error"] = repr(error)
        sys.stdout.write(json.dumps(answer) + "\n")
