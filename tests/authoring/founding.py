"""Scenarios of `founder` and `launch`."""

import json
import os
import re
import shutil
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from tests.authoring.people import WAIT_SECONDS, Person, Terminal, World, eventually, figure
from tests.harness.api import Api
from tests.harness.checks import CheckError, expect, expect_equal, require, wait_for
from tests.harness.processes import Process, run

READY = r"is certified, and this validator's worker is ready|this validator cannot score"
INVITATION = r"(?<=ganglion founder )ganglion:\S+(?=\s)"
URL_QUESTION = "URL of its server"
MEASURED_EPOCHS = 3


def lines_of(others: Sequence[Person]) -> list[str]:
    terminals = [one.type("founder") for one in others]
    return [re.findall(r"ganglion-founder:\S+", one.finish())[0] for one in terminals]


def require_ready(*nodes: Terminal) -> None:
    for node in nodes:
        require("is ready" in node.find(READY), f"{node.log.stem} cannot score")


def an_hour_ago() -> list[str]:
    return ["--genesis-time", time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 3600))]


def found(author: Person, *others: Person, flags: Sequence[str] = ()) -> str:
    """Launches the author's project, and returns the invitation."""
    began = time.monotonic()
    launching = author.type("launch", *lines_of(others), "--address", author.address, *flags)
    invitation = launching.find(INVITATION)
    require_ready(launching, *(one.type("founder", invitation) for one in others))
    figure(f"{len(others) + 1} founders launched in {time.monotonic() - began:.0f} s")
    return invitation


def check_founders(*founders: Person) -> None:
    """Checks what the founders have typed so far, and what they got for it."""
    typed = [words for one in founders for words in one.typed]
    flags = [word for words in typed for word in words if word.startswith("-")]
    questions = [sum(len(terminal.asked) for terminal in one.terminals) for one in founders]
    figure(f"{len(typed)} commands; flags: {flags}; questions per founder: {questions}")
    expect("they typed five commands and at most four flags", len(typed) == 5 and len(flags) <= 4)

    for one in founders:
        settings = one.cli.json("config", "show")["settings"]
        values = [settings[name]["value"] for name in ("archive", "wait_if_empty")]
        expect_equal(f"{one.name} has `archive` and `wait_if_empty`", values, ["true", "true"])
        keys = [json.loads(key.read_text()) for key in one.home.glob(".ganglion/keys/*/*")]
        kdfs = [key["crypto"]["kdf"] for key in keys if key["type"] == "coldkey"]
        expect("its one coldkey is encrypted", len(kdfs) == 1 and kdfs != ["none"], kdfs)
        expect("it has a seat", one.row()["permit"], one.row())
        owner = (one.data / "api.addr").stat().st_uid
        expect_equal("its node runs as an ordinary user", owner, one.uid)
        summaries = re.findall(r"^\s*archive\s+(.*GB.*)$", one.terminals[-1].text, re.M)
        expect_equal("it saw the archive's growth once", len(summaries), 1)
    figure(f"the summary says: {summaries[0]}")


def require_pay(stranger: Person, joining: Terminal) -> None:
    began = time.monotonic()
    joining.find("^Joined")
    figure(f"{stranger.name} joined in {time.monotonic() - began:.0f} s")

    def is_paid() -> bool:
        return bool(stranger.row().get("incentive") and stranger.wealth())

    eventually("the stranger is paid", is_paid, 2 * WAIT_SECONDS)
    expect_equal("it typed one command", len(stranger.typed), 1)
    epochs = stranger.epoch() - stranger.row()["registered_at"]
    figure(f"it answered {len(joining.asked)} questions, and was paid after {epochs} epochs")


