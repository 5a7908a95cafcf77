"""Imports an exercise's libraries once, and runs the exercise in a forked process for each run of a search.

Arguments: the exercise, its support file and the marker of control lines.
src/engine/clients/programs/program-launcher.ts defines the protocol.
"""

import ast
import gc
import os
import pkgutil  # noqa: F401  # runpy imports it on first use.
import runpy
import signal
import sys
from binascii import a2b_base64
from contextlib import suppress
from importlib import import_module
from pathlib import Path


def import_libraries(support: Path) -> None:
    """Imports what the support file imports, except the project's own modules, which may connect or start threads."""
    for statement in ast.parse(support.read_bytes()).body:
        names = [alias.name for alias in statement.names] if isinstance(statement, ast.Import) else []
        if isinstance(statement, ast.ImportFrom) and statement.module:
            names = [statement.module]
        for name in names:
            own = support.with_name(name.partition(".")[0])
            if not own.exists() and not own.with_suffix(".py").exists():
                # The program reports the error when it repeats the import.
                with suppress(Exception):
                    import_module(name)


def wait_for_start(marker: str) -> list[bytes]:
    """Returns a run's environment variables. Skips the input that the previous program left unread."""
    with open(0, "rb", buffering=0, closefd=False) as pipe:
        # The program's input follows only after it has started, so no read takes any of it.
        received = b""
        while True:
            _, found, request = received.rpartition(f"{marker} start".encode())
            if found and request.endswith(b"\n"):
                return [a2b_base64(field) for field in request.split()]
            chunk = pipe.read(65536)
            if not chunk:
                sys.exit()
            received += chunk


def fork_for_each_run(marker: str) -> list[bytes]:
    """Returns only in a forked process, with the environment variables of its run."""
    # Garbage collection in a child would otherwise copy every page of the libraries' objects.
    gc.freeze()
    while True:
        variables = wait_for_start(marker)
        pid = os.fork()
        if pid == 0:
            return variables
        code = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
        reason = f"exit code {code}" if code >= 0 else signal.Signals(-code).name
        for output in (1, 2):
            os.write(output, f"{marker} ended {reason}\n".encode())


def main(exercise: str, support: str, marker: str) -> None:
    sys.path[0] = os.path.dirname(exercise)
    sys.argv = [exercise]
    import_libraries(Path(support))
    for variable in fork_for_each_run(marker):
        name, _, value = variable.decode().partition("=")
        os.environ[name] = value
    hooks = sys.modules.get("distributed_lab_hooks")
    if hooks:
        vars(hooks)["channel_folder"] = os.environ["DISTRIBUTED_LAB_SOURCE_LINES"]
    print(marker, "started", os.getpid(), flush=True)
    runpy.run_path(exercise, run_name="__main__")


main(*sys.argv[1:])
