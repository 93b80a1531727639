"""Follows docs/guides/remote-workers.md with installed services and a real SSH server.

Everything runs in new network, mount and PID namespaces. The services run on Debian 13.
"""

import json
import os
import re
import shutil
import sqlite3
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from tests.deploy.machine import Machine, booted
from tests.harness import REPOSITORY
from tests.harness.api import HOST, Api, Json, free_port
from tests.harness.checks import expect, expect_equal, progress, until, wait_for
from tests.lifecycle.operators import Operator
from tests.remote.box import NAME, Box

SDK = REPOSITORY / "sdk/python/ganglion_sdk"
FORECAST = REPOSITORY / "examples/forecast"
# The guide's commands, except that nobody is asked to confirm the host's key.
SSH_SETUP = """
SSH=~/.ganglion/nodes/default/ssh
mkdir -p -m 700 $SSH
ssh-keygen -q -t ed25519 -N '' -f $SSH/id_ed25519
ssh-copy-id -i $SSH/id_ed25519 -o UserKnownHostsFile=$SSH/known_hosts \
    -o StrictHostKeyChecking=accept-new -p {port} me@{name}
"""
SCORER = """
import ganglion_sdk as g
@g.make_task
def make_task(rng): return 1, None
@g.score
def score(answer: float): return answer
g.serve()
"""
RUNNER = """
import ganglion_sdk as g
@g.runner
def load(path): return g.import_submission(path).answer
g.serve()
"""
# It stops wherever the test has asked it to, so that the link is cut exactly there.
ENTRY = """
import os, time
def stage(name):
    if os.path.exists("/srv/me/stop-{name}-" + name):
        os.remove("/srv/me/stop-{name}-" + name)
        time.sleep(600)
stage("loading")
def answer(task):
    stage("answering")
    {answer}
"""


class Site:
    """The operators' machine, the box, and the other participants of one subnet."""

    def __init__(self, binary: Path, machine: Machine, root: Path, stack: ExitStack) -> None:
        self.binary, self.machine, self.root, self.stack = binary, machine, root, stack
        self.box = Box(root, stack)
        self.box.write(".bashrc", f"cd /usr; printf 'Welcome to {NAME}'")
        self.manifest = root / "subnet.toml"

    def found(self, stakes: dict[str, int], *flags: str) -> list[Operator]:
        """Writes the manifest. A participant without stake is a miner."""
        operators, entries = [], ""
        for name, stake in stakes.items():
            operators.append(one := Operator(self.binary, self.root, name))
            self.stack.callback(one.stop)
            entries += one.entry(is_validator=stake > 0, stake=stake)
        rules = ("--rules=4", "--no-preset")
        operators[0].found(entries, "--name=remote", *rules, "--genesis-in=20s", *flags)
        return operators


class Service(Api):
    """A user of the operators' machine, whose node runs as an installed service."""

    def __init__(self, site: Site, user: str) -> None:
        super().__init__(free_port())
        self.site, self.user, self.unit = site, user, f"ganglion-{user}"
        site.machine.add_users(user)
        self.give(site.box.login_key, ".ssh/id_ed25519")
        self.sh(SSH_SETUP.format(name=NAME, port=site.box.link.port))

    def sh(self, script: str) -> str:
        return self.site.machine.sh(script, self.user)

    def give(self, file: Path, name: str) -> None:
        shutil.copy(file, self.site.machine.root / "srv/given")
        self.sh(
            f"mkdir -p -m 700 $(dirname {name}); sudo install -m 600 -o $USER /srv/given {name}"
        )

    def install(self, line: str, flags: str) -> None:
        ports = f"--api {self.address} --listen /ip4/{HOST}/tcp/{free_port()}"
        self.sh(f"ganglion join {line} --validate --yes --no-run {ports} {flags}")
        progress(report := self.sh("ganglion doctor"))
        expect("doctor starts the worker", re.search(r"(?m)^ok +worker ", report))
        expect("it knows the SSH files", "stray" not in report)
        self.sh(f"ganglion service install --name {self.user}")
        self.site.stack.callback(self.control, "stop")

    def control(self, verb: str) -> str:
        return self.site.machine.sh(f"systemctl {verb} {self.unit}")

    def epoch(self) -> int:
        return int(self.get("/v1/status")["epoch"])

    def rounds(self, since: int = 0) -> list[Json]:
        token = self.sh("cat .ganglion/nodes/default/api.token").strip()
        reports = self.get("/v1/rounds?limit=64", token)["rounds"]
        return [one for one in reports if one["finished"] and one["epoch"] >= since]


