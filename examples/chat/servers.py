"""Runs llama-server and Ollama for honest.py and the tests, on loopback with one thread each."""

import os
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

import prerequisites
from prerequisites import ExampleError

from tests.harness.api import Api, free_port
from tests.harness.checks import CheckError
from tests.harness.processes import Process, Word, attempt, printable

MODELFILE = prerequisites.HERE / "Modelfile"
START_SECONDS = 300
NO_OLLAMA = """cannot find ollama. Install it with
  conda install -c conda-forge ollama
or set OLLAMA to the path of the executable."""


def ollama_executable() -> Path:
    found = prerequisites.find_executable("OLLAMA", "ollama")
    if found is None:
        raise ExampleError(NO_OLLAMA)
    return found


@contextmanager
def serving(command: Sequence[Word], env: Mapping[str, str], api: Api, path: str) -> Iterator[None]:
    """Runs a server, and yields once it answers a request for `path`."""
    with tempfile.NamedTemporaryFile() as log, Process(command, Path(log.name), env=env) as server:
        try:
            server.wait_until_ready(lambda: api.text(path), START_SECONDS)
        except CheckError as error:
            raise ExampleError("\n".join(map(printable, str(error).splitlines()))) from None
        yield


@contextmanager
def llama_server(model: Path, *options: str | Path) -> Iterator[str]:
    """Yields the URL of a llama-server with one slot."""
    port = free_port()
    url = f"http://127.0.0.1:{port}"
    command: list[str | Path] = [prerequisites.llama_server(), "--model", model, *options]
    command += ["--host", "127.0.0.1", "--port", str(port), "--threads", "1", "--poll", "0"]
    command += ["--parallel", "1", "--ctx-size", "2048", "--cache-ram", "0"]
    with serving(command, {"OMP_WAIT_POLICY": "passive", **os.environ}, Api(port), "/health"):
        yield url


@contextmanager
def ollama(model: Path, modelfiles: Mapping[str, str]) -> Iterator[str]:
    """Yields the URL of an Ollama with an empty store, into which it imports each named Modelfile.

    `./model.gguf` in a Modelfile is `model`. Nothing is downloaded.
    """
    executable, address = ollama_executable(), f"127.0.0.1:{free_port()}"
    with tempfile.TemporaryDirectory(prefix="ganglion-ollama-") as scratch:
        env = {
            "PATH": os.environ.get("PATH", ""),
            "HOME": scratch,
            "OLLAMA_HOST": address,
            "OLLAMA_NO_CLOUD": "1",
            "OLLAMA_KEEP_ALIVE": "-1",
        }
        (Path(scratch) / "model.gguf").symlink_to(model.resolve())
        with serving([executable, "serve"], env, Api(address), "/api/version"):
            for name, text in modelfiles.items():
                (Path(scratch) / "Modelfile").write_text(f"{text}\nPARAMETER num_thread 1\n")
                done = attempt(executable, "create", name, "-f", "Modelfile", cwd=scratch, env=env)
                if done.returncode != 0:
                    raise ExampleError(f"ollama create failed: {printable(done.stderr[-500:])}")
            yield f"http://{address}"
