"""Hooks for sockets and asyncio transports. asyncpg, PyMySQL and urllib need no other hook."""

from __future__ import annotations

from _socket import SOCK_STREAM
from weakref import WeakKeyDictionary, WeakSet

from .byte_ranges import ByteRecording
from .patch import safely, wrap_method

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .patch import Method

# The value is None if the socket is closed or its server does not accept source lines.
_recordings: WeakKeyDictionary[Any, ByteRecording | None] = WeakKeyDictionary()
# A transport buffers data and sends it later, so its bytes are counted when they are passed to the transport.
_transport_sockets: WeakSet[Any] = WeakSet()


def _recording_of(connection: Any) -> ByteRecording | None:
    try:
        return _recordings[connection]
    except KeyError:
        recording = safely(ByteRecording, connection) if connection.type == SOCK_STREAM else None
        return _recordings.setdefault(connection, recording)


def _socket_recording(connection: Any) -> ByteRecording | None:
    recording = _recording_of(connection)
    return None if recording is None or connection in _transport_sockets else recording


def _transport_recording(transport: Any) -> ByteRecording | None:
    recording = _recording_of(transport._sock)
    if recording:
        _transport_sockets.add(transport._sock)
    return recording


def _recording_writes(find: Method, *, takes_list: bool = False, may_send_part: bool = False) -> Method:
    def wrap(write: Method) -> Method:
        def hook(self: Any, /, *args: Any, **options: Any) -> Any:
            recording = safely(find, self)
            if recording is None:
                return write(self, *args, **options)
            if takes_list and args and hasattr(args[0], "__next__"):
                args = (list(args[0]), *args[1:])
            size = recording.before_write(args[0] if takes_list and args else args[:1] or [None])
            sent = None
            try:
                result = write(self, *args, **options)
                sent = result if may_send_part else size
                return result
            except OSError:
                sent = 0 if may_send_part else None
                raise
            finally:
                recording.after_write(sent)

        return hook

    return wrap


def _ending_recording(write: Method) -> Method:
    def hook(self: Any, /, *args: Any, **options: Any) -> Any:
        recording = safely(_socket_recording, self)
        if recording:
            recording.end()
        return write(self, *args, **options)

    return hook


def _sharing_recording(dup: Method) -> Method:
    """asyncpg continues on a duplicate of its socket after the server has declined TLS."""

    def hook(self: Any) -> Any:
        duplicate = dup(self)
        safely(lambda: _recordings.setdefault(duplicate, _recordings[self]))
        return duplicate

    return hook


def _releasing_recording(close: Method) -> Method:
    def hook(self: Any) -> Any:
        if safely(_recordings.__contains__, self):
            _recordings[self] = None
        return close(self)

    return hook


def hook_sockets(module: Any) -> None:
    wrap_method(module.socket, "send", _recording_writes(_socket_recording, may_send_part=True))
    wrap_method(module.socket, "sendall", _recording_writes(_socket_recording))
    for name in ("sendto", "sendmsg", "sendfile"):
        wrap_method(module.socket, name, _ending_recording)
    wrap_method(module.socket, "dup", _sharing_recording)
    wrap_method(module.socket, "close", _releasing_recording)


def hook_ssl(module: Any) -> None:
    """Only the gate of Break My Service reads these records. `sendall` calls `send`."""
    wrap_method(module.SSLSocket, "send", _recording_writes(_socket_recording, may_send_part=True))


def _hook_transport(transport: type) -> None:
    wrap_method(transport, "write", _recording_writes(_transport_recording))
    # The inherited `writelines` calls `write`.
    if "writelines" in vars(transport):
        wrap_method(transport, "writelines", _recording_writes(_transport_recording, takes_list=True))


def hook_selector_transport(module: Any) -> None:
    _hook_transport(module._SelectorSocketTransport)


def hook_proactor_transport(module: Any) -> None:
    _hook_transport(module._ProactorSocketTransport)
