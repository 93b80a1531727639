"""A miner's worker, which passes each task to model_server.py."""

import json
import urllib.request

import ganglion_sdk


@ganglion_sdk.miner
def forecast(series: list[float]) -> float:
    with urllib.request.urlopen("http://127.0.0.1:8080", json.dumps(series).encode()) as response:
        return float(json.load(response))


if __name__ == "__main__":
    ganglion_sdk.serve()
