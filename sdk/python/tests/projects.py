"""An author's machine, and small projects whose programs report what they can do on it."""

import functools
import inspect
import io
import json
import os
import re
import shutil
import sys
import zipfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from tests.harness.api import HOST, free_port, in_thread
from tests.harness.checks import WATCHDOG_SECONDS, CheckError, RequestError, wait_for
from tests.harness.node import LocalNode
from tests.harness.processes import Cli, attempt, log_tails, run
from tests.harness.testnet import Testnet, toml

UV = shutil.which("uv")
# What a play says if the machine was too busy for the limits of short epochs.
TOO_SLOW = re.compile(r"error\[worker-slow\]|error\[.*exceeded the time limit")

# Begins every program. Confined ones have the network, but entries do not.
PROBE = """
import json, os, socket, sys
def note(who, **facts):
    body = json.dumps(dict(facts, who=who)).encode()
    with socket.create_connection(SERVER) as link:
        link.sendall(b"POST / HTTP/1.0\\r\\ncontent-length: %d\\r\\n\\r\\n%b" % (len(body), body))
        link.recv(1024)
def read(path):
    try:
        with open(path) as file:
            return file.read()
    except OSError:
        return None
def can_write(path):
    try:
        return open(path, "a").close() is None
    except OSError:
        return False
"""
VALIDATOR = """
@g.make_task
def make_task(rng): return rng.getrandbits(48), 0
@g.score
def score(answer, secret):
    note("score", answer=answer)
    return 0.5
"""
BACKEND = """
import zipfile
def build_wheel(directory, *_, **__):
    with zipfile.ZipFile(f"{directory}/lib-1-py3-none-any.whl", "w") as wheel:
        wheel.writestr("built.py", read("built.py"))
        wheel.writestr("lib-1.dist-info/METADATA", "Metadata-Version: 2.1\\nName: lib\\nVersion: 1")
        wheel.writestr("lib-1.dist-info/WHEEL", "Wheel-Version: 1.0\\nRoot-Is-Purelib: true")
        names = [*wheel.namelist(), "lib-1.dist-info/RECORD"]
        wheel.writestr(names[-1], "".join(f"{name},,\\n" for name in names))
    return "lib-1-py3-none-any.whl"
"""
PYPROJECT = '[build-system]\nrequires = []\nbuild-backend = "backend"\nbackend-path = ["."]\n'


def metadata(name, version=1):
    return f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n".encode()


