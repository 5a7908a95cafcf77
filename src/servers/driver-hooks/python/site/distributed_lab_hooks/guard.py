"""Applies the rules that src/servers/driver-hooks/guard-channel.ts describes, for the hooks and the fence."""

from __future__ import annotations

import os
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from socket import socket

REFUSAL_SECONDS = 0.2
_FOLDER = os.environ["DISTRIBUTED_LAB_GUARD"]
GATE = int(os.environ.get("DISTRIBUTED_LAB_GATE") or 0)
AUTHORITY = os.path.join(_FOLDER, "authority.pem")


def rules(kind: str) -> list[str]:
    """Without the file, nothing is allowed."""
    try:
        with open(os.path.join(_FOLDER, "rules"), encoding="utf-8", errors="replace") as file:
            return [line[len(kind) + 1 : -1] for line in file if line.startswith(f"{kind} ")]
    except OSError:
        return []


def _append(name: str, line: str) -> None:
    try:
        with open(os.path.join(_FOLDER, name), "ab") as file:
            file.write(f"{line}\n".encode(errors="replace"))
    except OSError:
        # The session has ended, and its folder is gone.
        pass


def address_of(host: str, port: object = None) -> str:
    """`host` can also be the path of a socket."""
    if host.startswith(("/", "\0")):
        return host.rstrip("\0").replace("\0", "@")
    name = host.lower().rstrip(".").replace("::ffff:", "")
    if name.startswith("240."):
        name = next((rule.split()[1] for rule in rules("placeholder") if rule.startswith(f"{name} ")), name)
    name = "localhost" if not name or name in rules("local") else name
    return f"{name}:{port}" if port else name


def allow(host: str, port: object = None) -> None:
    if not is_allowed(host, port):
        _append("rules", f"allow {address_of(host, port)}")


def is_allowed(host: str, port: object = None) -> bool:
    return not {address_of(host, port), address_of(host)}.isdisjoint(rules("allow"))


def goes_to_gate(host: str, port: object) -> bool:
    names = {address_of(host, port), address_of(host), f"*:{port}"}
    return bool(GATE and port) and names.isdisjoint(rules("allow") + rules("refuse"))


def divert(connection: socket, target: str, file: str | None = None, line: int | None = None) -> tuple[str, int]:
    """Records a connection that is about to go to the gate, and returns the gate's address."""
    _, port, *is_ipv6 = connection.getsockname()
    host = "::ffff:127.0.0.1" if is_ipv6 else "127.0.0.1"
    if not port:
        connection.bind((host, 0))
    record("connection", target, file, line, link=f"{GATE}:{connection.getsockname()[1]}")
    return host, GATE


def placeholder_of(name: str) -> str | None:
    """Returns the address of a name that programs may not look up."""
    from zlib import crc32

    host = address_of(name)
    if ":" in name or name.replace(".", "").isdigit() or host == "localhost" or ports_of(host):
        return None
    address = ".".join(map(str, [240, *crc32(host.encode(errors="replace")).to_bytes(4, "big")[:3]]))
    if f"{address} {host}" not in rules("placeholder"):
        _append("rules", f"placeholder {address} {host}")
    return address


def ports_of(name: str) -> list[str]:
    """Returns the ports on which a name is allowed. An empty one stands for all."""
    host = address_of(name)
    return [address[len(host) + 1 :] for address in rules("allow") if f"{address}:".startswith(f"{host}:")]


def allow_resolved(name: str, addresses: list[str]) -> None:
    for port in ports_of(name):
        for address in addresses:
            allow(address, port)


def record(kind: str, target: str, file: str | None = None, line: int | None = None, **more: str) -> None:
    import json

    place = {"file": file, "line": line} if file else {}
    _append("blocked", json.dumps({"kind": kind, "target": target, "at": int(time.time() * 1000), **place, **more}))
