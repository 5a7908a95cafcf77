"""Reports what the program waits for, and moves its jobs forward. See src/servers/driver-hooks/timer-channel.ts."""

from __future__ import annotations

import _socket
import os
import sys
import time
from _thread import start_new_thread

from . import clock_reads, timers_port
from .activities import current
from .imports import ImportWatcher
from .patch import safely, wrap_method
from .user_code import user_file

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterator

_NEVER = 1e6
# A job's wait consists of short ones, in seconds, so that it can end early.
_SLICE = 0.01
# These wait in ways that no hook sees.
_HIDDEN = ("celery", "kombu", "gevent", "eventlet", "uvloop", "twisted", "trio")
# These wait only for work to arrive, or to look after their connections.
_HOUSEKEEPING = (__package__, "uvicorn", "gunicorn", "werkzeug", "psycopg_pool", "anyio")
_PLATFORM = ("threading", "queue", "asyncio", "concurrent", "sched")


class _Wait:
    def __init__(self, seconds: float, is_job: bool, is_canceled: Callable[[], bool] = bool) -> None:
        self.due = time.monotonic() + seconds
        self.is_job = is_job
        self.is_canceled = is_canceled
        # A forked process does not have the threads of its parent.
        self.pid = os.getpid()
        _waits.add(self)

    def __enter__(self) -> _Wait:
        return self

    def __exit__(self, *_: object) -> None:
        _waits.discard(self)

    def slices(self) -> Iterator[float]:
        while (left := self.due - time.monotonic()) > 0:
            yield min(left, _SLICE)


_waits: set[_Wait] = set()
_reporting_process = 0


def _caller() -> str:
    """Returns who waits: "job", "other", or an empty string for housekeeping."""
    frame: Any = sys._getframe(2)
    # Only the wrapper of this call belongs to it. Further frames of the hooks mean that the wait is a slice.
    frame = frame.f_back if frame.f_code.co_name == "call" else frame
    while frame and frame.f_globals.get("__name__", "").partition(".")[0] in _PLATFORM:
        frame = frame.f_back
    if frame and frame.f_globals.get("__name__", "").partition(".")[0] in _HOUSEKEEPING:
        return ""
    return "job" if frame and user_file(frame) and not current.get() else "other"


def _blocking(wait: Any, may_slice: bool) -> Any:
    """`wait` takes its limit last, and returns a true value if it ended early."""

    def hook(*args: Any, **options: Any) -> Any:
        *others, seconds = (*args, *options.values())
        caller = _caller() if isinstance(seconds, (int, float)) and seconds > 0 else ""
        if not caller:
            return wait(*args, **options)
        with _Wait(seconds, may_slice and caller == "job") as pending:
            if pending.is_job:
                return any(wait(*others, part) for part in pending.slices()) or wait(*others, 0)
            return wait(*args, **options)

    return hook


def _sleeping(sleep: Any) -> Any:
    async def hook(delay: float, *args: Any, **options: Any) -> Any:
        caller = _caller()
        with _Wait(delay if caller else _NEVER, caller == "job") as pending:
            for part in pending.slices() if pending.is_job else [delay]:
                await sleep(part)
        return await sleep(0, *args, **options)

    return hook


def _scheduling(call_at: Any) -> Any:
    def hook(loop: Any, when: float, *args: Any, **options: Any) -> Any:
        handle = call_at(loop, when, *args, **options)
        if _caller():
            _Wait(when - loop.time(), False, lambda: handle.cancelled() or loop.time() > when)
        return handle

    return hook


def _advance(seconds: float, is_working: bool) -> bytes:
    if seconds != 0:
        clock_reads.is_watched = seconds > 0
    left = {True: _NEVER, False: 0 if is_working else _NEVER}
    for wait in list(_waits):
        if wait.is_job and seconds > 0:
            wait.due -= seconds
        if wait.is_canceled() or wait.pid != os.getpid():
            _waits.discard(wait)
        else:
            left[wait.is_job] = min(left[wait.is_job], max(0, wait.due - time.monotonic()))
    return b"%d %d %d\n" % (left[True] * 1000 + 1, left[False] * 1000, clock_reads.was_read)


def _answer() -> None:
    socket = _socket.socket()
    socket.connect(("127.0.0.1", timers_port))
    asked_at, cpu = time.monotonic(), time.process_time()
    while (lines := socket.recv(4096).split()) and sys.modules.keys().isdisjoint(_HIDDEN):
        is_working = time.process_time() - cpu > (time.monotonic() - asked_at) / 2
        asked_at, cpu = time.monotonic(), time.process_time()
        socket.sendall(b"".join(_advance(int(line) / 1000, is_working) for line in lines))


def report() -> None:
    """Starts to answer, once in each process. A launcher uses no server, and must not answer."""
    global _reporting_process
    if _reporting_process != os.getpid():
        _reporting_process = os.getpid()
        start_new_thread(safely, (_answer,))


def _hook(name: str, module: Any) -> None:
    if name == "threading":
        wrap_method(module.Event, "wait", lambda wait: _blocking(wait, True))
        wrap_method(module.Condition, "wait", lambda wait: _blocking(wait, False))
    elif name == "datetime":
        clock_reads.hook_datetime(module)
    else:
        wrap_method(module.BaseEventLoop, "call_at", _scheduling)
        module.sleep = _sleeping(module.sleep)


def install() -> None:
    # Like the original, this does not become a method if a class stores it.
    time.sleep = _blocking(time.sleep, True).__call__
    clock_reads.hook_time()
    names = frozenset(("threading", "asyncio", "datetime"))
    for name in names.intersection(sys.modules):
        _hook(name, sys.modules[name])
    sys.meta_path.insert(0, ImportWatcher(names, _hook))
