"""Measures the endpoint's share of the SDK's `metagraph()`. test_clients.py runs this.

The endpoint's time is that of the same requests on a bare WebSocket, so it includes the transport.
"""

import json
import statistics
import sys
import time
from importlib import import_module
from typing import Any

from websockets.sync.client import connect

CALLS = 30
SHARE_MAX = 0.2


def main() -> None:
    url = sys.argv[1]
    chain = import_module("bittensor").Subtensor(network=url)
    uids = len(chain.metagraph(1).hotkeys)
    send = chain.substrate.ws.send
    requests: list[Any] = []

    def record(message: Any) -> None:
        requests.append(message)
        send(message)

    chain.substrate.ws.send = record
    whole, own = [], []
    with connect(url, max_size=None) as socket:
        for _ in range(CALLS):
            requests.clear()
            start = time.perf_counter()
            chain.metagraph(1)
            middle = time.perf_counter()
            for request in requests:
                socket.send(request)
                socket.recv()
            whole.append(middle - start)
            own.append(time.perf_counter() - middle)
    chain.close()
    assert requests, "no request was recorded"
    call, endpoint = statistics.median(whole), statistics.median(own)
    figures = {"call_ms": 1e3 * call, "endpoint_ms": 1e3 * endpoint, "share": endpoint / call}
    report = {"uids": uids, "requests": len(requests)}
    line = json.dumps(report | {name: round(value, 3) for name, value in figures.items()})
    if figures["share"] >= SHARE_MAX:
        sys.exit(f"the endpoint's share is not under {SHARE_MAX}: {line}")
    print(line)


if __name__ == "__main__":
    main()
