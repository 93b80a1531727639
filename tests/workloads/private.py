"""Outsiders get a private entry only after its release, and a lost one never."""

import json
from functools import partial
from pathlib import Path

from tests.harness.api import Api, Json, free_port
from tests.harness.checks import CommandError, require, wait_for
from tests.harness.testnet import Node

from .crowd import CrowdSpec, command, submit, wait_for_lead
from .scenario import Context, Figures, Scenario
from .spec import task
from .testnet import Workload, running

PRIVATE_EPOCHS = 10
WINNER, LOSER = "0.515151515", "quotes-itself"
OUTSIDERS = ["observer", "rival", "unseated"]
LISTENERS = ["explorer", "gateway", "metrics"]
HOSTS = ["api", "explorer", "gateway"]


def spec() -> CrowdSpec:
    validator = {"role": "validator", "command": command(0), "stake": "100"}
    nodes: list[Json] = [{"name": name, "role": "miner"} for name in ("author", "rival", "loser")]
    nodes += [{**validator, "name": "v"}, {**validator, "name": "unseated", "stake": "5"}]
    nodes.append({"name": "observer", "role": "observer", "host_leader": True})
    limits = {"trials": 1, "fetch_epochs": 1, "work": 10, "time_limit": "2s"}
    tables: dict[str, Json] = {
        "payout": {"leader": True, "hold": 1},
        "competition": {**limits, "private_epochs": PRIVATE_EPOCHS},
    }
    rules = {"stake_threshold": "10"}
    return CrowdSpec({}, nodes, task(4), hyperparameters=rules, extensions=tables)


def publish(net: Workload, node: Node) -> list[int]:
    """Restarts a node with every kind of listener and host name, and returns the new ports."""
    net.control("stop", node.name)
    ports = [free_port() for _ in LISTENERS]
    flags = [f"--{name}=127.0.0.1:{port}" for name, port in zip(LISTENERS, ports, strict=True)]
    flags += [f"--{name}-host={name}.test" for name in HOSTS]
    net.start_manually(node, "--explorer-playground=true", *flags)
    wait_for("the restart", node.status, 60, node.name)
    return ports


def refusals(node: Node, ports: list[int], entry: Json, key: str) -> int:
    """Requires that only the token on the API itself gets the entry, and counts the refusals."""
    token, count = (node.directory / "api.token").read_text().strip(), 0
    doors = [(port, "localhost") for port in [node.port, *ports]]
    doors += [(node.port, f"{name}.test") for name in HOSTS if ports]
    for port, host in doors:
        for bearer in ("", key, token):
            is_operator = (
                bearer == token and port == node.port and host in ("localhost", "api.test")
            )
            for rest in ("index", "parts/0"):
                headers = {"host": host} | ({"authorization": f"Bearer {bearer}"} if bearer else {})
                path = f"/v1/submissions/{entry['uid']}/{rest}"
                status, text = Api(port).request(path, headers=headers)
                require(status, f"{node.name}, {host}:{port} did not respond: {text}")
                expected = is_operator and node.name not in OUTSIDERS
                require((status == 200) == expected, f"{node.name}, {host}:{port}: {status}")
                count += status != 200
    return count


def download(node: Node, entry: Json, directory: Path) -> str:
    """Returns the entry's text, or the command's error."""
    file = directory / f"{node.name}-{entry['uid']}.txt"
    try:
        node.cli("submission", "download", str(entry["uid"]), "--output", str(file))
    except CommandError as error:
        return str(error)
    return file.read_text()


def check_texts(net: Workload, lost: Json) -> None:
    """The loser's error quotes it, which only its author and the validator may see."""
    status = ("submission", "status", str(lost["uid"]))
    wait_for("the report", lambda: LOSER in net.nodes["loser"].cli(*status), 120, "v")
    require(LOSER in net.nodes["v"].cli("rounds", "--json"), "the operator lacks the text")
    for name in OUTSIDERS:
        require(LOSER not in net.nodes[name].cli(*status), f"{name} got the text")
    reports = f"/v1/submissions/{lost['uid']}/reports"
    for node in net.nodes.values():
        for route in (reports, "/v1/rounds", "/v1/status", "/v1/node", "/readyz", "/metrics"):
            require(LOSER not in node.request(route)[1], f"{route} of {node.name} has the text")


def check_hosted(net: Workload) -> None:
    """Requires that the host names the leader, and blames a bad input on its sender."""
    host, author = net.nodes["observer"], net.nodes["author"]
    (answer,) = json.loads(host.text("/v1/tasks", {"input": 0}))["answers"]
    keys = (answer["hotkey"], answer["leader_hotkey"])
    require(keys == (host.hotkey, author.hotkey), f"the host answered {answer}")
    shown = host.cli("task", "submit", "--input", "0")
    require(f"{author.hotkey[:6]}..{author.hotkey[-4:]}" in shown, f"another miner: {shown}")
    status, text = host.request("/v1/tasks", {"input": "invalid"})
    require(status == 400, f"a bad input got {status}: {text}")


def private_entries(context: Context) -> Figures:
    with running(context, spec()) as net:
        judge, outsiders = net.nodes["v"], [net.nodes[name] for name in OUTSIDERS]
        fetch = partial(download, directory=context.directory)
        ask_host = partial(net.nodes["observer"].request, "/v1/tasks", {"input": 0})
        net.first_round([judge])
        key = json.loads(judge.cli("api-key", "create", "visitor", "--json"))["key"]
        ports = {name: publish(net, net.nodes[name]) for name in ("v", "author")}
        entry = submit(net, "author", WINNER)
        release = wait_for_lead(net, entry, 120) + PRIVATE_EPOCHS
        until = f"private until epoch {release}"
        refused = sum(refusals(net.nodes[name], ports[name], entry, key) for name in ports)
        for node in outsiders:
            wait_for("the leader", partial(shows, node, until), 30, node.name)
            refused += refusals(node, [], entry, key)
            output = fetch(node, entry)
            require("submission-private" in output and until in output, f"{node.name}: {output}")
            require(not any(node.directory.glob("submissions/*/index")), f"{node.name} stores it")
        refusal = ask_host()[1]
        require(until in refusal and "is public" in refusal, f"the host answered {refusal}")
        require(fetch(judge, entry) == WINNER, "the validator's operator cannot download it")
        # The validator alone must supply the released entry.
        author = net.processes[-1]
        author.terminate()
        author.wait(30)
        lost = submit(net, "loser", LOSER)
        check_texts(net, lost)
        for node in outsiders:
            wait_for("the release", partial(shows, node, f"public since epoch {release}"), 180)
            require(fetch(node, entry) == WINNER, f"{node.name} lacks the released entry")
            require("submission-private" in fetch(node, lost), f"{node.name} got the lost entry")
        wait_for("the hosted leader", lambda: WINNER in ask_host()[1], 60, "observer")
        check_hosted(net)
        return {"refused": refused, "released_at": release, "downloads": len(outsiders)}


def shows(node: Node, text: str) -> bool:
    return text in node.cli("leaderboard")


SCENARIOS = [
    Scenario(
        "private-entries",
        "crowd",
        "an observer, a rival and an unseated validator, before and after an entry's release",
        private_entries,
        600,
    )
]
