"""Packages in a clean installation: the executable's SDK, `package check` and confinement."""

import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import zipfile

import pytest

from projects import require_bubblewrap

# Fails the program if it can open the test's hotkey.
GUARD = """
import os
try:
    open(os.environ["TEST_HOTKEY"]).close()
except PermissionError:
    pass
else:
    raise SystemExit("opened the hotkey")
"""
BACKEND = """
import zipfile
def build_wheel(directory, *_, **__):
    with zipfile.ZipFile(f"{directory}/lib-1-py3-none-any.whl", "w") as wheel:
        wheel.writestr("built.py", "")
        wheel.writestr("lib-1.dist-info/METADATA", "Metadata-Version: 2.1\\nName: lib\\nVersion: 1")
        wheel.writestr("lib-1.dist-info/WHEEL", "Wheel-Version: 1.0\\nRoot-Is-Purelib: true")
        wheel.writestr("lib-1.dist-info/RECORD", "")
    return "lib-1-py3-none-any.whl"
"""
# A library that makes the kernel appear to have Landlock ABI 1.
OLD_LANDLOCK = """
#define _GNU_SOURCE
#include <dlfcn.h>
long syscall(long number, long a, long b, long c, long d, long e, long f) {
    if (number == 444 && a == 0) return 1;
    return ((long (*)(long, ...))dlsym(RTLD_NEXT, "syscall"))(number, a, b, c, d, e, f);
}
"""


