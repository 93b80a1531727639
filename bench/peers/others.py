"""The parts of Bittensor and FastAPI. `python -m bench.peers.others NAME PORT` is their server."""

import asyncio
import signal
import socket
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager
from importlib import import_module
from pathlib import Path
from typing import Any

from tests.harness.api import HOST, Api, free_port
from tests.harness.checks import require, wait_for
from tests.harness.processes import Process

from .meter import Costs, measure_calls
from .payloads import VALUES, plain


def require_offline() -> None:
    """Bittensor's SDK contacts outside services, so it must have no way to reach them."""
    lines = Path("/proc/net/route").read_text().splitlines()[1:]
    routed = {line.split()[0] for line in lines}
    if socket.has_ipv6 and (table := Path("/proc/net/ipv6_route")).exists():
        routed |= {line.split()[-1] for line in table.read_text().splitlines()}
    require(routed <= {"lo"}, "the part bittensor needs a network namespace with only loopback")


class Neuron:
    """Bittensor's SDK, with a wallet and the benchmark's synapse."""

    def __init__(self, name: str) -> None:
        require_offline()
        self.bt = bt = import_module("bittensor")
        # The original asks services on the internet.
        vars(import_module("bittensor.utils.networking"))["get_external_ip"] = lambda: "127.0.0.2"
        # Lets numpy tensors work without torch.
        import_module("bittensor.core.tensor").dtypes.torch = True

        pair = bt.Keypair.create_from_uri(f"//{name}")
        self.wallet = bt.Wallet(name=name, path=str(Path.cwd() / "wallets"))
        self.wallet.set_hotkey(pair, encrypt=False, overwrite=True)
        self.wallet.set_coldkeypub(pair, overwrite=True)
        self.synapse = import_module("pydantic").create_model(
            "Task",
            __base__=bt.Synapse,
            kind=(str, ""),
            output=(str | None, None),
            tensor=(bt.Tensor | None, None),
        )


def serve_bittensor(port: int) -> None:
    neuron = Neuron("miner")

    async def answer(synapse: Any) -> Any:
        if synapse.kind == "array":
            synapse.tensor = neuron.bt.Tensor.serialize(VALUES["array"])
        else:
            synapse.output = plain(synapse.kind)
        return synapse

    answer.__annotations__ = {"synapse": neuron.synapse, "return": neuron.synapse}
    axon = neuron.bt.Axon(wallet=neuron.wallet, ip=HOST, external_ip=HOST, port=port)
    axon.attach(answer).start()
    signal.pause()


def serve_fastapi(port: int) -> None:
    library = import_module("fastapi")

    async def answer(task: dict[str, str]) -> Any:
        return library.responses.JSONResponse(plain(task["kind"]))

    app = library.FastAPI()
    app.post("/")(answer)
    import_module("uvicorn").run(app, host=HOST, port=port, log_level="error")


@contextmanager
def server(name: str, directory: Path) -> Iterator[tuple[int, int]]:
    """Yields the server's process id and port."""
    port = free_port()
    command = [sys.executable, "-m", __name__, name, str(port)]
    with Process(command, directory / f"{name}.log") as process:
        wait_for(f"the server of {name}", lambda: Api(port).request("/")[0], alive=[process])
        yield process.pid, port


def bittensor(directory: Path, samples: int) -> Costs:
    neuron = Neuron("validator")
    key = neuron.bt.Keypair.create_from_uri("//miner").ss58_address
    with server("bittensor", directory) as (pid, port), closing(asyncio.new_event_loop()) as loop:
        axon = neuron.bt.AxonInfo(version=1, ip=HOST, port=port, ip_type=4, hotkey=key, coldkey=key)
        dendrite = neuron.bt.Dendrite(neuron.wallet)

        def ask(kind: str) -> Any:
            call = dendrite.call(axon, neuron.synapse(kind=kind), timeout=60, deserialize=False)
            reply = loop.run_until_complete(call)
            require(reply.is_success, f"the axon failed: {reply.dendrite.status_message}")
            return reply.tensor.deserialize() if kind == "array" else reply.output

        try:
            return measure_calls(ask, {"server": pid}, samples)
        finally:
            loop.run_until_complete(dendrite.aclose_session())


def fastapi(directory: Path, samples: int) -> Costs:
    with server("fastapi", directory) as (pid, port), closing(asyncio.new_event_loop()) as loop:
        session = import_module("aiohttp").ClientSession(loop=loop)

        async def post(kind: str) -> Any:
            return await (await session.post(f"http://{HOST}:{port}/", json={"kind": kind})).json()

        def ask(kind: str) -> Any:
            return loop.run_until_complete(post(kind))

        try:
            return measure_calls(ask, {"server": pid}, samples)
        finally:
            loop.run_until_complete(session.close())


if __name__ == "__main__":
    part, number = sys.argv[1:]
    del sys.argv[1:]  # Bittensor's SDK parses the command line.
    {"bittensor": serve_bittensor, "fastapi": serve_fastapi}[part](int(number))
