"""Identifies the current asyncio task or thread.

The Inspector compares two tasks only if their prefixes are equal, so it draws no conclusion when a coroutine passes
work to a thread. The prefix `thread` is not used, because it denotes IDs that are unique across processes.
"""

from __future__ import annotations

import sys
from _thread import _local
from itertools import count
from weakref import WeakKeyDictionary

from .patch import safely

# The interpreter reuses thread identifiers and object addresses, so tasks are numbered instead.
_numbers = count(1)
_asyncio_tasks: WeakKeyDictionary[object, str] = WeakKeyDictionary()
_thread = _local()


def current_task() -> str | None:
    asyncio = sys.modules.get("asyncio")
    if asyncio and asyncio._get_running_loop():
        task = asyncio.current_task()
        if task is None:
            return None
        if task not in _asyncio_tasks:
            _asyncio_tasks[task] = f"asyncio:{next(_numbers)}"
        return _asyncio_tasks[task]
    # With these libraries, one thread runs many tasks.
    greenlet = sys.modules.get("greenlet")
    trio = sys.modules.get("trio")
    # httpx imports Trio whenever it is installed.
    is_in_trio = trio and safely(trio.lowlevel.current_task)
    if is_in_trio or (greenlet and greenlet.getcurrent().parent is not None):
        return None
    if not hasattr(_thread, "task"):
        _thread.task = f"pythread:{next(_numbers)}"
    return str(_thread.task)
