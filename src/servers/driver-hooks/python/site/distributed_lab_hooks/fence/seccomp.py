"""Runs a program whose selected system calls wait for a decision. It needs Linux 5.6, and no privileges.

Source: https://man7.org/linux/man-pages/man2/seccomp_unotify.2.html
"""

from __future__ import annotations

import ctypes
import errno
import os
import queue
import signal
import socket
import struct
import threading

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Callable, Sequence

# The exit code for a program that does not exist. src/break-my-service/deploy/isolation/fence.ts reads it.
_NOT_FOUND = 254
# The column of each machine in the table below, and its audit architecture.
_COLUMN, _ARCHITECTURE = {"x86_64": (0, 0xC000003E), "aarch64": (1, 0xC00000B7)}[os.uname().machine]
_SECCOMP = (317, 277)[_COLUMN]
_PIDFD_OPEN, _PIDFD_GETFD = 434, 438
# io_uring_setup and openat2 would bypass the filter. Programs fall back to the older calls.
_UNSUPPORTED = (425, 437)
_PATH, _PATH_AT = [(None, 0)], [(0, 1)]
# Each call's numbers, and the positions of the folder and the name of each file that it changes.
_TABLE: dict[str, tuple[int, int | None, Sequence[tuple[int | None, int]]]] = {
    "connect": (42, 203, []),
    "listen": (50, 201, []),
    "sendto": (44, 206, []),
    "sendmsg": (46, 211, []),
    "sendmmsg": (307, 269, []),
    "open": (2, None, _PATH),
    "openat": (257, 56, _PATH_AT),
    "creat": (85, None, _PATH),
    "truncate": (76, 45, _PATH),
    "chmod": (90, None, _PATH),
    "fchmodat": (268, 53, _PATH_AT),
    "mkdir": (83, None, _PATH),
    "mkdirat": (258, 34, _PATH_AT),
    "rmdir": (84, None, _PATH),
    "unlink": (87, None, _PATH),
    "unlinkat": (263, 35, _PATH_AT),
    "rename": (82, None, [(None, 0), (None, 1)]),
    "renameat": (264, 38, [(0, 1), (2, 3)]),
    "renameat2": (316, 276, [(0, 1), (2, 3)]),
    "link": (86, None, [(None, 1)]),
    "linkat": (265, 37, [(2, 3)]),
    "symlink": (88, None, [(None, 1)]),
    "symlinkat": (266, 36, [(1, 2)]),
}
CHANGES = {name: row[2] for name, row in _TABLE.items() if row[2]}
_NAMES = {row[1] if _COLUMN else row[0]: name for name, row in _TABLE.items()}
_WRITING = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC
# The calls that wait only if an argument has one of these bits. For sendto, it is the size of the address.
_CONDITIONS = {"open": (1, _WRITING), "openat": (2, _WRITING), "sendto": (5, 0xFFFFFFFF)}

_LOAD, _IF_EQUAL, _IF_ANY_BIT, _RETURN = 0x20, 0x15, 0x45, 0x06
_ALLOW, _NOTIFY, _NO_SUCH_CALL = 0x7FFF0000, 0x7FC00000, 0x50000 | errno.ENOSYS
_RECEIVE, _SEND = 0xC0502100, 0xC0182101
_SET_CHILD_SUBREAPER, _SET_NO_NEW_PRIVS, _SET_MODE_FILTER, _NEW_LISTENER = 36, 38, 1, 8

_libc = ctypes.CDLL(None, use_errno=True)


def _invoke(function: str, *arguments: object) -> int:
    result: int = _libc[function](*(ctypes.c_long(one) if isinstance(one, int) else one for one in arguments))
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def _filter() -> bytes:
    def when(number: int, *then: tuple[int, int, int, int]) -> list[tuple[int, int, int, int]]:
        return [(_IF_EQUAL, 0, len(then), number), *then]

    allow, notify, reject = ((_RETURN, 0, 0, action) for action in (_ALLOW, _NOTIFY, _NO_SUCH_CALL))
    program = [(_LOAD, 0, 0, 4), (_IF_EQUAL, 1, 0, _ARCHITECTURE), reject, (_LOAD, 0, 0, 0)]
    for unsupported in _UNSUPPORTED:
        program += when(unsupported, reject)
    for number, name in _NAMES.items():
        position, bits = _CONDITIONS.get(name, (0, 0))
        test = [(_LOAD, 0, 0, 16 + 8 * position), (_IF_ANY_BIT, 1, 0, bits), allow] if bits else []
        program += when(number, *test, notify) if number is not None else []
    return b"".join(struct.pack("HBBI", *instruction) for instruction in [*program, allow])


