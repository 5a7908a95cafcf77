"""The Linux fence: runs a program, and decides each of its system calls that could reach beyond the sandbox.

It is a guard against mistakes, not against a hostile program, which could change an argument after it has been checked.
"""

from __future__ import annotations

import errno
import os
import socket
import struct
import sys
import threading

from .. import guard
from .datagrams import DatagramSink
from .seccomp import CHANGES, Call, run_supervised

# The C library asks these daemons for users and names, and then tries files and DNS.
_LOOKUP_DAEMONS = ("/nscd/", "/systemd/", "/avahi-daemon/", "/sss/")
_MESSAGE_SIZE = 64
_CURRENT_FOLDER = -100


def _refuse(call: Call, kind: str, target: str, error: int) -> None:
    guard.record(kind, target)
    threading.Timer(guard.REFUSAL_SECONDS, call.fail, [error]).start()


def _destination(call: Call, pointer: int, size: int) -> tuple[str, int | None] | None:
    """Returns a host and port or a socket's path, or None if the address leads to neither."""
    address = call.read(pointer, min(size, 128)) if pointer else bytes(4)
    family, port = int.from_bytes(address[:2], sys.byteorder), int.from_bytes(address[2:4], "big")
    if family in (socket.AF_INET, socket.AF_INET6):
        return socket.inet_ntop(family, address[4:8] if family == socket.AF_INET else address[8:24]), port
    return (_socket_path(call, address[2:]), None) if family == socket.AF_UNIX else None


def _socket_path(call: Call, name: str | bytes) -> str:
    path = os.fsdecode(name)
    return path if path.startswith("\0") else os.path.realpath(call.path(_CURRENT_FOLDER, path.split("\0")[0]))


def _send(call: Call, sink: DatagramSink) -> None:
    _, first, second, _, pointer, size = call.arguments
    if call.name == "connect":
        addresses = [(first, second)]
    elif call.name == "sendto":
        addresses = [(pointer, size)]
    else:
        count = second if call.name == "sendmmsg" else 1
        addresses = [struct.unpack("QI", call.read(first + i * _MESSAGE_SIZE, 12)) for i in range(count)]
    destinations = filter(None, (_destination(call, *address) for address in addresses))
    host, port = next((one for one in destinations if not guard.is_allowed(*one)), ("", None))
    if not host:
        return call.proceed()
    if host.startswith("/") and (not os.path.exists(host) or any(part in host for part in _LOOKUP_DAEMONS)):
        return call.fail(errno.ENOENT)
    name = sink.names.get(host.replace("::ffff:", ""), host)
    target = guard.address_of(name, port)
    with call.socket() as connection:
        if connection.type == socket.SOCK_STREAM:
            if call.name == "connect" and guard.goes_to_gate(name, port):
                return call.fail(connection.connect_ex(guard.divert(connection, target)))
            return _refuse(call, "connection", target, errno.ECONNREFUSED)
        # A program also connects a datagram socket merely to learn its own address.
        if call.name == "connect" and port is not None:
            sink.receive_from(connection, target)
            return call.fail(0)
    guard.record("connection", target)
    call.fail(errno.ECONNREFUSED)


def _listen(call: Call) -> None:
    with call.socket() as server:
        address = server.getsockname()
    guard.allow(*address[:2]) if isinstance(address, tuple) else guard.allow(_socket_path(call, address))
    call.proceed()


def _change(call: Call, read_only: tuple[str, ...], writable: tuple[str, ...]) -> None:
    for folder, name in CHANGES[call.name]:
        written = call.path(_CURRENT_FOLDER if folder is None else call.arguments[folder], call.text(name))
        parent, last = os.path.split(written.rstrip("/"))
        follows_link = any(word in call.name for word in ("open", "creat", "truncate", "chmod"))
        path = os.path.realpath(written) if follows_link else os.path.join(os.path.realpath(parent), last)
        if not path.startswith(read_only) or path.startswith(writable):
            continue
        if "/__pycache__" in path:
            return call.proceed() if "-packages/" in path else call.fail(errno.EROFS)
        if call.name.startswith("mkdir") and os.path.lexists(path):
            return call.fail(errno.EEXIST)
        return _refuse(call, "file", path, errno.EROFS)
    call.proceed()


def main() -> None:
    sink = DatagramSink()
    read_only, writable = (tuple(f"{folder}/" for folder in guard.rules(kind)) for kind in ("read-only", "writable"))

    def decide(call: Call) -> None:
        if call.name in CHANGES:
            _change(call, read_only, writable)
        elif call.name == "listen":
            _listen(call)
        else:
            _send(call, sink)

    run_supervised(sys.argv[1:], decide)
