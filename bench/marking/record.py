"""Records scored answers of real models, as input for studies of the cross-marking rule.

For each subnet, its scorer draws 300 tasks from a fixed seed, every model answers them, and the
scorer scores the answers, all through the worker protocol (docs/spec/worker.md). A second scorer
process, which drew no tasks and has another hotkey, must give the same scores.

Run it from the repository's root, with Python 3.11 or later. chat-quiz also needs llama.cpp's
llama-server on PATH. Models are downloaded on first use.

    pip install -r examples/text/requirements.txt -r examples/chat/requirements.txt
    python3 bench/marking/record.py --binary target/release/ganglion

Each SUBNET.csv has the columns task, model, answer and score. Two rows of a task have the same
answer exactly if the models gave the same effective answer: the digit, the candidate's index, or
the set of candidates that a quiz answer names ("none" for the empty set). The score is empty if
the scorer gave none. A language model's answers can differ between CPUs and llama.cpp builds.
"""

import argparse
import csv
import hashlib
import json
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import tomllib

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.harness import REPOSITORY
from tests.harness.api import Api, Json, free_port
from tests.harness.checks import CheckError, progress
from tests.harness.processes import Process, find_binary, stop

HERE = Path(__file__).resolve().parent
EXAMPLES = REPOSITORY / "examples"

TASKS = 300
SEED = hashlib.sha256(b"ganglion marking scores v1").hexdigest()
SUBNET_ID = "00" * 32
# Public development addresses.
AUTHOR = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"
MARKER = "5FHneW46xGXgs5mUiveU4sbTyGBzmstUspZC92UhjJM694ty"
MINER = "5FLSigC9HGRKVhB9FiEo4Y3koPsNmBmLJbpXg2mp1hXcS59Y"

DIGITS_MODELS = ("majority", "centroid", "logreg", "mlp", "knn", "learner")
TEXT_MODELS = ("first", "keywords", "minilm")
CHAT_MODELS = ("135m", "360m")
CHAT_PRECISION = "q8_0"

DEADLINE_MS = 60_000
START_SECONDS = 120
STOP_SECONDS = 5

Command = Sequence[str | Path]


@dataclass(frozen=True)
class Subnet:
    task: str
    params: Json
    scorer: Command
    # Entering a model's context starts any server that it needs, and gives its worker's command.
    models: dict[str, AbstractContextManager[Command]]
    # The effective answer, given the task and a model's output.
    answer: Callable[[Json, Any], str]


@contextmanager
def running(command: Command, **options: Any) -> Iterator["subprocess.Popen[str]"]:
    with subprocess.Popen(command, encoding="utf-8", **options) as process:
        try:
            yield process
        finally:
            stop(process, seconds=STOP_SECONDS)


class Worker:
    """The node's side of the worker protocol, one call at a time."""

    def __init__(self, process: "subprocess.Popen[str]") -> None:
        assert process.stdin is not None and process.stdout is not None
        self._input, self._output = process.stdin, process.stdout
        self._id = 0

    def call(self, method: str, **params: Any) -> Any:
        self._id += 1
        call = {"jsonrpc": "2.0", "id": self._id, "method": method, "params": params}
        print(json.dumps(call), file=self._input, flush=True)
        for line in filter(str.strip, self._output):
            reply = json.loads(line)
            if "method" in reply:  # A notification.
                continue
            if "error" in reply:
                raise CheckError(f"{method} failed: {reply['error']['message']}")
            return reply["result"]
        raise CheckError(f"the worker exited during {method}")


@contextmanager
def worker(subnet: Subnet, command: Command, role: str, hotkey: str) -> Iterator[Worker]:
    environment = {**os.environ, "GANGLION_WORKER_PROTOCOL": "1"}
    with running(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment) as child:
        started = Worker(child)
        started.call(
            "hello",
            protocol=1,
            role=role,
            subnet=SUBNET_ID,
            task=subnet.task,
            hotkey=hotkey,
            params=subnet.params,
        )
        yield started


def example_task(file: str) -> tuple[str, Json]:
    """Returns the task type and params of an example's testnet file."""
    task = tomllib.loads((EXAMPLES / file).read_text(encoding="utf-8"))["manifest"]["task"]
    return task["type"], task["params"]


def digits(binary: str, _: Path | None) -> Subnet:
    """The learner gets no feedback, so it stays untrained."""
    return Subnet(
        "digits",
        {},
        [binary, "worker", "digits-scorer"],
        {name: nullcontext([binary, "worker", f"digits-{name}"]) for name in DIGITS_MODELS},
        lambda _, output: str(output["label"]),
    )


def text(_binary: str, _: Path | None) -> Subnet:
    python, dir = sys.executable, EXAMPLES / "text"
    return Subnet(
        *example_task("text/testnet.toml"),
        [python, dir / "validator.py"],
        {name: nullcontext([python, dir / f"miner_{name}.py"]) for name in TEXT_MODELS},
        lambda _, output: str(output),
    )


def model_file(name: str, dir: Path | None) -> str:
    command: list[str | Path] = [sys.executable, EXAMPLES / "chat" / "models.py", name]
    if dir:
        command += ["--dir", dir]
    return subprocess.check_output([*command, "--precision", CHAT_PRECISION], text=True).strip()


