"""The scorer and the runner of the scenarios in `crowd.py`. An answer is its own score.

A submission is a file with one word: a score, or the way in which it misbehaves. The argument is
the number of seconds that this program takes to load.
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


def handle(method: str, params: dict[str, Any], word: str) -> dict[str, Any]:
    match method:
        case "hello":
            misbehave(word, "fails-to-load", "loads-slowly")
            return {"name": "contestant", "tasks": [params["task"]]}
        case "make_task":
            return {"tasks": [{"input": 0, "secret": 0}] * params["n"]}
        case "forward":
            misbehave(word, "crashes", "times-out")
            return {"output": word}
        case "score":
            answer = params["responses"][0]["output"]
            misbehave(answer, "crashes-scorer", "blocks-scorer")
            if answer == "voids-round":
                return {"scores": [None], "void": "the answer cannot be judged"}
            return {"scores": [float(answer)]}
    return {"ok": True}


def main() -> None:
    time.sleep(float(sys.argv[1]))
    path = os.environ.get("GANGLION_SUBMISSION")
    word = Path(path).read_text() if path else ""
    for call in map(json.loads, sys.stdin):
        if "id" in call:
            result = handle(call["method"], call.get("params"), word)
            print(json.dumps({"jsonrpc": "2.0", "id": call["id"], "result": result}), flush=True)


if __name__ == "__main__":
    main()
