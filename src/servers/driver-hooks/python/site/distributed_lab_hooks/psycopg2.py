"""Hooks for psycopg2, which builds and sends its statements in C.

The hooks predict the statements of `execute`, `executemany`, `commit` and `rollback`. After any other statement, such
as COPY or the DECLARE of a named cursor, the checksum no longer matches and the connection has no more source lines.
Source: https://github.com/psycopg/psycopg2/blob/2.9.10/psycopg/pqpath.c
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Iterable, Iterator
from weakref import WeakSet

from .origins import SQL_BUDGET, capture_origin
from .patch import safely, wrap_method
from .statements import StatementRecording, recording_of

if TYPE_CHECKING:
    from .origins import Origin
    from .patch import Method

_STATUS_READY = 1
_STATUS_BEGIN = 2
_ISOLATION_LEVELS = {1: "READ COMMITTED", 2: "REPEATABLE READ", 3: "SERIALIZABLE", 4: "READ UNCOMMITTED"}

# Connections inside a `with` block, where psycopg2 2.9 starts a transaction even in autocommit mode.
_entered: WeakSet[Any] = WeakSet()


def _descriptor(connection: Any) -> int:
    return int(connection.fileno())


def _cursor_recording(cursor: Any) -> StatementRecording | None:
    return None if cursor.closed or cursor.name else recording_of(cursor.connection, _descriptor)


def _add_begin(recording: StatementRecording, connection: Any, origin: Origin | None) -> None:
    if connection.status != _STATUS_READY or (connection.autocommit and connection not in _entered):
        return
    words = ["BEGIN"]
    if connection.isolation_level is not None:
        words.append(f"ISOLATION LEVEL {_ISOLATION_LEVELS[connection.isolation_level]}")
    if connection.readonly is not None:
        words.append("READ ONLY" if connection.readonly else "READ WRITE")
    if connection.deferrable is not None:
        words.append("DEFERRABLE" if connection.deferrable else "NOT DEFERRABLE")
    recording.add([" ".join(words).encode()], origin)


def _executing(execute: Method, mogrify: Method) -> Method:
    def hook(self: Any, /, *args: Any, **options: Any) -> Any:
        recording = safely(_cursor_recording, self)
        statement = safely(lambda: mogrify(self, *args, **options)) if recording else None
        if recording is None or not statement:
            return execute(self, *args, **options)
        origin = capture_origin(SQL_BUDGET)
        with recording.lock:
            safely(_add_begin, recording, self.connection, origin)
            recording.add([statement], origin)
            # Pass the finished statement, so that the program's adapters run only once.
            return execute(self, statement)

    return hook


def _executing_many(execute_many: Method) -> Method:
    """Each statement is known only after it has been sent, so it is counted but gets no source line."""

    def counted(recording: StatementRecording, cursor: Any, rows: Iterable[Any]) -> Iterator[Any]:
        for row in rows:
            safely(_add_begin, recording, cursor.connection, None)
            try:
                yield row
            finally:
                recording.add([cursor.query], None)

    def hook(self: Any, /, *args: Any, **options: Any) -> Any:
        recording = safely(_cursor_recording, self)
        if recording is None or len(args) != 2 or not isinstance(args[1], Iterable):
            return execute_many(self, *args, **options)
        return execute_many(self, args[0], counted(recording, self, args[1]), **options)

    return hook


def _ending_transaction(statement: bytes) -> Method:
    def wrap(end: Method) -> Method:
        def hook(self: Any, /, *args: Any, **options: Any) -> Any:
            recording = safely(recording_of, self, _descriptor)
            if recording is None:
                return end(self, *args, **options)
            with recording.lock:
                if self.status == _STATUS_BEGIN:
                    recording.add([statement], capture_origin(SQL_BUDGET))
                return end(self, *args, **options)

        return hook

    return wrap


def _entering(enter: Method) -> Method:
    def hook(self: Any) -> Any:
        result = enter(self)
        safely(_entered.add, self)
        return result

    return hook


def _exiting(exit_block: Method) -> Method:
    def hook(self: Any, *error: Any) -> Any:
        safely(_entered.discard, self)
        return exit_block(self, *error)

    return hook


def hook_extensions(module: Any) -> None:
    mogrify = vars(module.cursor)["mogrify"]
    wrap_method(module.cursor, "execute", lambda execute: _executing(execute, mogrify))
    wrap_method(module.cursor, "executemany", _executing_many)
    wrap_method(module.connection, "commit", _ending_transaction(b"COMMIT"))
    wrap_method(module.connection, "rollback", _ending_transaction(b"ROLLBACK"))
    wrap_method(module.connection, "__enter__", _entering)
    wrap_method(module.connection, "__exit__", _exiting)
