"""Links this interpreter's SDK into the environment of the interpreter given as the argument."""

import sys

# The working directory is not part of the installation.
sys.path[:] = [entry for entry in sys.path if entry]

import importlib.util  # noqa: E402
import subprocess  # noqa: E402
from pathlib import Path  # noqa: E402

ask = [sys.argv[1], "-I", "-c", "import sysconfig; print(sysconfig.get_path('purelib'))"]
link = Path(subprocess.check_output(ask, text=True).strip(), "ganglion_sdk")
if link.is_symlink():
    link.unlink()
sdk = importlib.util.find_spec("ganglion_sdk")
if sdk and sdk.origin and not link.exists():
    link.symlink_to(Path(sdk.origin).resolve().parent)
