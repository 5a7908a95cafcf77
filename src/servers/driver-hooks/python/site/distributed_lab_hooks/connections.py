"""Writes the connection log that src/driver-hooks/connection-log.ts describes."""

from __future__ import annotations

import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_SOCK_STREAM = 1


def install(log: str, blocked: list[str]) -> None:
    logged: set[str] = set()

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        if event != "socket.connect":
            return
        connection, address = arguments
        if connection.type != _SOCK_STREAM or not isinstance(address, tuple) or len(address) < 2:
            return
        host, port = str(address[0] or "localhost"), address[1]
        is_local = host in ("localhost", "::1", "0.0.0.0") or host.startswith("127.")
        is_blocked = f"{'local' if is_local else 'remote'}:{port}" in blocked
        line = f"{'blocked' if is_blocked else 'open'} {host} {port}\n"
        if line not in logged:
            logged.add(line)
            try:
                with open(log, "a", encoding="utf-8") as file:
                    file.write(line)
            except OSError:
                # The session has ended, and its folder is gone.
                pass
        if is_blocked:
            raise ConnectionRefusedError(f"Distributed Lab blocked the connection to {host}:{port}.")

    sys.addaudithook(audit)