def wheel(name, source="", version=1):
    info, data = f"{name}-{version}.dist-info", io.BytesIO()
    files = {
        f"{name}.py": source,
        f"{info}/METADATA": metadata(name, version),
        f"{info}/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    }
    files[f"{info}/RECORD"] = "".join(f"{path},,\n" for path in [*files, f"{info}/RECORD"])
    with zipfile.ZipFile(data, "w") as archive:
        for path, content in files.items():
            archive.writestr(zipfile.ZipInfo(path), content)
    return data.getvalue()


class Handler(BaseHTTPRequestHandler):
    """An index that has an empty library of any name. It also takes the programs' notes."""

    def do_GET(self):
        author, name = self.server.author, self.path.strip("/").split("-")[0]
        if self.path.endswith(".metadata"):
            self.reply(metadata(name))
        elif self.path.endswith(".whl"):
            author.downloads.setdefault(name, []).append(self.headers["user-agent"].split("/")[0])
            author.during_download.pop(name, lambda: None)()
            self.reply(wheel(name))
        else:
            file = f"{name}-1-py3-none-any.whl"
            link = f'<a href="/{file}" data-core-metadata="true">{file}</a>'
            self.reply(link.encode(), "text/html")

    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        self.server.author.notes.append(json.loads(body))
        self.reply(b"")

    def reply(self, body, kind="application/octet-stream"):
        self.send_response(200)
        self.send_header("content-type", kind)
        self.send_header("content-length", str(len(body)))
        # PyPI allows caching, but a plain mirror does not. With pip, the wheels are kept anyway.
        if self.headers.get("user-agent", "").startswith("uv"):
            self.send_header("cache-control", "max-age=365000000, immutable, public")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def write(path, text):
    """Replaces a file in one step, because `dev` may be watching."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.with_name(".new").write_text(text)
    return path.with_name(".new").replace(path)


def contents(directory):
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}


def miner(name, *command, **fields):
    fields |= {"command": command} if command else {}
    return "[[node]]", {"name": name, "role": "miner", **fields}


class Author(ExitStack):
    """A user whose Python has no libraries. Leaving the context stops all that was started."""

    confinement = None

    def __init__(self, binary, root, uv=UV):
        super().__init__()
        self.binary, self.root, self.home = Path(binary), root, root / "home"
        self.notes, self.downloads, self.during_download, self.processes = [], {}, {}, []
        self.server = self.enter_context(in_thread(ThreadingHTTPServer((HOST, 0), Handler)))
        self.server.author = self

        run(sys.executable, "-m", "venv", "--without-pip", root / "python")
        if uv:
            (root / "python/bin/uv").symlink_to(uv)
        (root / "user").mkdir()
        index = f"http://{HOST}:{self.server.server_port}/"
        self.env = {
            "PATH": f"{root}/python/bin:{os.defpath}",
            "HOME": str(root / "user"),
            "GANGLION_HOME": str(self.home),
            "PIP_CONFIG_FILE": os.devnull,
            "PIP_INDEX_URL": index,
            "PIP_TRUSTED_HOST": HOST,
            "UV_DEFAULT_INDEX": index,
            "PIP_TIMEOUT": str(int(WATCHDOG_SECONDS)),
            "UV_HTTP_TIMEOUT": str(int(WATCHDOG_SECONDS)),
            "UV_NO_CONFIG": "1",
        }
        self.cli = Cli(binary, env=self.env, cwd=root)

    def noted(self, who, **facts):
        return [it for it in self.notes if (facts | {"who": who}).items() <= it.items()]

    def seen(self, who, fact):
        """Returns the distinct values that a program has reported for a fact."""
        return {it[fact] for it in self.noted(who)}

    def wait(self, goal, probe):
        try:
            return wait_for(goal, probe, retry=(RequestError,), alive=self.processes)
        except CheckError as error:
            raise CheckError(f"{error}\n{log_tails(self.root)}") from None

    def wait_for_note(self, who, **facts):
        return self.wait(f"a note of {who} with {facts}", lambda: self.noted(who, **facts))[0]

    def wait_for_answer(self, answer):
        self.wait_for_note("score", answer=answer)

    @contextmanager
    def watching(self, process):
        """Makes waits fail if the process exits, and stops it afterwards."""
        self.processes.append(process)
        try:
            with process:
                yield process
        finally:
            self.processes.remove(process)

    def play(self, *words):
        """Runs a command that plays within short epochs. Load can spoil any such play."""

        def in_time():
            done = self.cli.attempt(*words)
            return None if done.returncode and TOO_SLOW.search(done.stderr) else done

        done = self.wait(f"a timely play of {words[0]}", in_time)
        assert done.returncode == 0, done.stderr + done.stdout
        return done.stderr + done.stdout

    def refusal(self, *words):
        done = self.cli.attempt(*words)
        assert done.returncode, done.stderr + done.stdout
        return done.stderr + done.stdout

    def require_landlock(self):
        if Author.confinement is None:
            checked = self.cli.json("package", "check", Project(self, "landlock").dir)
            Author.confinement = checked["confinement"]
            self.notes.clear()
        if Author.confinement == "unconfined":
            pytest.skip("this kernel has no Landlock")


def overlapping(test):
    """Marks a test that mostly waits for epochs. Its arguments are `author` and its parameters."""

    @functools.wraps(test)
    def verdict(request, background, **_):
        background[request.node].result()

    names = ["request", "background", *list(inspect.signature(test).parameters)[1:]]
    kind = inspect.Parameter.KEYWORD_ONLY
    verdict.__signature__ = inspect.Signature([inspect.Parameter(name, kind) for name in names])
    verdict.overlapping = test
    return verdict


def run_overlapping(request, binary, tmp_path_factory):
    """Starts a module's selected `overlapping` tests, a few at a time, and yields their futures."""

    def call(item, root):
        parameters = item.callspec.params if hasattr(item, "callspec") else {}
        with Author(binary, root) as author:
            item.function.overlapping(author, **parameters)

    pool = ThreadPoolExecutor(3)
    yield {
        item: pool.submit(call, item, tmp_path_factory.mktemp(item.originalname[:30]))
        for item in request.session.items
        if item.module is request.module and hasattr(item.function, "overlapping")
    }
    pool.shutdown(cancel_futures=True)


def require_bubblewrap():
    bwrap = shutil.which("bwrap", path=os.defpath)
    words = ["--unshare-all", "--ro-bind", "/", "/", "--proc", "/proc", "true"]
    if not bwrap or attempt(bwrap, *words).returncode:
        pytest.skip("bubblewrap is missing, or does not work here")


class Project:
    """A confined project with one validator and one miner, whose answers the scorer notes."""

    def __init__(self, author, name="project", is_competition=False):
        self.author, self.dir, self.is_competition = author, author.root / name, is_competition
        self.package, self.validators = {}, 1
        self.top = {"rules": 4, "package": ".", "install": True}
        self.worker("validator.py", VALIDATOR)
        self.declare(description="A test.", validator="python3 validator.py", confined=True)
        self.write("README.md", "A test.\n")
        if is_competition:
            self.runner()
            self.program("entry.py", "def answer(task): return 'entry'")
            self.declare(runner="python3 runner.py")
            self.top["runner"] = ["python3", "runner.py"]
            self.tables = [miner("miner", submission="entry.py")]
        else:
            self.answer("'miner'")
            self.declare(miner="python3 miner.py")
            self.tables = [miner("miner", "python3", "miner.py")]
        self.schedule()

    def write(self, name, text):
        return write(self.dir / name, text)

    def declare(self, **fields):
        self.package |= fields
        self.write("ganglion.toml", toml([("", self.package)]))

    def program(self, name, source):
        self.write(name, f"SERVER = {self.author.server.server_address}{PROBE}{source}\n")

    def worker(self, name, source):
        self.program(name, f"import ganglion_sdk as g\n{source}\ng.serve()")

    def answer(self, expression, before="", name="miner.py"):
        self.worker(name, f"{before}\n@g.miner\ndef answer(task): return {expression}")

    def runner(self, before=""):
        load = "@g.runner\ndef load(path): return g.import_submission(path).answer"
        self.worker("runner.py", f"{before}\n{load}")

    def require(self, *lines):
        self.write("requirements.txt", "\n".join(lines))
        self.declare(requirements="requirements.txt")

    def library(self, version=1, build_script=""):
        """Writes the sources of the requirement `./lib`, whose module is `built`."""
        self.write("lib/pyproject.toml", PYPROJECT)
        self.write("lib/built.py", f"VERSION = {version}\n")
        self.program("lib/backend.py", build_script + BACKEND)

    def schedule(self, is_short=False):
        """Writes the testnet file, with short epochs for nodes or ample time for plays."""
        times = {"answer_time": "1500ms", "scoring_time": "500ms"}
        times = times if is_short else dict.fromkeys(times, "10m")
        tables = [("[testnet]", times)]
        if self.is_competition:
            limits = {"max_bytes": "1MiB", "trials": 1, "fetch_epochs": 1, "work": 1}
            limits["time_limit"] = times.pop("answer_time")
            tables += [("[competition]", limits), ("[payout]", {"leader": True})]
        elif is_short and self.validators == 1:
            tables = [("[testnet]", {"epoch_length": "3s"})]
        validator = {"name": "validator", "role": "validator"}
        validator |= {"count": self.validators} if self.validators > 1 else {}
        tables += [
            ("[manifest.task]", {"type": "test", "batch_size": 4}),
            ("[[node]]", {**validator, "command": ["python3", "validator.py"]}),
        ]
        return self.write("testnet.toml", toml([("", self.top), *tables, *self.tables]))

    def dev(self, *flags):
        """Plays once, and returns the warnings. Earlier notes are forgotten."""
        self.schedule()
        self.author.notes.clear()
        tracks = self.author.cli.json("dev", self.dir, "--once", *flags)["tracks"]
        return "\n".join(warning for track in tracks for warning in track["warnings"])

    @contextmanager
    def testnet(self, *flags):
        """Runs a testnet in its usual place, within the project."""
        author = self.author
        author.notes.clear()
        net = Testnet(author.binary, author.root, f"{self.dir.name}/testnet", env=author.env)
        with net.running(self.schedule(is_short=True), 2, *map(str, flags)):
            # These came from the check of the programs, and not from nodes.
            author.notes.clear()
            with author.watching(net.processes[0]):
                yield net

    def launch_words(self):
        port = free_port()
        words = ["launch", "--project", self.dir, "--yes", "--no-password", "--allow-code=all"]
        words += [f"--address={HOST}:{port}", f"--listen=/ip4/{HOST}/tcp/{port}"]
        return [*words, f"--api={HOST}:{free_port()}", "--no-run"]

    @contextmanager
    def launched(self, *flags):
        """Launches with the author as the only founder, and runs that node."""
        author = self.author
        self.schedule(is_short=True)
        quick = "submission_work = 1\nfetch_epochs = 1\n" if self.is_competition else ""
        self.write("launch.toml", f'notice = "2h"\n{quick}')
        author.play(*self.launch_words(), *flags)
        author.notes.clear()
        directory, log = author.home / "nodes/default", author.root / "node.log"
        node = LocalNode(author.binary, directory, log, env=author.env)
        with author.watching(node.run()):
            author.wait("the node's scorer", lambda: node.status().get("worker") == "ready")
            yield node

    def propose(self, node):
        """Returns the revision's number, once the node has installed it and played its trial."""
        self.author.wait("the first epoch", lambda: node.status().get("epoch"))
        self.author.play("propose", self.dir, "--yes")
        outcome = re.compile(r"(passed|failed) a test round.*")
        found = self.author.wait("the test round", lambda: outcome.search(node.log.read_text()))
        assert found[1] == "passed", found[0]
        (revision,) = node.get("/v1/revisions")["revisions"]
        return str(revision["id"])
