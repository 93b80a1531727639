"""The launcher for shell scripts and JavaScript. The executable is $GANGLION_BINARY or $GANGLION.

Usage: python3 -m tests.harness COMMAND

  check DIR FILE [FLAG...]  run a testnet to its end, and fail unless its verdict passes
  up DIR TABLES SECONDS     run a testnet of JSON [header, table] pairs, with genesis in SECONDS
  node DIR NAME VARIABLES   run an offline node of that testnet, with a JSON object of variables
  logs DIR                  print the end of each log

`up` and `node` print one line of JSON once they have started, and stop when their input closes.
"""

import json
import math
import select
import sys
from pathlib import Path

from .checks import CheckError, require, wait_for
from .processes import Process, find_binary, log_tails
from .script import interrupt_on_signals
from .testnet import Testnet, toml


def serve(process: Process, announcement: object) -> None:
    print(json.dumps(announcement), flush=True)
    goal = "the end of the input"
    wait_for(goal, lambda: select.select([0], [], [], 1)[0], math.inf, pause=0, alive=[process])


def main(command: str = "", directory: str = "", *words: str) -> None:
    root = Path(directory).absolute()
    match command, *words:
        case "check", file, *flags:
            net = Testnet(find_binary(), root)
            with net.running(Path(file), None, "--json", *flags):
                code, report = net.verdict()
                require(code == 0 and report["held"], f"the testnet failed: {json.dumps(report)}")
            print(f"passed; the report is {net.report}")
        case "up", tables, seconds:
            net = Testnet(find_binary(), root)
            with net.running(toml(json.loads(tables)), int(seconds)):
                net.wait_until_started()
                serve(net.processes[0], net.records())
        case "node", name, variables:
            net = Testnet(find_binary(), root)
            net.environment.update(json.loads(variables))
            node = net.read_nodes()[name]
            with node.run() as process:
                serve(process, node.wait_until_listening())
        case ("logs",) if directory:
            print(log_tails(root))
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    interrupt_on_signals()
    try:
        main(*sys.argv[1:])
    except CheckError as error:
        sys.exit(f"{error.details}\nerror: {error}")
