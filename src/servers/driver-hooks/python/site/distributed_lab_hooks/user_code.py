"""Distinguishes the user's source files from the standard library and installed packages."""

from __future__ import annotations

import functools
import os
import sys
from os.path import basename, dirname, isfile, join, normpath

from . import initial_directory

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import FrameType

_LIBRARY_FOLDERS = (dirname(functools.__file__) + os.sep, dirname(__file__) + os.sep)
_PACKAGE_FOLDERS = frozenset(("site-packages", "dist-packages"))
# Drivers, pools, ORMs and servers, whose frames are the same for every command.
_PLUMBING = (
    "redis kazoo psycopg psycopg2 psycopg_pool asyncpg pg8000 pymysql aiomysql asyncmy mysql urllib3 requests httpx "
    "httpcore sqlalchemy sqlmodel peewee.py playhouse tortoise databases aiosql dbutils django/db django/core "
    "django/utils django/middleware asgiref anyio gevent eventlet starlette fastapi flask werkzeug uvicorn gunicorn "
    "aiohttp click opentelemetry sentry_sdk"
)
_PLUMBING_PREFIXES = tuple(f"{name}/" for name in _PLUMBING.split())


def user_file(frame: FrameType) -> str | None:
    """Returns the absolute path of the frame's file, or None if the frame is not user code."""
    variables = frame.f_globals
    if variables.get("__tracebackhide__") is True:
        return None
    is_script = variables.get("__name__") == "__main__" and variables.get("__spec__") is None
    return _user_file(frame.f_code.co_filename, is_script)


@functools.lru_cache(maxsize=4096)
def _user_file(name: str, is_script: bool) -> str | None:
    path = normpath(join(initial_directory, name))
    if path.startswith(_LIBRARY_FOLDERS) or not _PACKAGE_FOLDERS.isdisjoint(path.split(os.sep)):
        return None
    # Other files are templates, whose line numbers refer to generated code, or launchers such as `.venv/bin/celery`.
    is_source = path.endswith((".py", ".pyw")) or (is_script and basename(dirname(path)) not in ("bin", "Scripts"))
    if not is_source or not isfile(path) or (not is_script and _is_installed(path)):
        return None
    # The channel accepts neither control characters nor names that are invalid in UTF-8.
    return None if any(c < " " or "\x7f" <= c <= "\x9f" or "\ud800" <= c <= "\udfff" for c in path) else path


@functools.lru_cache(maxsize=4096)
def library_file(name: str) -> str | None:
    """Returns the path of an installed package's file, unless the package only passes commands on."""
    path = normpath(join(initial_directory, name))
    _, found, module = path.replace(os.sep, "/").rpartition("-packages/")
    return path if found and path.isprintable() and not f"{module}/".startswith(_PLUMBING_PREFIXES) else None


def _is_installed(path: str) -> bool:
    """Returns whether the file was imported from a folder that `pip install --target` has filled."""
    folders = [normpath(join(initial_directory, entry)) for entry in sys.path if isinstance(entry, str)]
    nearest = max((folder for folder in folders if path.startswith(folder + os.sep)), key=len, default=None)
    return nearest is not None and _has_distributions(nearest)


@functools.lru_cache(maxsize=256)
def _has_distributions(folder: str) -> bool:
    return any(name.endswith(".dist-info") for name in os.listdir(folder))
