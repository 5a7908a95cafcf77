"""Installs the driver hooks, then imports the `sitecustomize` module that this one shadows.

Every Python interpreter that inherits PYTHONPATH imports this file, so its syntax must be valid in Python 2.
"""

import os
import sys

_folder = os.path.dirname(os.path.abspath(__file__))
# The variable is defined in src/driver-hooks/channel.ts.
_channel = os.environ.get("DISTRIBUTED_LAB_SOURCE_LINES")

if _channel and sys.version_info >= (3, 8):
    try:
        import distributed_lab_hooks

        distributed_lab_hooks.install(_channel)
    except Exception:
        pass

# The variables are defined in src/servers/driver-hooks/guard-channel.ts.
if os.environ.get("DISTRIBUTED_LAB_GUARD"):
    try:
        from distributed_lab_hooks import connections

        connections.install()
    except Exception:
        if os.environ.get("DISTRIBUTED_LAB_PROGRAMS"):
            sys.exit("Distributed Lab needs Python 3.8 or later to keep a program in its sandbox.")

sys.path[:] = [_entry for _entry in sys.path if os.path.abspath(_entry) != _folder]

if __name__ == "sitecustomize":
    _this_module = sys.modules.pop(__name__)
    try:
        __import__(__name__)
    except ImportError as _error:
        if getattr(_error, "name", __name__) != __name__:
            raise
    finally:
        sys.modules.setdefault(__name__, _this_module)
