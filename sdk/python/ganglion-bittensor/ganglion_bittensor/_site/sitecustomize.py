"""Loads the import hook in a Python environment that lacks the wheel, and so its `.pth` file.

The launcher puts this directory on PYTHONPATH.
"""

import os
import sys
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import module_from_spec

_HERE = os.path.dirname(os.path.abspath(__file__))


class _Packages:
    """Lends the launcher's own packages, and none of the others in its environment."""

    @staticmethod
    def find_spec(name: str, path: object, target: object = None) -> "ModuleSpec | None":
        if name not in ("_ganglion_hook", "ganglion_bittensor", "ganglion_sdk"):
            return None
        root = os.path.dirname(os.path.dirname(_HERE))
        # In the source tree, `ganglion_sdk` is one level higher.
        return PathFinder.find_spec(name, [root, os.path.dirname(root)])


def _run_hidden_sitecustomize() -> None:
    # Not this file again, nor the copy of another launcher.
    others = [one for one in sys.path if not one.endswith("ganglion_bittensor/_site")]
    spec = PathFinder.find_spec(__name__, others)
    if spec is not None and spec.loader is not None:
        spec.loader.exec_module(module_from_spec(spec))


sys.meta_path.append(_Packages())
__import__("_ganglion_hook")
_run_hidden_sitecustomize()
