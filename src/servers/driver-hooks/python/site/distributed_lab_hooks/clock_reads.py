"""Notices when the program reads a clock that is behind. See src/servers/driver-hooks/timer-channel.ts."""

from __future__ import annotations

import sys
import time
from functools import wraps

from .patch import replace_attribute, safely

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# These only measure their own work, or add timestamps.
_MEASURING = (
    f"{__package__} threading queue asyncio concurrent selectors socket socketserver http logging uvicorn gunicorn "
    "werkzeug anyio redis psycopg psycopg2 psycopg_pool asyncpg pymysql aiomysql pika sqlalchemy django.db"
)
_MEASURING_PREFIXES = tuple(f"{name}." for name in _MEASURING.split())

is_watched = False
was_read = False


def _note_read() -> None:
    global was_read
    frame: Any = sys._getframe(3)
    # An event loop's `time` only passes the call on.
    frame = frame.f_back if frame.f_code.co_name == "time" else frame
    if not f"{frame.f_globals.get('__name__')}.".startswith(_MEASURING_PREFIXES):
        was_read = True


def _watched(read: Any, has_parameters: bool) -> Any:
    @wraps(read)
    def hook(*args: Any, **options: Any) -> Any:
        if is_watched and not was_read:
            safely(_note_read)
        # Unlike the original, this function becomes a method if a class stores it.
        return read(*args, **options) if has_parameters else read()

    return hook


def hook_time() -> None:
    for name in ("time", "monotonic", "perf_counter", "time_ns", "monotonic_ns", "perf_counter_ns"):
        setattr(time, name, _watched(getattr(time, name), False))


def hook_datetime(module: Any) -> None:
    for name in ("now", "utcnow"):
        replace_attribute(module.datetime, name, classmethod(_watched(vars(module.datetime)[name], True)))