def invitation(operator: Operator) -> str:
    until("the first node listens", lambda: operator.get("status")["listen"])
    return operator.call("subnet", "invite").strip()


def stored_answers(box: Box, subnet: str, hotkey: str) -> dict[int, int | None]:
    """Returns the epoch in which each answer on the box was settled, by its id."""
    file = box.home / f".local/state/ganglion/workers/{subnet}/{hotkey}/answers.sqlite3"
    if not file.exists():
        return {}
    with closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True)) as store:
        return dict(store.execute("SELECT id, settled FROM answers"))


def weights(node: Operator, hotkey: str) -> Any:
    """Returns the weights that a validator published in the latest epoch, if it did."""
    epoch = node.get(f"epochs/{node.get('status')['epoch']}")
    return next((row["weights"] for row in epoch["weights"] if row["hotkey"] == hotkey), None)


def forecast(site: Site) -> None:
    box = site.box
    stakes = {"first": 500, "second": 250, "owner": 250, "seasonal": 0, "last": 0}
    flags = ("--task", "forecast", "--batch-size", "3", "--epoch-length", "8s")
    first, second, owner, seasonal, last = site.found(stakes, *flags)
    scripts = {first: "validator", second: "validator", seasonal: "miner_seasonal"}
    for one, script in {**scripts, last: "miner_last"}.items():
        one.init(site.manifest, first, "--worker-command", f"python3 -B {FORECAST / script}.py")
        one.start("run")

    for name in ("feed.py", "elnino.csv"):
        box.write(f"forecast/{name}", (FORECAST / name).read_text())
    # Output before `serve` breaks the protocol unless the SDK knows that a node started it.
    noisy = 'os.write(1, b"loading\\n")\nHISTORY_MONTHS ='
    source = (FORECAST / "validator.py").read_text().replace("HISTORY_MONTHS =", noisy)
    box.write("forecast/validator.py", source.replace("import feed", "import feed, os"))

    line = invitation(first)
    command = "python3 ~/forecast/validator.py"
    worker = f"--worker-host {box.address} --worker-command '{command}' --coldkey {owner.coldkey}"
    validator, standby = Service(site, "validator"), Service(site, "standby")
    validator.give(owner.home / "keys/hotkeys/h.json", ".ganglion/keys/hotkeys/default.json")
    for service in (validator, standby):
        service.install(line, worker)

    settings = validator.sh("cat .ganglion/nodes/default/node.toml")
    listed = 'worker_command = ["python3", "~/forecast/validator.py"]'
    expect("join stores the command unchanged", listed in settings)
    until("the service publishes weights", lambda: weights(first, owner.hotkey))
    progress(validator.sh("ganglion status"))
    secrets = [owner.home / "keys/hotkeys/h.json", box.login_key]
    files = [file.read_bytes() for file in box.home.rglob("*") if file.is_file()]
    expect("the box has no key file", not any(key.read_bytes() in files for key in secrets))

    restart(site, validator, owner.hotkey)
    published = dict(wait_for("its weights", lambda: weights(first, owner.hotkey), 60))
    better, worse = (published.get(one.get("status")["uid"], 0) for one in (seasonal, last))
    expect(f"it weighs the better forecaster higher: {better} against {worse}", better > worse)
    take_over(site, validator, standby, (first, second, owner))


def restart(site: Site, service: Service, hotkey: str) -> None:
    answers = partial(stored_answers, site.box, service.get("/v1/status")["subnet"], hotkey)
    until("answers on the box are settled", lambda: any(answers().values()))
    service.control("kill --signal KILL")
    before, killed = answers(), time.monotonic()
    pending = [key for key, settled in before.items() if settled is None]
    expect(f"{len(pending)} answers are pending when the node is killed", pending)

    until("they are settled after the restart", lambda: all(map(answers().get, pending)))
    progress(f"settled {time.monotonic() - killed:.0f} s after the kill")
    kept = all(answers()[key] == settled for key, settled in before.items() if settled)
    expect("earlier scores are kept", kept)
    expect_equal("the box runs only the two nodes' scorers", site.box.processes("validator.py"), 2)


