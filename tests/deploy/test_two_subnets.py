"""Checks the shipped alert rules and dashboards with two subnets in one Prometheus.

Runs two healthy subnets of the same name and different ages on loopback, and scrapes their metrics
listeners. No alert may be pending, and the dashboards must show only the selected subnet.
Every panel of the overview must have data for a miner and for a validator, and the links between
the dashboards must keep the selected node.

It takes about two minutes.
"""

import json
import math
import re
import shutil
import tempfile
import urllib.parse
from contextlib import ExitStack
from functools import partial
from itertools import permutations
from pathlib import Path
from typing import Any

import pytest

from tests.deploy.lab import RULES, Lab
from tests.harness import REPOSITORY
from tests.harness.checks import require

DASHBOARDS = REPOSITORY / "deploy/grafana/dashboards"
OVERVIEW = DASHBOARDS / "overview.json"
ROLES = ("validator", "miner", "observer-1", "observer-2")
OLD, YOUNG = (tuple(f"{age}-{role}" for role in ROLES) for age in ("old", "young"))
# The value of the subnet selector's entry "unknown".
UNKNOWN = "()"


def query(lab: Lab, expr: str, subnet: str = "") -> Any:
    values = {"$subnet": subnet, "$instance": ".+", "${window}": "120", "$__rate_interval": "1m"}
    values |= {"$__range_s": "3600", "$__range": "1h"}
    for variable, value in values.items():
        expr = expr.replace(variable, value)
    return lab.prometheus.get(f"/api/v1/query?query={urllib.parse.quote(expr)}")["data"]["result"]


def boards() -> list[Any]:
    """The dashboards that have a subnet selector."""
    paths = sorted(DASHBOARDS.glob("*.json"))
    return [json.loads(path.read_text()) for path in paths if path != OVERVIEW]


def panels() -> list[tuple[str, str]]:
    """The title and expression of every query."""
    return [
        (panel["title"], target["expr"])
        for board in boards()
        for top in board["panels"]
        for panel in (top, *top.get("panels", []))
        for target in panel.get("targets", [])
    ]


def shown(lab: Lab, title: str, subnet: str) -> list[float]:
    return sorted(float(one["value"][1]) for one in query(lab, dict(panels())[title], subnet))


def wait_for_epoch(lab: Lab, nodes: tuple[str, ...], epoch: int) -> None:
    lab.until(
        f"the subnet of {nodes[0]} is at epoch {epoch}",
        lambda: all(lab.status(name)["epoch"] >= epoch for name in nodes),
    )


def launch_subnet(lab: Lab, nodes: tuple[str, ...]) -> None:
    validator, miner = nodes[:2]
    for name in nodes:
        lab.ganglion(f"keys new --role hotkey --name {name} --no-password")
    entries = [
        lab.ganglion(f"subnet entry --hotkey {name} --coldkey owner --role {role}")
        for name, role in ((validator, "validator --stake 1000"), (miner, "miner"))
    ]
    (lab.home / "entries.toml").write_text("\n".join(entries))
    lab.ganglion(
        f"subnet new --name testnet --out {validator}.toml --participants entries.toml "
        "--owner owner --emission 100 --batch-size 4 --epoch-length 5s --genesis-in 5s --rules 1"
    )
    for index, name in enumerate(nodes):
        lab.init(name, " ".join(map(lab.bootnode, nodes[:index])), f"{validator}.toml")
        worker = ("--worker", "digits-knn") if name == miner else ()
        lab.start(name, "--metrics", f"127.0.0.1:{lab.metrics[name]}", *worker)


def launch(lab: Lab) -> None:
    lab.ganglion("keys new --role coldkey --name owner --no-password")
    for nodes in (OLD, YOUNG):
        launch_subnet(lab, nodes)
        wait_for_epoch(lab, nodes, 5)
    lab.start_prometheus(RULES.read_text(), lab.metrics)
    # Ratios per epoch mean little until several epochs are scraped.
    wait_for_epoch(lab, YOUNG, lab.status(YOUNG[0])["epoch"] + 8)


