"""Links the SDK in the given directory into this environment, unless it has its own."""

import os
import sys
import sysconfig
from pathlib import Path

link = Path(sysconfig.get_path("purelib"), "ganglion_sdk")
# A correct link stays, because another command may be using this environment.
if link.is_symlink() and [os.readlink(link)] != sys.argv[1:]:
    link.unlink()
if sys.argv[1:] and not link.exists():
    link.symlink_to(sys.argv[1])
