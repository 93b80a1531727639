"""The publisher's options, wallet, output, metrics and signals."""

import json
import signal
import socket
from http.client import HTTPConnection

import pytest

from ganglion_bittensor import publisher
from publisher_support import ADDRESS, KEYS, SDK_11, change


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ([], "required: --rpc"),
        (["--rpc", "finney"], "ws:// or wss://"),
        (["--rpc", "ws://127.0.0.1:port"], "ws:// or wss://"),
        (["--rpc", "ws://127.0.0.1:9", "--max-age", "nan"], "seconds"),
        (["--rpc", "ws://127.0.0.1:9", "--interval", "0"], "seconds"),
        (["--rpc", "ws://127.0.0.1:9", "--metrics-port", "65536"], "65535"),
        (["--rpc", "ws://127.0.0.1:9", "--repeat-for", "60"], "--on-halt repeat"),
    ],
)
def test_rejects_invalid_options(capsys, options, message):
    assert publisher.main(["--netuid", "1", "--wallet", "w", *options]) == 2
    assert message in capsys.readouterr().err


@pytest.mark.parametrize(
    ("damage", "message"),
    [
        (lambda text: None, "No such file"),
        (lambda text: text[:-20], "damaged"),
        (lambda text: json.dumps({"ss58Address": ADDRESS["validator"]}), "no private key"),
        (lambda text: "$NACL short", "damaged"),
        (lambda text: "$NACL" + "x" * 100, "--wallet-password-file"),
    ],
)
def test_names_a_wallet_problem_without_quoting_the_file(s, damage, message):
    text = s.hotkey_file.read_text()
    s.hotkey_file.unlink()
    if (damaged := damage(text)) is not None:
        s.hotkey_file.write_text(damaged)
    assert s.run() == 1
    assert s.codes() == ["wallet"] and message in s.output
    assert json.loads(text)["privateKey"][2:20] not in s.output
    assert s.chain.connections == 0


def test_reads_an_encrypted_hotkey_with_a_password_file(s, monkeypatch):
    class Encrypted:
        """Replaces the wallet library's key derivation, which takes seconds and 512 MiB."""

        def __init__(self, path):
            pass

        def is_encrypted(self):
            return True

        def get_keypair(self, password):
            print("Decrypting...")
            if password != "correct horse":
                raise RuntimeError(f"wrong password {password}")
            return KEYS["validator"]

    library = "bittensor.keyfiles" if SDK_11 else "bittensor_wallet"
    monkeypatch.setattr(f"{library}.Keyfile", Encrypted)
    file = s.wallets / "password"
    file.write_text("\n")
    assert s.run("--once", "--wallet-password-file", str(file)) == 1
    assert ("is empty" if SDK_11 else "is wrong") in s.output
    file.write_text("wrong horse\n")
    assert s.run("--once", "--wallet-password-file", str(file)) == 1
    assert "password is wrong" in s.output and "horse" not in s.output
    file.write_text("correct horse\n")
    assert s.run("--once", "--wallet-password-file", str(file)) == 0


def test_finds_a_local_node_once_it_has_started(s, monkeypatch):
    binary = s.wallets / "ganglion"
    shown = json.dumps({"data_dir": str(s.wallets)})
    binary.write_text(f"#!/bin/sh\n[ \"$4\" = --node=v1 ] && echo '{shown}'\n")
    binary.chmod(0o755)
    monkeypatch.setenv("GANGLION_BINARY", str(binary))
    for name in ("GANGLION_API_URL", "GANGLION_HOME"):
        monkeypatch.delenv(name, raising=False)
    assert (s.run(node=["--node", "other"]), s.codes()) == (1, ["node"])

    address = s.node.url.replace("http://127.0.0.1", "0.0.0.0")
    at = {1: lambda: (s.wallets / "api.addr").write_text(address)}
    assert s.run(node=["--node", "v1"], polls=2, at=at) == 0
    assert [event["event"] for event in s.events] == ["halted", "resumed", "confirmed", "stopped"]


def test_errors_hide_the_endpoints_key_and_escape_its_text(s):
    rpc = "ws://user:hunter2@127.0.0.1:9/apikey123?token=abc456"
    s.chain.outage = OSError(f"{rpc} refused apikey123\n\x1b[2J" + "x" * 10_000)
    assert s.run("--once", rpc=rpc, as_json=False) == 1
    assert "ws://127.0.0.1:9 failed" in s.output and r"\n\x1b[2J" in s.output
    assert not any(secret in s.output for secret in ("hunter2", "apikey123", "abc456"))
    assert s.output.count("\n") == 1 and len(s.output) < 600


def test_serves_metrics_on_loopback(s, capsys):
    seen = []

    def scrape():
        [listening] = [line for line in capsys.readouterr().out.splitlines() if "/metrics" in line]
        connection = HTTPConnection("127.0.0.1", json.loads(listening)["port"])
        connection.request("GET", "/metrics")
        seen.extend(connection.getresponse().read().decode().splitlines())
        connection.close()

    s.chain.refusals = ["NotEnoughStakeToSetWeights"]
    at = {2: change(s.node, failure=(500, {})), 3: scrape}
    assert s.run("--metrics-port", "0", polls=3, at=at) == 0
    for series in (
        'errors_total{code="NotEnoughStakeToSetWeights"} 1',
        "sent_total 1",
        "confirmed_epoch 52",
        "halted 1",
    ):
        assert f"ganglion_publisher_{series}" in seen


def test_exits_if_the_metrics_port_is_taken(s):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        assert s.run("--metrics-port", str(taken.getsockname()[1])) == 1
    assert (s.codes(), s.sent()) == (["metrics"], [])


@pytest.mark.parametrize(("options", "code"), [((), 0), (("--once",), 1)])
def test_sigterm_interrupts_a_call_and_closes_the_connection(s, options, code):
    before = signal.getsignal(signal.SIGTERM)
    s.chain.after_call = lambda: signal.raise_signal(signal.SIGTERM)
    assert s.run(*options) == code
    assert [event["event"] for event in s.events] == ["stopped"]
    assert not s.chain.open
    assert signal.getsignal(signal.SIGTERM) == before
