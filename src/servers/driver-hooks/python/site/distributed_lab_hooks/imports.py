"""Calls a function after a module has been imported."""

from __future__ import annotations

import sys
from _thread import get_ident

TYPE_CHECKING = False
if TYPE_CHECKING:
    from importlib.machinery import ModuleSpec
    from types import ModuleType
    from typing import Any, Callable, Sequence


class ImportWatcher:
    """An entry for `sys.meta_path`. The other finders still locate and load every module."""

    def __init__(self, names: frozenset[str], on_import: Callable[[str, object], None]) -> None:
        self._names = names
        self._on_import = on_import
        # Other import hooks also delegate to every finder, including this one.
        self._searches: set[tuple[int, str]] = set()

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        search = (get_ident(), name)
        if name not in self._names or search in self._searches:
            return None
        self._searches.add(search)
        try:
            for finder in list(sys.meta_path):
                spec = finder.find_spec(name, path, target)
                if spec is not None:
                    self._watch(name, spec.loader)
                    return spec
        except Exception:
            # Python continues with the next finder, as it would without the hooks.
            pass
        finally:
            self._searches.discard(search)
        return None

    def _watch(self, name: str, loader: Any) -> None:
        # A file loader belongs to one module. Other loaders may be shared, so they must not be modified.
        if loader.name != name:
            return
        execute = loader.exec_module

        def exec_module(module: ModuleType) -> None:
            vars(loader).pop("exec_module", None)
            execute(module)
            self._on_import(name, module)

        loader.exec_module = exec_module