class Call:
    """A system call of the program or one of its descendants. It waits for `proceed` or `fail`."""

    def __init__(self, listener: int) -> None:
        notification = ctypes.create_string_buffer(80)
        _invoke("ioctl", listener, _RECEIVE, notification)
        self._id, self._thread, _, number, _, _, *arguments = struct.unpack("QIIiIQ6Q", notification.raw)
        self._listener = listener
        self.name = _NAMES[number]
        self.arguments: list[int] = arguments

    def proceed(self) -> None:
        self._reply(0, 1)

    def fail(self, error: int) -> None:
        """Ends the call without running it. An error of 0 reports success."""
        self._reply(-error, 0)

    def _reply(self, error: int, flags: int) -> None:
        # This fails if a signal has interrupted the call.
        _libc.ioctl(self._listener, ctypes.c_ulong(_SEND), struct.pack("QqiI", self._id, 0, error, flags))

    def read(self, pointer: int, size: int) -> bytes:
        with open(f"/proc/{self._thread}/mem", "rb", buffering=0) as memory:
            return os.pread(memory.fileno(), size, pointer)

    def text(self, position: int) -> str:
        return os.fsdecode(self.read(self.arguments[position], 4096).split(b"\0")[0])

    def path(self, folder: int, name: str) -> str:
        descriptor = ctypes.c_int(folder).value
        base = f"/proc/{self._thread}/{'cwd' if descriptor < 0 else f'fd/{descriptor}'}"
        return name if name.startswith("/") else os.path.join(os.readlink(base), name)

    def socket(self) -> socket.socket:
        """Returns a duplicate of the socket that is the first argument."""
        with open(f"/proc/{self._thread}/status", "rb") as status:
            process = _invoke("syscall", _PIDFD_OPEN, int(status.read().split(b"\nTgid:")[1].split()[0]), 0)
        try:
            return socket.socket(fileno=_invoke("syscall", _PIDFD_GETFD, process, self.arguments[0], 0))
        finally:
            os.close(process)


def _supervise(listeners: queue.SimpleQueue[int], decide: Callable[[Call], None]) -> None:
    listener = listeners.get()
    while True:
        call = None
        try:
            call = Call(listener)
            decide(call)
        except Exception as error:
            if call:
                call.fail(getattr(error, "errno", None) or errno.EINVAL)


def run_supervised(command: list[str], decide: Callable[[Call], None]) -> None:
    """Exits as the program does. Only the calling thread gets the filter, and passes it on to the program."""
    listeners: queue.SimpleQueue[int] = queue.SimpleQueue()
    threading.Thread(target=_supervise, args=(listeners, decide), daemon=True).start()
    # Python may have changed its own locale variables.
    with open("/proc/self/environ", "rb") as file:
        environment = dict(entry.split(b"=", 1) for entry in file.read().split(b"\0") if b"=" in entry[1:])
    # The system may allow reading only the memory of descendants, so orphans must remain descendants.
    _invoke("prctl", _SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    _invoke("prctl", _SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    program = ctypes.create_string_buffer(_filter())
    header = struct.pack("HP", len(program) // 8, ctypes.addressof(program))
    listeners.put(_invoke("syscall", _SECCOMP, _SET_MODE_FILTER, _NEW_LISTENER, header))
    try:
        child = os.posix_spawnp(command[0], command, environment, setsigdef=[signal.SIGPIPE, signal.SIGXFSZ])
    except OSError as error:
        if error.errno != errno.ENOENT:
            os.write(2, f"{error}\n".encode(errors="replace"))
        os._exit(_NOT_FOUND if error.errno == errno.ENOENT else 126)
    ended, status = os.wait()
    while ended != child:
        ended, status = os.wait()
    if os.WIFSIGNALED(status):
        _libc.signal(os.WTERMSIG(status), None)
        os.kill(os.getpid(), os.WTERMSIG(status))
    os._exit(os.WEXITSTATUS(status))
