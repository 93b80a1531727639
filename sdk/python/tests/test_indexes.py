"""Real uv and pip keep to the package index that the operator has configured.

The public index is never reached: a proxy on loopback records each attempt, and refuses it.
"""

from __future__ import annotations

import hashlib
import os
import shutil
from collections.abc import Iterable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from uv import find_uv_bin

from projects import Author, Project, wheel, write
from tests.harness.api import HOST, in_thread

pytestmark = pytest.mark.skipif(
    bool(shutil.which("uv", path=os.defpath)), reason="the system's uv cannot be taken off PATH"
)

PIP_CONF = "[global]\nindex-url = {url}\n"
UV_TOML = 'index-url = "{url}"\n'
# Each way to give an index to one installer, as variables and as files below the test's directory.
FOR_PIP = {
    "PIP_INDEX_URL": {"PIP_INDEX_URL": "{url}"},
    "PIP_FIND_LINKS": {"PIP_FIND_LINKS": "{url}/mine/", "PIP_NO_INDEX": "1"},
    "user": {"user/.config/pip/pip.conf": PIP_CONF},
    "legacy": {"user/.pip/pip.conf": PIP_CONF},
    "install section": {"user/.config/pip/pip.conf": "[install]\nindex_url = {url}\n"},
    "environment": {"python/pip.conf": PIP_CONF},
    "PIP_CONFIG_FILE": {"PIP_CONFIG_FILE": "{root}/named.conf", "named.conf": PIP_CONF},
    "XDG_CONFIG_HOME": {"XDG_CONFIG_HOME": "{root}/xdg", "xdg/pip/pip.conf": PIP_CONF},
    "system": {"XDG_CONFIG_DIRS": "{root}/xdg", "xdg/pip/pip.conf": PIP_CONF},
}
FOR_UV = {
    "UV_DEFAULT_INDEX": {"UV_DEFAULT_INDEX": "{url}"},
    "UV_INDEX_URL": {"UV_INDEX_URL": "{url}"},
    "UV_INDEX": {"UV_INDEX": "own={url}"},
    "UV_EXTRA_INDEX_URL": {"UV_EXTRA_INDEX_URL": "{url}"},
    "user": {"user/.config/uv/uv.toml": UV_TOML},
    "pip table": {"user/.config/uv/uv.toml": f"[pip]\n{UV_TOML}"},
    "index table": {"user/.config/uv/uv.toml": '[[index]]\nurl = "{url}"\ndefault = true\n'},
    "UV_CONFIG_FILE": {"UV_CONFIG_FILE": "{root}/named.toml", "named.toml": UV_TOML},
    "XDG_CONFIG_HOME": {"XDG_CONFIG_HOME": "{root}/xdg", "xdg/uv/uv.toml": UV_TOML},
    "system": {"XDG_CONFIG_DIRS": "{root}/xdg", "xdg/uv/uv.toml": UV_TOML},
    "above": {"pyproject.toml": f"[tool.uv]\n{UV_TOML}"},
}
FOR_BOTH = {"PIP_INDEX_URL": "{url}", "UV_DEFAULT_INDEX": "{url}"}
# The version of the library `mine` in each index.
VERSIONS = {"private": 1, "other": 1, "newer": 2}


class Indexes(BaseHTTPRequestHandler):
    """Serves `/INDEX/mine/`, whose library knows its index. It is also the proxy."""

    def do_CONNECT(self) -> None:
        self.server.machine.asked.add("public")
        self.send_error(403)

    def do_GET(self) -> None:
        index, name, file = [*self.path.strip("/").split("/"), "", ""][:3]
        self.server.machine.asked.add(self.headers["user-agent"].split("/")[0])
        if index not in VERSIONS or name != "mine":
            self.send_error(404)
            return
        version = VERSIONS[index]
        if file:
            kind, body = "application/zip", wheel("mine", f"INDEX = '{index}'", version)
        else:
            kind, body = "text/html", f'<a href="mine-{version}-py3-none-any.whl">a</a>'.encode()
        self.send_response(200)
        self.send_header("content-type", kind)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)

    def do_HEAD(self) -> None:
        self.do_GET()

    def log_message(self, *_: object) -> None:
        pass


