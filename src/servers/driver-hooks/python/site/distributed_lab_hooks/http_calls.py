"""Hooks for the HTTP calls that the socket hooks cannot attribute on their own."""

from __future__ import annotations

import re
from weakref import WeakKeyDictionary

from .byte_ranges import ByteRecording, head_of
from .patch import hide_hook_frames, safely, wrap_method
from .sockets import _recording_writes, _transport_recording

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .patch import Method

_REQUEST_START = re.compile(rb"[A-Z]+ /|\x16\x03")
# The value is None unless the connection began with an HTTP request or a TLS handshake. asyncpg moves its socket to a
# second transport, whose byte count would be wrong.
_uvloop_recordings: WeakKeyDictionary[Any, ByteRecording | None] = WeakKeyDictionary()


def _uvloop_recording(transport: Any, chunks: Any) -> ByteRecording | None:
    if transport not in _uvloop_recordings:
        _uvloop_recordings[transport] = None
        if _REQUEST_START.match(head_of(chunks)):
            _uvloop_recordings[transport] = ByteRecording(transport.get_extra_info("socket"))
    return _uvloop_recordings[transport]


def hook_uvloop(module: Any) -> None:
    def wrap(write: Method) -> Method:
        takes_list = write.__name__ == "writelines"
        recorded = _recording_writes(_uvloop_recordings.get, takes_list=takes_list)(write)

        def hook(self: Any, /, *args: Any, **options: Any) -> Any:
            safely(_uvloop_recording, self, args[0] if takes_list and args else args)
            return recorded(self, *args, **options)

        return hook

    wrap_method(module.loop.UVStream, "write", wrap)
    wrap_method(module.loop.UVStream, "writelines", wrap)


def _describe_request(writer: Any, first_line: str, *_: Any) -> None:
    transport = getattr(getattr(writer.transport, "_ssl_protocol", None), "_transport", writer.transport)
    if hasattr(transport, "_sock"):
        recording = _transport_recording(transport)
    elif transport.get_extra_info("sslcontext"):
        # uvloop's TLS transport hides its writes and cannot be a key. The gate needs only the order of the records.
        recording = _uvloop_recordings.get(writer.protocol) or ByteRecording(transport.get_extra_info("socket"))
        _uvloop_recordings[writer.protocol] = recording
        recording.after_write(1)
    else:
        recording = _uvloop_recording(transport, [first_line.encode()])
    if recording:
        recording.describe_next_byte()


def hook_aiohttp(module: Any) -> None:
    """aiohttp prepares the headers in the caller's task, but sends them with the body from another task."""

    def wrap(write_headers: Method) -> Method:
        async def hook(*args: Any, **options: Any) -> Any:
            safely(_describe_request, *args)
            try:
                return await write_headers(*args, **options)
            except BaseException as error:
                hide_hook_frames(error)
                raise

        return hook

    wrap_method(module.StreamWriter, "write_headers", wrap)
