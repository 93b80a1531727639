"""Runs a submitted program, which is a directory with a file `main.py`."""

import runpy
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ganglion_sdk import runner, serve


@runner
def load(path: Path) -> Callable[[int], Any]:
    solve: Callable[[int], Any] = runpy.run_path(str(path / "main.py"))["solve"]
    return solve


serve()