@pytest.fixture
def run(binary, tmp_path):
    """Runs the executable where `python3` has no libraries, and not the SDK."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", tmp_path / "e"], check=True)
    env = {
        "PATH": f"{tmp_path}/e/bin:{os.defpath}",
        "VIRTUAL_ENV": f"{tmp_path}/e",
        "GANGLION_HOME": f"{tmp_path}/home",
        "TEST_HOTKEY": str(tmp_path / "home" / "keys/hotkeys/default.json"),
        "GANGLION_PACKAGE_ENV": "TEST_HOTKEY",
        "PIP_NO_INDEX": "1",
    }

    def run(*words, fails=False, unset=(), before=(), with_notes=False):
        kept = {name: value for name, value in env.items() if name not in unset}
        done = subprocess.run(
            [*before, binary, *words],
            cwd=tmp_path,
            env=kept,
            text=True,
            capture_output=True,
            check=False,
        )
        assert fails is None or bool(done.returncode) == fails, done.stdout + done.stderr
        return done.stderr if fails or with_notes else done.stdout

    run("keys", "new", "--name", "default", "--no-password")
    run("create", "p")
    return run


def append(path, text):
    path.write_text(path.read_text() + text)


def prepend(path, text):
    path.write_text(text + path.read_text())


def site_packages(tmp_path):
    return next(tmp_path.glob("e/lib/*/site-packages"))


def require_landlock(run):
    if json.loads(run("package", "check", "p", "--json"))["confinement"] == "unconfined":
        pytest.skip("this kernel has no Landlock")


def test_workers_get_the_sdk_unless_they_have_their_own(run, tmp_path):
    check = ["worker", "check", "--rounds", "1", "--validator", "python3 p/validator.py"]
    check += ["--answer-time=10m", "--scoring-time=10m"]
    run(*check, "--", "python3", "p/miner.py")
    (site_packages(tmp_path) / "ganglion_sdk.py").write_text("raise SystemExit('my own SDK')")
    assert "my own SDK" in run(*check, "--", "python3", "p/miner.py", fails=True)


def test_a_node_remembers_its_python_but_a_package_cannot_rely_on_it(run, tmp_path):
    (site_packages(tmp_path) / "only_here.py").touch()
    prepend(tmp_path / "p/miner.py", "import only_here\n")
    assert "only_here" in run("package", "check", "p", fails=True)
    run("keys", "new", "--role", "coldkey", "--name", "c", "--no-password")
    run("keys", "new", "--name", "v", "--no-password")
    entry = ["--role", "validator", "--stake", "1", "--hotkey", "v", "--coldkey", "c"]
    (tmp_path / "v.toml").write_text(run("subnet", "entry", *entry))
    run("subnet", "new", "--name", "s", "--task", "p", "--participants", "v.toml")
    run("init", "--manifest", "s.toml", "--worker-command", "python3 p/miner.py")
    found = run("doctor", "--offline", fails=None, unset=["PATH", "VIRTUAL_ENV"])
    assert any("worker" in line and "answers" in line for line in found.splitlines()), found


def test_a_missing_version_of_python_is_named(run, tmp_path):
    append(tmp_path / "p/ganglion.toml", 'python = ">=3.99"\n')
    assert "needs Python >=3.99, but python3 is 3." in run("package", "check", "p", fails=True)


def test_neither_a_worker_nor_a_build_script_opens_the_hotkey(run, tmp_path):
    require_landlock(run)
    project = tmp_path / "p"
    (project / "lib").mkdir()
    (project / "lib/backend.py").write_text(GUARD + BACKEND)
    build = '[build-system]\nrequires = []\nbuild-backend = "backend"\nbackend-path = ["."]\n'
    (project / "lib/pyproject.toml").write_text(build)
    (project / "r.txt").write_text("./lib\n")
    append(project / "ganglion.toml", 'requirements = "r.txt"\n')
    uses = "import built, multiprocessing, tempfile\nmultiprocessing.Lock(), tempfile.mkdtemp()\n"
    prepend(project / "miner.py", GUARD + uses + "os.mkdir(os.path.expanduser('~/models'))\n")
    run("package", "check", "p")
    (project / "ganglion.toml").write_text('miner = "python3 miner.py"\n')
    assert "opened the hotkey" in run("package", "check", "p", fails=True)


def test_a_runner_does_not_get_a_key_by_naming_it(run, tmp_path):
    require_landlock(run)
    run("create", "c", "--competition")
    require_bubblewrap()
    run("package", "check", "c")
    key, settings = tmp_path / "home/keys/hotkeys/default.json", tmp_path / "c/ganglion.toml"
    settings.write_text(settings.read_text().replace('runner.py"', f'runner.py {key}"'))
    prepend(tmp_path / "c/runner.py", "import os, sys\nassert not os.path.exists(sys.argv.pop())\n")
    run("package", "check", "c")
    settings.write_text(settings.read_text().replace("confined = true", ""))
    assert "AssertionError" in run("package", "check", "c", fails=True)


def test_a_new_project_with_episodes_needs_no_libraries(run, tmp_path):
    run("create", "c", "--competition")
    require_bubblewrap()
    run("package", "check", "c")
    run("create", "game", "--episodes")
    run("package", "check", "game")
    file = tmp_path / "game/testnet.toml"
    file.write_text(re.sub(r'(time_limit|_time) = "\w+"', r'\1 = "10m"', file.read_text()))
    words = "worker check --json --testnet game/testnet.toml --submission game/better.py"
    report = json.loads(run(*words.split(), "--batch-size=2"))
    assert report["score"] >= 5 / 14


def require(tmp_path, text):
    (tmp_path / "p/r.txt").write_text(text)
    append(tmp_path / "p/ganglion.toml", 'requirements = "r.txt"\n')


@pytest.mark.parametrize("is_intact", [True, False])
def test_pip_checks_hashes_beside_a_requirement_without_one(run, tmp_path, is_intact):
    project = tmp_path / "p"
    (project / "backend.py").write_text(BACKEND + "build_editable = build_wheel\n")
    build = '[build-system]\nrequires = []\nbuild-backend = "backend"\nbackend-path = ["."]\n'
    (project / "pyproject.toml").write_text(build)
    (project / "deps").mkdir()
    path = project / "deps/a-1-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as wheel:
        wheel.writestr("pinned.py", "")
        wheel.writestr("a-1.dist-info/METADATA", "Metadata-Version: 2.1\nName: a\nVersion: 1")
        wheel.writestr("a-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true")
        wheel.writestr("a-1.dist-info/RECORD", "")
    digest = hashlib.sha256(path.read_bytes() if is_intact else b"").hexdigest()
    (project / "deps/r.txt").write_text(f"-f .\na==1 \\\n  --hash=sha256:{digest}\n  # via lib\n")
    require(tmp_path, "-e .\n-r deps/r.txt\n")
    prepend(project / "miner.py", "import built, pinned\n")
    output = run("package", "check", "p", fails=not is_intact)
    assert is_intact or "DO NOT MATCH" in output


@pytest.mark.parametrize(
    ("status", "text", "warning"), [(0, "absent", "have only pip"), (1, "", "nodes need pip")]
)
def test_check_warns_if_only_one_installer_succeeds(run, tmp_path, status, text, warning):
    (tmp_path / "e/bin/uv").write_text(f"#!/bin/sh\nexit {status}\n")
    (tmp_path / "e/bin/uv").chmod(0o755)
    require(tmp_path, text)
    assert warning in json.loads(run("package", "check", "p", "--json"))["warnings"][0]


@pytest.mark.skipif(not shutil.which("cc"), reason="needs a C compiler")
def test_the_limit_of_an_old_kernel_is_named(run, tmp_path):
    require_landlock(run)
    (tmp_path / "old.c").write_text(OLD_LANDLOCK)
    subprocess.run(["cc", "-shared", "-fPIC", "-o", "old.so", "old.c"], cwd=tmp_path, check=True)
    preload = ["env", f"LD_PRELOAD={tmp_path}/old.so"]
    assert "Linux 5.19" in run("package", "check", "p", before=preload, with_notes=True)


@pytest.mark.skipif(os.geteuid() or not shutil.which("setpriv"), reason="needs root and setpriv")
@pytest.mark.parametrize(
    ("owner", "mode", "is_whole"), [(1, 0o700, True), (1, 0o711, False), (0, 0, False)]
)
def test_a_directory_is_allowed_whole_only_if_its_secrets_are_out_of_reach(
    run, tmp_path, owner, mode, is_whole
):
    require_landlock(run)
    secrets = tmp_path / "etc/secrets"
    secrets.mkdir(parents=True)
    secrets.chmod(mode)
    os.chown(secrets, owner, owner)
    prepend(tmp_path / "p/miner.py", f"import os\nos.listdir({str(secrets.parent)!r})\n")
    variables = [f"SSL_CERT_DIR={secrets.parent}", f"CREDENTIALS_DIRECTORY={secrets}"]
    unprivileged = ["env", *variables, "setpriv", "--bounding-set=-all", "--inh-caps=-all"]
    run("package", "check", "p", before=unprivileged, fails=not is_whole)


def test_a_file_with_a_secrets_name_can_be_declared_harmless(run, tmp_path):
    (tmp_path / "p/secrets.py").touch()
    assert "GANGLION_NOT_SECRET" in run("package", "pack", "p", fails=True)
    declared = ["env", "GANGLION_NOT_SECRET=a.key,secrets.py"]
    assert "secrets.py" in run("package", "pack", "p", before=declared)


def test_consent_to_all_states_its_exceptions(run):
    assert "own worker" in run("package", "allow", "--all", "--data-dir", ".", with_notes=True)


def test_a_mistyped_node_is_named_even_if_nothing_listens(run):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        api = ["env", f"GANGLION_API=127.0.0.1:{closed.getsockname()[1]}"]
        error = run("package", "show", "--node", "typo", before=api, fails=True)
        assert 'there is no node "typo"' in error
