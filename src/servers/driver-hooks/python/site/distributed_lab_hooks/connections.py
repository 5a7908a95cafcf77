"""Sends the connections that would leave the sandbox to the gate, or refuses them, and answers their name lookups."""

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


def _place() -> tuple[Any, Any]:
    from .origins import OTHER_BUDGET, capture_origin

    origin = capture_origin(OTHER_BUDGET)
    return origin[0][0][:2] if origin and not origin[1] else (None, None)


def _refusal(kind: str, target: str, waits: bool = True) -> str:
    guard.record(kind, target, *_place())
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
    if guard.placeholder_of(os.fsdecode(name or "")):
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


def _looked_up(name: Any) -> Any:
    return (name and guard.placeholder_of(os.fsdecode(name))) or name


def _resolving(resolve: Method) -> Method:
    return lambda host, *args, **options: _noted(host, resolve(_looked_up(host), *args, **options))


def _resolving_in_loop(resolve: Method) -> Method:
    """uvloop has its own resolver."""

    async def hook(self: Any, host: Any, port: Any, **options: Any) -> Any:
        return _noted(host, await resolve(self, _looked_up(host), port, **options))

    return hook


def _destination(connection: Any, address: Any) -> Any:
    """Returns the address to use instead. A socket would resolve a name before it raises the audit event."""
    host, port = _host_and_port(address)
    if connection.type == _socket.SOCK_STREAM and guard.goes_to_gate(host, port):
        return guard.divert(connection, guard.address_of(host, port), *_place())
    _check_socket(connection, address)
    return address


def _connecting(connect: Method) -> Method:
    return lambda self, *args: connect(self, *args[:-1], _destination(self, args[-1]))


def _connecting_in_loop(connect: Method) -> Method:
    return lambda self, sock, address: connect(self, sock, _destination(sock, address))


def _trusting(wrap: Method) -> Method:
    """Covers the clients that bring their own list of authorities."""

    def hook(self: Any, *args: Any, **options: Any) -> Any:
        if not vars(self).get("_distributed_lab"):
            vars(self)["_distributed_lab"] = True
            safely(self.load_verify_locations, guard.AUTHORITY)
        return wrap(self, *args, **options)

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
        if host and guard.goes_to_gate(os.fsdecode(host), port):
            import socket

            connection = socket.socket()
            connection.connect((host, int(port)))
            kept = {name: value for name, value in options.items() if name.startswith(("ssl", "server_hostname"))}
            if options.get("ssl") and options.get("server_hostname") is None:
                kept["server_hostname"] = host
            return create(self, factory, sock=connection, **kept)
        if host:
            _check((host, port) if port else host)
        return create(self, factory, *args, **options)

    return hook


_LOOP = {"create_connection": _opening, "create_unix_connection": _opening, "getaddrinfo": _resolving_in_loop}
_SOCKET = {"connect": _connecting, "connect_ex": _connecting}
# For each module, the class to hook and the wrappers of its methods.
_HOOKS: dict[str, tuple[str, dict[str, Method]]] = {
    "socket": ("socket", {**_SOCKET, "sendto": _connecting, "listen": _listening}),
    "gevent._socketcommon": ("SocketMixin", _SOCKET),
    "asyncio.base_events": ("BaseEventLoop", _LOOP),
    "asyncio.proactor_events": ("BaseProactorEventLoop", {"sock_connect": _connecting_in_loop}),
    "uvloop": ("Loop", _LOOP),
    "ssl": ("SSLContext", {"_wrap_socket": _trusting, "_wrap_bio": _trusting} if guard.GATE else {}),
}


def _hook_module(name: str, module: Any) -> None:
    owner, wrappers = _HOOKS[name]
    for method, wrap in wrappers.items() if hasattr(module, owner) else ():
        wrap_method(getattr(module, owner), method, wrap)


def install() -> None:
    sys.addaudithook(_audit)
    _socket.getaddrinfo = transparent(_resolving(_socket.getaddrinfo), _socket.getaddrinfo)
    resolve = _socket.gethostbyname
    _socket.gethostbyname = transparent(lambda name: resolve(_looked_up(name)), resolve)
    names = frozenset(_HOOKS)
    for name in names.intersection(sys.modules):
        _hook_module(name, sys.modules[name])
    sys.meta_path.insert(0, ImportWatcher(names, _hook_module))
