"""Each client that this environment has reaches the endpoint, whatever URL it is given."""

import subprocess
from importlib import metadata

import pytest

from launcher_support import NOWHERE, RUN, TEMPO
from tests.harness.checks import WATCHDOG_SECONDS

SDK_10 = """
import multiprocessing

def tempo():
    from bittensor.core.subtensor import Subtensor
    return Subtensor(URL).tempo(7)

if __name__ == "__main__":
    with multiprocessing.get_context("spawn").Pool(1) as pool:
        print(pool.apply(tempo))
"""
SDK_11 = """
import bittensor as bt
from bittensor import config

async def main():
    async with bt.Client(URL, fallback_endpoints=[URL], archive_endpoints=[URL]) as client:
        assert client.network == bt.Client("finney").network == "ganglion"
        print((await client.subnets.metagraph(netuid=7)).tempo)

asyncio.run(main())
assert bt.Subtensor(URL).block > 0
try:
    bt.Axon
except AttributeError as error:
    assert "pip install 'bittensor<11'" in str(error)
assert "finney" not in config.save_subnet_names("finney", {7: "ours"}).read_text()
"""
ASYNC_SUBSTRATE_INTERFACE = """
from async_substrate_interface.async_substrate import DiskCachedAsyncSubstrateInterface
from async_substrate_interface.substrate_addons import RetrySyncSubstrate

async def main():
    async with DiskCachedAsyncSubstrateInterface(URL.replace("ws", "wss")) as client:
        assert client.url == os.environ["GANGLION_SUBTENSOR_URL"]
        await client.query("SubtensorModule", "Tempo", [7])
        await client.close()

asyncio.run(main())
with RetrySyncSubstrate(URL, fallback_chains=[URL], archive_nodes=[URL]) as client:
    client._reinstantiate_substrate()
    client._reinstantiate_substrate(use_archive=True)
    print(client.query("SubtensorModule", "Tempo", [7]).value)
assert "bittensor" not in sys.modules
"""
SUBSTRATE_INTERFACE = """
from substrateinterface import SubstrateInterface
from ganglion_bittensor.errors import UnsupportedCall

client = SubstrateInterface(url=URL, ss58_format=42)
tempo = client.query("SubtensorModule", "Tempo", [7]).value
try:
    client.query("SubtensorModule", "Tempo", [8])
except UnsupportedCall:
    print(tempo)
"""
SCRIPTS = {
    "bittensor-9.": SDK_10,
    "bittensor-10.": SDK_10,
    "bittensor-11.": SDK_11,
    "async-substrate-interface-": ASYNC_SUBSTRATE_INTERFACE,
    "substrate-interface-": SUBSTRATE_INTERFACE,
}
INSTALLED = [f"{one.name}-{one.version}".replace("_", "-") for one in metadata.distributions()]


@pytest.mark.parametrize("client", [k for k in SCRIPTS if any(v.startswith(k) for v in INSTALLED)])
def test_the_client_is_redirected(net, script, monkeypatch, client):
    for name in ("http_proxy", "https_proxy"):
        monkeypatch.setenv(name, NOWHERE.replace("ws", "http"))
    monkeypatch.setenv("no_proxy", "other.invalid")
    neuron = script(f"import asyncio, os, sys\nURL = {NOWHERE!r}\n{SCRIPTS[client]}")
    words = [*RUN, *net.node, "--loopback", f"--tempo={TEMPO}", neuron]
    assert subprocess.check_output(words, text=True, timeout=WATCHDOG_SECONDS) == f"{TEMPO}\n"