def no_alerts(lab: Lab) -> None:
    require(len(query(lab, "up == 1")) == len(OLD + YOUNG), "not every node is scraped")
    gap = lab.status(OLD[0])["epoch"] - lab.status(YOUNG[0])["epoch"]
    require(gap > 3, f"the subnets are only {gap} epochs apart")
    groups = lab.prometheus.get("/api/v1/rules")["data"]["groups"]
    rules = [rule for group in groups for rule in group["rules"]]
    broken = {rule["name"]: rule.get("lastError") for rule in rules if rule["health"] != "ok"}
    require(rules and not broken, f"rules do not evaluate: {broken}")
    alerts = [one["metric"] for one in query(lab, "ALERTS[10s]")]
    active = sorted(f"{one['alertname']} on {one.get('instance')}" for one in alerts)
    require(not active, f"alerts are pending or firing: {', '.join(active)}")
    print(f"ok: none of {len(rules)} alerts is pending, {gap} epochs apart")


def selectors(lab: Lab) -> None:
    ids = [lab.status(nodes[0])["subnet"] for nodes in (OLD, YOUNG)]
    wanted = {one: f"testnet {one[:8]}" for one in ids} | {UNKNOWN: "unknown"}
    for board in boards():
        [variable] = (one for one in board["templating"]["list"] if one["name"] == "subnet")
        # Grafana applies the variable's regular expression to each series as text.
        lines = [
            ",".join(f'{label}="{value}"' for label, value in one["metric"].items())
            for one in query(lab, variable["query"]["query"].removeprefix("query_result"))
        ]
        pattern = variable["regex"].strip("/").replace("(?<", "(?P<")
        offered = dict(re.findall(pattern, "\n".join(lines)))
        require(offered == wanted, f"{board['uid']} offers the subnets {offered}")
        for annotation in board["annotations"]["list"]:
            query(lab, annotation["expr"], ids[0])


def dashboards(lab: Lab) -> None:
    queries = panels()
    for title, expr in queries:
        require(not query(lab, expr, UNKNOWN), f"{title} ignores the subnet selector")
    for nodes in (OLD, YOUNG):
        subnet, filled = lab.status(nodes[0])["subnet"], 0
        for title, expr in queries:
            seen = {one["metric"].get("instance") for one in query(lab, expr, subnet)}
            require(seen <= {None, *nodes}, f"{title} mixes subnets: {seen}")
            filled += bool(seen)
        # An epoch may close between two scrapes.
        epoch = lab.status(nodes[0])["epoch"]
        for title, allowed in (
            ("Last certified epoch", ([epoch - 1], [epoch], [epoch + 1])),
            ("Largest lag", ([0], [1])),
            ("Nodes up", ([len(nodes)],)),
        ):
            value = shown(lab, title, subnet)
            require(value in allowed, f"{title} is {value} in the subnet of {nodes[0]}")
        print(f"ok: {len(queries)} queries evaluate at epoch {epoch}, {filled} with data")


def displayed(panel: Any, target: Any, series: Any) -> str | float:
    """A series as its panel shows it: by name, as a mapped text, or as a number."""
    labels = {"track": ""} | series["metric"]
    name = re.sub(r"{{(\w+)}}", lambda label: labels[label[1]], target["legendFormat"])
    if panel["type"] == "table" or panel["options"].get("textMode") == "name":
        return name
    value = series["value"][1]
    require(math.isfinite(float(value)), f"{panel['title']} is {value}")
    mappings = panel["fieldConfig"]["defaults"].get("mappings")
    return str(mappings[0]["options"][value]["text"]) if mappings else float(value)


def overview_of(lab: Lab, node: str) -> dict[str, list[str | float]]:
    return {
        panel["title"]: [
            displayed(panel, target, series)
            for target in panel["targets"]
            for series in query(lab, target["expr"].replace("$node", node))
        ]
        for panel in json.loads(OVERVIEW.read_text())["panels"]
    }


def expect_overview(lab: Lab, node: str, **wanted: str) -> None:
    def matches() -> bool:
        seen = overview_of(lab, node)
        return all(text in seen[title] for title, text in wanted.items())

    lab.until(f"the overview of {node} shows {wanted}", matches)


def overview(lab: Lab) -> None:
    def has_score(node: str) -> bool:
        return any(overview_of(lab, node)["Score"])

    variables = json.loads(OVERVIEW.read_text())["templating"]["list"]
    [expr] = (one["query"]["query"] for one in variables if one["name"] == "node")
    offered = [one["metric"]["instance"] for one in query(lab, expr.removeprefix("query_result"))]
    require(sorted(offered) == sorted(OLD + YOUNG), f"the overview offers {offered}")
    require("observer" not in offered[0], "the overview opens with an observer")
    for node in OLD[:2]:
        expect_overview(lab, node, Health="Healthy", Earning="Earning")
        lab.until(f"{node} has a score", partial(has_score, node))
        seen = overview_of(lab, node)
        for title, values in seen.items():
            # A miner needs no stake.
            has_data = values if title == "Stake" else any(values)
            is_clear = len(values) == 1 or title in ("Problems", "Tasks per minute")
            require(has_data and is_clear, f"{title} is {values} for {node}")
        print(f"ok: all {len(seen)} panels have data for {node}: {seen}")
    expect_overview(lab, OLD[-1], Health="Healthy", Earning="Not registered", Problems="None")