def take_over(site: Site, old: Service, standby: Service, others: tuple[Operator, ...]) -> None:
    first, second, owner = others
    hotkey = standby.get("/v1/status")["hotkey"]
    expect_equal("the standby waits as an observer", standby.status()["role"], "observer")
    process = standby.control("show --value -p MainPID")
    standby.give(owner.home / "keys/coldkeys/c.json", "coldkey.json")

    old.control("kill --signal STOP")
    # Otherwise a failed check would leave a service that cannot stop.
    site.stack.callback(old.control, "kill --signal CONT")
    frozen, began = standby.epoch(), time.monotonic()
    said = standby.sh(f"ganglion rotate --from {owner.hotkey} --to default --coldkey coldkey.json")
    progress(f"{said}\nrotated in {time.monotonic() - began:.0f} s")
    expect("rotate asks for no restart", "needs no restart" in said and "keys use" not in said)

    # From here on, the quorum needs the standby.
    second.stop()
    rotated = standby.epoch()
    expect(f"frozen after epoch {frozen}, replaced in {rotated}", rotated <= frozen + 2)
    until("the next epoch is certified", lambda: first.get("status")["epoch"] > rotated, 60)
    signers = first.get(f"epochs/{rotated + 1}")["signed_by"]
    expect(f"the standby signed epoch {rotated + 1}", hotkey in signers, signers)
    until("the standby publishes weights", lambda: weights(first, hotkey))
    progress(f"its first weights are in epoch {first.get('status')['epoch']}")
    expect_equal("it was not restarted", standby.control("show --value -p MainPID"), process)

    old.control("kill --signal CONT")
    woken = standby.epoch()
    until("the old node follows again", lambda: old.status().get("epoch", 0) >= woken + 3)
    expect_equal("it is an observer", old.status()["role"], "observer")
    epochs = [first.get(f"epochs/{number}") for number in range(1, woken + 3)]
    offences = [one for one in epochs if one["evidence"] or int(one["slashed_rao"])]
    expect_equal(f"nobody is slashed in {len(epochs)} epochs", offences, [])


class Contest:
    """Collects what a validator reports about each entry, and what the entries' authors see."""

    def __init__(self, site: Site, judge: Service, miners: list[Operator]) -> None:
        self.site, self.judge, self.miners = site, judge, miners
        self.shown: set[str] = set()

    def submit(self, miner: Operator, answer: str) -> None:
        entry = miner.home / "entry"
        entry.mkdir()
        (entry / "main.py").write_text(ENTRY.format(name=miner.home.name, answer=answer))
        (entry / "it's weights").write_bytes(os.urandom(800_000))
        miner.call("submit", entry, "--threads", "1", "--yes", "--no-wait")

    def results(self, miner: Operator) -> list[Json]:
        scored = [one["validator"] for one in self.judge.rounds() if one["validator"]]
        rows = [row for one in scored if not one["void"] for row in one["miners"]]
        return [row for row in rows if row["hotkey"] == miner.hotkey and row["score"] is not None]

    def status(self, miner: Operator) -> str:
        shown = miner.call("submission", "status", "--json")
        self.shown.update([shown, json.dumps(miner.get("rounds"))])
        return shown

    def stop_at(self, miner: Operator, stage: str) -> Callable[[], None]:
        """Makes the entry stop at that stage of its next turn, and returns a wait for that."""
        name = f"stop-{miner.home.name}-{stage}"
        self.site.box.write(name, "")
        file = self.site.box.home / name
        return lambda: until(f"the entry is {stage}", lambda: not file.exists(), 240, pause=0.05)

    def scores_again(self, miner: Operator, after: str) -> None:
        count = len(self.results(miner))
        until(f"the entry is scored after {after}", lambda: len(self.results(miner)) > count)
        scores = [row["score"] for one in self.miners[:2] for row in self.results(one)]
        expect("no score is 0", all(scores), self.results(miner))
        self.status(miner)


