"""Adapts `bittensor` when a neuron, or a Python process that it starts, imports it.

The launcher puts this directory on PYTHONPATH. The SDK reads the environment and `sys.argv` while
it is imported, so that must happen when the neuron chooses. Python ignores errors in this file,
and the neuron would then reach a real chain: whatever can fail runs inside that import instead.
"""

import os
import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType


class _Finder:
    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if name != "bittensor" or _SETTINGS is None:
            return None
        finders = (finder for finder in sys.meta_path if not isinstance(finder, _Finder))
        spec = next(filter(None, (one.find_spec(name, path, target) for one in finders)), None)
        if spec is not None and spec.origin is not None:
            spec.loader = _Loader(name, spec.origin)
        return spec


class _Loader(SourceFileLoader):
    def exec_module(self, module: ModuleType) -> None:
        global _SETTINGS
        super().exec_module(module)
        if _SETTINGS is not None:
            from ganglion_bittensor._adapt import adapt

            adapt(_SETTINGS)
            _SETTINGS = None


def _run_hidden_sitecustomize() -> None:
    here = os.path.dirname(os.path.abspath(__file__))
    spec = PathFinder.find_spec(__name__, [one for one in sys.path if os.path.abspath(one) != here])
    if spec is not None and spec.loader is not None:
        from importlib.util import module_from_spec

        spec.loader.exec_module(module_from_spec(spec))


_SETTINGS = os.environ.get("GANGLION_BITTENSOR")
sys.meta_path.insert(0, _Finder())
_run_hidden_sitecustomize()
