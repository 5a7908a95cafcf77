import json
import os
import threading
from urllib.request import ProxyHandler, build_opener

http = build_opener(ProxyHandler({}))


# Asks another process. It raises HTTPError 500 with the other's error; after 504 nobody knows whether it was done.
#zh-cn 调用另一个进程。对方报错时抛出 HTTPError 500；如果是 504，谁也不知道对方做了没有。
def call(process, operation, request):
    asked = threading.current_thread().name
    url = f"{os.environ['CALL_URL']}/{process}/{operation}" + (f"?id={asked}" if asked.isdigit() else "")
    return json.load(http.open(url, json.dumps(request).encode()))
