"""Packages in a clean installation: the executable's SDK, `package check` and confinement."""

import json
import os
import subprocess
import sys

import pytest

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


@pytest.fixture
def run(binary, tmp_path):
    """Runs the executable where `python3` has no libraries, and not the SDK."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", tmp_path / "e"], check=True)
    env = {
        "PATH": f"{tmp_path}/e/bin:{os.defpath}",
        "VIRTUAL_ENV": f"{tmp_path}/e",
        "GANGLION_HOME": f"{tmp_path}/home",
        "TEST_HOTKEY": str(tmp_path / "home" / "keys/hotkeys/default.json"),
        "PIP_NO_INDEX": "1",
    }

    def run(*words, fails=False, unset=()):
        kept = {name: value for name, value in env.items() if name not in unset}
        done = subprocess.run(
            [binary, *words], cwd=tmp_path, env=kept, text=True, capture_output=True, check=False
        )
        assert fails is None or bool(done.returncode) == fails, done.stdout + done.stderr
        return done.stderr if fails else done.stdout

    run("keys", "new", "--name", "default", "--no-password")
    run("new", "p")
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
    run("new", "c", "--competition")
    if not run("package", "check", "c", fails=None):
        pytest.skip("the sandbox does not work here")
    key, settings = tmp_path / "home/keys/hotkeys/default.json", tmp_path / "c/ganglion.toml"
    settings.write_text(settings.read_text().replace('runner.py"', f'runner.py {key}"'))
    prepend(tmp_path / "c/runner.py", "import os, sys\nassert not os.path.exists(sys.argv.pop())\n")
    run("package", "check", "c")
    settings.write_text(settings.read_text().replace("confined = true", ""))
    assert "AssertionError" in run("package", "check", "c", fails=True)


def test_a_new_project_with_episodes_needs_no_libraries(run):
    run("new", "c", "--competition")
    if not run("package", "check", "c", fails=None):
        pytest.skip("the sandbox does not work here")
    run("new", "game", "--episodes")
    run("package", "check", "game")
    words = "worker check --json --testnet game/testnet.toml --submission game/better.py"
    report = json.loads(run(*words.split(), "--batch-size=2"))
    assert report["score"] >= 5 / 14
