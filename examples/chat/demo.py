"""Runs an LLM subnet on this machine and prints how to use it, until Ctrl-C.

The subnet pays for SmolLM2-360M-Instruct. One miner serves it; another serves the cheaper 135M
model and is found out. The first run downloads 1 GB of models.
"""

import argparse
import json
import shlex
import shutil
import sys
from functools import partial
from pathlib import Path

import localnet
import prerequisites
from localnet import Localnet
from prerequisites import ExampleError, progress

from tests.harness.checks import RequestError, wait_for
from tests.harness.script import interrupt_on_signals
from tests.harness.testnet import toml_value

ENVIRONMENT = """environment:
  LLAMA_SERVER     llama.cpp's server (default: llama-server on PATH)
  GANGLION_BINARY  the node (default: target/release/ganglion, then PATH, else built with cargo)"""
QUESTION = "Why is the sky blue?"
# A gateway uses the miners that have at least this share of the best incentive.
ROUTED_SHARE = 0.8
# A smaller incentive is printed as 0.0%.
UNPAID_SHARE = 0.0005


def render(file: Path, llama_server: Path, models: dict[str, Path]) -> str:
    """Returns the testnet file with this machine's paths."""
    text = file.read_text().replace('"llama-server"', toml_value(llama_server))
    for path in models.values():
        text = text.replace(f'"models/{path.name}"', toml_value(path))
    return text


def usage(net: Localnet, ganglion: Path, model: str) -> str:
    url = f"http://{net.gateway.address}/v1"
    messages = [{"role": "user", "content": QUESTION}]
    body = json.dumps({"model": model, "messages": messages, "max_tokens": 64})
    arguments = f'model="{model}", messages={json.dumps(messages)}, max_tokens=64'
    command = "ganglion" if shutil.which("ganglion") == str(ganglion) else str(ganglion)
    return f"""
OpenAI base URL: {url}
Model:           {model}
Logs:            {net.directory}

curl {url}/chat/completions -H 'Content-Type: application/json' -d {shlex.quote(body)}

In Python, after `pip install openai`:

from openai import OpenAI
client = OpenAI(base_url="{url}", api_key="unused")
print(client.chat.completions.create({arguments}).choices[0].message.content)

In a terminal:

{shlex.quote(command)} chat --api http://{net.gateway.address}

The miners with the most incentive get the requests. An epoch takes {net.epoch_seconds:.0f} s.
Press Ctrl-C to stop.
"""


def follow(net: Localnet, quiz: bool) -> None:
    """Prints each epoch's incentives, why a miner has none, and when the cheat is found out."""
    epoch, is_watching = 0, not quiz
    while True:
        epoch, incentives = net.next_epoch(epoch)
        print(net.epoch_line(epoch, incentives), flush=True)
        for miner, share in incentives.items():
            if share < UNPAID_SHARE:
                print(f"  {miner} earns nothing: {net.why_unpaid(miner, epoch)}", flush=True)
        if is_watching and incentives["cheat"] < ROUTED_SHARE * incentives["honest"]:
            problem = localnet.last_problem(net.outcomes(epoch)["cheat"]) or ""
            if "pinned model" in problem:
                is_watching = False
                print(f"The cheat was found out: {problem}")
                print("Requests now go to the honest miner.", flush=True)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="examples/chat/run",
        description=__doc__,
        epilog=ENVIRONMENT,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument(
        "--quiz", action="store_true", help="let both models compete on questions (chat-quiz)"
    )
    parser.add_argument(
        "--models",
        type=Path,
        default=prerequisites.DEFAULT_MODELS,
        metavar="DIR",
        help="directory of the converted models (default: %(default)s)",
    )
    parser.add_argument("--dir", type=Path, help="keep the nodes' data and logs in this directory")
    return parser.parse_args()


def main() -> None:
    args = parse_arguments()
    interrupt_on_signals()
    try:
        llama_server, ganglion = prerequisites.llama_server(), prerequisites.ganglion()
        models = prerequisites.models(args.models, "360m", "135m")
        file = prerequisites.HERE / ("quiz.toml" if args.quiz else "testnet.toml")
        progress(f"Starting the model servers and nodes of {file}")
        with localnet.running(ganglion, render(file, llama_server, models), args.dir) as net:
            progress("Waiting for the first epoch, in which the validator authorises the gateway")
            hello = partial(net.chat, "Hello", max_tokens=1)
            answer = wait_for("an answer", hello, retry=(RequestError,), alive=net.processes)
            print(usage(net, ganglion, answer["model"]), flush=True)
            follow(net, args.quiz)
    except (ExampleError, OSError) as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        progress("Stopped.")


if __name__ == "__main__":
    main()
