"""Generated JSON passes through a real subnet unchanged: command, API, nodes and a Python miner."""

import http.client
import json
import random
import subprocess
from collections.abc import Iterator
from typing import Any
from urllib.parse import urlsplit

import pytest

from ganglion_sdk import ApiError, Testnet, verify_receipt
from tests.harness.checks import WATCHDOG_SECONDS, wait_for

RESERVED = "$serde_json::private::RawValue"
TEXTS = ["", "z", "a", "10", "2", "a.b", "id", "output", '"', "\\", '\\"', "]},:", "\n\0", "é🦀"]
TEXTS += ["NaN", "__proto__", "$serde_json::private::Number", "\\u0041", "\u2028\u202e"]
FLOATS = [0.1, -0.0, 1.0, 1e22, 5e-324, 1.7976931348623157e308]
DEPTH_MAX = 127
SAMPLE = {"z": 25**25, "a": [1.0]}
WORKER = f"""
import os
import ganglion_sdk as g

@g.make_task
def draw(rng):
    return {SAMPLE}, None

@g.score
def score(answer, _):
    return 1

@g.miner
def echo(task):
    if task == "reserved":
        return {{{RESERVED!r}: 1}}
    return os.getpid() if task == "pid" else task

g.serve()
"""
TESTNET = """
testnet = { epoch_length = "10m" }
manifest = { task = { type = "echo", batch_size = 1 } }
node = [
  { name = "judge", role = "validator", command = ["python3", "worker.py"] },
  { name = "miner", role = "miner", command = ["python3", "worker.py"] },
]
"""


@pytest.fixture(scope="module")
def net(binary: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Testnet]:
    project = tmp_path_factory.mktemp("echo")
    (project / "worker.py").write_text(WORKER)
    (project / "net.toml").write_text(TESTNET)
    with Testnet(project / "net.toml", genesis_in="5s", timeout=WATCHDOG_SECONDS) as net:
        wait_for("the miner's answer", lambda: command(binary, net, "--input=1").returncode == 0)
        yield net


def generated(rng: random.Random, depth: int) -> Any:
    """Returns a value that is exactly `depth` levels deep."""
    if not depth:
        integer = rng.choice([1, -1]) * (2 ** rng.choice([0, 53, 63, 64, 128, 1500]) + 1)
        return rng.choice([integer, integer, rng.choice(FLOATS), rng.choice(TEXTS), None, True])
    items = [generated(rng, rng.randrange(min(depth, 2))) for _ in range(rng.randrange(4))]
    items.insert(rng.randint(0, len(items)), generated(rng, depth - 1))
    keys = rng.sample(TEXTS, len(items))
    return items if rng.random() < 0.4 else dict(zip(keys, items, strict=True))


def written(value: Any) -> str:
    """Unlike values, texts differ in the order of keys, and between 1 and 1.0."""
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def command(binary: str, net: Testnet, *args: str) -> subprocess.CompletedProcess[str]:
    options = [f"--api={net.client('judge').url}", f"--timeout={WATCHDOG_SECONDS:.0f}s"]
    arguments = [binary, "task", "submit", *options, *args]
    return subprocess.run(arguments, capture_output=True, encoding="utf-8", check=False)


def post(net: Testnet, input_json: str) -> str:
    address = urlsplit(net.client("judge").url).netloc
    connection = http.client.HTTPConnection(address, timeout=WATCHDOG_SECONDS)
    body = f'{{"input":{input_json},"timeout_ms":{WATCHDOG_SECONDS * 1000:.0f}}}'
    connection.request("POST", "/v1/tasks", body.encode(), {"content-type": "application/json"})
    with connection.getresponse() as response:
        text = response.read().decode()
    connection.close()
    return text


def echoed(net: Testnet, response: str, input_json: str) -> str:
    """Returns the output in a response, whose receipt must show that the miner got `input_json`."""
    [answer] = json.loads(response)["answers"]
    subnet = net.client().status()["subnet"]
    verify_receipt(answer, input_json=input_json, task="echo", subnet=subnet)
    assert written(answer["output"]) == answer["output_json"]
    return str(answer["output_json"])


@pytest.mark.parametrize("seed", range(32))
def test_generated_json_comes_back_unchanged(binary: str, net: Testnet, seed: int) -> None:
    value = generated(random.Random(seed), [0, 1, 2, 3, 5, 8, 40, DEPTH_MAX][seed % 8])
    text = written(value)
    spread = json.dumps(value, indent=0)

    done = command(binary, net, "--json", f"--input={spread}")
    assert done.returncode == 0, done.stderr
    assert echoed(net, done.stdout, text) == text
    assert echoed(net, post(net, spread), spread) == text
    assert written(net.client("judge").ask(value, timeout=WATCHDOG_SECONDS)) == text


def test_numbers_reach_the_miner_as_they_were_written(binary: str, net: Testnet) -> None:
    text = '{"z":1e9,"a":[0.10,-0,1E+2]}'
    done = command(binary, net, "--json", f"--input={text}")
    assert json.loads(echoed(net, done.stdout, text)) == json.loads(text)


def test_a_sample_and_the_table_keep_numbers_and_keys(binary: str, net: Testnet) -> None:
    def sample() -> Any:
        try:
            return net.client("miner").get("/v1/tasks/sample")["input"]
        except ApiError:
            return None

    assert written(wait_for("the validator's tasks", sample)) == written(SAMPLE)
    assert written(SAMPLE) in command(binary, net, f"--input={written(SAMPLE)}").stdout


@pytest.mark.parametrize("task", ["reserved", "\ud800", generated(random.Random(0), DEPTH_MAX + 1)])
def test_an_unreadable_answer_fails_only_its_own_call(net: Testnet, task: Any) -> None:
    client = net.client("judge")
    process = client.ask("pid", timeout=WATCHDOG_SECONDS)
    with pytest.raises(ApiError) as caught:
        client.ask(task, timeout=WATCHDOG_SECONDS)
    assert caught.value.status == 502
    assert client.ask("pid", timeout=WATCHDOG_SECONDS) == process
