#!/usr/bin/env python3
"""Checks that a rendered kustomize overlay permits the traffic that its nodes need.

Usage: lint_network.py RENDERED.yaml    Prints one line per problem and exits with 1.
"""

import sys
from collections.abc import Iterator
from ipaddress import ip_address, ip_network
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped, unused-ignore]

Document = dict[str, Any]

# These addresses are only compared with the rules; nothing is sent to them.
INTERNET = "203.0.113.7"
LINK_LOCAL = "169.254.0.1"
POD = "pod"
STATE = {True: "open", False: "closed"}
# Purpose, protocol, port, destination, and whether the policy must allow it.
EGRESS = [
    ("DNS", "UDP", 53, POD, True),
    ("DNS over TCP", "TCP", 53, POD, True),
    ("a node-local DNS cache", "UDP", 53, LINK_LOCAL, True),
    ("peers", "TCP", 7800, INTERNET, True),
    ("https:// and wss:// endpoints", "TCP", 443, INTERNET, True),
    ("http:// and ws:// endpoints", "TCP", 80, INTERNET, True),
    ("a model server in the cluster", "TCP", 80, POD, True),
    ("a model server on its own port", "TCP", 8080, POD, True),
    ("a Substrate node", "TCP", 9944, INTERNET, True),
    ("link-local HTTP services", "TCP", 80, LINK_LOCAL, False),
    ("SSH", "TCP", 22, INTERNET, False),
]


def matches_port(entry: Document, protocol: str, port: int, names: dict[str, int]) -> bool:
    first = names.get(entry["port"], entry["port"])
    in_range = isinstance(first, int) and first <= port <= entry.get("endPort", first)
    return in_range and entry.get("protocol", "TCP") == protocol


def matches_peer(peer: Document, address: str) -> bool:
    """A pod is in the node's namespace. Some network plugins never match pods by `ipBlock`."""
    if address == POD:
        return peer in ({"podSelector": {}}, {"namespaceSelector": {}})
    block = peer.get("ipBlock")
    if block is None:
        return False
    ip = ip_address(address)
    excepted = any(ip in ip_network(one) for one in block.get("except", []))
    return ip in ip_network(block["cidr"]) and not excepted


def allows(
    rules: list[Document], protocol: str, port: int, address: str, names: dict[str, int]
) -> bool:
    def matches(rule: Document) -> bool:
        peers = rule.get("to") or rule.get("from")
        return any(matches_port(one, protocol, port, names) for one in rule["ports"]) and (
            not peers or any(matches_peer(peer, address) for peer in peers)
        )

    return any(matches(rule) for rule in rules)


def lint_workload(workload: Document, policies: list[Document]) -> Iterator[str]:
    template = workload["spec"]["template"]
    labels = template["metadata"]["labels"].items()
    own = [one for one in policies if one["podSelector"]["matchLabels"].items() <= labels]
    ingress = [rule for policy in own for rule in policy["ingress"]]
    egress = [rule for policy in own for rule in policy["egress"]]
    [container] = template["spec"]["containers"]
    names = {one["name"]: one["containerPort"] for one in container["ports"]}

    for purpose, protocol, port, address, wanted in EGRESS:
        if allows(egress, protocol, port, address, {}) != wanted:
            yield f"egress to {purpose} ({protocol} {port}) must be {STATE[wanted]}"
    # The gateway's port is declared by the overlays that use it.
    names.setdefault("gateway", 8000)
    for name, address, wanted in [
        ("p2p", INTERNET, True),
        ("gateway", INTERNET, True),
        ("api", POD, True),
        ("api", INTERNET, False),
        ("metrics", POD, True),
        ("metrics", INTERNET, False),
    ]:
        if allows(ingress, "TCP", names[name], address, names) != wanted:
            yield f"ingress to port {name} from {address} must be {STATE[wanted]}"

    env = {one["name"]: one.get("value", "") for one in container["env"]}
    service = workload["spec"]["serviceName"]
    qualified = f"{service}.{workload['metadata']['namespace']}.svc"
    for host in (service, f"$(POD_NAME).{service}", qualified, f"{qualified}.cluster.local"):
        if host not in env.get("GANGLION_API_HOSTS", "").split(","):
            yield f"the API rejects its Service's name {host}: add it to GANGLION_API_HOSTS"


def main() -> int:
    documents = list(yaml.safe_load_all(Path(sys.argv[1]).read_text()))
    policies = [one["spec"] for one in documents if one["kind"] == "NetworkPolicy"]
    workloads = [one for one in documents if one["kind"] == "StatefulSet"]
    problems = [
        f"{workload['metadata']['name']}: {problem}"
        for workload in workloads
        for problem in lint_workload(workload, policies)
    ]
    for problem in problems:
        print(f"deploy: {problem}", file=sys.stderr)
    return 1 if problems or not workloads else 0


if __name__ == "__main__":
    sys.exit(main())