def measure_archive(founder: Person) -> None:
    def sizes_at(epoch: int) -> tuple[int, list[int]]:
        eventually(f"epoch {epoch} is certified", lambda: founder.epoch() >= epoch)
        patterns = ("certificates-*.log", "results/*")
        sizes = [sum(file.stat().st_size for file in founder.data.glob(it)) for it in patterns]
        return founder.epoch(), sizes

    first, before = sizes_at(founder.epoch() + 1)
    last, after = sizes_at(first + MEASURED_EPOCHS)
    log, results = ((new - old) // (last - first) for old, new in zip(before, after, strict=True))
    roles = [row["role"] for row in founder.get("metagraph")["rows"]]
    figure(
        f"an epoch of {founder.get('status')['epoch_ms']} ms adds {log} bytes of certificates and "
        f"items, and {results} of results ({roles.count('validator')} validators, "
        f"{roles.count('miner')} miners)"
    )
    expect("the archive grows", log > 0 and results > 0)


def three_founders(world: World) -> list[Person]:
    return [world.person(name) for name in ("author", "second", "third")]


def launch(world: World) -> None:
    """Three founders launch an unchanged project, and a stranger mines."""
    founders = three_founders(world)
    founders[0].create()
    invitation = found(*founders)
    stranger = world.person("stranger")
    joining = stranger.type("join", invitation, "--mine")
    check_founders(*founders)
    require_pay(stranger, joining)
    measure_archive(founders[0])


def competition(world: World) -> None:
    """Three founders launch a competition, and a stranger's entry is paid."""
    founders = author, *_ = three_founders(world)
    author.create("--competition")
    author.set("launch.toml", hold=3, submission_work=10_000, fetch_epochs=1)
    author.set("testnet.toml", batch_size=8, trials=1)
    invitation = found(*founders)
    stranger = world.person("stranger")
    shutil.copyfile(author.cwd / "better.py", stranger.home / "entry.py")
    joining = stranger.type("join", invitation, "--submit", "entry.py")
    check_founders(*founders)
    require_pay(stranger, joining)
    measure_archive(author)


@contextmanager
def model_server(host: Person) -> Iterator[str]:
    """Runs SmolLM2-135M on the port that the template names, and yields its URL for other hosts."""
    program = shutil.which("llama-server")
    model = Path(os.environ.get("GANGLION_MODELS", "")) / "135m-q8_0.gguf"
    if program is None or not model.exists():
        raise CheckError(f"this needs llama-server on PATH, and {model.name} in $GANGLION_MODELS")

    command = ["ip", "netns", "exec", host.name, program, "--model", str(model)]
    command += ["--host", "0.0.0.0", "--port", "8080", "--parallel", "4", "--ctx-size", "8192"]
    command += ["--threads", "1", "--poll", "0", "--cache-ram", "0"]
    with Process(command, host.root / "llama-server.log") as server:
        with host.network():
            server.wait_until_ready(lambda: Api(8080).text("/health"), WAIT_SECONDS)
        yield f"http://{host.address}:8080"


def chat(world: World) -> None:
    """Three founders launch a language model's subnet. One server stands in for everyone's."""
    founders = author, second, third = three_founders(world)
    author.create("--chat")
    author.set("testnet.toml", batch_size=1, answer_time="15s", scoring_time="30s")
    author.edit("testnet.toml", r"^model = .*$", r"\g<0>\nmax_tokens = 8")
    with model_server(author) as url:
        words = ["launch", *lines_of(founders[1:]), "--address", author.address]
        launching = author.type(*words, answers={URL_QUESTION: ""})
        invitation = launching.find(INVITATION)
        by_flag = second.type("founder", invitation, "--worker-url", url)
        by_answer = third.type("founder", invitation, answers={URL_QUESTION: url})
        require_ready(launching, by_flag, by_answer)

        stranger = world.person("stranger")
        joining = stranger.type("join", invitation, "--worker-url", url)
        check_founders(*founders)
        require_pay(stranger, joining)
        eventually(
            "every founder scores",
            lambda: len(author.get("status")["scoring"]["scoring_uids"]) == 3,
        )


def key_files(one: Person) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in one.home.glob(".ganglion/keys/*/*")}


