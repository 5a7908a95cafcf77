"""Hooks for psycopg 3. They wrap `PGconn`, its public interface to libpq, in the C and pure Python implementations."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Any, Callable

from .origins import SQL_BUDGET, capture_origin
from .patch import replace_attribute, safely, transparent
from .statements import recording_of

if TYPE_CHECKING:
    from .patch import Method

# For each pair of blocking and nonblocking methods, the texts of the Query, Parse and Bind messages that they send.
_MESSAGES: dict[tuple[str, str], Callable[..., list[bytes]]] = {
    ("exec_", "send_query"): lambda command: [command],
    ("exec_params", "send_query_params"): lambda command, *_, **__: [command, b""],
    ("prepare", "send_prepare"): lambda name, command, *_, **__: [command],
    ("exec_prepared", "send_query_prepared"): lambda name, *_, **__: [name],
}


class _SendHook:
    """A descriptor that captures the origin when the method is looked up.

    In pipeline mode, psycopg queues the bound method and may call it during a later line of the program.
    """

    def __init__(self, method: Any, messages: Callable[..., list[bytes]]) -> None:
        self._method = method
        self._messages = messages
        self._is_finalizing = sys.is_finalizing

    def __get__(self, connection: Any, owner: type | None = None) -> Any:
        send: Method = self._method.__get__(connection, owner)
        if connection is None or self._is_finalizing():
            return send
        recording = safely(recording_of, connection, lambda each: each.socket)
        if recording is None:
            return send
        origins = [capture_origin(SQL_BUDGET)]

        def hook(*args: Any, **options: Any) -> Any:
            position = recording.position
            texts = safely(lambda: self._messages(*args, **options))
            if texts is None:
                recording.end()
            else:
                recording.add(texts, origins.pop() if origins else None)
            try:
                return send(*args, **options)
            except Exception:
                # libpq has rejected the call without sending it.
                recording.position = position
                raise

        return transparent(hook, send)


def hook_libpq(module: Any) -> None:
    # `finish` must stay unhooked. The C destructor calls it, even after the interpreter has torn down this module.
    for names, messages in _MESSAGES.items():
        for name in names:
            replace_attribute(module.PGconn, name, _SendHook(vars(module.PGconn)[name], messages))
