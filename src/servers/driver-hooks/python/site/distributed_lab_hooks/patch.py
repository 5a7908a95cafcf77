"""Replaces methods of driver classes."""

from __future__ import annotations

import gc
import sys
from functools import update_wrapper

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, TypeVar

    Method = Callable[..., Any]
    T = TypeVar("T")

# A code flag. Source: https://docs.python.org/3/library/inspect.html#code-objects-bit-flags
_COROUTINE = 0x80


def safely(action: Callable[..., T], *args: Any) -> T | None:
    """Returns None if the action fails, so that an error in a hook never reaches the program."""
    try:
        return action(*args)
    except Exception:
        return None


def replace_attribute(owner: type, name: str, value: object) -> None:
    """Sets a class attribute, even if the class is implemented in C. The caller must keep the old value alive."""
    try:
        setattr(owner, name, value)
    except TypeError:
        if sys.implementation.name != "cpython":
            raise
        # The classes of psycopg and psycopg2 are immutable, and their C code rejects proxies. Write to the dictionary
        # behind the read-only view instead. This does not invalidate the interpreter's attribute cache, so it takes
        # effect only if the attribute has not been looked up yet.
        gc.get_referents(vars(owner))[0][name] = value


def hide_hook_frames(error: BaseException) -> None:
    """Removes the hooks from a traceback that is about to be raised again. This needs Python 3.11 or later."""
    entry = error.__traceback__
    while entry is not None and entry.tb_frame.f_globals.get("__package__") == __package__:
        entry = entry.tb_next
    error.__traceback__ = entry


def transparent(hook: Method, original: Method) -> Method:
    """Keeps a hook out of tracebacks, and bypasses it during shutdown, when its module may already be cleared."""
    is_finalizing, hide = sys.is_finalizing, hide_hook_frames

    def call(*args: Any, **options: Any) -> Any:
        try:
            return (original if is_finalizing() else hook)(*args, **options)
        except BaseException as error:
            hide(error)
            raise

    return call


def wrap_method(owner: type, name: str, wrap: Callable[[Method], Method]) -> None:
    """Replaces a method with `wrap(method)`. Does nothing if the class has no such method."""
    # Prefer `vars` to `getattr`, which would fill the attribute cache.
    method = vars(owner).get(name) or getattr(owner, name, None)
    if method is not None:
        hook = wrap(method)
        # A coroutine function must remain one.
        is_coroutine = hook.__code__.co_flags & _COROUTINE
        replace_attribute(owner, name, update_wrapper(hook if is_coroutine else transparent(hook, method), method))
