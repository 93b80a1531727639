"""Puts the executable named by GANGLION_BINARY into the wheel."""

import os
import re
import subprocess
import sys
import sysconfig
from typing import Any

from elftools.elf.elffile import ELFFile
from elftools.elf.gnuversions import GNUVerNeedSection
from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from packaging.tags import platform_tags


def needed_glibc(binary: str) -> tuple[int, int] | None:
    """The newest glibc version whose symbols an ELF executable uses, if it uses any."""
    with open(binary, "rb") as file:
        section = ELFFile(file).get_section_by_name(".gnu.version_r")
        if not isinstance(section, GNUVerNeedSection):
            return None
        names = [need.name for _, needs in section.iter_versions() for need in needs]
    matches = (re.match(r"GLIBC_(\d+)\.(\d+)", name) for name in names)
    return max(((int(match[1]), int(match[2])) for match in matches if match), default=None)


def platform_tag(binary: str) -> str:
    """The oldest platform that runs the executable; without glibc, this machine's platform."""
    if sys.platform == "linux" and (glibc := needed_glibc(binary)):
        architecture = sysconfig.get_platform().removeprefix("linux-")
        return f"manylinux_{glibc[0]}_{glibc[1]}_{architecture}"
    tags = list(platform_tags())
    return next((tag for tag in tags if not tag.startswith("linux_")), tags[0])


class ExecutableHook(BuildHookInterface[Any]):
    """Installs the executable as the script `ganglion` and tags the wheel for its platform."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        binary = os.environ.get("GANGLION_BINARY")
        if not binary:
            raise RuntimeError("GANGLION_BINARY is not set: build with scripts/wheels.sh")
        # Running it shows that it fits this machine's architecture, which the tag names.
        reported = subprocess.check_output([binary, "--version"], text=True).split()[:2]
        if reported != ["ganglion", self.metadata.version]:
            raise RuntimeError(f"{binary} is not ganglion {self.metadata.version}")
        if notices := os.environ.get("GANGLION_NOTICES"):
            build_data["extra_metadata"][notices] = os.path.basename(notices)
        build_data["shared_scripts"][binary] = "ganglion"
        build_data["tag"] = f"py3-none-{platform_tag(binary)}"
        build_data["pure_python"] = False
