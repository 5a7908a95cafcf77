"""Reports the source line of each command that a program sends to a Distributed Lab server.

This package is loaded at the start of every Python process in a sandbox terminal. To keep startup fast, it loads a hook
only when the program imports the hooked module, and it imports `typing` only for the type checker.
"""

from __future__ import annotations

import os
import sys

from .imports import ImportWatcher

# For each module to hook, the module of this package and the function that installs the hook.
_HOOKS = {
    "socket": ("sockets", "hook_sockets"),
    **({"ssl": ("sockets", "hook_ssl")} if os.environ.get("DISTRIBUTED_LAB_GATE") else {}),
    "asyncio.selector_events": ("sockets", "hook_selector_transport"),
    "asyncio.proactor_events": ("sockets", "hook_proactor_transport"),
    "uvloop": ("http_calls", "hook_uvloop"),
    "aiohttp.http_writer": ("http_calls", "hook_aiohttp"),
    "redis.connection": ("redis", "hook_connection"),
    "redis.client": ("redis", "hook_pipeline"),
    "redis.asyncio.connection": ("redis", "hook_async_connection"),
    "redis.asyncio.client": ("redis", "hook_pipeline"),
    "kazoo.client": ("kazoo", "hook_client"),
    "kazoo.protocol.connection": ("kazoo", "hook_connection"),
    "psycopg.pq": ("psycopg", "hook_libpq"),
    "psycopg2.extensions": ("psycopg2", "hook_extensions"),
    "sqlalchemy.pool.impl": ("pools", "hook_sqlalchemy"),
    "psycopg_pool": ("pools", "hook_psycopg"),
    "psycopg2.pool": ("pools", "hook_psycopg2"),
    "asyncpg.pool": ("pools", "hook_asyncpg"),
    "sqlalchemy.pool.base": ("pools", "hook_sqlalchemy_cleanup"),
    "django.core.handlers.wsgi": ("web", "hook_django_wsgi"),
    "django.core.handlers.asgi": ("web", "hook_django_asgi"),
    "flask.app": ("web", "hook_flask"),
    "starlette.applications": ("web", "hook_starlette"),
    "celery.app.trace": ("messages", "hook_celery"),
    "amqp.channel": ("messages", "hook_amqp"),
    "pika.channel": ("messages", "hook_pika"),
    "pika.adapters.blocking_connection": ("messages", "hook_blocking_pika"),
    "http.client": ("call_steps", "hook_http_client"),
    "urllib3.connectionpool": ("call_steps", "hook_urllib3"),
    "httpx._transports.default": ("call_steps", "hook_httpx"),
    "threading": ("handoffs", "hook_threads"),
    "concurrent.futures.thread": ("handoffs", "hook_executor"),
    "asyncio.tasks": ("handoffs", "hook_tasks"),
}

# A fork server replaces this value in each process that it forks.
channel_folder = ""
# Python 3.8 reports the main script by a relative path, and the program may change its working directory later.
initial_directory = ""
# Set only by Break My Service.
timers_port = int(os.environ.get("DISTRIBUTED_LAB_TIMERS") or 0)


def folder_of(port: int) -> str:
    return os.path.join(channel_folder, str(port))


def _hook(name: str, module: object) -> None:
    try:
        hooks, function = _HOOKS[name]
        getattr(__import__(f"{__name__}.{hooks}", fromlist=[function]), function)(module)
    except Exception:
        # This version of the driver is not supported. The program runs without source lines.
        pass


def install(channel: str) -> None:
    global channel_folder, initial_directory
    # Nested sandboxes with different cache folders each add their own copy of the hooks.
    if channel_folder:
        return
    channel_folder = channel
    initial_directory = os.getcwd()
    for name in [name for name in _HOOKS if name in sys.modules]:
        _hook(name, sys.modules[name])
    sys.meta_path.insert(0, ImportWatcher(frozenset(_HOOKS), _hook))
    if timers_port:
        from . import timers

        timers.install()
