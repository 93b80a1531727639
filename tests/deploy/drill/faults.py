"""Causes and repairs each fault, inside the drill's own namespaces and directories.

Each function is a context manager. Entering it causes the fault, and leaving it repairs the fault.
A fault that need not page also waits until it shows, so that silence cannot pass by accident.
"""

import json
import os
import re
import signal
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from tests.authoring.people import WAIT_SECONDS
from tests.deploy.drill.operators import Operator
from tests.deploy.drill.subnet import NEW_MACHINE, Subnet
from tests.harness.api import Api
from tests.harness.processes import Process, environment, run

# A uid can be given up only after this many epochs.
EPOCHS_BEFORE_DEREGISTERING = 6
ANVIL_PORT = 8545


@contextmanager
def stopped(operators: Sequence[Operator]) -> Iterator[None]:
    for one in operators:
        one.stop()
    yield
    for one in operators:
        one.start()


@contextmanager
def disconnected(operator: Operator) -> Iterator[None]:
    """Takes the machine off the switch, so that its packets vanish without an error."""
    run("ip", "link", "set", operator.name, "nomaster")
    yield
    run("ip", "link", "set", operator.name, "master", "switch")


@contextmanager
def without_reference(validators: Sequence[Operator]) -> Iterator[None]:
    """Renames the file that the scorer reads, so that it raises an error for each answer."""
    for one in validators:
        (one.reference / "scale.txt").rename(one.reference / "scale.txt.old")
    yield
    for one in validators:
        (one.reference / "scale.txt.old").rename(one.reference / "scale.txt")


@contextmanager
def full_disk(operator: Operator) -> Iterator[None]:
    hog = operator.home / "old-logs.tar"
    operator.write(hog, "")
    with hog.open("ab", buffering=0) as file:
        # The node writes meanwhile, so the last bytes are taken by writing until that fails.
        disk = os.statvfs(hog)
        os.posix_fallocate(file.fileno(), 0, disk.f_bavail * disk.f_frsize - (16 << 20))
        with suppress(OSError):
            while True:
                file.write(bytes(disk.f_frsize))
    yield
    hog.unlink()


@contextmanager
def hung_disk(operator: Operator) -> Iterator[None]:
    operator.fault("hung").touch()
    yield
    operator.fault("hung").unlink()


@contextmanager
def clock_ahead(operator: Operator) -> Iterator[None]:
    operator.fault("ahead").touch()
    operator.wait_for("to notice its clock", lambda: "clock_wrong" in operator.notices())
    yield
    operator.fault("ahead").unlink()


@contextmanager
def dead_model_server(miner: Operator) -> Iterator[None]:
    miner.stop("model-server")
    yield
    miner.start_model_server()


@contextmanager
def nonsense_answers(miner: Operator) -> Iterator[None]:
    """Deploys a model whose answers are valid, but so far off that they score 0."""
    model, former = miner.home / "model.json", miner.home / "model.json.previous"
    model.rename(former)
    miner.write(model, '{"bias": 1e12}\n')
    yield
    former.replace(model)


@contextmanager
def frozen_worker(miner: Operator) -> Iterator[None]:
    """Stops the worker with a signal. The repair is the node's: it must start a new worker."""

    def workers() -> set[int]:
        found = set()
        for pid in miner.child_pids():
            with suppress(OSError):
                if "my_miner.py" in Path(f"/proc/{pid}/cmdline").read_text():
                    found.add(pid)
        return found

    [frozen] = workers()
    os.kill(frozen, signal.SIGSTOP)
    miner.wait_for("to replace its worker", lambda: workers() - {frozen})
    yield


@contextmanager
def wrong_hotkey(validator: Operator) -> Iterator[None]:
    validator.cli.call("keys", "new", "--role", "hotkey", "--name", "spare", "--no-password")
    validator.configure(hotkey="spare")
    validator.restart()
    yield
    validator.configure(hotkey="default")
    validator.restart()


@contextmanager
def lost_uid(miner: Operator) -> Iterator[None]:
    """Deregisters the miner. Its node sees the same as when a newcomer replaces it."""
    earliest = miner.row()["registered_at"] + EPOCHS_BEFORE_DEREGISTERING
    miner.wait_for("to have an old enough uid", lambda: miner.epoch() >= earliest)
    miner.cli.call("deregister", "--hotkey", "default")
    yield
    miner.cli.call("register", "--threads", "1", "--yes")


@contextmanager
def duplicate_hotkey(subnet: Subnet, validator: Operator) -> Iterator[None]:
    """Starts the validator on a new machine while the old one still runs, as in a hasty move."""
    twin = subnet[NEW_MACHINE]
    twin.copy_keys_of(validator)
    twin.start("founder", subnet.invitation, "--yes")
    subnet.set_scraped(validator, [validator, twin])
    yield
    # An operator who retires a machine also takes it out of Prometheus.
    subnet.set_scraped(validator, [validator])
    twin.stop()


@contextmanager
def anchor_chain_down(subnet: Subnet, validator: Operator) -> Iterator[None]:
    """Freezes the chain on which the validator anchors."""
    chain = start_anchoring(subnet, validator)
    chain.send_signal(signal.SIGSTOP)
    yield
    chain.send_signal(signal.SIGCONT)


def start_anchoring(subnet: Subnet, validator: Operator) -> Process:
    """Starts anvil on the validator's machine, and follows docs/anchors/set-up.md."""
    accounts = subnet.root / "anvil.json"
    command = ["anvil", "--block-time", "1", "--slots-in-an-epoch", "1", "--quiet"]
    command += ["--config-out", str(accounts)]
    log = validator.log.with_name("anvil.log")
    with validator.network():
        chain = Process(command, log, env=environment(HOME=subnet.root))
        validator.processes["anvil"] = chain
        ask = {"jsonrpc": "2.0", "id": 1, "method": "eth_chainId"}
        chain.wait_until_ready(lambda: Api(ANVIL_PORT).text("/", ask), WAIT_SECONDS)

    key_file = validator.home / "anchor.key"
    funded_key = json.loads(accounts.read_text())["private_keys"][0]
    validator.write(key_file, funded_key.removeprefix("0x"))

    flags = ["--rpc", f"http://127.0.0.1:{ANVIL_PORT}", "--chain-id", "31337"]
    deploy = [*validator.shell(), "ganglion", "anchor", "deploy", *flags]
    printed = run(*deploy, "--key-file", key_file)
    settings = dict(re.findall(r'^\s*(anchor\w*) = "(.*)"$', printed, re.M))
    # No other validator anchors, so this one need not wait for its turn.
    validator.configure(**settings, anchor_key_file=key_file, anchor_takeover=1)
    validator.restart()

    node = Api(validator.metrics_address)
    validator.wait_for("to anchor an epoch", lambda: node.metric("ganglion_anchor_epochs_total"))
    return chain
