"""Detects the exit from a `with` block in Python 3.8 and 3.9.

These versions attribute the call to `__exit__`, which may send COMMIT or release a lock, to the last line of the block.
Later versions attribute it to the `with` statement.
"""

from __future__ import annotations

from opcode import opname
from types import FrameType

_AWAITING = ("YIELD_FROM", "LOAD_CONST", "EXTENDED_ARG", "GET_AWAITABLE")


def is_leaving_block(frame: FrameType) -> bool:
    code, offset = frame.f_code.co_code, frame.f_lasti
    while offset > 0 and opname[code[offset]] in _AWAITING:
        offset -= 2
    names = [opname[operation] for operation in code[max(0, offset - 4) : offset + 1 : 2]]
    # Python 3.9 compiles a normal exit to `__exit__(None, None, None)`, with two copies of the first argument.
    return names[-1] in ("WITH_CLEANUP_START", "WITH_EXCEPT_START") or names == ["DUP_TOP", "DUP_TOP", "CALL_FUNCTION"]
