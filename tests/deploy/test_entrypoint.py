"""Checks which coldkey deploy/join/entrypoint.sh gives a node, with directories as its volumes."""

import os
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.harness import REPOSITORY
from tests.harness.api import Api
from tests.harness.checks import expect, expect_equal, until
from tests.harness.processes import Cli, Completed, environment

ENTRYPOINT = REPOSITORY / "deploy/join/entrypoint.sh"


class Volume:
    """The home of a container, whose starts end before its node would run."""

    def __init__(self, home: Path, invitation: str) -> None:
        self.home = home
        self.env = environment(
            HOME=home / "home",
            PATH=f"{home.parent / 'bin'}:{os.environ['PATH']}",
            GANGLION_HOME=home,
            GANGLION_INVITATION=invitation,
            GANGLION_ROLE="validator",
            # Compose passes unset variables as empty ones.
            GANGLION_COLDKEY="",
            GANGLION_PASSWORD_FILE="",
        )
        self.cli = Cli("sh", ENTRYPOINT, "ganglion", env=self.env)

    def start(self, *flags: str, **variables: str) -> Completed:
        env = self.env | {f"GANGLION_{name.upper()}": text for name, text in variables.items()}
        return Cli("sh", ENTRYPOINT, "--no-run", env=env).attempt(*flags)

    def joins(self, claim: str, *flags: str, **variables: str) -> None:
        done = self.start(*flags, **variables)
        expect(claim, done.returncode == 0, done.stderr)

    def is_refused(self, claim: str, remedy: str) -> None:
        done = self.start()
        expect(claim, done.returncode == 2 and remedy in done.stderr, done.stderr)
        expect_equal("no coldkey was created", self.coldkeys(), [])

    def coldkeys(self) -> list[str]:
        return [file.read_text() for file in self.home.glob("keys/coldkeys/*.json")]


def check(root: Path, invitation: str) -> None:
    old = Volume(root / "unencrypted", invitation)
    old.joins("an unencrypted coldkey can be asked for", "--no-password")
    before = old.coldkeys()
    old.joins("a volume with an unencrypted coldkey needs no variable")
    expect("it keeps that key", len(before) == 1 and old.coldkeys() == before)
    address = (old.home / "nodes/default/coldkey").read_text().strip()

    new = Volume(root / "new", invitation)
    new.is_refused("a new volume needs a variable", "GANGLION_COLDKEY")
    new.joins("an address is enough", coldkey=address)
    new.joins("the volume remembers the address")
    expect_equal("no coldkey is in that volume", new.coldkeys(), [])

    interrupted = Volume(root / "interrupted", invitation)
    interrupted.cli.call("keys", "new", "--role=hotkey", "--name=default", "--no-password")
    interrupted.is_refused("a hotkey alone is not enough", "GANGLION_COLDKEY")
    (interrupted.home / "nodes/default").mkdir(parents=True)
    (interrupted.home / "nodes/default/subnet.toml").write_text(
        (root / "net/subnet.toml").read_text()
    )
    interrupted.is_refused("nor is a node that was set up in part", "--coldkey")

    password = root / "password"
    password.touch(0o600)
    password.write_text("correct horse battery staple\n")
    # kustomize keeps the space at the end of a line.
    interrupted.joins("a password file is enough", password_file=f"{password} ")
    old.joins("a password file does not lock out unencrypted keys", password_file=str(password))
    export = ("keys", "export", "default", "--role=coldkey")
    old.cli.call(*export)
    expect("only its coldkey is encrypted", "password" in interrupted.cli.attempt(*export).stderr)

    observer = Volume(root / "observer", invitation)
    observer.joins("an observer needs no variable", role="observer")
    expect_equal("an observer has no coldkey", observer.coldkeys(), [])


@pytest.mark.namespaces
def test_a_node_gets_the_right_coldkey(binary: Path, root: Path, stack: ExitStack) -> None:
    (root / "bin").mkdir()
    (root / "bin/ganglion").symlink_to(binary)
    net = root / "net"
    env = environment(
        GANGLION_HOME=root / "founder",
        GANGLION_MANIFEST=net / "subnet.toml",
        GANGLION_HOTKEY=net / "keys/hotkeys/validator-1.json",
        GANGLION_LISTEN="/ip4/127.0.0.1/tcp/7800",
    )
    founder = Cli(binary, env=env)
    founder.call("testnet", "keys", "--out", net, "--validators=1", "--genesis-in=1s")
    node = stack.enter_context(founder.spawn(root / "founder.log", "run", "--init"))
    until("the founder answers", lambda: Api(7880).status(), alive=[node])
    check(root, founder.call("subnet", "invite", "--address=127.0.0.1:7800").strip())
