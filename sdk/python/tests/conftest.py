import os
import textwrap
from pipes import SDK, WorkerProcess

import pytest

from ganglion_sdk import TestnetError
from ganglion_sdk.testnet import find_binary

PREAMBLE = "import ganglion_sdk as g\n"


@pytest.fixture
def launch():
    """Starts a script as a worker."""
    workers = []

    def launch(path, **options):
        workers.append(WorkerProcess(path, **options))
        return workers[-1]

    yield launch
    for worker in workers:
        worker.kill()


@pytest.fixture
def script(tmp_path):
    """Writes a worker's source, with the SDK imported as `g` and a final call of serve."""

    def script(source, serve="g.serve()", before=""):
        path = tmp_path / f"worker{len(list(tmp_path.glob('*.py')))}.py"
        path.write_text(f"{before}\n{PREAMBLE}{textwrap.dedent(source)}\n{serve}\n")
        return path

    return script


@pytest.fixture
def start(script, launch):
    """Starts a worker from source and completes the handshake."""

    def start(source, serve="g.serve()", **hello):
        worker = launch(script(source, serve))
        worker.info = worker.hello(**hello)["result"]
        return worker

    return start


@pytest.fixture(scope="session")
def binary():
    """The ganglion executable. Its workers import the SDK from this checkout."""
    try:
        path = find_binary()
    except TestnetError as error:
        if os.environ.get("GANGLION_TEST_BINARY") == "required":
            raise
        pytest.skip(str(error))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PYTHONPATH", str(SDK))
        yield path
