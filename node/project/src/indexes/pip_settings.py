"""Prints where this user's pip looks for libraries, as one line of JSON.

pip itself cannot be asked, because a Python need not have it. This follows pip's documented order.
"""

from __future__ import annotations

import configparser
import json
import os
import sys
from collections.abc import Iterator
from pathlib import Path

INDEX_OPTIONS = ("index-url", "extra-index-url", "find-links", "no-index")
# An index may be out of reach without these.
ACCESS_OPTIONS = ("trusted-host", "cert", "client-cert", "proxy")
# On macOS, pip also reads this file, both below the root and below the user's home.
MACOS_FILES = ["Library/Application Support/pip/pip.conf"] if sys.platform == "darwin" else []


def user_files() -> list[str]:
    if os.path.exists(os.getenv("PIP_CONFIG_FILE", "")):
        return []
    config_home = os.getenv("XDG_CONFIG_HOME") or os.path.expanduser("~/.config")
    macos = [os.path.expanduser(f"~/{file}") for file in MACOS_FILES]
    return [os.path.expanduser("~/.pip/pip.conf"), f"{config_home}/pip/pip.conf", *macos]


def all_files() -> list[str]:
    """Lists the files of settings. Each overrides those before it."""
    named = os.getenv("PIP_CONFIG_FILE", "")
    if named == os.devnull:
        return []
    shared = (os.getenv("XDG_CONFIG_DIRS") or "/etc/xdg").split(os.pathsep)
    system = [*(f"{above}/pip/pip.conf" for above in shared), "/etc/pip.conf"]
    system += [f"/{file}" for file in MACOS_FILES]
    return [*system, *user_files(), f"{sys.prefix}/pip.conf", named]


def option_name(key: str) -> str:
    name = key.lower().replace("_", "-").lstrip("-")
    return "index-url" if name == "pypi-url" else name


def entries_of(file: str) -> Iterator[tuple[str, str, str]]:
    """Yields the section, option and value of each setting in a file."""
    try:
        text = Path(file).read_text(encoding="utf-8-sig", errors="replace")
    except OSError:
        return
    parser = configparser.RawConfigParser(strict=False)
    try:
        parser.read_string(text)
    except configparser.Error:
        # A mistake must not send the installation to the public index. pip then reports it.
        if "index" in text:
            yield "global", "index-url", file
        return
    for section in parser.sections():
        for key, value in parser.items(section):
            yield section, option_name(key), value


def main() -> None:
    files = [file for file in all_files() if os.path.isfile(file)]
    found = {}
    for file in files:
        for section, option, value in entries_of(file):
            found[section, option] = {"value": value, "origin": file}
    for variable, value in os.environ.items():
        if variable.startswith("PIP_"):
            found[":env:", option_name(variable[4:])] = {"value": value, "origin": variable}

    options = {}
    for section in ("global", "install", ":env:"):
        for option in INDEX_OPTIONS + ACCESS_OPTIONS:
            setting = found.get((section, option))
            if setting and setting["value"]:
                options[option] = setting

    user_file = next((file for file in reversed(user_files()) if file in files), None)
    print("\n" + json.dumps({"options": options, "files": files, "user_file": user_file}))


main()