def late(world: World) -> None:
    """A launch is killed twice, and its founders start an hour after genesis."""
    author, second = world.person("author"), world.person("second")
    author.create()
    words = ["launch", *lines_of([second]), "--address", author.address, *an_hour_ago()]
    manifest = author.cwd / "subnet.toml"

    asking = author.type(*words, answers={"Launch? [y/N]": None})
    asking.find(r"Launch\?")
    asking.kill()
    keys = key_files(author)
    expect("killed at the question, it has two keys and no manifest", len(keys) == 2)
    require(not manifest.exists(), "the manifest was written without an answer")

    writing = author.type(*words)
    wait_for("the manifest", manifest.exists, WAIT_SECONDS, pause=0.005, alive=[writing.process])
    writing.kill()
    figure(f"killed after the manifest; node.toml exists: {(author.data / 'node.toml').exists()}")
    written = manifest.read_bytes()
    subnet = re.findall(r"\b[0-9a-f]{64}\b", author.cli.call("subnet", "id", "subnet.toml"))[0]

    began = time.monotonic()
    launching = author.type(*words)
    invitation = launching.find(INVITATION)
    require_ready(launching, second.type("founder", invitation))
    figure(f"an hour late, the subnet ran after {time.monotonic() - began:.0f} s")
    expect("the keys and the manifest are kept", key_files(author) == keys)
    require(manifest.read_bytes() == written, "the manifest has changed")
    for one in (author, second):
        status = one.get("status")
        expect_equal(f"{one.name} is in the subnet of the killed run", status["subnet"], subnet)
        expect("its genesis is an hour ago", status["genesis_time"] / 1000 < time.time() - 3600)
        expect("it did not wait for history", "awaiting_history" not in one.notices())
    epoch = author.epoch()
    eventually("further epochs are certified", lambda: second.epoch() >= epoch + 2)

    launching.stop()
    again = author.type("launch")
    expect_equal("a bare `launch` gives the same invitation", again.find(INVITATION), invitation)
    require_ready(again)
    expect_equal("and asks nothing", again.asked, [])


def lose_disk(one: Person) -> None:
    """Leaves nothing of Ganglion's home but copies of the key files."""
    run(*one.shell(), "cp", "-a", one.home / ".ganglion/keys", one.home / "backup")
    shutil.rmtree(one.home / ".ganglion")
    run(*one.shell(), "mkdir", "-m", "700", one.home / ".ganglion")
    run(*one.shell(), "cp", "-a", one.home / "backup", one.home / ".ganglion/keys")


def restore(world: World) -> None:
    """Each of two founders loses its disk while the other one is offline."""
    author, second = world.person("author"), world.person("second")
    author.create()
    # In the first ten minutes after genesis, no node waits for a peer.
    invitation = found(author, second, flags=an_hour_ago())
    # Without a peer, only a copy of the manifest can tell a founder what its subnet is.
    shutil.copyfile(author.cwd / "subnet.toml", second.home / "subnet.toml")
    commands = {
        author: ["launch", "--address", author.address],
        second: ["founder", invitation, "--manifest", "subnet.toml"],
    }
    for loser, peer in ((second, author), (author, second)):
        restore_one(loser, peer, commands)


def restore_one(loser: Person, peer: Person, commands: dict[Person, list[str]]) -> None:
    epoch = peer.epoch() + 1
    eventually("both have another epoch", lambda: min(loser.epoch(), peer.epoch()) >= epoch)
    for one in (loser, peer):
        one.terminals[-1].stop()
    lose_disk(loser)

    restored = loser.type(*commands[loser])
    eventually(f"{loser.name} waits for a peer", lambda: "awaiting_history" in loser.notices())
    # Any validator listens for one epoch before it signs.
    end: float = time.monotonic() + 2.5 * loser.get("status")["epoch_ms"] / 1000

    def has_waited() -> bool:
        status = loser.get("status")
        require(not status["signing"] and "awaiting_history" in loser.notices(), str(status))
        return time.monotonic() > end

    eventually("it does not sign while it is alone", has_waited)
    returned = peer.type(*commands[peer])
    eventually("with a peer it signs again", lambda: loser.get("status")["signing"])
    eventually("the subnet continues", lambda: min(loser.epoch(), peer.epoch()) >= epoch + 2)
    require_ready(restored, returned)
    cuts = [one.get(f"epochs/{epoch}")["cut"] for one in (loser, peer)]
    expect_equal("it has the epoch from before the loss", cuts[0], cuts[1])
