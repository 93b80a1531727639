"""Generates a client from a node's OpenAPI document, and calls that node with it.

It needs the packages in requirements.txt.
"""

import importlib
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from io import BytesIO
from pathlib import Path
from typing import Any

from tests.harness.api import Json
from tests.harness.checks import expect, expect_equal, require
from tests.harness.processes import run
from tests.harness.testnet import Node, Testnet

PACKAGE = "node_client"
PROJECT = {
    "README.md": "# Echo\n",
    "sample.json": "1",
    "ganglion.toml": """description = "The miner returns its task."
validator = "python3 v.py"
miner = "python3 m.py"
include = ["sample.json"]
""",
    "m.py": """import ganglion_sdk as sdk
@sdk.miner
def answer(task): return task
sdk.serve()
""",
    "v.py": """import ganglion_sdk as sdk
@sdk.make_task
def make_task(rng): return rng.randrange(10**9), None
@sdk.score
def score(answer, secret): return 1.0
sdk.serve()
""",
}
TESTNET = """rules = 5
package = "project"
[testnet]
epoch_length = "3s"
[manifest.task]
type = "echo"
[[node]]
name = "validator"
role = "validator"
command = ["python3", "project/v.py"]
[[node]]
name = "miner"
role = "miner"
command = ["python3", "project/m.py"]
"""
# This subnet has no competition, registry or external weights, so their routes refuse.
ABSENT = ("/v1/downloads/", "/v1/registry", "/v1/submissions", "/v1/weights")


def generated(module: str) -> Any:
    return importlib.import_module(f"{PACKAGE}.{module}")


class Caller:
    """Calls a node through the generated client, which raises if it cannot read a response."""

    def __init__(self, node: Node) -> None:
        self.client = generated("client").AuthenticatedClient(
            base_url=f"http://{node.address}",
            token=(node.directory / "api.token").read_text().strip(),
            httpx_args={"trust_env": False},
        )

    def __call__(self, operation: str, **arguments: object) -> Any:
        response = generated(f"api.{operation}").sync_detailed(client=self.client, **arguments)
        unknown = set(undocumented(response.parsed))
        require(not unknown, f"{operation} sends fields that the document lacks: {unknown}")
        return response


def undocumented(value: Any) -> Iterator[str]:
    """Yields the fields of a response for which the generated classes have no attribute."""
    if isinstance(value, list):
        for item in value:
            yield from undocumented(item)
    elif hasattr(value, "additional_properties"):
        names = {field.name for field in value.__attrs_attrs__} - {"additional_properties"}
        # A class without attributes is a map, whose keys are data.
        if names:
            yield from (f"{type(value).__name__}.{key}" for key in value.additional_properties)
        for name in names:
            yield from undocumented(getattr(value, name))


def generate(node: Node, root: Path) -> None:
    (root / "openapi.json").write_text(node.text("/v1/openapi.json"))
    # The default hooks only format the code.
    (root / "generator.yml").write_text("post_hooks: []\n")
    flags = [f"--path={root}/openapi.json", f"--config={root}/generator.yml", "--meta=none"]
    # The generator only warns when it leaves out a route or a type.
    flags += [f"--output-path={root / PACKAGE}", "--fail-on-warning"]
    run(sys.executable, "-m", "openapi_python_client", "generate", *flags)
    sys.path.insert(0, str(root))


def check_reads(call: Caller, paths: Json) -> None:
    miner = call("subnet.metagraph").parsed.rows[1]
    values = {
        "coldkey": miner.coldkey,
        "digest": call("subnet.package").parsed.current.digest,
        "epoch": 2,
        "hotkey": miner.hotkey,
        "id": "0" * 64,
        "part": 0,
        "participant": str(miner.uid),
        "stage": "participants",
    }

    # The stream of events never ends.
    routes = [path for path in paths if "get" in paths[path] and path != "/v1/events"]
    for path in routes:
        operation = paths[path]["get"]
        arguments = {name: value for name, value in values.items() if f"{{{name}}}" in path}
        if path == "/v1/prizes/pay":
            arguments["uid"] = miner.uid
        response = call(f"{operation['tags'][0]}.{operation['operationId']}", **arguments)

        allowed = (404, 422) if path.startswith(ABSENT) else (200,)
        # On a busy machine, the node may be late and therefore not ready.
        is_expected = response.status_code in allowed or path == "/readyz"
        require(is_expected, f"{path} answered {response.status_code}: {response.content}")
    print(f"ok: the client reads {len(routes)} routes")

    index = call("subnet.package_index", digest=values["digest"])
    expect_equal("a download keeps its bytes", index.parsed.payload.read(), index.content)
    upload = generated("types").File(BytesIO(index.content))
    expect_equal(
        "an upload keeps its bytes",
        call("subnet.begin_package_upload", body=upload).status_code,
        200,
    )


def check_writes(call: Caller) -> None:
    models, unset = generated("models"), generated("types").UNSET

    task = {"input_": {"a": [1]}, "timeout_ms": 60_000}
    answer = call("tasks.call_task", body=models.TaskCall(**task)).parsed.answers[0]
    expect_equal("a task is answered", answer.output, {"a": [1]})

    body = models.TaskCall(**task, omit_output=True)
    answer = call("tasks.call_task", body=body).parsed.answers[0]
    expect("omit_output leaves only the text", answer.output is unset and answer.output_json)

    refusal = call("tasks.call_task", body=models.TaskCall(**task, miners=0)).parsed
    expect_equal("a refusal has its code", refusal.code, "bad_request")

    headers = {"idempotency_key": "a", "ganglion_exclusive_nonce": True}
    refusal = call("operations.submit_operation", body=models.SubmitOp("00"), **headers).parsed
    expect("the node accepts the headers, and reads the item", "`item`" in refusal.message, refusal)

    expect_equal("a retry needs no body", call("anchors.retry_anchors").status_code, 200)


def test_a_generated_client_calls_a_node(binary: Path, root: Path, stack: ExitStack) -> None:
    (root / "project").mkdir()
    for name, text in PROJECT.items():
        (root / "project" / name).write_text(text)
    net = Testnet(binary, root)
    stack.enter_context(net.running(TESTNET, None))

    node = net.nodes["validator"]
    net.wait_for("the API", node.status)
    generate(node, root)
    net.wait_for("a first round", lambda: node.request("/v1/tasks/sample")[0] == 200)
    net.wait_for("the third epoch", lambda: node.status().get("epoch", 0) >= 3)

    call = Caller(node)
    check_reads(call, node.get("/v1/openapi.json")["paths"])
    check_writes(call)
