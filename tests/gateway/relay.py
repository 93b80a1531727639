"""A miner without a model: posts each task to `/v1/tasks` of its own node."""

import json
import sys
import threading
import urllib.request
from pathlib import Path

OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
PRINTING = threading.Lock()


def reply(call, **members):
    with PRINTING:
        print(json.dumps({"jsonrpc": "2.0", "id": call["id"], **members}), flush=True)


def ask(task):
    nodes = json.loads(Path(sys.argv[1]).read_text())["nodes"]
    port = {node["name"]: node["api_port"] for node in nodes}["relay"]
    body, headers = json.dumps({"input": task}).encode(), {"content-type": "application/json"}
    request = urllib.request.Request(f"http://127.0.0.1:{port}/v1/tasks", body, headers)
    with OPENER.open(request, timeout=10) as response:
        return json.load(response)["answers"][0]["output"]


def forward(call):
    try:
        reply(call, result={"output": ask(call["params"]["input"])})
    except (OSError, KeyError) as error:  # The testnet also asks before it has nodes.
        reply(call, error={"code": -32000, "message": str(error)})


for line in sys.stdin:
    call = json.loads(line)
    if call["method"] == "hello":
        reply(call, result={"name": "relay", "tasks": ["digits"], "max_concurrency": 2})
    elif call["method"] == "forward":
        threading.Thread(target=forward, args=[call]).start()
    elif "id" in call:
        reply(call, error={"code": -32601, "message": "unknown method"})
