"""The scorer and the runner of the scenarios in `crowd.py`. An answer is its own score.

A submission is a file with one word: a score, or the way in which it misbehaves. The argument is
the number of seconds that this program takes to load. With the task param `server` the scorer is an
environment, whose model server is down until the time in that file. The param `fault` names a file
with the way in which the scorer itself fails. A task of another track or `level` is refused.
"""

import json
import os
import sys
import time
from pathlib import Path
from typing import Any


def misbehave(word: str, crash: str, hang: str) -> None:
    if word == crash:
        os._exit(1)
    if word == hang:
        time.sleep(600)


class Environment:
    def __init__(self, server: Path) -> None:
        self.server, self.steps, self.is_damaged = server, 0, False
        self.action = ""

    def handle(self, method: str, action: str) -> dict[str, Any]:
        misbehave(action, "crashes-scorer", "blocks-scorer")
        self.is_damaged |= action == "damages-environment"
        if action == "stops-server":
            self.server.write_text(str(time.time() + 12))
        if method == "check_environment":
            return {}
        if self.is_damaged or float(self.server.read_text() or 0) > time.time():
            raise ValueError("the model server is down")
        if self.action == "leaves-a-mess" and method != "step":
            time.sleep(600)
        self.action = action
        self.steps = self.steps + 1 if method == "step" else 0
        if self.steps < 2 or action == "never-ends":
            return {"observation": self.steps}
        return {"scores": [float(action)]}


def handle(method: str, params: dict[str, Any], word: str, hello: dict[str, Any]) -> dict[str, Any]:
    settings = hello.get("params") or {}
    task = [hello["track"], settings.get("level")] if "track" in hello else 0
    file = Path(settings.get("fault", ""))
    fault = file.read_text() if file.is_file() else ""
    misbehave(fault, f"{method} crashes", f"{method} hangs")
    if fault == f"{method} raises":
        raise ValueError(fault)
    if (
        method in ("forward", "score")
        and task
        and "server" not in settings
        and params["input"] != task
    ):
        raise ValueError("the task is another track's")

    match method:
        case "hello":
            misbehave(word, "fails-to-load", "loads-slowly")
            features = ["episodes"] if "server" in params.get("params", {}) else []
            return {"name": "contestant", "tasks": [params["task"]], "features": features}
        case "make_task":
            if hello.get("has_no_tasks"):
                raise ValueError("the task generator is broken")
            return {"tasks": [{"input": task, "secret": 0}] * params["n"]}
        case "forward":
            if params["input"] == "invalid":
                raise TypeError("the input is invalid")
            misbehave(word, "crashes", "times-out")
            if word == "quotes-itself":
                sys.exit(word)
            misbehave(f"{word} {params.get('step')}", "leaves-a-mess 1", "")
            while word == "floods":
                print('{"id":9000,"method":"start_episode"}' + " " * 9_000)
            return {"output": word * 100_000 if word == "huge" else word}
        case "score":
            answer = params["responses"][0]["output"]
            misbehave(answer, "crashes-scorer", "blocks-scorer")
            if answer == "damages-scorer" or hello.get("is_damaged"):
                hello["is_damaged"] = True
                raise ValueError("the process pool is broken")
            if answer == "damages-tasks":
                hello["has_no_tasks"] = True
                return {"scores": [0]}
            if answer == "voids-round":
                return {"scores": [None], "void": "the answer cannot be judged"}
            return {"scores": [float(answer)]}
    return {"ok": True}


def main() -> None:
    time.sleep(float(sys.argv[1]))
    path = os.environ.get("GANGLION_SUBMISSION")
    word = Path(path).read_text().strip() if path else ""
    for call in filter(lambda line: "id" in line, map(json.loads, sys.stdin)):
        method, params = call["method"], call.get("params")
        if method == "hello":
            hello = params
            environment = Environment(Path(params.get("params", {}).get("server", "")))
        try:
            if method in ("start_episode", "step", "check_environment"):
                reply = {"result": environment.handle(method, params.get("action", ""))}
            else:
                reply = {"result": handle(method, params, word, hello)}
        except TypeError as error:
            reply = {"error": {"code": -32602, "message": str(error)}}
        except ValueError as error:
            reply = {"error": {"code": -32603, "message": str(error)}}
        print(json.dumps({"jsonrpc": "2.0", "id": call["id"], **reply}), flush=True)


if __name__ == "__main__":
    main()