@contextmanager
def chat_model(binary: str, name: str, dir: Path | None) -> Iterator[Command]:
    command = ["llama-server", "--model", model_file(name, dir), "--threads", "1"]
    api = Api(port := free_port())
    # One slot, because batching makes an answer depend on the requests beside it.
    command += ["--port", str(port), "--parallel", "1", "--ctx-size", "2048", "--cache-ram", "0"]
    with Process(command, Path(os.devnull)) as server:
        server.wait_until_ready(lambda: api.text("/health"), START_SECONDS)
        yield [binary, "worker", "model-server", "--url", f"http://{api.address}"]


def words(sentence: str) -> set[str]:
    """Splits a sentence as the quiz's scorer does."""
    return set(re.findall(r"[^\W_]+", sentence.lower()))


def quiz_answer(task: Json, output: Any) -> str:
    """Returns the candidates that an answer names, without regard to which one is right."""
    message = output["choices"][0]["message"] if "choices" in output else output
    said, secret = words(message["content"] or ""), task["secret"]
    if secret["wrong"]:
        named = said & {candidate.lower() for candidate in [secret["right"], *secret["wrong"]]}
    else:  # A sum: every number is a candidate, except the two terms.
        named = set(filter(str.isdigit, said)) - words(task["input"]["messages"][-1]["content"])
    return "-".join(sorted(named)) or "none"


def chat_quiz(binary: str, dir: Path | None) -> Subnet:
    return Subnet(
        *example_task("chat/quiz.toml"),
        [binary, "worker", "chat-quiz"],
        {f"smollm2-{name}-{CHAT_PRECISION}": chat_model(binary, name, dir) for name in CHAT_MODELS},
        quiz_answer,
    )


SUBNETS = {"digits": digits, "text": text, "chat-quiz": chat_quiz}


def token(answer: str) -> str:
    if re.fullmatch(r"[0-9A-Za-z_.-]{1,16}", answer):
        return answer
    return hashlib.sha256(answer.encode()).hexdigest()[:8]


def ask(subnet: Subnet, model: str, tasks: list[Json]) -> list[Any]:
    """Returns a model's output for each task. A failed call ends the recording."""
    caller = {"hotkey": AUTHOR, "uid": 0, "stake": 1, "permit": True}
    call = {"task": subnet.task, "caller": caller, "deadline_ms": DEADLINE_MS}
    outputs = []
    with subnet.models[model] as command, worker(subnet, command, "miner", MINER) as miner:
        for task in tasks:
            outputs.append(miner.call("forward", input=task["input"], **call)["output"])
            if len(outputs) % 50 == 0:
                progress(f"  {model}: {len(outputs)} of {len(tasks)} answers")
    return outputs


def score(subnet: Subnet, scorer: Worker, task: Json, outputs: Sequence[Any]) -> list[float | None]:
    responses = [
        {"uid": uid, "hotkey": MINER, "output": output, "latency_ms": 0}
        for uid, output in enumerate(outputs, 1)
    ]
    scores = scorer.call("score", task=subnet.task, responses=responses, **task)["scores"]
    return [one if type(one) in (int, float) and 0 <= one <= 1 else None for one in scores]


def record(subnet: Subnet, path: Path) -> None:
    with worker(subnet, subnet.scorer, "validator", AUTHOR) as author:
        tasks = author.call("make_task", seed=SEED, round=0, n=TASKS)["tasks"]
        with ThreadPoolExecutor(len(subnet.models)) as pool:
            by_model = list(pool.map(lambda model: ask(subnet, model, tasks), subnet.models))
        answered = list(zip(tasks, zip(*by_model, strict=True), strict=True))
        lines = [score(subnet, author, *one) for one in answered]
    with worker(subnet, subnet.scorer, "validator", MARKER) as marker:
        if lines != [score(subnet, marker, *one) for one in answered]:
            raise CheckError("a second scorer process gave different scores")

    rows = [
        (index, model, token(subnet.answer(task, output)), "" if one is None else f"{one:g}")
        for index, (task, outputs) in enumerate(answered)
        for model, output, one in zip(subnet.models, outputs, lines[index], strict=True)
    ]
    with path.open("w", encoding="utf-8", newline="") as file:
        header = ("task", "model", "answer", "score")
        csv.writer(file, lineterminator="\n").writerows([header, *rows])
    for model, scores in zip(subnet.models, zip(*lines, strict=True), strict=True):
        progress(f"  {model}: mean score {sum(one or 0 for one in scores) / TASKS:.3f}")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--binary", help="default: GANGLION_BINARY, or the release build")
    parser.add_argument(
        "--subnet",
        action="append",
        choices=SUBNETS,
        help="record only this subnet; may be repeated (default: all)",
    )
    parser.add_argument(
        "--models", type=Path, help="directory of GGUF files (default: as examples/chat/models.py)"
    )
    parser.add_argument(
        "--out",
        type=Path,
        default=HERE / "scores",
        help="output directory (default: bench/marking/scores)",
    )
    args = parser.parse_args()
    try:
        binary = str(find_binary(args.binary))
        args.out.mkdir(parents=True, exist_ok=True)
        for name in args.subnet or SUBNETS:
            progress(f"Recording {name}")
            record(SUBNETS[name](binary, args.models), args.out / f"{name}.csv")
    except (CheckError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(130)


if __name__ == "__main__":
    main()
