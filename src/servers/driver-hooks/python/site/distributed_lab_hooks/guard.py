"""Applies the rules that src/servers/driver-hooks/guard-channel.ts describes, for the hooks and the fence."""

from __future__ import annotations

import os
import time

REFUSAL_SECONDS = 0.2
_FOLDER = os.environ["DISTRIBUTED_LAB_GUARD"]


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
    name = "localhost" if not name or name in rules("local") else name
    return f"{name}:{port}" if port else name


def allow(host: str, port: object = None) -> None:
    if not is_allowed(host, port):
        _append("rules", f"allow {address_of(host, port)}")


def is_allowed(host: str, port: object = None) -> bool:
    return not {address_of(host, port), address_of(host)}.isdisjoint(rules("allow"))


def ports_of(name: str) -> list[str]:
    """Returns the ports on which a name is allowed. An empty one stands for all."""
    host = address_of(name)
    return [address[len(host) + 1 :] for address in rules("allow") if f"{address}:".startswith(f"{host}:")]


def allow_resolved(name: str, addresses: list[str]) -> None:
    for port in ports_of(name):
        for address in addresses:
            allow(address, port)


def record(kind: str, target: str, file: str | None = None, line: int | None = None) -> None:
    import json

    place = {"file": file, "line": line} if file else {}
    _append("blocked", json.dumps({"kind": kind, "target": target, "at": int(time.time() * 1000), **place}))
