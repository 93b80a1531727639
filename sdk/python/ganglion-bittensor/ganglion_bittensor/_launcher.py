"""`ganglion-bittensor run`: starts the endpoint, and then becomes the neuron's process."""

import argparse
import dataclasses
import os
import shutil
import signal
import sys
from importlib.util import find_spec
from pathlib import Path
from typing import NoReturn
from urllib.parse import urlsplit

from . import _endpoint
from ._adapt import FIRST_ADAPTED, TESTED, sdk_version
from ._clients import OLDER_CODE
from ._node import Node, command, find_binary
from ._settings import TEMPO, URL_VARIABLE, VARIABLE, Settings
from ._state import Snapshot
from ._text import log
from .errors import NodeError, SetupError

_LINK = "`ganglion link --wallet NAME --wallet-hotkey NAME`"


class _OwnEndpoint(argparse.Action):
    """Stores an option that a running endpoint could not apply, and notes that it was given."""

    def __call__(
        self, _: object, args: argparse.Namespace, value: object, flag: object = None
    ) -> None:
        setattr(args, self.dest, value)
        args.own_endpoint = flag


def _tempo(text: str) -> int:
    if not (text.isdecimal() and 0 < int(text) < 1 << 16):
        raise argparse.ArgumentTypeError("expected a number from 1 to 65535")
    return int(text)


def _is_set(variable: str) -> bool:
    return os.environ.get(variable, "").lower() not in ("", "0", "false")


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="ganglion-bittensor run",
        usage="%(prog)s [OPTIONS] (SCRIPT | -m MODULE | --exec PROGRAM) [ARGS...]",
        description="Run an unmodified Bittensor miner or validator on a Ganglion node.",
        allow_abbrev=False,
    )

    def option(flag: str, value: str, variable: str, text: str) -> None:
        default = os.environ.get(variable) or None
        text = f"{text} [env: {variable}]"
        parser.add_argument(flag, action=_OwnEndpoint, metavar=value, default=default, help=text)

    parser.set_defaults(own_endpoint=None)
    option("--home", "DIR", "GANGLION_HOME", "directory of keys and nodes (default: ~/.ganglion)")
    option("--node", "NAME", "GANGLION_NODE", "name of a local node (default: default)")
    option("--api", "URL", "GANGLION_API_URL", "API address of the node (default: that of --node)")
    option("--api-token-file", "FILE", "GANGLION_API_TOKEN_FILE", "file with its API token")
    parser.add_argument(
        "--hotkey",
        action=_OwnEndpoint,
        metavar="NAME",
        help="Ganglion key that signs records, for a miner without a node (default: the node's); "
        "GANGLION_PASSWORD_FILE names the file with its password",
    )
    parser.add_argument(
        "--beside-chain",
        action="store_true",
        help="keep using the chain, and send only set_weights to the node",
    )
    parser.add_argument(
        "--loopback",
        action="store_true",
        default=_is_set("GANGLION_LOOPBACK"),
        help="axons on 127.0.0.1, no address lookups, no remote chain [env: GANGLION_LOOPBACK=1]",
    )
    parser.add_argument(
        "--strict",
        action="store_true",
        default=_is_set("GANGLION_STRICT"),
        help="without a chain, only redirect the SDK [env: GANGLION_STRICT=1]",
    )
    parser.add_argument(
        "--tempo",
        action=_OwnEndpoint,
        metavar="BLOCKS",
        type=_tempo,
        default=os.environ.get("GANGLION_TEMPO") or TEMPO,
        help=f"blocks per epoch without a chain (default: {TEMPO}) [env: GANGLION_TEMPO]",
    )
    parser.add_argument(
        "--endpoint",
        metavar="URL",
        help=f"use a running `ganglion subtensor` instead of starting one [env: {URL_VARIABLE}]",
    )
    kind = parser.add_mutually_exclusive_group()
    kind.add_argument("-m", dest="module", action="store_true", help="run a module, as python -m")
    kind.add_argument("--exec", action="store_true", help="run any program, such as a shell script")
    parser.add_argument("neuron", nargs=argparse.REMAINDER, help=argparse.SUPPRESS)
    return parser


def main(argv: list[str]) -> NoReturn:
    """Replaces this process, so that signals and the exit code are the neuron's own."""
    parser = _parser()
    args = parser.parse_args(argv)
    neuron = args.neuron[args.neuron[:1] == ["--"] :]
    if not neuron:
        parser.error("expected a script, -m and a module, or --exec and a program")
    if other := "--beside-chain" if args.beside_chain else args.own_endpoint:
        if args.endpoint is not None:
            parser.error(f"--endpoint cannot be used with {other}")
    elif args.endpoint is None:
        args.endpoint = os.environ.get(URL_VARIABLE) or None
    program, words = _command(args, neuron)
    warnings_file = os.environ.get("GANGLION_WARNINGS_FILE") or None
    settings = dataclasses.replace(_settings(args), strict=args.strict, warnings_file=warnings_file)
    environment = _environment(settings)
    # Python ignores these, and another program would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ) if args.exec else ():
        signal.signal(number, signal.SIG_DFL)
    try:
        os.execve(program, words, environment)
    except OSError as error:
        raise SetupError(f"cannot run {words[0]}: {error.strerror}") from None


