"""Finds the executable of the newest release, which some tests run together with this build."""

import filecmp
import os
from pathlib import Path

from .checks import require
from .processes import find_binary


def find_release(binary: Path) -> Path:
    """Returns the executable in GANGLION_RELEASE, which must differ from `binary`.

    The contents are compared, because both have one version number until the next release.
    """
    require(os.environ.get("GANGLION_RELEASE"), "set GANGLION_RELEASE to the newest release")
    release = find_binary(os.environ["GANGLION_RELEASE"])
    require(not filecmp.cmp(release, binary), f"{release} is the build under test")
    return release
