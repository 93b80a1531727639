"""Boots Debian 13 without a network, and follows docs/DEPLOYING.md there.

Founders run the shipped unit. A miner with numpy and a competition's validator join, and install
services. They must earn after a reboot, a backup, a move and a relaunch.
"""

import shlex
import shutil

import pytest

from tests.deploy.machine import booted, has_work, shipped
from tests.harness import REPOSITORY
from tests.harness.checks import CheckError, progress, until
from tests.harness.processes import run

UNIT = "deploy/systemd/ganglion@.service"
# The miner's keys, data and executable are here.
ODD = 'it\'s 100%n "$HOME"'
PORTS = {"demo": 7700, "contest": 7710, "old": 7720}
FOUND = """
ganglion keys new --name {name} --no-password
ganglion keys new --role coldkey --name {name} --no-password
ganglion subnet entry --role validator --hotkey {name} --coldkey {name} --stake 1000 >entry.toml
printf '[[account]]\\ncoldkey = "{funded}"\\nbalance = "500"\\n' >>entry.toml
mkdir -p /etc/ganglion/{name}
ganglion subnet new --name {name} --participants entry.toml --genesis-in 5s {flags} \\
    --out /etc/ganglion/{name}/subnet.toml
sed -i 's/^fetch_epochs = .*/fetch_epochs = 1/' /etc/ganglion/{name}/subnet.toml
install -m 0600 .ganglion/keys/hotkeys/{name}.json /etc/ganglion/{name}/hotkey.json
printf 'GANGLION_%s\\n' LISTEN=/ip4/127.0.0.1/tcp/{port} API=127.0.0.1:{api} {settings} \\
    >/etc/ganglion/{name}/env
"""
SANDBOX = """
useradd --system ganglion-{0}
cd /opt
install -D -m 0644 -t /etc/systemd/system/ganglion@{0}.service.d deploy/systemd/competition.conf
systemctl daemon-reload
"""


def data(name):
    return f"--data-dir /var/lib/ganglion/{name}"


def install(machine, binary, old):
    root = machine.root
    machine.unpack(binary, "/opt")
    shutil.copy(old, root / "usr/local/bin/ganglion")
    released = run("git", "-C", str(REPOSITORY), "show", f"aa083e49:{UNIT}")
    (root / "etc/systemd/system/ganglion@.service").write_text(released)
    machine.sh("systemctl daemon-reload")


def found(machine, name, flags, settings=""):
    funded = machine.ask("keys show default --role coldkey", "validator")["keys"][0]["address"]
    ports = {"port": PORTS[name], "api": PORTS[name] + 1}
    machine.sh(FOUND.format(name=name, flags=flags, settings=settings, funded=funded, **ports))


def upgrade(machine):
    """A service of 0.2.0 gets the new unit, and then the fixed user of competition.conf."""
    found(machine, "old", "--epoch-length 2s")
    api, last = f"--api 127.0.0.1:{PORTS['old'] + 1}", 0
    cuts, new_unit = set(), f"cp /opt/{UNIT} /etc/systemd/system; systemctl daemon-reload"
    for change in ("", new_unit, SANDBOX.format("old")):
        machine.sh(f"{change}\nsystemctl start ganglion@old")
        until(
            "it certifies",
            lambda at=last: machine.ask(f"status {api}").get("epoch", 0) > at + 1,
            90,
        )
        cuts.add(machine.ask(f"epoch show 1 {api}")["cut"])
        machine.sh("systemctl stop ganglion@old; cp /opt/bin/ganglion /usr/local/bin")
        machine.sh(f"ganglion db verify {data('old')}")
        watermark = machine.ask(f"db info {data('old')}")["watermark"]
        progress(f"watermark: {watermark}")
        if watermark["epoch"] <= last or len(cuts) != 1:
            raise CheckError("the service lost its data")
        last = watermark["epoch"]
    machine.sh(f"ganglion keys history export {data('old')} >old.history")


def launch(machine):
    machine.sh("""
        ganglion create demo; ganglion create --competition contest; cp contest/better.py /opt
        echo numpy >demo/requirements.txt
        sed -i '1i requirements = "requirements.txt"' demo/ganglion.toml
        sed -i '1i import numpy' demo/miner.py demo/validator.py
    """)
    times = {
        "demo": "--answer-time 2s --scoring-time 1s",
        "contest": "--competition --time-limit 2s --hold 2",
    }
    for name, flags in times.items():
        flags += f" --task {name} --package {name} --param noise=10 --batch-size 8"
        flags += " --rules 2 --no-preset"
        found(machine, name, flags, "PACKAGE_WORKER=validator ALLOW_CODE=all")
        machine.sh(
            SANDBOX.format(name) * (name == "contest") + f"systemctl enable --now ganglion@{name}"
        )
        until(f"{name} runs", lambda one=name: machine.holds(f"ganglion status {data(one)}"), 60)
        machine.sh(f"ganglion package pack {name} --save --home /var/lib/ganglion/{name}")


def join(machine, user, subnet, flags):
    machine.join(user, machine.sh(f"ganglion subnet invite {data(subnet)}"), flags)


