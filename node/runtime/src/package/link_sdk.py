"""Links the SDK in the given directory into this environment, unless it has its own."""

import sys
import sysconfig
from pathlib import Path

link = Path(sysconfig.get_path("purelib"), "ganglion_sdk")
if link.is_symlink():
    link.unlink()
if sys.argv[1:] and not link.exists():
    link.symlink_to(sys.argv[1])
