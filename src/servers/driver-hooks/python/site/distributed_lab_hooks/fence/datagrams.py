"""Receives the datagrams that may not leave the sandbox, and answers name lookups."""

from __future__ import annotations

import socket
import struct
import threading

from .. import guard

_FAMILIES = {1: socket.AF_INET, 28: socket.AF_INET6}
_HEADER_SIZE = 12


class DatagramSink:
    def __init__(self) -> None:
        # The name of each real address that has been looked up.
        self.names: dict[str, str] = {}
        # The intended destination of each sender's port.
        self._targets: dict[int, str] = {}
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.bind(("127.0.0.1", 0))
        threading.Thread(target=self._serve, daemon=True).start()

    def receive_from(self, sender: socket.socket, target: str) -> None:
        host, port = self._socket.getsockname()
        sender.connect((host if sender.family == socket.AF_INET else f"::ffff:{host}", port))
        self._targets[sender.getsockname()[1]] = target

    def _serve(self) -> None:
        answered: set[bytes] = set()
        while True:
            data, sender = self._socket.recvfrom(512)
            target = self._targets.get(sender[1], "")
            question = parse_question(data) if target.endswith(":53") else None
            if question:
                # A resolver that checks the sender's address ignores the answer, and repeats its query.
                if data in answered and guard.placeholder_of(question[0]):
                    guard.record("connection", guard.address_of(question[0]))
                answered.add(data)
                self._socket.sendto(self._answer(data, *question), sender)
            elif self._targets.pop(sender[1], None):
                guard.record("connection", target)

    def _answer(self, query: bytes, name: str, kind: int, end: int) -> bytes:
        """Source: https://www.rfc-editor.org/rfc/rfc1035#section-4.1"""
        family = _FAMILIES.get(kind)
        addresses = [socket.inet_pton(family, one) for one in self._resolve(name, family)[:8]] if family else []
        records = (struct.pack("!HHHIH", 0xC00C, kind, 1, 0, len(address)) + address for address in addresses)
        return query[:2] + struct.pack("!5H", 0x8180, 1, len(addresses), 0, 0) + query[12:end] + b"".join(records)

    def _resolve(self, name: str, family: socket.AddressFamily) -> list[str]:
        placeholder = guard.placeholder_of(name)
        if placeholder:
            return [placeholder] if family == socket.AF_INET else []
        try:
            found = [str(entry[4][0]) for entry in socket.getaddrinfo(name, None, family, socket.SOCK_STREAM)]
        except (OSError, UnicodeError):
            return []
        guard.allow_resolved(name, found)
        self.names.update(dict.fromkeys(found, name))
        return found


def parse_question(query: bytes) -> tuple[str, int, int] | None:
    """Returns the name and type that a DNS query asks for, and the offset at which its question ends."""
    labels, at = [], _HEADER_SIZE
    while at < len(query) and query[at]:
        labels.append(query[at + 1 : at + 1 + query[at]].decode("ascii", "replace"))
        at += 1 + query[at]
    return (".".join(labels), int.from_bytes(query[at + 1 : at + 3], "big"), at + 5) if at + 5 <= len(query) else None
