import os
import textwrap

import pytest

from ganglion_bittensor._node import find_binary
from launcher_support import NETUID, NOWHERE, PACKAGE, TESTNET, Net, adapted


@pytest.fixture(scope="session")
def net(tmp_path_factory):
    binary = find_binary()
    assert binary, "install the ganglion-node wheel, or set GANGLION_BINARY"
    with pytest.MonkeyPatch.context() as patch:
        for name in [name for name in os.environ if name.startswith("GANGLION_")]:
            patch.delenv(name)
        patch.setenv("GANGLION_BINARY", binary)
        net = Net(binary, tmp_path_factory.mktemp("net"))
        with net.running(TESTNET, genesis_in=2):
            net.prepare()
            yield net


@pytest.fixture(scope="session")
def connected(net):
    import bittensor as bt

    with adapted(endpoint=net.url):
        subtensor = bt.Subtensor(NOWHERE)
        assert subtensor.tempo(NETUID)
    return subtensor


@pytest.fixture
def subtensor(net, connected):
    """A `Subtensor` under the launcher, which has named its netuid."""
    with adapted(endpoint=net.url):
        yield connected


@pytest.fixture
def s(tmp_path, capsys, monkeypatch):
    """A scenario of the publisher. It needs the SDK, which some environments lack."""
    from publisher_support import scripted

    with scripted(tmp_path, capsys, monkeypatch) as scenario:
        yield scenario


@pytest.fixture
def script(tmp_path, monkeypatch):
    """Writes a script into an empty home, in which `RUN` starts this checkout's launcher."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("PYTHONPATH", f"{PACKAGE}:{PACKAGE.parent}")

    def script(source, name="neuron.py"):
        (tmp_path / name).write_text(textwrap.dedent(source))
        return name

    return script
