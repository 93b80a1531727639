"""The neuron's process, its children, and the endpoint's lifetime."""

import contextlib
import json
import os
import signal
import socket
import subprocess
import sys
import sysconfig
import venv
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from launcher_support import NOWHERE, RUN
from tests.harness.checks import WATCHDOG_SECONDS, wait_for

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
HAS_WHEEL = Path(sysconfig.get_path("purelib"), "ganglion_bittensor.pth").exists()
# Stands for a client, whose import would take a second in each child.
CLIENT = """
class SubstrateInterface:
    def __init__(self, url):
        print(url)
    query = query_map = create_storage_key = runtime_call = compose_call = rpc_request = print
"""
CHILD = f"""
import sys
sys.path.insert(0, ".")
import substrateinterface
substrateinterface.SubstrateInterface({NOWHERE!r})
"""


def is_open(url):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", urlsplit(url).port)) == 0


def output(*words):
    return subprocess.check_output([*RUN, *words], text=True, timeout=WATCHDOG_SECONDS).split()


@contextlib.contextmanager
def running(net, *words):
    """Yields a neuron, and the URL that it prints first."""
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen([*RUN, *net.node, *words], start_new_session=True, **pipes) as neuron:
        url = neuron.stdout.readline().strip()
        assert is_open(url)
        yield neuron, url
    wait_for("the endpoint to close", lambda: not is_open(url))


def test_a_script_runs_as_under_python(net, script, monkeypatch):
    script("import sys; sys.customized = True", "sitecustomize.py")
    monkeypatch.setenv("PYTHONPATH", os.getcwd(), prepend=":")
    source = """
        import json, os, sys
        assert "bittensor" not in sys.modules and sys.customized
        print(os.environ["GANGLION_SUBTENSOR_URL"], flush=True)
        try:
            os.waitpid(-1, os.WNOHANG)
        except ChildProcessError:
            print(json.dumps([os.getpid(), *sys.argv]), flush=True)
        sys.stdin.read()
        sys.exit(7)
    """
    words = [script(source), "--api", "x", "--", "-m"]
    with running(net, *words) as (neuron, _):
        assert json.loads(neuron.stdout.readline()) == [neuron.pid, *words]
    assert neuron.returncode == 7


def test_the_endpoint_survives_ctrl_c_but_not_the_neuron(net, script):
    shell = "trap 'echo cleaning' INT; echo $GANGLION_SUBTENSOR_URL; while :; do sleep 0.1; done"
    with running(net, "--exec", "sh", "-c", shell) as (neuron, url):
        try:
            os.killpg(neuron.pid, signal.SIGINT)
            assert neuron.stdout.readline() == "cleaning\n"
            assert output(f"--endpoint={url}", "--exec", "echo", "up") == ["up"]
        finally:
            neuron.kill()
    assert neuron.returncode == -signal.SIGKILL


def test_an_endpoint_that_dies_returns_at_its_address(net, script, monkeypatch):
    source = f'#!/bin/sh\n[ "$1" != subtensor ] || echo $$ >>pids\nexec "{net.binary}" "$@"\n'
    os.chmod(script(source, "ganglion"), 0o755)
    monkeypatch.setenv("GANGLION_BINARY", "./ganglion")
    with running(net, "--exec", "sh", "-c", "echo $GANGLION_SUBTENSOR_URL; cat") as (_, url):
        os.kill(int(Path("pids").read_text()), signal.SIGKILL)
        wait_for("its return", lambda: len(Path("pids").read_text().split()) > 1 and is_open(url))


def test_the_endpoint_serves_a_daemon_that_outlives_the_neuron(net, script):
    source = """
        import os, subprocess
        subprocess.Popen(["cat"], env={}, start_new_session=True)
        print(os.environ["GANGLION_SUBTENSOR_URL"])
    """
    with running(net, script(source)) as (neuron, url):
        assert neuron.wait(WATCHDOG_SECONDS) == 0
        # By the time that a later endpoint has ended, this one would have too.
        with running(net, "--exec", "sh", "-c", "echo $GANGLION_SUBTENSOR_URL; cat"):
            pass
        assert is_open(url)


def test_children_in_an_environment_without_the_package_stay(net, script):
    script(CLIENT, "substrateinterface.py"), script(CHILD, "child.py")
    venv.create("other", symlinks=True)
    source = """
        import os, subprocess
        for env in (None, os.environ | {"PYTHONPATH": "."}, {}, {"GANGLION_BITTENSOR": ""}):
            subprocess.run(["other/bin/python", "child.py"], env=env)
    """
    assert output(f"--endpoint={net.url}", script(source)) == [net.url] * 3 + [NOWHERE]


@pytest.mark.skipif(not HAS_WHEEL, reason="needs the installed wheel")
def test_children_of_other_programs_stay(net, script, monkeypatch):
    monkeypatch.delenv("PYTHONPATH")
    script(CLIENT, "substrateinterface.py"), script(CHILD, "child.py")
    venv.create("other", symlinks=True)
    pythons = ['PYTHONPATH=. "$0"', '"$0" -I', 'env -i "$0"', "other/bin/python"]
    shell = "".join(f"{python} child.py\n" for python in [*pythons, 'GANGLION_BITTENSOR= "$0"'])
    seen = output(f"--endpoint={net.url}", "--exec", "sh", "-c", shell, sys.executable)
    assert seen == [net.url] * len(pythons) + [NOWHERE]
    assert subprocess.check_output([sys.executable, "child.py"], text=True).strip() == NOWHERE
