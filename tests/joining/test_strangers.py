"""Strangers join a subnet with nothing but the installed program and an invitation.

Every host is a network namespace on a private bridge, and sees only its own files. One stranger
mines, another validates, and the first also enters a competition from the same home.

Run it with the Python that has the SDK installed.
"""

import json
import re
import shlex
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.harness.checks import CheckError, expect, until
from tests.harness.processes import Cli, Completed, Process, run
from tests.harness.script import add_host

WAIT_SECONDS = 120
UNIT = 10**9
NAME = "<b>Axon</b> $(id)"
# Shortens the proofs of work and the wait for a trial.
QUICK = {"min_difficulty": 100_000, "work": 100_000, "fetch_epochs": 1, "trials": 1}
HOSTS = ("founder", "miner", "validator")


class Host:
    """A network namespace with an address and a home directory."""

    def __init__(self, root: Path, name: str) -> None:
        self.root, self.name, self.home = root, name, root / name
        self.address = f"192.0.2.{HOSTS.index(name) + 1}"
        self.running: dict[str, Process] = {}
        self.home.mkdir()
        add_host(name, self.address)

        others = [shlex.quote(str(self.root / other)) for other in HOSTS if other != self.name]
        script = "".join(f"mount -t tmpfs none {other} && " for other in others) + 'exec "$@"'
        path = f"{self.root / 'bin'}:{Path(sys.executable).parent}:/usr/bin:/bin"
        user = ["env", "-i", "-C", str(self.home), f"HOME={self.home}", f"PATH={path}"]
        inside = ["ip", "netns", "exec", self.name, "sh", "-c", script, "sh"]
        self.cli = Cli(*inside, *user, "ganglion", timeout=WAIT_SECONDS)

    def attempt(self, arguments: str) -> Completed:
        return self.cli.attempt(*shlex.split(arguments))

    def run(self, arguments: str) -> str:
        return self.cli.call(*shlex.split(arguments))

    def ask(self, arguments: str) -> Any:
        """Returns a command's JSON output, or an empty object if it fails."""
        ended = self.attempt(f"{arguments} --json")
        return json.loads(ended.stdout) if ended.returncode == 0 else {}

    def start(self, job: str, arguments: str) -> None:
        # Checks of the log must not match lines of an earlier run.
        (log := self.home / f"{job}.log").unlink(missing_ok=True)
        self.running[job] = self.cli.spawn(log, *shlex.split(arguments))

    def kill(self, job: str) -> None:
        process = self.running.pop(job)
        process.kill()
        process.wait()

    def log(self, job: str) -> str:
        return (self.home / f"{job}.log").read_text()

    def until(self, claim: str, probe: Callable[[], object]) -> None:
        until(claim, probe, WAIT_SECONDS, alive=self.running.values())

    def until_logged(self, what: str, job: str, text: str) -> None:
        self.until(what, lambda: text in self.log(job))

    def require_clean_log(self, job: str) -> None:
        trouble = re.findall(r"^.*(?:ERROR|error\[|Traceback|restart).*$", self.log(job), re.M)
        expect(f"the log of {job} has no error or restart", not trouble, "\n".join(trouble))

    def keys(self) -> dict[Path, bytes]:
        return {path: path.read_bytes() for path in self.home.glob(".ganglion/keys/*/*")}

    def row(self, hotkey: str) -> Any:
        rows = self.ask("metagraph").get("rows", [])
        return next((row for row in rows if row["hotkey"] == hotkey), {})


def launch(founder: Host, name: str, rules: str, port: int) -> str:
    """Starts a subnet of one validator from the project `name`, and returns its invitation."""
    founder.run(f"keys new --name {name} --no-password")
    entry = founder.run(
        f"subnet entry --role validator --hotkey {name} --coldkey bank --stake 1000"
    )
    bank = founder.ask("keys show bank")["keys"][0]["address"]
    account = f'\n[[account]]\ncoldkey = "{bank}"\nbalance = "500"\n'
    (founder.home / "genesis.toml").write_text(entry + account)
    founder.run(
        f"subnet new --name {name} --task {name} --param noise=10 --participants genesis.toml "
        f"--genesis-in 1s --package {name} --no-preset {rules}"
    )
    manifest = founder.home / f"{name}.toml"
    text = manifest.read_text()
    for key, value in QUICK.items():
        text = re.sub(rf"^{key} = .*$", f"{key} = {value}", text, flags=re.M)
    manifest.write_text(text)
    node = name if founder.running else "default"
    founder.run(
        f"init --manifest {name}.toml --hotkey {name} --node {node} --package-worker validator "
        f"--listen /ip4/0.0.0.0/tcp/{port} --api 127.0.0.1:0"
    )
    founder.run(f"package allow --all --node {node}")
    founder.start(name, f"run --node {node}")
    founder.until(f"{name} is running", lambda: founder.ask(f"status --node {node}").get("epoch"))
    line = founder.run(f"subnet invite --node {node}").strip()
    expect("its invitation is one word", shlex.quote(line) == line and founder.address in line)
    return line