class Machine(Author):
    """Has both installers and no settings for them. Its miner names the index of `mine`."""

    def __init__(self, binary: str, root: Path) -> None:
        super().__init__(binary, root, find_uv_bin())
        # The installers that came to an index, and "public" if one tried the public index.
        self.asked: set[str] = set()
        server = self.enter_context(in_thread(ThreadingHTTPServer((HOST, 0), Indexes)))
        server.machine = self
        self.url = f"http://{HOST}:{server.server_port}"

        for name in ["PIP_CONFIG_FILE", "PIP_INDEX_URL", "UV_DEFAULT_INDEX", "UV_NO_CONFIG"]:
            del self.env[name]
        self.env |= {"HTTPS_PROXY": self.url, "PIP_RETRIES": "0", "UV_HTTP_RETRIES": "0"}
        self.project = Project(self)
        self.project.answer("mine.INDEX", "import mine")
        self.project.require("mine")

    def configure(self, settings: dict[str, str], index: str = "private") -> None:
        for name, template in settings.items():
            text = template.format(url=f"{self.url}/{index}", root=self.root)
            if name.isupper():
                self.env[name] = text
            else:
                write(self.root / name, text)

    def replace_uv(self, script: str | None) -> None:
        uv = self.root / "python/bin/uv"
        uv.unlink()
        if script:
            write(uv, f"#!/bin/sh\n{script}\n").chmod(0o755)

    def installed(self) -> str:
        """Plays, and returns the index from which the library came."""
        self.project.dev()
        (index,) = self.seen("score", "answer")
        return index

    def failure(self) -> str:
        return " ".join(self.refusal("dev", self.project.dir, "--once").split())

    def warnings(self) -> str:
        return "\n".join(self.cli.json("package", "check", self.project.dir)["warnings"])


@pytest.fixture
def machine(binary: str, tmp_path: Path) -> Iterator[Machine]:
    with Machine(binary, tmp_path) as machine:
        yield machine


def slow_except(quick: str, cases: Iterable[str]) -> list[object]:
    return [pytest.param(case, marks=() if case == quick else pytest.mark.slow) for case in cases]


@pytest.mark.parametrize("way", slow_except("user", FOR_PIP))
def test_only_pip_installs_if_only_it_has_an_index(machine: Machine, way: str) -> None:
    machine.configure(FOR_PIP[way])
    assert (machine.installed(), machine.asked) == ("private", {"pip"})


@pytest.mark.parametrize("way", slow_except("user", FOR_UV))
def test_only_uv_installs_if_only_it_has_an_index(machine: Machine, way: str) -> None:
    machine.configure(FOR_UV[way])
    assert (machine.installed(), machine.asked) == ("private", {"uv"})
    machine.project.require("mine==2")
    assert "with uv, which alone has the index" in machine.failure()
    assert machine.asked == {"uv"}


def test_uv_does_not_take_over_if_pips_index_lacks_a_library(machine: Machine) -> None:
    machine.configure(FOR_PIP["user"], "empty")
    assert "with pip, which alone has the index" in machine.failure()
    assert machine.asked == {"pip"}


def test_pip_does_not_take_over_with_another_index(machine: Machine) -> None:
    machine.configure(FOR_PIP["user"], "other")
    machine.configure(FOR_UV["UV_INDEX"])
    assert machine.installed() == "private"
    machine.configure(FOR_UV["UV_DEFAULT_INDEX"] | FOR_UV["UV_INDEX"], "empty")
    assert "cannot install" in machine.failure()
    assert machine.asked == {"uv"}


@pytest.mark.parametrize("owner", slow_except("pip", ["pip", "pip, extra", "uv", "both"]))
def test_requirements_that_name_the_public_index_keep_the_operators(
    machine: Machine, owner: str
) -> None:
    extra = {"PIP_INDEX_URL": "{url}-lacking", "PIP_EXTRA_INDEX_URL": "{url}"}
    ways = {"pip": FOR_PIP["user"], "pip, extra": extra, "uv": FOR_UV["user"], "both": FOR_BOTH}
    machine.configure(ways[owner])
    machine.project.require("-i https://pypi.org/simple", "mine")
    assert machine.installed() == "private"
    machine.project.require("-i https://pypi.org/simple", "mine==2")
    assert "cannot install" in machine.failure()
    assert "public" not in machine.asked


def test_a_wheel_directory_serves_requirements_that_name_the_public_index(machine: Machine) -> None:
    machine.replace_uv(None)
    machine.configure(FOR_PIP["PIP_FIND_LINKS"])
    machine.project.require("-i https://pypi.org/simple", "mine")
    assert machine.installed() == "private"


@pytest.mark.parametrize("way", slow_except("user", FOR_UV))
def test_pip_does_not_stand_in_for_a_missing_uv_with_an_index(machine: Machine, way: str) -> None:
    machine.configure(FOR_UV[way])
    machine.replace_uv(None)
    assert "uv is not in PATH" in machine.failure()
    assert not machine.asked


@pytest.mark.parametrize("place", slow_except("settings", ["settings", "requirements"]))
def test_pip_takes_over_from_a_broken_uv_with_the_same_index(machine: Machine, place: str) -> None:
    machine.replace_uv("exit 1")
    if place == "settings":
        machine.configure(FOR_UV["user"] | FOR_PIP["user"])
    else:
        machine.project.require(f"--index-url {machine.url}/private", "mine")
    assert (machine.installed(), machine.asked) == ("private", {"pip"})


