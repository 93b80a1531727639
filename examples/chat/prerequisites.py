"""Finds or makes what the chat examples need: llama-server, ganglion and the model files."""

import os
import shutil
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

HERE = Path(__file__).resolve().parent
REPOSITORY = HERE.parents[1]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "ganglion"
DEFAULT_MODELS = CACHE / "models"

# The modules that import this one start their processes with `tests.harness`.
sys.path.insert(0, str(REPOSITORY))

NO_LLAMA_SERVER = """cannot find llama-server. Install llama.cpp with one of
  conda install -c conda-forge llama.cpp
  brew install llama.cpp
or set LLAMA_SERVER to the path of the executable."""
NO_GANGLION = """cannot find ganglion, or cargo to build it. Install Rust (https://rustup.rs) and
run this again, or set GANGLION_BINARY to the path of the executable."""


class ExampleError(Exception):
    """A failure whose message is meant for the user."""


def progress(message: str) -> None:
    print(message, file=sys.stderr, flush=True)


def run_step(goal: str, *command: str | Path) -> None:
    """Runs a command with its output on stderr. An interruption also stops its children."""
    progress(f"Setup: {goal}")
    process = subprocess.Popen(
        command, cwd=REPOSITORY, stdin=subprocess.DEVNULL, stdout=sys.stderr, start_new_session=True
    )
    try:
        code = process.wait()
    except KeyboardInterrupt:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGINT)
        process.wait()
        raise
    if code != 0:
        raise ExampleError(f"cannot {goal}: {command[0]} exited with code {code}")


def find_executable(variable: str, *candidates: str | Path) -> Path | None:
    """Returns the executable that the environment variable names, or else the first candidate."""
    named = os.environ.get(variable)
    for candidate in [named] if named else map(str, candidates):
        if found := shutil.which(candidate):
            return Path(found).absolute()
    if named:
        raise ExampleError(f"{variable} is {named}, which is not an executable file")
    return None


def llama_server() -> Path:
    found = find_executable("LLAMA_SERVER", "llama-server")
    if found is None:
        raise ExampleError(NO_LLAMA_SERVER)
    return found


def ganglion() -> Path:
    """Returns the node's executable, and builds it if there is none."""
    built = REPOSITORY / os.environ.get("CARGO_TARGET_DIR", "target") / "release" / "ganglion"
    if found := find_executable("GANGLION_BINARY", built, "ganglion"):
        return found
    if shutil.which("cargo") is None:
        raise ExampleError(NO_GANGLION)
    run_step("build ganglion", "cargo", "build", "--release", "--locked", "--bin", "ganglion")
    return built


def converter_python() -> Path:
    """Returns the interpreter of a cached virtual environment that can run models.py."""
    venv = CACHE / "converter"
    python, installed = venv / "bin" / "python", venv / "installed.txt"
    wanted = HERE / "requirements.txt"
    if not (python.exists() and installed.exists()) or installed.read_text() != wanted.read_text():
        run_step(f"create {venv}", sys.executable, "-m", "venv", "--clear", venv)
        run_step("install the converter", python, "-m", "pip", "install", "--quiet", "-r", wanted)
        shutil.copyfile(wanted, installed)
    return python


def models(dir: Path, *names: str) -> dict[str, Path]:
    """Returns the file of each model, and downloads and converts those that are missing."""
    dir = dir.absolute()
    files = {name: dir / f"{name}-q8_0.gguf" for name in names}
    if missing := [name for name, file in files.items() if not file.is_file()]:
        script = HERE / "models.py"
        run_step("fetch the models", converter_python(), script, "--dir", dir, *missing)
    return files