def start_contest(site: Site) -> Contest:
    box = site.box
    flags = ["--task", "contest", "--competition", "--batch-size", "4", "--time-limit", "4s"]
    flags += ["--submission-work", "100", "--fetch-epochs", "1", "--hold", "2"]
    stakes = {"owner": 1000, "leader": 0, "rival": 0, "quitter": 0}
    owner, *miners = site.found(stakes, *flags)
    # The limit must outlast the keep-alives. Turns take far less, so the epoch can stay short.
    text = re.sub(r"(?m)^time_limit = .*", 'time_limit = "10s"', site.manifest.read_text())
    site.manifest.write_text(re.sub(r"(?m)^trials = .*", "trials = 1", text))
    for miner in miners:
        miner.init(site.manifest, miners[0])
        miner.start("run")

    # `env` stands for the box's own sandbox, and the SDK for the image's.
    box.write("runner.py", RUNNER)
    for file in SDK.glob("*.py"):
        box.write(f"image/ganglion_sdk/{file.name}", file.read_text())
    shutil.copy(REPOSITORY / "deploy/sandbox/ssh.sh", site.machine.root / "opt")
    (site.machine.root / "opt/scorer.py").write_text(SCORER)

    judge = Service(site, "judge")
    judge.give(owner.home / "keys/hotkeys/h.json", ".ganglion/keys/hotkeys/default.json")
    sandbox = f"/opt/ssh.sh --keep 2 ~/.ganglion/nodes/default/ssh {box.address}"
    judge.install(
        invitation(miners[0]),
        f"--coldkey {owner.coldkey} --worker-command 'python3 /opt/scorer.py' "
        f"--sandbox-command '{sandbox} env PYTHONPATH=/srv/me/image' "
        "--runner-command 'python3 /srv/me/runner.py'",
    )
    until("the competition runs", lambda: all(one.get("status")["epoch"] for one in miners))
    return Contest(site, judge, miners)


def competition(site: Site) -> None:
    box, link, contest = site.box, site.box.link, start_contest(site)
    leader, rival, quitter = contest.miners

    # Each entry has two excuses, so the four cuts fall on two entries.
    link.cuts_next_upload = True
    is_loading = contest.stop_at(leader, "loading")
    contest.submit(leader, "return 0.8")
    is_loading()
    expect_equal("the upload was cut once and repeated", link.uploads, 2)
    link.silence()
    contest.scores_again(leader, "a cut upload and a connection that fell silent")

    is_answering = contest.stop_at(rival, "answering")
    contest.submit(rival, "return 0.4")
    is_answering()
    is_answering = contest.stop_at(rival, "answering")
    link.reset()
    is_answering()
    link.is_down = True
    link.silence()
    lost = contest.judge.epoch()
    until("the link is down for two epochs", lambda: contest.judge.epoch() >= lost + 3)
    link.is_down = False
    contest.scores_again(rival, "a reset and an outage")
    expect_equal("each entry was uploaded in full once", link.uploads, 3)
    until("no stopped entry is left on the box", lambda: not box.processes("runner.py"), 30)

    contest.submit(quitter, "os._exit(255)")
    wait_for("a verdict", lambda: '"lost"' in contest.status(quitter), 600, pause=2)
    results = contest.results(quitter)
    is_blamed = results and all(row["score"] == 0 and "255" in row["problem"] for row in results)
    expect("an entry that always exits with 255 scores 0 and loses", is_blamed, results)
    expect("the leader still leads", '"leading"' in contest.status(leader))
    cached = list((box.home / ".cache/ganglion/submissions").iterdir())
    expect_equal("the box keeps no more submissions than --keep", len(cached), 2)

    for miner in contest.miners:
        contest.status(miner)
        progress(f"{miner.home.name}: {[row['score'] for row in contest.results(miner)]}")
    reports = json.dumps(contest.judge.rounds())
    expect("the validator reports the outage", "sandbox's machine: timed out" in reports, reports)
    leaks = [text for text in (reports, *contest.shown) if NAME in text or HOST in text]
    expect_equal("neither its reports nor the authors' name the host", leaks, [])


@pytest.mark.namespaces
@pytest.mark.needs("systemd-nspawn", "bwrap", "ssh-keygen")
@pytest.mark.parametrize("part", [forecast, competition])
def test_remote_workers(part: Callable[[Site], None], binary: Path, root: Path) -> None:
    # The services are stopped before their machine is.
    with booted(shares_network=True) as machine, ExitStack() as stack:
        machine.unpack(binary, "/opt")
        machine.sh(f"ln -s /opt/bin/ganglion /usr/local/bin; echo {HOST} {NAME} >>/etc/hosts")
        part(Site(binary, machine, root, stack))
