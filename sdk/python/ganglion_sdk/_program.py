"""Imports a submitted Python program so that it behaves as it does on its author's machine."""

import importlib.util
import os
import sys
import tempfile
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import ModuleType

from .errors import CallError

MAIN_FILES = ("main.py", "__main__.py", "model.py", "submission.py")
# The module's name if the file's own name cannot be imported, or belongs to another module.
ALIAS = "ganglion_submission"
ALIAS_SOURCE = """\
__file__ = {!a}
exec(compile(__loader__.get_data(__file__), __file__, "exec"))
"""


def import_submission(path: Path) -> ModuleType:
    """Imports a submitted file, or the main file of a submitted directory, for a `@runner`.

    The main file is `main.py`, `__main__.py`, `model.py`, `submission.py`, or the only Python file.
    The program can import its other files, open them by relative paths, and use `pickle` and
    `multiprocessing`. This changes `sys.path`, `sys.argv` and the working directory.
    """
    path = path.absolute()
    file = _main_file(path) if path.is_dir() else path
    # The submission is read-only, and programs expect a writable working directory.
    work = Path(tempfile.mkdtemp(prefix="work-"))
    for entry in path.iterdir() if path.is_dir() else [path]:
        (work / entry.name).symlink_to(entry)
    os.chdir(work)
    sys.path.insert(0, str(file.parent))
    sys.argv[:] = [str(file)]
    name = _importable_name(file)
    loader = SourceFileLoader(name, str(file))
    spec = importlib.util.spec_from_file_location(name, file, loader=loader)
    if spec is None:
        raise CallError(f"cannot import {file.name}")
    # An ordinary import holds a lock, on which a process pool at the module's top level would hang.
    module = sys.modules[name] = importlib.util.module_from_spec(spec)
    loader.exec_module(module)
    return module


def _main_file(directory: Path) -> Path:
    named = [directory / name for name in MAIN_FILES if (directory / name).is_file()]
    files = named[:1] or list(directory.glob("*.py"))
    if len(files) != 1:
        raise CallError(f"the submitted directory needs one of {', '.join(MAIN_FILES)}")
    return files[0]


def _importable_name(file: Path) -> str:
    """Returns a name by which a new interpreter with this `sys.path` finds the file."""
    if file.stem.isidentifier() and file.stem not in sys.modules:
        found = importlib.util.find_spec(file.stem)
        if found and found.origin == str(file):
            return file.stem
    directory = tempfile.mkdtemp(prefix="alias-")
    Path(directory, f"{ALIAS}.py").write_text(ALIAS_SOURCE.format(str(file)))
    sys.path.append(directory)
    return ALIAS