def mine(founder: Host, miner: Host, line: str) -> None:
    mistyped = miner.attempt(f"join {line.replace('192', '129')} --mine")
    expect("a mistyped line is refused", "error[invitation-form]" in mistyped.stderr, mistyped)
    expect("and creates nothing", not any(miner.home.iterdir()))
    command = f"join {line} --mine --no-password --yes --name {shlex.quote(NAME)}"
    refused = miner.attempt(command)
    flag = re.search(r"--allow-code [0-9a-f]{64}", refused.stderr)
    if flag is None or refused.returncode == 0 or "worker is ready" in refused.stderr:
        raise CheckError(f"code ran without consent, or the flag was not named\n{refused.stderr}")
    expect("nor is anything registered", len(founder.ask("metagraph")["rows"]) == 1)
    keys, command = miner.keys(), f"{command} {flag[0]}"
    miner.start("mining", command)
    miner.until_logged("the miner sends its registration", "mining", "Accepted and gossiped")
    miner.kill("mining")
    miner.start("mining", command)
    miner.until_logged("killed there, the same command resumes", "mining", "Joined.")
    expect("with the same two keys", miner.keys() == keys and len(keys) == 2)
    expect("and one uid", len(founder.ask("metagraph")["rows"]) == 2)
    names = [record["value"] for record in founder.ask("record list")["records"]]
    expect("its name is published as it was typed", names == [NAME], names)
    miner.until("it earns", lambda: miner.ask("wallet default").get("balance_rao"))
    miner.require_clean_log("mining")


def validate(founder: Host, validator: Host, line: str) -> None:
    password = validator.home / "password"
    password.touch(0o600)
    password.write_text("correct horse\n")
    flags = "--validate --stake 100 --allow-code all --password-file password --yes"
    validator.start("validating", f"join {line} {flags}")
    validator.until_logged("the validator asks for funds", "validating", "ganglion transfer")
    transfer = re.findall(r"ganglion (transfer \S+ --to \w+)", validator.log("validating"))[0]
    founder.run(f"{transfer} --coldkey bank --yes")
    hotkey = validator.ask("status")["hotkey"]
    validator.until("it is staked", lambda: founder.row(hotkey).get("stake_rao", 0) >= 100 * UNIT)
    validator.until("it signs", lambda: validator.ask("status").get("signing"))
    validator.until("it earns dividends", lambda: founder.row(hotkey).get("dividends"))
    validator.require_clean_log("validating")
    validator.kill("validating")
    validator.start("validating", f"join {line} {flags}")
    validator.until_logged("repeated, it asks for no more funds", "validating", "Joined.")
    validator.kill("validating")


def compete(founder: Host, miner: Host) -> None:
    founder.run("create --competition contest")
    line = launch(founder, "contest", "--competition --time-limit 2s --batch-size 16", 7801)
    (miner.home / "entry.py").write_text("def forecast(series):\n    return series[-1]\n")
    miner.start("competing", f"join {line} --submit entry.py --yes")
    miner.until_logged("the miner's home enters it with one command", "competing", "Joined.")

    def is_evaluated() -> bool:
        reports = founder.ask("submission status 1 --node contest").get("validators", [])
        return any(report["rounds"] > 0 and not report["problem"] for report in reports)

    miner.until("the validator runs the submission", is_evaluated)
    expect("the first subnet's node still mines", miner.ask("status").get("role") == "miner")
    miner.require_clean_log("competing")


@pytest.mark.namespaces
@pytest.mark.needs("bwrap")
def test_strangers_join_by_invitation(binary: Path, root: Path) -> None:
    # A private /run makes the named namespaces end with this test, as all its processes do.
    run("mount", "-t", "tmpfs", "none", "/run")
    run("ip", "link", "add", "switch", "up", "type", "bridge")
    (root / "bin").mkdir()
    (root / "bin/ganglion").symlink_to(binary)
    founder, miner, validator = (Host(root, host) for host in HOSTS)
    founder.run("keys new --role coldkey --name bank --no-password")
    founder.run("create demo")
    line = launch(founder, "demo", "--answer-time 2s --scoring-time 1s --batch-size 8", 7800)
    mine(founder, miner, line)
    validate(founder, validator, line)
    compete(founder, miner)
