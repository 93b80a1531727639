"""Puts the executable named by GANGLION_BINARY into the wheel."""

import os
import subprocess
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from packaging.tags import platform_tags


class ExecutableHook(BuildHookInterface[Any]):
    """Installs the executable as the script `ganglion` and tags the wheel for this platform."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        binary = os.environ.get("GANGLION_BINARY")
        if not binary:
            raise RuntimeError("GANGLION_BINARY is not set: build with scripts/wheels.sh")
        # Running it shows that it fits this platform, and so the tag.
        reported = subprocess.check_output([binary, "--version"], text=True).split()[:2]
        if reported != ["ganglion", self.metadata.version]:
            raise RuntimeError(f"{binary} is not ganglion {self.metadata.version}")
        tags = list(platform_tags())
        # The first versioned tag names this machine's C library: pip refuses older systems.
        platform = next((tag for tag in tags if not tag.startswith("linux_")), tags[0])
        build_data["shared_scripts"][binary] = "ganglion"
        build_data["tag"] = f"py3-none-{platform}"
        build_data["pure_python"] = False