def earns(machine, user, subnet):
    """Waits for pay from work that was done after now, which lags by two epochs."""
    until(f"{user} is ready", lambda: machine.holds("ganglion status --ready", user), 120)
    own, began = (
        machine.ask("status", user)["hotkey"],
        machine.ask(f"status {data(subnet)}")["epoch"],
    )

    def is_paid():
        graph = machine.ask("metagraph", user)
        pay = sum(int(row["paid_rao"]) for row in graph["rows"] if row["hotkey"] == own)
        rounds = machine.ask("rounds", user)["rounds"]
        has_worked = any(one["epoch"] > began and has_work(one) for one in rounds)
        return graph["epoch"] > began + 2 and pay > 0 and has_worked

    until(f"{user} earns", is_paid, 300)


def check_isolation(machine):
    pid = machine.sh("systemctl show --value -p MainPID ganglion-default")
    for file, is_readable in (
        ("keys/hotkeys/default.json", True),
        ("keys/coldkeys/default.json", False),
    ):
        path = "~miner/" + shlex.quote(f"{ODD}/{file}")
        machine.sh(f"test -f {path}")
        if machine.holds(f"nsenter -t {pid} -m setpriv --reuid miner cat {path}") != is_readable:
            raise CheckError(f"the service has the wrong access to {file}")
    if machine.holds("grep -c s3cret /etc/systemd/system/ganglion-default.service"):
        raise CheckError("the unit has a secret")
    machine.sh(f"grep -zxF {shlex.quote(f'TOKEN=s3cret {ODD}')} /proc/{pid}/environ")


def back_up_and_move(machine):
    maintenance = """
        ganglion db verify {0}; ganglion recover {0}; ganglion doctor {0}
        ganglion db export {0} --out v1.archive
    """
    machine.sh(f"ganglion backup {data('demo')} --out demo.backup")
    machine.sh(f"umask 077; systemctl stop ganglion@demo; {maintenance.format(data('demo'))}")
    machine.sh("systemctl start ganglion@demo")
    machine.sh(
        f"ganglion doctor; sudo systemctl stop ganglion-v; {maintenance.format('')}", "validator"
    )
    machine.sh("ganglion service uninstall; ganglion keys history export >v1.history", "validator")
    if machine.holds("ganglion service install --name v", "validator") or machine.holds(
        "ls /etc/systemd/system/ganglion-v.*"
    ):
        raise CheckError("a node that must not run got a service")
    coldkey = machine.ask("keys show default --role coldkey", "validator")["keys"][0]["address"]
    machine.sh(
        "cd ~validator; install -o moved -m 0600 v1.* .ganglion/keys/hotkeys/default.json ../moved"
    )
    line = machine.sh(f"ganglion subnet invite {data('contest')}")
    machine.sh(
        f"""
        install -D -m 0600 default.json .ganglion/keys/hotkeys/default.json
        ganglion join {line} --validate --coldkey {coldkey} --allow-code all --no-run
        ganglion db import v1.archive; ganglion keys history import v1.history
        sudo ganglion service install --name moved
    """,
        "moved",
    )
    earns(machine, "moved", "contest")


def relaunch(machine):
    machine.sh(f"""
        umask 077; systemctl stop ganglion@demo; ganglion subnet relaunch --force {data("demo")}
        ganglion subnet switch successor.toml --force {data("demo")}; systemctl start ganglion@demo
    """)
    invite = f"ganglion subnet invite {data('demo')}"
    until("the successor runs", lambda: machine.holds(invite), 60)
    follow = f"ganglion join {machine.sh(invite)} --yes"
    until("the miner's service follows", lambda: machine.holds(follow, "miner"), 120)
    earns(machine, "miner", "demo")


def trial(machine):
    machine.add_users("miner", "validator", "entrant", "moved")
    machine.sh("ganglion keys new --role coldkey --name default --no-password", "validator")
    upgrade(machine)
    launch(machine)
    odd = shlex.quote(ODD)
    profile = f'export GANGLION_HOME=~/{odd} PATH=~/{odd}/bin:"$PATH" TOKEN="s3cret "{odd}'
    machine.sh(
        f"echo {shlex.quote(profile)} >>.profile; install -D -t {odd}/bin /opt/bin/ganglion",
        "miner",
    )
    machine.sh("umask 077; echo s3cret >password", "miner")
    join(machine, "entrant", "contest", "--submit /opt/better.py --no-password")
    join(machine, "miner", "demo", "--mine --password-file password")
    progress(machine.sh("ganglion service install --env TOKEN", "miner"))
    check_isolation(machine)
    join(machine, "validator", "contest", "--validate --stake 100")
    machine.sh("! ganglion service install && ganglion service install --name v", "validator")
    machine.halt()
    machine.boot()
    earns(machine, "miner", "demo")
    earns(machine, "validator", "contest")
    back_up_and_move(machine)
    relaunch(machine)


@pytest.mark.root
@pytest.mark.needs("systemd-nspawn")
def test_services_keep_earning(binary, release_of):
    with booted() as machine:
        install(machine, shipped(binary), release_of("aa083e49"))
        trial(machine)