def _command(args: argparse.Namespace, neuron: list[str]) -> tuple[str, list[str]]:
    if args.exec:
        beside_python = os.path.dirname(sys.executable)
        program = shutil.which(neuron[0]) or shutil.which(neuron[0], path=beside_python)
        if program is None:
            raise SetupError(f"cannot run {neuron[0]}: no such executable")
        return program, [program, *neuron[1:]]
    if not args.module and not os.path.exists(neuron[0]):
        raise SetupError(f"cannot run {neuron[0]}: no such file")
    has_client = find_spec("async_substrate_interface") or find_spec("substrateinterface")
    needs_sdk = args.beside_chain or find_spec("bittensor") or not has_client
    if needs_sdk and (version := sdk_version(args.beside_chain)) not in TESTED:
        log("warning: bittensor {}.{} is untested; 9.9, 10.5 and 11.3 are tested".format(*version))
    if needs_sdk and version < FIRST_ADAPTED and not args.strict:
        log("warning: before bittensor 9.9, the launcher only redirects the SDK's calls")
    if needs_sdk and version >= (11, 0):
        log(f"note: this environment has bittensor 11. {OLDER_CODE}")
    return sys.executable, [sys.executable, "-m" if args.module else "--", *neuron]


def _environment(settings: Settings) -> dict[str, str]:
    path = os.environ.get("PYTHONPATH", "").split(os.pathsep)
    path = [settings.site, *(one for one in path if one not in ("", settings.site))]
    environment = os.environ | {VARIABLE: settings.encode(), "PYTHONPATH": os.pathsep.join(path)}
    environment.pop(URL_VARIABLE, None)
    if settings.endpoint:
        environment[URL_VARIABLE] = settings.endpoint
    if password := os.environ.get("GANGLION_PASSWORD_FILE"):
        environment["GANGLION_PASSWORD_FILE"] = os.path.abspath(password)
    return environment


def _settings(args: argparse.Namespace) -> Settings:
    """Finds the node, and starts an endpoint if the neuron needs one."""
    if args.endpoint is not None:
        url = _endpoint.checked(args.endpoint)
        log(f"using the endpoint at {url}")
        return Settings(endpoint=url, loopback=args.loopback)
    binary, home = find_binary(), args.home and os.path.abspath(args.home)
    settings, signer, key = _locate(args, binary, home), args.hotkey, None
    if signer is not None:
        signer = os.path.abspath(signer) if os.path.isfile(signer) else signer
        shown = command(binary, home, ["keys", "show", "--role=hotkey", "--", signer])
        key = shown["keys"][0]["address"]
    settings = _checked(settings, key, args.beside_chain)
    if args.beside_chain:
        return settings
    given = {"home": home, "api": settings.api, "api-token-file": settings.token_file}
    given |= {"hotkey": signer, "tempo": args.tempo}
    options = [f"--{name}={value}" for name, value in given.items() if value]
    url = _endpoint.start(
        binary, options + ["--loopback"] * args.loopback + ["--strict"] * args.strict
    )
    return dataclasses.replace(settings, endpoint=url)


def _locate(args: argparse.Namespace, binary: str | None, home: str | None) -> Settings:
    """Finds the node. Paths become absolute, because the neuron may change its directory."""
    api, token_file = args.api, args.api_token_file
    if api is None:
        name = args.node or "default"
        directory = Path(command(binary, home, ["config", "show", f"--node={name}"])["data_dir"])
        try:
            with (directory / "api.addr").open(errors="replace") as file:
                api = file.read(1024).strip()
        except OSError:
            raise NodeError(
                f"node {name} has not been started: start it with `ganglion run`, "
                "or select another with --node or --api"
            ) from None
        host, _, port = api.rpartition(":")
        host = {"0.0.0.0": "127.0.0.1", "[::]": "[::1]"}.get(host, host)
        api = f"{host}:{port}"
        token_file = token_file or directory / "api.token"
    api = api if "://" in api else f"http://{api}"
    try:
        parts = urlsplit(api)
        is_valid = parts.scheme in ("http", "https") and parts.hostname and parts.port != 0
    except ValueError:
        is_valid = False
    if not is_valid or "@" in api:
        raise SetupError("invalid API address: expected a form like http://127.0.0.1:7880")
    return Settings(api, token_file and os.path.abspath(token_file), loopback=args.loopback)


def _checked(settings: Settings, key: str | None, beside_chain: bool) -> Settings:
    """Completes the settings from the node, and logs who the neuron is."""
    node = Node(settings, patience=0)
    status = node.get("/v1/status")
    key = key or status["hotkey"]
    own = Snapshot(node.get("/v1/metagraph")).by_key.get(key)
    netuid = None
    if beside_chain:
        registry = node.find("/v1/registry")
        if registry is None:
            raise SetupError(
                f"--beside-chain needs a subnet with [registry], and {status['name']} has none"
            )
        netuid = registry["netuid"]
        if own is None:
            raise SetupError(f"the node's key {key} holds no uid: run {_LINK}")
    # Only warnings: reading needs no uid, and an ed25519 wallet needs no link.
    if own is None:
        log(f"warning: the key {key} holds no uid: run `ganglion register`, then {_LINK}")
    elif own.hotkey == key:
        log(f"warning: no wallet is linked to the key {key} of uid {own.uid}: run {_LINK}")
    else:
        log(f"uid {own.uid} of subnet {status['name']} at {settings.api} has hotkey {own.hotkey}")
    wallet = own.hotkey if own else None
    return dataclasses.replace(settings, wallet=wallet, netuid=netuid)
