"""Writes the records of connections, and the process's log. ../../../channel.ts defines the format and the limits."""

from __future__ import annotations

import os
from _thread import RLock

# Bind the real functions before a test framework can mock them.
from os import close, getpid, write
from os import open as open_file
from os.path import exists, join

from . import folder_of, timers_port
from .patch import safely

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .origins import Frame, Origin

_VERSION = 1
_SEGMENT_BYTES = 512 * 1024
_MAX_RECORD_BYTES = 8 * 1024
_MAX_NAME_LENGTH = 200
_MAX_UNWRITTEN = 100
_LOOPBACK = ("127.0.0.1", "::1", "::ffff:127.0.0.1")
_FLAGS = os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_APPEND | getattr(os, "O_BINARY", 0)
_ESCAPES = str.maketrans({"\\": "\\\\", '"': '\\"'})

# The channel folders of the servers that the process has used.
recorded_folders: set[str] = set()


def _line_members(frame: Frame) -> str:
    return f'"file":"{frame[0].translate(_ESCAPES)}","line":{frame[1]}'


def _frame_json(frame: Frame, is_library: bool) -> str:
    name = frame[2].rpartition("<locals>.")[2]
    name_member = f',"name":"{name}"' if name.replace(".", "").isidentifier() else ""
    library_member = ',"library":true' if is_library else ""
    return f"{{{_line_members(frame)}{name_member}{library_member}}}"


def name_member(name: str) -> str:
    printable = "".join(each if each.isprintable() else " " for each in name[:_MAX_NAME_LENGTH])
    return f'"name":"{printable.translate(_ESCAPES)}"'


def _line_and_task(origin: Origin) -> str:
    stack, is_library, task, numbers = origin
    members = "" if is_library else f",{_line_members(stack[0])}"
    for name, number in zip(("sequence", "activity", "handoff"), numbers or ()):
        members += f',"{name}":{number}' if number else ""
    return f'{members},"task":"{task}"' if task else members


def origin_members(origin: Origin) -> str:
    frames = ",".join(_frame_json(frame, origin[1]) for frame in origin[0])
    return f'{_line_and_task(origin)},"stack":[{frames}]'


class OriginWriter:
    _descriptor: int | None = None

    def __init__(self, folder: str, stream: str) -> None:
        self._prefix = join(folder, f"{stream}.")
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
        """`position` contains the JSON members that identify the command or step."""
        record = f"{{{position}{_line_and_task(origin)}".encode()
        room = _MAX_RECORD_BYTES - len(record) - 2
        if self._descriptor is None or room < 0:
            return
        if self._size >= _SEGMENT_BYTES:
            # On Windows, the reader can delete only the segments that this process has closed.
            if exists(f"{self._prefix}{self._segment - 1}"):
                return
            full = self._descriptor
            self._create(self._segment + 1)
            try:
                write(full, b'{"continued":true}\n')
            finally:
                close(full)
        self._size += write(self._descriptor, record + self._stack_members(origin, room) + b"}\n")

    def _stack_members(self, origin: Origin, room: int) -> bytes:
        """Returns nothing if the members need more than `room` bytes."""
        stack, is_library = origin[:2]
        if not stack:
            return b""
        site = self._sites.get(stack, len(self._sites))
        members = f',"site":{site}'.encode()
        if site == len(self._sites):
            frames = ",".join(_frame_json(frame, is_library) for frame in stack)
            members += f',"stack":[{frames}]'.encode()
        if len(members) > room:
            return b""
        self._sites[stack] = site
        return members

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
        # The numbers of the stacks that this segment has defined.
        self._sites: dict[tuple[Frame, ...], int] = {}
        self._size = write(self._descriptor, f'{{"version":{_VERSION},"pid":{self._pid}}}\n'.encode())


class _ProcessLog:
    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self.lock = RLock()
        self._folder = ""
        self._writer: OriginWriter | None = None
        self._unwritten: list[tuple[str, Origin]] = []

    def write(self, members: str, origin: Origin = ((), True, None, None)) -> None:
        with self.lock:
            self._unwritten.append((members, origin))
            del self._unwritten[:-_MAX_UNWRITTEN]
            safely(self.flush)

    def flush(self, folder: str = "") -> None:
        """The log stays in the first folder that it is given."""
        with self.lock:
            self._folder = self._folder or folder
            while self._folder and self._unwritten:
                self._writer = self._writer or OriginWriter(self._folder, f"p{getpid()}")
                self._writer.write(*self._unwritten.pop(0))


process_log = _ProcessLog()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=process_log.reset)


def connection_writer(connection: Any) -> OriginWriter:
    """Raises OSError unless `connection`, a socket, is connected to a server that accepts source lines."""
    host, port = connection.getpeername()[:2]
    if host not in _LOOPBACK:
        raise OSError("The server is not local.")
    writer = OriginWriter(folder_of(port), str(connection.getsockname()[1]))
    recorded_folders.add(folder_of(port))
    safely(process_log.flush, folder_of(port))
    if timers_port:
        from .timers import report

        report()
    return writer
