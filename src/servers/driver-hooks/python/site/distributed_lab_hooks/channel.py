"""Writes the origin records for one connection. src/driver-hooks/channel.ts defines the format and the limits."""

from __future__ import annotations

import os

# Bind the real functions before a test framework can mock them.
from os import close, getpid, write
from os import open as open_file
from os.path import exists, join

from . import channel_folder
from .patch import safely

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .origins import Origin

_VERSION = 1
_SEGMENT_BYTES = 512 * 1024
_MAX_RECORD_BYTES = 8 * 1024
_LOOPBACK = ("127.0.0.1", "::1", "::ffff:127.0.0.1")
_FLAGS = os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_APPEND | getattr(os, "O_BINARY", 0)
_ESCAPES = str.maketrans({"\\": "\\\\", '"': '\\"'})


class OriginWriter:
    _descriptor: int | None = None

    def __init__(self, connection: Any) -> None:
        """Raises OSError unless `connection`, a socket, is connected to a server that accepts source lines."""
        host, port = connection.getpeername()[:2]
        if host not in _LOOPBACK:
            raise OSError("The server is not local.")
        self._prefix = join(channel_folder, str(port), f"{connection.getsockname()[1]}.")
        self._pid = getpid()
        self._segment = 0
        self._size = 0
        self._create(0)

    def is_active(self) -> bool:
        """Call this before every command, whether or not the command is recorded."""
        # A forked process is using its parent's connection, so neither process knows its position in the stream.
        if self._descriptor is not None and self._pid != getpid():
            self.end()
        return self._descriptor is not None

    def write(self, position: str, origin: Origin) -> None:
        """`position` contains the JSON members that identify the command."""
        file, line, task = origin
        task_member = f',"task":"{task}"' if task else ""
        record = f'{{{position},"file":"{file.translate(_ESCAPES)}","line":{line}{task_member}}}\n'.encode()
        if self._descriptor is None or len(record) > _MAX_RECORD_BYTES:
            return
        if self._size >= _SEGMENT_BYTES:
            if exists(f"{self._prefix}{self._segment}"):
                return
            full = self._descriptor
            self._create(self._segment + 1)
            try:
                write(full, b'{"continued":true}\n')
            finally:
                close(full)
        self._size += write(self._descriptor, record)

    def end(self) -> None:
        """Tells the reader to ignore the rest of the connection."""
        descriptor, self._descriptor = self._descriptor, None
        if descriptor is not None:
            safely(write, descriptor, b'{"ended":true}\n')
            safely(close, descriptor)

    def __del__(self) -> None:
        try:
            if self._descriptor is not None:
                close(self._descriptor)
        except Exception:
            # During interpreter shutdown, the module's globals may already be cleared.
            pass

    def _create(self, segment: int) -> None:
        self._descriptor = open_file(f"{self._prefix}{segment}", _FLAGS, 0o600)
        self._segment = segment
        self._size = write(self._descriptor, f'{{"version":{_VERSION},"pid":{self._pid}}}\n'.encode())
