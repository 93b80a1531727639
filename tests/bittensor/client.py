"""Uses an endpoint through whichever client is installed. clients.py runs this.

The arguments are the URL, a uid and its hotkey. A client that can sign weighs that uid
three times as much as the next uid.
"""

import asyncio
import json
import subprocess
import sys
import time
from importlib import import_module, metadata
from pathlib import Path
from typing import Any

URL, UID, ITS_HOTKEY = sys.argv.pop(1), int(sys.argv.pop(1)), sys.argv.pop(1)
NETUID, UIDS = 7, 256
KEY = json.loads((Path.home() / ".bittensor/wallets/default/hotkeys/default").read_text())
HOTKEY = KEY["ss58Address"]


def succeeds(response: Any) -> None:
    result = getattr(response, "success", response)
    assert (result[0] if isinstance(result, tuple) else result) is True, response


def check_substrate(substrate: Any, keypair: Any) -> None:
    """Checks the events and errors of extrinsics, below the SDK."""

    def signed(call: str, **params: object) -> Any:
        composed = substrate.compose_call("SubtensorModule", call, {"netuid": NETUID, **params})
        return substrate.create_signed_extrinsic(composed, keypair, era={"period": 8})

    def refusal(extrinsic: Any) -> str:
        try:
            substrate.submit_extrinsic(extrinsic, wait_for_inclusion=True)
        except Exception as error:
            return str(error)
        return "accepted"

    twice = signed("set_weights", dests=[1, 1], weights=[1, 1], version_key=0)
    receipt = substrate.submit_extrinsic(twice, wait_for_finalization=True)
    assert not receipt.is_success
    assert receipt.error_message["name"] == "DuplicateUids", receipt.error_message
    assert "outdated" in refusal(twice)
    staking = signed("add_stake", hotkey=HOTKEY, amount_staked=1)
    assert "SubtensorModule.add_stake is not supported" in refusal(staking)
    head = substrate.get_block()["header"]["number"]
    assert substrate.subscribe_block_headers(lambda new, *_: new["header"]["number"]) >= head
    assert len(list(substrate.query_map("SubtensorModule", "Keys", [NETUID]))) == UIDS


def check_substrate_interface() -> None:
    library = import_module("substrateinterface")
    substrate = library.SubstrateInterface(URL)
    keypair = library.Keypair.create_from_seed(KEY["secretSeed"])
    assert substrate.query("SubtensorModule", "Uids", [NETUID, HOTKEY]).value == 0
    check_substrate(substrate, keypair)
    params = {"netuid": NETUID, "dests": [UID, UID + 1], "weights": [300, 100], "version_key": 0}
    call = substrate.compose_call("SubtensorModule", "set_weights", params)
    extrinsic = substrate.create_signed_extrinsic(call, keypair)
    assert substrate.submit_extrinsic(extrinsic, wait_for_inclusion=True).is_success


def check_sdk(bt: Any) -> None:
    chain, wallet = bt.Subtensor(network=URL), bt.Wallet()
    graph = chain.metagraph(NETUID, lite=False)
    assert (len(graph.hotkeys), graph.hotkeys[0]) == (UIDS, HOTKEY)
    assert graph.S[0] > 0
    assert graph.owner_hotkey == chain.get_subnet_owner_hotkey(NETUID) == graph.hotkeys[255]
    assert chain.get_subnet_hyperparameters(NETUID).tempo == 360
    assert chain.get_stake(graph.coldkeys[0], HOTKEY, NETUID).rao > 0
    asked = time.time()
    assert asked - 60 < chain.get_timestamp().timestamp() < time.time() + 60
    assert chain.metagraph(NETUID, block=chain.block - 200).validator_permit[0]
    assert chain.get_all_revealed_commitments(NETUID) == {}
    check_substrate(chain.substrate, wallet.hotkey)

    async def publish() -> None:
        axon = bt.Axon(wallet=wallet, port=9000 + UID, ip="127.0.0.1", external_ip="127.0.0.1")
        async with bt.AsyncSubtensor(network=URL) as other:
            succeeds(await other.serve_axon(NETUID, axon))
            succeeds(await other.set_commitment(wallet, NETUID, f"model {UID}"))

    succeeds(chain.set_weights(wallet, NETUID, [UID, UID + 1], [0.75, 0.25]))
    asyncio.run(publish())
    assert chain.get_commitment(NETUID, 0) == f"model {UID}"
    assert chain.neuron_for_uid(0, NETUID).axon_info.port == 9000 + UID
    chain.close()


def check_sdk_11(bt: Any) -> None:
    neurons = bt.Subtensor(URL).subnets.metagraph(NETUID).neurons
    assert (len(neurons), neurons[0].hotkey) == (UIDS, HOTKEY)
    succeeds(bt.set_weights(NETUID, {UID: 0.75, UID + 1: 0.25}, network=URL))


def check_btcli(expected: str, *words: str) -> None:
    command = [str(Path(sys.executable).with_name("btcli")), "subnets", *words, f"--network={URL}"]
    said = subprocess.check_output(command, stdin=subprocess.DEVNULL, text=True)
    assert expected in said, said


def main() -> None:
    installed = {one.name.replace("_", "-"): one.version for one in metadata.distributions()}
    clients = ("bittensor", "bittensor-cli", "substrate-interface")
    name = next(one for one in clients if one in installed)
    if name == "substrate-interface":
        check_substrate_interface()
    elif name == "bittensor-cli":
        check_btcli(ITS_HOTKEY[:6], "show", f"--netuid={NETUID}", "--no-prompt")
    elif installed[name].startswith(("9.", "10.")):
        check_sdk(import_module(name))
    else:
        check_sdk_11(import_module(name))
        check_btcli(ITS_HOTKEY, "metagraph", str(NETUID))
        check_btcli("tempo", "hyperparameters", str(NETUID))
    print(json.dumps({name: installed[name], "set_weights": name != "bittensor-cli"}))


if __name__ == "__main__":
    main()
