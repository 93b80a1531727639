"""The command's options and errors."""

import os
from types import SimpleNamespace

import pytest

from ganglion_bittensor import _adapt, _endpoint, cli
from ganglion_bittensor._node import Node
from ganglion_bittensor._settings import URL_VARIABLE, VARIABLE, Settings
from ganglion_bittensor.errors import NodeError
from launcher_support import NOWHERE, serving


@pytest.fixture
def started(script, monkeypatch):
    """Returns how the launcher would start the neuron and the endpoint."""

    def run(*words):
        seen = SimpleNamespace(options=None)

        def start(_, options):
            seen.options = options
            return NOWHERE

        def execve(_, words, environment):
            seen.words, seen.settings = words[1:], Settings.decode(environment[VARIABLE])
            assert environment.get(URL_VARIABLE) == seen.settings.endpoint
            raise SystemExit(seen)

        monkeypatch.setattr(_endpoint, "start", start)
        monkeypatch.setattr(os, "execve", execve)
        with pytest.raises(SystemExit) as caught:
            cli.main(["run", *words])
        return caught.value.code

    script("")
    monkeypatch.setattr(os, "execve", None)
    return run


def test_the_endpoint_gets_the_launchers_options(net, started, capsys):
    node = net.home / "nodes/validator"
    api = f"http://{(node / 'api.addr').read_text().strip()}"
    usual = [f"--home={net.home}", f"--api={api}", f"--api-token-file={node}/api.token"]
    seen = started(*net.node, "-m", "neurons.miner", "--tempo", "x")
    assert seen.words == ["-m", "neurons.miner", "--tempo", "x"]
    assert seen.options == [*usual, "--tempo=360"]
    assert f"at {api} has hotkey {seen.settings.wallet}" in capsys.readouterr().err
    more = ["--hotkey=unlinked", "--tempo=5", "--loopback", "--strict"]
    assert started(*net.node, *more, "neuron.py").options == usual + more
    assert "of uid 3: run `ganglion link" in capsys.readouterr().err


def test_options_take_precedence_over_an_inherited_endpoint(net, started, monkeypatch, capsys):
    monkeypatch.setenv(URL_VARIABLE, net.url)
    monkeypatch.setenv("GANGLION_TEMPO", "5")
    seen = started("neuron.py")
    assert (seen.settings.endpoint, seen.options) == (net.url, None)
    assert started(*net.node, "neuron.py").options[-1] == "--tempo=5"
    assert started(f"--endpoint={net.url}", "--tempo=5", "neuron.py") == 2
    assert "--endpoint cannot be used with --tempo" in capsys.readouterr().err


def test_beside_the_chain_there_is_no_endpoint(started, monkeypatch, tmp_path):
    with serving(tmp_path) as node:
        given = {"API_URL": node.url, "API_TOKEN_FILE": "api.token", "LOOPBACK": "1"}
        for name, value in (given | {"SUBTENSOR_URL": NOWHERE}).items():
            monkeypatch.setenv(f"GANGLION_{name}", value)
        seen = started("--beside-chain", "neuron.py")
    assert seen.settings == Settings(node.url, str(node.token_file), None, "wallet-0", 7, True)


def test_wrong_setups_name_the_cause(net, started, capsys, monkeypatch, tmp_path):
    def fails(code, cause, *words, neuron="neuron.py"):
        assert cli.main(["run", *words, neuron]) == code
        assert cause in capsys.readouterr().err

    fails(2, "cannot run absent.py", neuron="absent.py")
    fails(2, "cannot run neuron.py: no such executable", "--exec")
    fails(2, "invalid API address", "--api=127.0.0.1:port")
    for url in ("", "ws://chain.invalid:9944", "wss://127.0.0.1:1", "127.0.0.1:port", "ws://["):
        fails(2, "invalid endpoint", f"--endpoint={url}")
    fails(3, f"cannot reach the endpoint at {NOWHERE}", f"--endpoint={NOWHERE}")
    fails(2, "needs a subnet with [registry]", *net.node, "--beside-chain")
    fails(3, "node miner has not been started", f"--home={net.home}", "--node=miner")
    with serving(tmp_path) as node:
        api, node.key = f"--api={node.url}", "unknown"
        fails(2, "holds no uid: run `ganglion link", api, "--beside-chain")
        monkeypatch.setenv("GANGLION_BINARY", "false")
        fails(2, "`ganglion subtensor` did not start", api)
    fails(3, f"cannot reach the node at {node.url}", api)
    for version, *options in (
        ["8.5.2"],
        ["12.0.0"],
        ["9.8.3", "--beside-chain"],
        ["11.3.0", "--beside-chain"],
    ):
        monkeypatch.setattr(_adapt.metadata, "version", lambda _, version=version: version)
        fails(2, f"bittensor {version} is not supported", api, *options)


def test_the_nodes_token_is_sent_with_reads(tmp_path):
    with serving(tmp_path) as node:
        assert Node(Settings(node.url, str(node.token_file))).get("/v1/weights")["entries"]
        with pytest.raises(NodeError, match="invalid token"):
            Node(Settings(node.url)).get("/v1/weights")
