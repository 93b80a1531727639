"""Workers, the client and Testnet against the real ganglion executable."""

import os
import subprocess
import sys
from pipes import REPOSITORY

import pytest

from ganglion_sdk import ApiError, Client, ReceiptError, Testnet, TestnetError, verify_receipt
from tests.harness.checks import WATCHDOG_SECONDS, wait_for

VALIDATOR = """
import ganglion_sdk as g

@g.make_task
def draw(rng) -> tuple[bytes, None]:
    return rng.randbytes(8), None

@g.score
def score(answer: bytes, _, input: bytes, ctx) -> float:
    assert ctx.miner_hotkey
    return answer == input[::-1] * ctx.params["copies"]

g.serve()
"""
MINER = """
import ganglion_sdk as g
print("loading the model", flush=True)

@g.miner(batch=4)
def reverse(inputs: list[bytes], ctx) -> list[bytes]:
    return [data[::-1] * ctx.params["copies"] for data in inputs]

g.serve()
"""
BROKEN = "import ganglion_sdk as g\ng.serve(g.miner(lambda data: 1 / 0))"
TESTNET = """
[testnet]
epoch_length = "4s"

[manifest.task]
type = "reverse"
scorer = "reverse-scorer"
batch_size = 4
max_input_bytes = 1048576
max_output_bytes = 1048576
params = { copies = 2 }

[[node]]
name = "judge"
role = "validator"
command = ["python3", "validator.py"]

[[node]]
name = "good"
role = "miner"
command = ["python3", "miner.py"]

[[node]]
name = "broken"
role = "miner"
command = ["python3", "broken.py"]
"""


@pytest.fixture(scope="module")
def net(binary, tmp_path_factory):
    project = tmp_path_factory.mktemp("project")
    files = {"validator.py": VALIDATOR, "miner.py": MINER, "broken.py": BROKEN, "net.toml": TESTNET}
    for name, text in files.items():
        (project / name).write_text(text)
    with Testnet(project / "net.toml", genesis_in="5s", timeout=WATCHDOG_SECONDS) as net:
        # A slow machine may lose rounds, so this waits for one that counted.
        wait_for("pay for the working miner", lambda: net.incentives()["good"])
        yield net


@pytest.fixture(scope="module")
def signed(net):
    """A real answer, and the arguments that verify it."""
    result = net.client().submit(b"abc", timeout=WATCHDOG_SECONDS)
    subnet = net.client().status()["subnet"]
    arguments = {"input_json": result.input_json, "task": "reverse", "subnet": subnet}
    return result.answers[0].raw, arguments


def test_only_the_working_miner_earns(net):
    assert net.incentives() == {"good": 1.0, "broken": 0.0}
    assert net.client().epochs(1)[0]["epoch"] >= 2
    assert "loading the model" in net.log("good")


def test_the_broken_miner_finds_its_exception_in_the_round_report(net):
    def exceptions():
        rounds = net.client("broken").rounds()["rounds"]
        return [p["message"] for r in rounds for p in r["problems"] if p["cause"] == "exception"]

    assert any("ZeroDivisionError" in text for text in wait_for("an exception", exceptions))


def test_submit_returns_verified_answers_and_failures(net):
    result = net.client().submit(b"abc", miners=2, timeout=WATCHDOG_SECONDS)
    assert [answer.receipt.hotkey for answer in result.answers] == [net.hotkeys["good"]]
    assert [failure.hotkey for failure in result.failures] == [net.hotkeys["broken"]]
    assert "ZeroDivisionError" not in result.failures[0].reason
    assert net.client().ask(b"abc", bytes, timeout=WATCHDOG_SECONDS) == b"cbacba"


def test_a_large_task_passes(net):
    data = os.urandom(300_000)
    assert net.client().ask(data, bytes, timeout=WATCHDOG_SECONDS) == data[::-1] * 2


def test_bad_input_fails_only_its_own_call(net):
    with pytest.raises(ApiError) as caught:
        net.client().ask({"not": "bytes"}, timeout=WATCHDOG_SECONDS)
    assert caught.value.status is not None
    assert net.client().ask(b"ab", bytes, timeout=WATCHDOG_SECONDS) == b"baba"


def test_a_receipt_verifies_offline_and_yields_the_signed_output(signed):
    answer, arguments = signed
    assert verify_receipt({**answer, "output": "forged"}, **arguments).output == "Y2JhY2Jh"


def test_every_part_of_a_receipt_is_checked(net, signed):
    answer, arguments = signed
    receipt = answer["receipt"]
    for change, message in [
        ({"output_json": '"forged"'}, "another output"),
        ({"nonce": str(int(answer["nonce"]) ^ 1)}, "another request"),
        ({"caller": net.hotkeys["good"]}, "another request"),
        ({"hotkey": net.hotkeys["broken"]}, "another miner"),
        ({"hotkey": "5" * 48}, "SS58"),
        ({"receipt": receipt[:-128] + receipt[-128:][::-1]}, "signature"),
        ({"receipt": receipt[:-2]}, "truncated"),
        ({"receipt": None}, "malformed"),
    ]:
        with pytest.raises(ReceiptError, match=message):
            verify_receipt({**answer, **change}, **arguments)
    for change in ({"input_json": '"YWJk"'}, {"task": "other"}):
        with pytest.raises(ReceiptError, match="another request"):
            verify_receipt(answer, **{**arguments, **change})
    with pytest.raises(ReceiptError, match="another subnet"):
        Client(net.client().url, subnet="00" * 32).ask(b"abc", timeout=WATCHDOG_SECONDS)


def test_the_token_comes_from_the_data_directory(net):
    for client, status in ((Client(net.client().url), 401), (net.client(), 400)):
        with pytest.raises(ApiError) as caught:
            client.post("/v1/ops", {"item": "not hex"})
        assert caught.value.status == status


def test_leaving_a_testnet_stops_it_and_removes_its_files(binary):
    with Testnet(validators=1, miners=0, timeout=WATCHDOG_SECONDS) as net:
        client = net.client("validator-1")
        assert client.status()["role"] == "validator"
        with pytest.raises(TestnetError, match="did not certify epoch 1000"):
            net.wait_for_epoch(1000, timeout=0)
    assert not net.dir.exists()
    with pytest.raises(ApiError):
        client.status()


def test_an_invalid_testnet_file_is_reported(binary, tmp_path):
    (tmp_path / "net.toml").write_text("[testnet]\nno_such_field = 1\n")
    with pytest.raises(TestnetError, match="no_such_field"):
        Testnet(tmp_path / "net.toml").start()


def test_worker_check_accepts_the_template(binary):
    validator = f"'{sys.executable}' validator.py"
    check = [binary, "worker", "check", "--answer-time=10m", "--scoring-time=10m"]
    done = subprocess.run(
        [*check, "--validator", validator, "--", sys.executable, "miner.py"],
        cwd=REPOSITORY / "node/template/task",
        capture_output=True,
        text=True,
        timeout=WATCHDOG_SECONDS,
    )
    assert done.returncode == 0, done.stderr
    assert "trend-32" in done.stdout
