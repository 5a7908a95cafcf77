"""Hooks for redis-py. A command in a pipeline is attributed to the line that queued it."""

from __future__ import annotations

import re
from contextlib import nullcontext
from typing import TYPE_CHECKING, Any, ContextManager, List, Sequence, Tuple

from .byte_ranges import ExpectedWrite, head_of, size_of
from .origins import LOCK_BUDGET, OTHER_BUDGET, capture_origin
from .patch import hide_hook_frames, safely, wrap_method

if TYPE_CHECKING:
    from .byte_ranges import Span
    from .origins import Origin
    from .patch import Method

_LOCK_WORDS = "eval|evalsha|fcall|setnx|del|delex|unlink|p?expire|nx"
_LOCK_ARGUMENT = re.compile(_LOCK_WORDS, re.IGNORECASE)
_ENCODED_LOCK_ARGUMENT = re.compile(f"\n(?:{_LOCK_WORDS})\r".encode(), re.IGNORECASE)


class _QueuedCommand(Tuple[Any, ...]):
    """The arguments of a command in a pipeline."""

    origin: Origin | None = None


class _PackedCommands(List[Any]):
    """The encoded chunks of a pipeline."""

    spans: Sequence[Span] = ()


def _remember_origin(pipeline: Any) -> None:
    args, options = pipeline.command_stack[-1]
    may_lock = any(isinstance(each, str) and _LOCK_ARGUMENT.fullmatch(each) for each in args[:8])
    origin = capture_origin(LOCK_BUDGET if may_lock else OTHER_BUDGET)
    if origin and type(args) is tuple:
        command = _QueuedCommand(args)
        command.origin = origin
        pipeline.command_stack[-1] = (command, options)


def _queuing(queue: Method) -> Method:
    def hook(self: Any, /, *args: Any, **options: Any) -> Any:
        result = queue(self, *args, **options)
        safely(_remember_origin, self)
        return result

    return hook


def _with_spans(pack: Method, connection: Any, commands: Sequence[Any], chunks: list[Any]) -> _PackedCommands:
    spans: list[Span] = []
    remaining = size_of(chunks)
    # Measuring a command encodes it again, so stop after the last command that has an origin.
    last = max((i for i, command in enumerate(commands) if isinstance(command, _QueuedCommand)), default=-1)
    for command in commands[: last + 2]:
        # The pipeline adds MULTI and EXEC while the program is calling `execute`.
        is_implicit = isinstance(command[0], str) and command[0] in ("MULTI", "EXEC")
        origin = getattr(command, "origin", None) or (capture_origin(OTHER_BUDGET) if is_implicit else None)
        spans.append((size_of(pack(connection, [command])), origin))
        remaining -= spans[-1][0]
    packed = _PackedCommands(chunks)
    packed.spans = [*spans, (remaining, None)] if remaining >= 0 else [(size_of(chunks), None)]
    return packed


def _packing(pack: Method) -> Method:
    def hook(self: Any, /, *args: Any, **options: Any) -> Any:
        if len(args) != 1 or options:
            return pack(self, *args, **options)
        commands = list(args[0]) if hasattr(args[0], "__next__") else args[0]
        chunks = pack(self, commands)
        packed = safely(_with_spans, pack, self, commands, chunks) if type(chunks) is list else None
        return packed or chunks

    return hook


def _expected_write(args: Sequence[Any]) -> ContextManager[None]:
    chunks = args[0]
    if isinstance(chunks, _PackedCommands):
        return ExpectedWrite(chunks, chunks.spans)
    if not isinstance(chunks, (list, tuple)):
        return nullcontext()
    budget = LOCK_BUDGET if _ENCODED_LOCK_ARGUMENT.search(head_of(chunks, 512)) else OTHER_BUDGET
    return ExpectedWrite(chunks, [(size_of(chunks), capture_origin(budget))])


def _sending(send: Method) -> Method:
    def hook(self: Any, /, *args: Any, **options: Any) -> Any:
        with safely(_expected_write, args) or nullcontext():
            return send(self, *args, **options)

    return hook


def _sending_asynchronously(send: Method) -> Method:
    async def hook(self: Any, /, *args: Any, **options: Any) -> Any:
        try:
            with safely(_expected_write, args) or nullcontext():
                return await send(self, *args, **options)
        except BaseException as error:
            hide_hook_frames(error)
            raise

    return hook


def _hook_connection(module: Any, sending: Method) -> None:
    connection = getattr(module, "AbstractConnection", None) or module.Connection
    wrap_method(connection, "pack_commands", _packing)
    wrap_method(connection, "send_packed_command", sending)


def hook_connection(module: Any) -> None:
    _hook_connection(module, _sending)


def hook_async_connection(module: Any) -> None:
    _hook_connection(module, _sending_asynchronously)


def hook_pipeline(module: Any) -> None:
    wrap_method(module.Pipeline, "pipeline_execute_command", _queuing)
