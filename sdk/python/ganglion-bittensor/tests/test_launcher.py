"""The command, with real processes."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from ganglion_bittensor import _adapt, cli
from ganglion_bittensor._settings import VARIABLE, Settings
from launcher_support import VALIDATOR, serving

PACKAGE = Path(__file__).resolve().parents[1]
# Each endpoint is on loopback, so that a launcher that fails to adapt the SDK reaches nothing.
NEURON = """
import multiprocessing, sys

def hotkeys():
    from bittensor.core.subtensor import Subtensor
    return Subtensor("ws://127.0.0.1:1").metagraph(1).hotkeys

if __name__ == "__main__":
    assert "bittensor" not in sys.modules and sys.customized
    with multiprocessing.get_context("spawn").Pool(1) as pool:
        child = pool.apply_async(hotkeys)
        print(sys.argv, hotkeys()[0], child.get()[0])
    sys.exit(7)
"""


@pytest.fixture
def node(tmp_path, monkeypatch):
    for name in [name for name in os.environ if name.startswith("GANGLION_")]:
        monkeypatch.delenv(name)
    monkeypatch.chdir(tmp_path)
    Path("neuron.py").write_text(NEURON)
    with serving(tmp_path) as node:
        monkeypatch.setenv("GANGLION_BINARY", str(node.binary.path))
        yield node


@pytest.fixture
def started(monkeypatch):
    """Returns the command and the settings with which the launcher would start the neuron."""

    def execve(_, words, environment):
        raise SystemExit((words[1:], Settings.decode(environment[VARIABLE])))

    def run(*words):
        with pytest.raises(SystemExit) as caught:
            cli.main(["run", *words])
        return caught.value.code

    monkeypatch.setattr(os, "execve", execve)
    return run


def test_a_script_and_its_children_run_as_under_python(node):
    Path("site").mkdir()
    Path("site/sitecustomize.py").write_text("import sys; sys.customized = True")
    path = os.pathsep.join(map(str, [PACKAGE, PACKAGE.parent, Path("site").resolve()]))
    words = ["run", "--api", node.url, "--loopback", "neuron.py", "--api", "x", "--", "-m"]
    done = subprocess.run(
        [sys.executable, "-m", "ganglion_bittensor", *words],
        env=os.environ | {"PYTHONPATH": path, "READ_ONLY": "1"},
        capture_output=True,
        text=True,
        timeout=120,
    )
    hotkey = VALIDATOR.hotkey.ss58_address
    assert done.stdout == f"{words[4:]} {hotkey} {hotkey}\n", done.stderr
    assert done.returncode == 7
    assert f"uid 0 of subnet demo at {node.url} has hotkey {hotkey}" in done.stderr


def test_a_local_node_is_found_by_its_name(node, started, tmp_path):
    node.binary.output.write_text(json.dumps({"data_dir": str(tmp_path)}))
    Path("api.addr").write_text(node.url.replace("http://127.0.0.1", "0.0.0.0") + "\n")
    words, settings = started("--home", "h", "--node", "v1", "-m", "neurons.miner", "--tempo", "x")
    assert words == ["-m", "neurons.miner", "--tempo", "x"]
    assert (settings.api, settings.token_file) == (node.url, str(node.token_file))
    assert (settings.loopback, settings.netuid, settings.tempo) == (False, None, 360)
    assert node.binary.calls == [["--json", f"--home={tmp_path}/h", "config", "show", "--node=v1"]]


def test_the_environment_gives_defaults(node, started, monkeypatch):
    given = {"API_URL": node.url, "API_TOKEN_FILE": "api.token", "LOOPBACK": "1", "TEMPO": "5"}
    for name, value in given.items():
        monkeypatch.setenv(f"GANGLION_{name}", value)
    node.registry = {"netuid": 7}
    settings = started("--beside-chain", "neuron.py")[1]
    assert (settings.token_file, settings.loopback) == (str(node.token_file), True)
    assert (settings.tempo, settings.netuid) == (5, 7)
    assert settings.wallet == VALIDATOR.hotkey.ss58_address


def test_a_key_without_a_link_is_pointed_out(node, started, capsys):
    node.binary.output.write_text(json.dumps({"keys": [{"address": "key-3"}]}))
    assert started("--api", node.url, "--hotkey", "m3", "neuron.py")[1].key == "key-3"
    assert "key-3 of uid 3: run `ganglion link" in capsys.readouterr().err


def test_wrong_setups_name_the_cause(node, started, capsys, monkeypatch, tmp_path):
    def fails(code, cause, *words):
        assert cli.main(["run", *words]) == code
        assert cause in capsys.readouterr().err

    api = f"--api={node.url}"
    fails(2, "cannot run absent.py", api, "absent.py")
    fails(2, "invalid API address", "--api=127.0.0.1:port", "neuron.py")
    fails(2, "needs a subnet with [registry]", api, "--beside-chain", "neuron.py")
    node.registry, node.key = {"netuid": 7}, "unknown"
    fails(2, "holds no uid: run `ganglion link", api, "--beside-chain", "neuron.py")
    node.binary.output.write_text(json.dumps({"data_dir": str(tmp_path)}))
    fails(3, "node default has not been started", "neuron.py")
    node.stop()
    fails(3, f"cannot reach the node at {node.url}", api, "neuron.py")
    for version in ("9.8.3", "11.0.0"):
        monkeypatch.setattr(_adapt.metadata, "version", lambda _, version=version: version)
        fails(2, f"bittensor {version} is not supported: install bittensor 9.9", api, "neuron.py")
