"""A confined installer reaches a private index through a relay, and never has its credentials."""

import base64
import json
import os
import re
import shutil
import subprocess
import sys
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pipes import REPOSITORY
from urllib.parse import unquote, urlsplit

import pytest
from uv import find_uv_bin

from projects import Author, Project, wheel, write
from tests.harness.api import HOST, Api, in_thread

RELAY = REPOSITORY / "node/package/src/indexes/relay.py"
PASSWORD = "hunter2-of-the-index"
# The user of each index. An index's name says how an installer gets to its wheel.
USERS = {"direct": "one", "redirecting": "two", "linking": "three"}
WHEEL = "mine-1-py3-none-any.whl"


def basic(user):
    return "Basic " + base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()


class Index(BaseHTTPRequestHandler):
    """Serves private indexes. Under the name `localhost` it is another host, which stores files."""

    def do_GET(self):
        sent, store = self.headers["authorization"], f"http://localhost:{self.server.server_port}"
        index, _, rest = unquote(self.path).lstrip("/").partition("/")
        if self.headers["host"].startswith("localhost"):
            self.server.sent_to_store.append(sent)
            self.reply(200, wheel("mine"))
        elif index not in USERS or sent != basic(USERS[index]):
            self.reply(401, b"", {"www-authenticate": 'Basic realm="index"'})
        elif rest == "mine/":
            base = {"direct": "../a folder", "redirecting": "..", "linking": store}[index]
            self.reply(200, f'<a href="{base}/{WHEEL}?token={PASSWORD}">a</a>'.encode())
        elif not rest.endswith(f"{WHEEL}?token={PASSWORD}"):
            self.reply(404, b"")
        elif index == "redirecting":
            self.reply(302, b"", {"location": f"{store}/{WHEEL}"})
        else:
            self.reply(200, wheel("mine"))

    def do_HEAD(self):
        self.reply(405, b"")

    def reply(self, status, body, headers=()):
        self.send_response(status)
        kind = "text/html" if body.startswith(b"<") else "application/zip"
        for header in dict(headers, **{"content-type": kind, "content-length": len(body)}).items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@pytest.fixture
def server():
    with in_thread(ThreadingHTTPServer((HOST, 0), Index)) as server:
        server.sent_to_store, server.address = [], f"{HOST}:{server.server_port}"
        yield server


def url(server, index):
    return f"http://{USERS[index]}:{PASSWORD}@{server.address}/{index}"


@contextmanager
def relay(*urls, **env):
    """Yields a function that requests a path below the relay's base URL, or one of its links."""
    command = [sys.executable, "-I", "-c", RELAY.read_text()]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, text=True, env=env or {"no_proxy": "*"}, **pipes) as process:
        print(json.dumps({"urls": urls, "options": {}}), file=process.stdin, flush=True)
        base = process.stdout.readline().strip()
        address, prefix = urlsplit(base)[1:3]
        yield lambda path: Api(address).request(prefix + path.removeprefix(base))


def link(ask, number=0):
    status, page = ask(f"{number}/mine/")
    assert status == 200 and PASSWORD not in page
    return re.search(r'href="([^"]+)"', page)[1]


def test_indexes_of_one_host_each_get_their_own_credentials(server):
    with relay(*(url(server, index) for index in USERS)) as ask:
        for number in range(len(USERS)):
            status, text = ask(link(ask, number))
            assert status == 200 and "mine.py" in text


@pytest.mark.parametrize("index", ["redirecting", "linking"])
def test_another_host_gets_no_credentials(server, index):
    with relay(url(server, index)) as ask:
        assert [ask(link(ask))[0] for _ in range(2)] == [200, 200]
    assert server.sent_to_store == [None, None]


def test_only_pages_and_their_files_are_served(server):
    with relay(url(server, "direct")) as ask:
        for path in ["0/../linking/mine/", "0/%2e%2e/", "0/mine/x", "0/mine/?x", "../0/mine/"]:
            assert ask(path)[0] == 404, path
        assert ask("files/0/x")[0] == ask("1/mine/")[0] == 502


def test_a_refusal_is_passed_on_without_the_credentials(server):
    with relay(url(server, "direct").replace("one:", "wrong:")) as ask:
        status, text = ask("0/mine/")
    assert status == 401 and PASSWORD not in text


class RefusingProxy(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_error(407)


@pytest.mark.parametrize("variable", ["http_proxy", "all_proxy"])
@pytest.mark.parametrize(("exempt", "status"), [("a.test, 127.0.0.0/8", 200), ("10.0.0.0/8", 407)])
def test_the_proxy_is_chosen_as_by_curl(server, variable, exempt, status):
    with in_thread(ThreadingHTTPServer((HOST, 0), RefusingProxy)) as proxy:
        env = {variable: f"http://{HOST}:{proxy.server_port}", "no_proxy": exempt}
        with relay(url(server, "direct"), **env) as ask:
            assert ask("0/mine/")[0] == status


# Each way to give an installer credentials, as variables and as files below the test's directory.
WAYS = {
    "PIP_INDEX_URL": {"PIP_INDEX_URL": "{url}"},
    "pip.conf": {"user/.config/pip/pip.conf": "[global]\nindex-url = {url}\n"},
    "UV_DEFAULT_INDEX": {"UV_DEFAULT_INDEX": "{url}"},
    "uv.toml": {"user/.config/uv/uv.toml": 'index-url = "{url}"\n'},
    "UV_INDEX_OWN_PASSWORD": {
        "UV_DEFAULT_INDEX": "own={bare}",
        "UV_INDEX_OWN_USERNAME": USERS["redirecting"],
        "UV_INDEX_OWN_PASSWORD": PASSWORD,
    },
}
# Reports the environment, the installer's environment and command line, and the given files.
BUILD = """
paths = FILES + [f"/proc/{os.getppid()}/{name}" for name in ("environ", "cmdline")]
note("build", found=repr([os.environ, *map(read, paths)]))
"""


@pytest.mark.skipif(
    bool(shutil.which("uv", path=os.defpath)), reason="the system's uv cannot be taken off PATH"
)
@pytest.mark.slow
@pytest.mark.parametrize("way", WAYS)
def test_only_an_unconfined_build_finds_the_credentials(binary, tmp_path, server, way):
    with Author(binary, tmp_path, find_uv_bin()) as author:
        author.require_landlock()
        for name in ["PIP_CONFIG_FILE", "PIP_INDEX_URL", "UV_DEFAULT_INDEX", "UV_NO_CONFIG"]:
            del author.env[name]
        # An installer that tried the public index would be refused here.
        author.env["HTTPS_PROXY"] = f"http://{server.address}"
        files, bare = [], f"http://{server.address}/redirecting"
        for name, template in WAYS[way].items():
            text = template.format(url=url(server, "redirecting"), bare=bare)
            if name.isupper():
                author.env[name] = text
            else:
                files.append(str(write(tmp_path / name, text)))

        for is_confined in (True, False):
            project = Project(author, f"confined-{is_confined}")
            project.declare(confined=is_confined)
            project.library(build_script=f"FILES = {files}{BUILD}")
            project.require("mine", "./lib")
            project.answer("mine.__name__", "import built, mine")
            project.dev()
            assert author.seen("score", "answer") == {"mine"}
            has_found = {PASSWORD in found for found in author.seen("build", "found")}
            assert has_found == {not is_confined}
            if is_confined:
                assert set(server.sent_to_store) == {None}