def visit(lab: Lab, url: str) -> tuple[dict[str, str], dict[str, str]]:
    """The variables and links of the dashboard at `url`.

    As in Grafana, a variable takes its value from the URL, or else its query's first result.
    """
    address = urllib.parse.urlsplit(url)
    given = dict(urllib.parse.parse_qsl(address.query))
    name = address.path.removeprefix("/d/ganglion-")
    board = json.loads((DASHBOARDS / f"{name}.json").read_text())
    values: dict[str, str] = {}
    for variable in board["templating"]["list"]:
        key = variable["name"]
        if f"var-{key}" in given and not variable.get("skipUrlSync"):
            values[key] = given[f"var-{key}"]
        elif variable.get("includeAll"):
            values[key] = "All"
        elif variable["type"] == "datasource":
            values[key] = variable["current"]["value"]
        elif variable["type"] == "query":
            expr = variable["query"]["query"].removeprefix("query_result")
            for known, value in values.items():
                expr = expr.replace(f"${known}", ".+" if value == "All" else value)
            first = query(lab, expr)[0]
            labels = ",".join(f'{label}="{value}"' for label, value in first["metric"].items())
            text = f"{{{labels}}} {first['value'][1]} 0"
            [values[key]] = re.findall(variable["regex"].strip("/"), text)

    def formatted(match: re.Match[str]) -> str:
        prefix = {"queryparam": f"var-{match[1]}=", "percentencode": ""}[match[2]]
        return prefix + urllib.parse.quote(values[match[1]])

    used = re.compile(r"\${(\w+):(\w+)}")
    return values, {one["title"]: used.sub(formatted, one["url"]) for one in board["links"]}


def follow_links(lab: Lab, node: str, subnet: str) -> None:
    """Goes from a node's overview through the other dashboards, in every order, and back."""
    wanted = {"datasource": "other", "node": node, "subnet": subnet, "window": "120"}
    for route in permutations(("Node", "Subnet", "Network")):
        _, urls = visit(lab, f"/d/ganglion-overview?var-datasource=other&var-node={node}")
        for title in route:
            values, urls = visit(lab, urls[title])
            require(values == wanted | {"instance": node}, f"{title} selects {values}")
        values, _ = visit(lab, urls["Overview"])
        require(values == wanted, f"the overview selects {values} after {route}")
    print(f"ok: the links keep {node} selected")


def links(lab: Lab) -> None:
    for nodes in (OLD, YOUNG):
        subnet = lab.status(nodes[0])["subnet"]
        follow_links(lab, nodes[-1], subnet)
        values, _ = visit(lab, f"/d/ganglion-node?var-subnet={subnet}")
        require(values["node"] in nodes[:2], f"with all nodes, the overview opens {values['node']}")


def node_down(lab: Lab) -> None:
    old, young = (lab.status(nodes[0])["subnet"] for nodes in (OLD, YOUNG))
    wanted = {old: [1, 1, 1, 1], young: [0, 1, 1, 1], UNKNOWN: [0]}
    lab.stop(YOUNG[-1])
    lab.until(
        "a stopped node is shown as down in its subnet",
        lambda: {subnet: shown(lab, "Up", subnet) for subnet in wanted} == wanted,
    )
    for node in (YOUNG[-1], "no-longer-discovered"):
        expect_overview(lab, node, Health="Down", Problems="The node does not respond")
    follow_links(lab, YOUNG[-1], young)


@pytest.fixture(autouse=True)
def in_memory(monkeypatch: pytest.MonkeyPatch) -> None:
    """A busy disk would rightly raise the notice `lagging`, and under 2 GiB free `disk_low`."""
    if Path("/dev/shm").is_dir() and shutil.disk_usage("/dev/shm").free > 3 << 30:
        monkeypatch.setattr(tempfile, "tempdir", "/dev/shm")


@pytest.mark.needs("prometheus")
def test_two_subnets_are_kept_apart(binary: Path, root: Path, stack: ExitStack) -> None:
    lab = Lab(binary, root, stack, OLD + YOUNG)
    for scenario in (launch, no_alerts, selectors, dashboards, overview, links, node_down):
        scenario(lab)
