#!/usr/bin/env python3
"""Checks deploy/llm and deploy/systemd for isolation, file limits and unknown settings.

Usage: lint_llm.py [ROOT]    ROOT is a checkout. Prints one line per problem and exits with 1.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped, unused-ignore]

# Client connections, connections to the model server, peers at most, and the node's own files.
FILES_NEEDED = 4096 + 1024 + 4096 + 256
# The container ports that each service may publish.
PUBLIC_PORTS = {"miner": {"7800"}, "gateway": {"7800"}, "proxy": {"80", "443"}}
# Variables that select a node's directories. docs/SETTINGS.md lists all others.
DIRECTORY_VARIABLES = {"GANGLION_HOME", "GANGLION_DATA_DIR"}


def lint_service(name: str, service: dict[str, Any]) -> Iterator[str]:
    required = {"read_only": True, "cap_drop": ["ALL"], "security_opt": ["no-new-privileges:true"]}
    for key, value in required.items():
        if service.get(key) != value:
            yield f"service {name}: {key} must be {value}"
    if "user" not in service:
        yield f"service {name} must set a user"
    if service.get("ulimits", {}).get("nofile", {}).get("soft", 0) < FILES_NEEDED:
        yield f"service {name} must allow {FILES_NEEDED} open files"
    for port in service.get("ports", []):
        if str(port).rpartition(":")[2] not in PUBLIC_PORTS.get(name, set()):
            yield f"service {name} must not publish {port}"


def lint_networks(compose: dict[str, Any]) -> Iterator[str]:
    networks = {
        name: set(service.get("networks", ["default"]))
        for name, service in compose["services"].items()
    }

    def neighbours(name: str) -> set[str]:
        return {other for other in networks if other != name and networks[other] & networks[name]}

    for network in sorted(networks["model"]):
        if not (compose["networks"].get(network) or {}).get("internal"):
            yield f"the model server's network {network} must be internal"
    for name, allowed in (("model", "miner"), ("proxy", "gateway")):
        if neighbours(name) != {allowed}:
            yield f"service {name} must share a network with {allowed} only"


def lint_settings(root: Path, compose: dict[str, Any]) -> Iterator[str]:
    reference = (root / "docs/SETTINGS.md").read_text()
    known = set(re.findall(r"`(GANGLION_\w+)`", reference)) | DIRECTORY_VARIABLES
    known.add("GANGLION_ALLOW_CODE")  # The default of a flag, not a setting.
    used = {
        f"service {name}": list(service.get("environment", {}))
        for name, service in compose["services"].items()
    }
    for path in sorted((root / "deploy/systemd").iterdir()):
        used[path.name] = re.findall(r"(GANGLION_\w+)=", path.read_text())
    for source, variables in used.items():
        for variable in variables:
            if variable.startswith("GANGLION_") and variable not in known:
                yield f"{source} sets {variable}, which is not in docs/SETTINGS.md"


def lint_units(root: Path) -> Iterator[str]:
    for path in sorted((root / "deploy/systemd").glob("*.service")):
        limit = re.search(r"^LimitNOFILE=(\d+)$", path.read_text(), re.MULTILINE)
        if not limit or int(limit[1]) < FILES_NEEDED:
            yield f"{path.name} must allow {FILES_NEEDED} open files"


def main() -> int:
    root = Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).parents[2]
    compose = yaml.safe_load((root / "deploy/llm/compose.yaml").read_text())
    problems = [*lint_networks(compose), *lint_settings(root, compose), *lint_units(root)]
    for name, service in compose["services"].items():
        problems += lint_service(name, service)
    for problem in problems:
        print(f"deploy: {problem}", file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