@pytest.mark.parametrize("way", slow_except("user", FOR_PIP))
def test_uv_does_not_stand_in_for_a_silent_pip_with_an_index(machine: Machine, way: str) -> None:
    (libraries,) = machine.root.glob("python/lib/*/site-packages")
    write(libraries / "pip.py", "raise ImportError")
    machine.configure(FOR_PIP[way])
    assert (machine.installed(), machine.asked) == ("private", {"pip"})


@pytest.mark.slow
@pytest.mark.parametrize("file", ["pip/pip.conf", "uv/uv.toml"])
def test_a_mistake_in_the_settings_does_not_lead_to_the_public_index(
    machine: Machine, file: str
) -> None:
    machine.configure({f"user/.config/{file}": "index-url = {url}\n"})
    assert "cannot install" in machine.failure()
    assert not machine.asked


@pytest.mark.slow
def test_asking_uv_leaves_its_output_file_alone(machine: Machine) -> None:
    pins = write(machine.root / "pins.txt", "kept")
    machine.configure({"user/.config/uv/uv.toml": f'[pip]\n{UV_TOML}output-file = "{pins}"\n'})
    assert (machine.installed(), pins.read_text()) == ("private", "kept")


@pytest.mark.parametrize("encoding", slow_except("utf-16", ["utf-16", "utf-8-sig"]))
@pytest.mark.parametrize("installer", slow_except("pip", ["pip", "uv"]))
def test_files_with_a_mark_and_carriage_returns_are_installed_with_their_hashes(
    machine: Machine, installer: str, encoding: str
) -> None:
    if installer == "pip":
        machine.replace_uv(None)
    machine.project.library()
    digest = hashlib.sha256(wheel("mine", "INDEX = 'private'")).hexdigest()
    machine.project.require()
    texts = {
        "requirements.txt": "# Libraries\r-r pins.txt\r./lib\r",
        "pins.txt": f"-i {machine.url}/private\r# Pins\rmine==1 \\\r  --hash=sha256:{digest}\r",
    }
    for name, text in texts.items():
        (machine.project.dir / name).write_bytes(text.encode(encoding))
    assert (machine.installed(), machine.asked) == ("private", {installer})


def test_both_try_the_public_index_if_none_is_configured(machine: Machine) -> None:
    assert "without uv, cannot install" in machine.failure()
    assert machine.asked == {"public"}


def test_a_packages_settings_for_uv_do_not_override_the_operators(machine: Machine) -> None:
    machine.project.write("uv.toml", UV_TOML.format(url=f"{machine.url}/other"))
    machine.project.declare(include=["*.py", "uv.toml"])
    assert machine.installed() == "other"
    machine.configure(FOR_UV["user"])
    assert machine.installed() == "private"


@pytest.mark.parametrize("installer", slow_except("uv", ["pip", "uv"]))
def test_a_changed_index_in_an_included_file_reuses_no_wheel(
    machine: Machine, installer: str
) -> None:
    if installer == "pip":
        machine.replace_uv(None)
    machine.project.require("-r deps/outer.txt", "mine")
    machine.project.write("deps/outer.txt", "--requirement=index.txt\n")
    for index in ["private", "other"]:
        machine.project.write("deps/index.txt", f"-i {machine.url}/{index}\n")
        assert (machine.installed(), machine.asked) == (index, {installer})


@pytest.mark.parametrize(
    "settings",
    [pytest.param(FOR_PIP["user"], marks=pytest.mark.slow), FOR_UV["user"]],
    ids=["pip", "uv"],
)
def test_a_changed_setting_reuses_no_wheel(machine: Machine, settings: dict[str, str]) -> None:
    for index in ["private", "other"]:
        machine.configure(settings, index)
        assert machine.installed() == index


@pytest.mark.parametrize(
    "settings",
    [FOR_BOTH, pytest.param(FOR_PIP["user"], marks=pytest.mark.slow)],
    ids=["both", "pip"],
)
def test_check_warns_of_different_versions(machine: Machine, settings: dict[str, str]) -> None:
    machine.configure(settings, "newer")
    extra = f"--extra-index-url {machine.url}/private"
    machine.project.require(extra, "mine")
    assert "mine 1 with uv, but 2 with pip" in machine.warnings()
    machine.project.require(extra, "mine==1")
    assert (machine.warnings(), machine.asked) == ("", {"pip", "uv"})


def test_check_says_that_it_did_not_try_pip_without_uvs_index(machine: Machine) -> None:
    machine.configure(FOR_UV["UV_DEFAULT_INDEX"])
    assert "pip was not tried" in machine.warnings()
    assert machine.asked == {"uv"}
