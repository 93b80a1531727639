"""Imports the interpreter's own `ganglion_sdk` or, if it has none, the node's copy."""

import importlib
import importlib.util
import os
import sys

_HERE = os.path.dirname(os.path.abspath(__file__))

sys.path[:] = [entry for entry in sys.path if os.path.abspath(entry) != _HERE]
# An import returns whatever is in `sys.modules` when the module's code ends.
del sys.modules[__name__]
if importlib.util.find_spec(__name__) is None:
    sys.path.append(os.path.join(_HERE, "sdk-files"))
importlib.import_module(__name__)
