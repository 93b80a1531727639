"""Completes the metadata of the three wheels.

Each package has an identical copy, because a source package contains only its own directory.
"""

import os
import re
from pathlib import Path
from typing import Any
from urllib.parse import urljoin

from hatchling.metadata.plugin.interface import MetadataHookInterface

RELATIVE_LINK = re.compile(r"(?<=\]\()[^#):][^):]*(?=\))")


class ReleaseHook(MetadataHookInterface):
    """Pins the wheels to each other, and makes the README's links work on PyPI."""

    def update(self, metadata: dict[str, Any]) -> None:
        def pinned(requirements: list[str]) -> list[str]:
            return [line.format(version=metadata["version"]) for line in requirements]

        if dependencies := self.config.get("dependencies"):
            metadata["dependencies"] = pinned(dependencies)
        if extras := self.config.get("optional-dependencies"):
            metadata["optional-dependencies"] = {name: pinned(extras[name]) for name in extras}

        text = Path(self.root, "README.md").read_text("utf-8")
        if source := os.environ.get("GANGLION_SOURCE_URL"):
            page = f"{source}/{self.config['directory']}/README.md"
            text = RELATIVE_LINK.sub(lambda link: urljoin(page, link[0]), text)
            metadata["urls"] = {
                "Homepage": f"{source}/README.md",
                "Changelog": f"{source}/CHANGELOG.md",
            }
        metadata["readme"] = {"content-type": "text/markdown", "text": text}
