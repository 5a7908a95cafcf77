"""Hooks for kazoo, which queues a request during the user's call and writes it on the connection's own thread."""

from __future__ import annotations

from contextlib import nullcontext
from typing import TYPE_CHECKING, Any, Sequence
from weakref import WeakKeyDictionary

from .byte_ranges import ExpectedWrite, size_of
from .origins import LOCK_BUDGET, capture_origin
from .patch import safely, wrap_method

if TYPE_CHECKING:
    from .origins import Origin
    from .patch import Method

# Keyed by the request's asynchronous result.
_queued: WeakKeyDictionary[Any, Origin | None] = WeakKeyDictionary()
# For each connection, the origin of the request that it is encoding.
_submitted: WeakKeyDictionary[Any, Origin | None] = WeakKeyDictionary()


def _queuing(call: Method) -> Method:
    def hook(self: Any, /, *args: Any, **options: Any) -> Any:
        safely(lambda: _queued.update({args[1]: capture_origin(LOCK_BUDGET)}))
        return call(self, *args, **options)

    return hook


def _origin_of(connection: Any, args: Sequence[Any]) -> Origin | None:
    # A request stays at the head of the queue until it is written. Handshakes and heartbeats bypass the queue.
    request, result = connection.client._queue[0]
    return _queued.get(result) if request is args[0] else None


def _submitting(submit: Method) -> Method:
    def hook(self: Any, /, *args: Any, **options: Any) -> Any:
        safely(_submitted.__setitem__, self, safely(_origin_of, self, args))
        return submit(self, *args, **options)

    return hook


def _writing(write: Method) -> Method:
    def hook(self: Any, /, *args: Any, **options: Any) -> Any:
        chunks = args[:1]
        with safely(lambda: ExpectedWrite(chunks, [(size_of(chunks), _submitted.pop(self, None))])) or nullcontext():
            return write(self, *args, **options)

    return hook


def hook_client(module: Any) -> None:
    wrap_method(module.KazooClient, "_call", _queuing)


def hook_connection(module: Any) -> None:
    wrap_method(module.ConnectionHandler, "_submit", _submitting)
    wrap_method(module.ConnectionHandler, "_write", _writing)
