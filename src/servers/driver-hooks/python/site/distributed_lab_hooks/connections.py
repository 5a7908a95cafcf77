"""Refuses the connections and name lookups that leave the sandbox."""

from __future__ import annotations

import _socket
import errno
import os
import sys
import time

from . import guard
from .imports import ImportWatcher
from .patch import safely, transparent, wrap_method

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .patch import Method

# Empty if there is a fence, which also sees datagrams, other programs and native drivers.
_PROGRAMS = [name for name in os.environ.get("DISTRIBUTED_LAB_PROGRAMS", "").split("/") if name]
_NATIVE_DRIVERS = frozenset(
    "psycopg2 psycopg MySQLdb mariadb pymssql pyodbc cx_Oracle grpc confluent_kafka pycurl aiodns".split()
)
# The position of the program among the arguments of each event.
_STARTS = {"subprocess.Popen": 1, "os.system": 0, "os.exec": 0, "os.posix_spawn": 0, "os.spawn": 1}


def _refusal(kind: str, target: str, waits: bool = True) -> str:
    from .origins import OTHER_BUDGET, capture_origin

    origin = capture_origin(OTHER_BUDGET)
    file, line = origin[0][0][:2] if origin and not origin[1] else (None, None)
    guard.record(kind, target, file, line)
    if waits:
        time.sleep(guard.REFUSAL_SECONDS)
    return f"Distributed Lab blocked {target}, which is outside the sandbox"


def _host_and_port(address: Any) -> tuple[str, Any]:
    if isinstance(address, tuple):
        return os.fsdecode(address[0] or ""), address[1]
    path = os.fsdecode(address)
    return path if path.startswith("\0") else os.path.realpath(path), None


def _check(address: Any, waits: bool = True) -> None:
    host, port = _host_and_port(address)
    if not guard.is_allowed(host, port):
        raise ConnectionRefusedError(errno.ECONNREFUSED, _refusal("connection", guard.address_of(host, port), waits))


def _check_socket(connection: Any, address: Any) -> None:
    is_stream = connection.type == _socket.SOCK_STREAM
    if address is not None and (is_stream or _PROGRAMS):
        _check(address, is_stream)


def _check_lookup(name: Any, port: Any = None) -> None:
    host = guard.address_of(os.fsdecode(name or ""))
    is_numeric = ":" in host or host.replace(".", "").isdigit()
    if not (is_numeric or host == "localhost" or guard.ports_of(host)):
        target = guard.address_of(host, port if str(port).isdigit() else None)
        raise _socket.gaierror(_socket.EAI_NONAME, _refusal("connection", target))


def _check_program(command: Any) -> None:
    line = os.fsdecode(command[0] if isinstance(command, (list, tuple)) else command)
    # Windows passes a whole command line.
    path = line if os.path.exists(line) else line.split('"')[1] if line.startswith('"') else line.split(" ")[0]
    name = os.path.basename(path).lower().replace(".exe", "")
    if name not in _PROGRAMS and path != sys.executable:
        raise PermissionError(errno.EACCES, _refusal("program", name))


def _audit(event: str, arguments: tuple[Any, ...]) -> None:
    if event in ("socket.connect", "socket.sendto", "socket.sendmsg"):
        _check_socket(*arguments)
    elif event in ("socket.getaddrinfo", "socket.gethostbyname", "socket.gethostbyaddr"):
        _check_lookup(*arguments[:2])
    elif _PROGRAMS and event in _STARTS:
        _check_program(arguments[_STARTS[event]])
    elif event == "import" and arguments[0] == "aiodns" and "aiohttp" in sys._getframe(1).f_code.co_filename:
        raise ImportError("aiohttp must use the resolver that Distributed Lab can see")
    elif _PROGRAMS and event == "import" and arguments[0] in _NATIVE_DRIVERS:
        _check_program([arguments[0]])


def _noted(name: Any, found: Any) -> Any:
    safely(lambda: guard.allow_resolved(os.fsdecode(name), [entry[4][0] for entry in found]))
    return found


def _resolving(resolve: Method) -> Method:
    return lambda name, *args, **options: _noted(name, resolve(name, *args, **options))


def _resolving_in_loop(resolve: Method) -> Method:
    """uvloop has its own resolver, and the other loops use a thread that does not know the caller."""

    async def hook(self: Any, host: Any, port: Any, **options: Any) -> Any:
        _check_lookup(host, port)
        return _noted(host, await resolve(self, host, port, **options))

    return hook


def _connecting(connect: Method) -> Method:
    """A socket resolves a name before it raises the audit event."""

    def hook(self: Any, *args: Any) -> Any:
        _check_socket(self, args[-1])
        return connect(self, *args)

    return hook


def _listening(listen: Method) -> Method:
    def hook(self: Any, *args: Any) -> None:
        listen(self, *args)
        safely(lambda: guard.allow(*_host_and_port(self.getsockname())))

    return hook


def _opening(create: Method) -> Method:
    """uvloop and the event loop of Windows connect without an audit event."""

    def hook(self: Any, factory: Any, *args: Any, **options: Any) -> Any:
        host, port = (*args, None, None)[:2]
        host, port = options.get("host", options.get("path", host)), options.get("port", port)
        if host:
            _check((host, port) if port else host)
        return create(self, factory, *args, **options)

    return hook


def _hook_module(name: str, module: Any) -> None:
    if name == "socket":
        for method in ("connect", "connect_ex", "sendto"):
            wrap_method(module.socket, method, _connecting)
        wrap_method(module.socket, "listen", _listening)
        return
    loop = module.Loop if name == "uvloop" else module.BaseEventLoop
    for method in ("create_connection", "create_unix_connection"):
        wrap_method(loop, method, _opening)
    wrap_method(loop, "getaddrinfo", _resolving_in_loop)


def install() -> None:
    sys.addaudithook(_audit)
    _socket.getaddrinfo = transparent(_resolving(_socket.getaddrinfo), _socket.getaddrinfo)
    names = frozenset(("socket", "asyncio.base_events", "uvloop"))
    for name in names.intersection(sys.modules):
        _hook_module(name, sys.modules[name])
    sys.meta_path.insert(0, ImportWatcher(names, _hook_module))
