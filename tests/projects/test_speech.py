"""Runs the testnet of examples/speech, and looks at it from an observer that joins at the end.

The workers download their libraries, and their models from Hugging Face.
"""

import base64
import io
import json
import os
import re
import wave
from contextlib import ExitStack
from pathlib import Path

from tests.harness import REPOSITORY
from tests.harness.api import Json, free_port
from tests.harness.checks import (
    WATCHDOG_SECONDS,
    CommandError,
    expect,
    expect_equal,
    progress,
    require,
    until,
    wait_for,
)
from tests.harness.node import LocalNode
from tests.harness.processes import environment, run
from tests.harness.testnet import Testnet, faults

EXAMPLE = REPOSITORY / "examples/speech"
# Whisper has enough rounds for a rank in about epoch 16, and the new observer needs a few more.
EPOCHS = 28
SAMPLE_SENTENCE = "beyond each mountain your banker admired her expensive candle recently"


def write_recording(path: Path) -> None:
    """Writes the sample in stereo and at thrice its rate, unlike any task of a validator."""
    file = base64.b64decode(json.loads((EXAMPLE / "sample.json").read_text())["audio"])
    with wave.open(io.BytesIO(file)) as sample, wave.open(str(path), "wb") as recording:
        frames = sample.readframes(sample.getnframes())
        recording.setparams((2, 2, 3 * sample.getframerate(), 0, "NONE", ""))
        recording.writeframes(b"".join(6 * frames[at : at + 2] for at in range(0, len(frames), 2)))


def ranking(node: LocalNode) -> Json:
    return dict(node.get("/v1/competition").get("ranking") or {})


def first(node: LocalNode) -> str | None:
    """Returns the hotkey of the miner that ranks first."""
    miners = ranking(node).get("miners", [])
    return next((miner["hotkey"] for miner in miners if miner["rank"] == 1), None)


def word_errors(row: Json) -> float:
    values = [metric["value"] for metric in row["metrics"] if metric["name"] == "word error rate"]
    load = os.getloadavg()[1]
    require(values, f"no word error rate, as after missed deadlines (load {load:.1f}): {row}")
    return float(values[0])


def overtake(net: Testnet) -> None:
    observer = net.nodes["observer"]
    for name in ("sphinx", "whisper"):
        hotkey = net.hotkeys[name]
        until(
            f"{name} ranks first",
            lambda: first(observer) == hotkey,  # noqa: B023 (called within the iteration)
            WATCHDOG_SECONDS + EPOCHS * net.epoch_seconds / 2,
            pause=2,
            alive=net.processes,
        )


def join(net: Testnet, root: Path, stack: ExitStack) -> LocalNode:
    """Starts an observer that has nothing but an invitation, and lets it call miners."""
    validator = net.nodes["validator-1"]
    [invitation] = re.findall(r"^ganglion:\S+", validator.cli("subnet", "invite"), re.MULTILINE)
    env = environment(GANGLION_HOME=root / "visitor")
    port = free_port()
    node = LocalNode(
        net.binary, root / "visitor/nodes/default", root / "visitor.log", port, env=env
    )
    stack.callback(node.stop)
    listen = f"--listen=/ip4/127.0.0.1/tcp/{free_port()}"
    process = node.start("join", invitation, f"--api={node.address}", listen)
    hotkey = net.hotkeys["whisper"]
    until("a new observer ranks whisper first", lambda: first(node) == hotkey, alive=[process])
    progress(f"the new observer is at http://{node.address}")
    validator.cli("gateway", "authorise", node.status()["hotkey"])
    return node


def check_ranking(net: Testnet, node: LocalNode) -> None:
    # A busy machine makes answers late, and a miner's metrics return only after rounds without any.
    until(
        "no miner's metrics are withheld",
        lambda: not any(miner["metrics_withheld"] for miner in ranking(node)["miners"]),
        pause=2,
        alive=net.processes,
    )
    found = ranking(node)
    miners = {miner["hotkey"]: miner for miner in found["miners"]}
    whisper, sphinx, useless = (miners[net.hotkeys[n]] for n in ("whisper", "sphinx", "useless"))
    expect(
        "it shows each miner's word error rate, and Whisper's is the lowest by far",
        0 < 1.5 * word_errors(whisper) < word_errors(sphinx) < word_errors(useless),
        found,
    )
    expect("it shows that Whisper is paid more", whisper["pay_share_ppm"] > sphinx["pay_share_ppm"])
    oldest, present = found["history"][0], found["history"][-1]
    expect(
        "its curve steps up from PocketSphinx to Whisper",
        (oldest["hotkey"], present["hotkey"]) == (sphinx["hotkey"], whisper["hotkey"])
        and present["score_ppm"] > oldest["score_ppm"]
        and word_errors(present) < word_errors(oldest),
        found["history"],
    )
    print(run(net.binary, "leaderboard", env=node.options["env"]), flush=True)


def check_transcript(net: Testnet, node: LocalNode, recording: Path) -> None:
    write_recording(recording)
    submit = ("task", "submit", f"--attach=audio={recording}", "--timeout=60s", "--json")
    # The miner may learn of the authorisation later than the validator that gave it.
    reply = wait_for(
        "an answer",
        lambda: run(net.binary, *submit, env=node.options["env"]),
        2 * net.epoch_seconds,
        pause=2,
        retry=(CommandError,),
    )
    [answer] = json.loads(reply)["answers"]
    expect_equal("Whisper answers the observer's call", answer["hotkey"], net.hotkeys["whisper"])
    missed = set(SAMPLE_SENTENCE.split()) - set(re.findall(r"\w+", answer["output"].lower()))
    expect(f"it transcribes the recording: {answer['output']}", len(missed) <= 2, missed)


def test_whisper_overtakes_pocketsphinx(binary: Path, root: Path, stack: ExitStack) -> None:
    net = Testnet(binary, root)
    stack.enter_context(net.running(EXAMPLE / "testnet.toml", None, "--json", f"--epochs={EPOCHS}"))
    overtake(net)
    visitor = join(net, root, stack)
    check_ranking(net, visitor)
    check_transcript(net, visitor, root / "recording.wav")
    _, report = net.verdict()
    expect_equal("the testnet's assertions hold", faults(report), [])
