#!/usr/bin/env python3
"""Writes the rules file, the PrometheusRules and docs/ALERTS.md from deploy/prometheus/alerts/.

Each alert there has a name, a `runbook` in Markdown, and one of `rules` for each severity. A rule
has `severity`, `expr`, `summary` and perhaps `for`. `per_subnet` marks one that names no node,
and `keeps_labels` one that may fire for longer than its node's last samples are kept.
deploy/prometheus/heartbeat.yml is written by hand, and only copied into a PrometheusRule.
Links in a runbook are relative to docs/. Alerts keep only their text, so it must stand alone.

Usage: alert_rules.py [--check]    --check writes nothing and exits with 1 if a file is stale
"""

import json
import re
import sys
import textwrap
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped, unused-ignore]

ROOT = Path(__file__).resolve().parents[2]
SOURCES = ROOT / "deploy/prometheus/alerts"
NOTE = "Generated from deploy/prometheus/alerts/ by scripts/deploy/alert_rules.py. Do not edit."
HEADER = f"# {NOTE}\n# yamllint disable rule:line-length\n---\n"
RESOURCE = """\
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {name}
spec:
"""

# `topk` keeps the join valid when a relaunched node briefly has two such series. If the target
# has a `subnet` label, Prometheus renames the node's to `exported_subnet`, and the second half
# applies.
IN_SUBNET = """(
  (\\1) * on (namespace, instance) group_left (subnet)
  topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
  or on (namespace, instance) (\\1)
)"""

# Alertmanager groups and inhibits by these two labels. A node that is down reports neither, so
# they come from its last samples. Prometheus would store an empty result as the template's text.
SUBNET_LABEL = (
    "{{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "
    "\"ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () "
    "last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])\" "
    '$labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}'
    "{{ else }}unknown{{ end }}{{ end }}"
)
ROLE_LABEL = (
    "{{ with query (printf \"last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,"
    'subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) '
    "$labels.instance) }}"
    '{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}'
)
# A changed label would resolve the alert, so it inherits both once those samples are too old.
UNKNOWN = "{{ else }}unknown{{ end }}"
INHERITED = (
    "{{ else }}{{ with query (printf \"last_over_time(ALERTS{job='ganglion',alertname='NAME',"
    'namespace=%q,subnet=~%q,instance=%q}[12h])" $labels.namespace (or $labels.subnet ".*") '
    '$labels.instance) }}{{ sortByLabel "LABEL" . | first | label "LABEL" }}'
    + UNKNOWN
    + "{{ end }}"
)
# No pager can open a relative link, so there is none unless the base is absolute.
RUNBOOK_URL = (
    '{{ if match "^https?://" $externalLabels.runbook_base_url }}'
    "{{ $externalLabels.runbook_base_url }}#ANCHOR{{ end }}"
)

Alert = dict[str, Any]


def load(name: str) -> Any:
    return yaml.safe_load((SOURCES / f"{name}.yml").read_text())


def expand(expr: str, snippets: dict[str, str]) -> str:
    """Replaces `$in_subnet(X)` and each `$name`, as snippets.yml describes."""
    expr = re.sub(r"\$in_subnet\(([^()]*)\)", IN_SUBNET, expr)
    return re.sub(r"\$(\w+)", lambda found: expand(snippets[found[1]], snippets), expr)


def runbook(alert: Alert) -> str:
    """Returns the runbook's Markdown, with each paragraph on one line."""
    return "\n\n".join(" ".join(text.split()) for text in alert["runbook"].split("\n\n"))


def rule(alert: Alert, source: dict[str, Any], snippets: dict[str, str]) -> dict[str, Any]:
    name = alert["alert"]
    wait = {"for": source["for"]} if "for" in source else {}
    return {
        "alert": name,
        "expr": expand(source["expr"], snippets),
        **wait,
        "labels": {"severity": source["severity"]},
        "annotations": {
            "summary": source["summary"],
            "runbook": re.sub(r"\[([^]]+)\]\([^)]+\)", r"\1", runbook(alert)),
            "explain": f"ganglion explain {name}",
            "runbook_url": RUNBOOK_URL.replace("ANCHOR", name.lower()),
        },
    }


def group(alerts: list[Alert]) -> str:
    snippets = load("snippets")
    text = "groups:\n  - name: ganglion\n    rules:\n"
    for alert in alerts:
        for source in alert["rules"]:
            made = rule(alert, source, snippets)
            if not source.get("per_subnet"):
                made["labels"]["subnet"] = SUBNET_LABEL
                if source["severity"] == "critical":
                    made["labels"]["role"] = ROLE_LABEL
            if source.get("keeps_labels"):
                for label in ("subnet", "role"):
                    inherited = INHERITED.replace("NAME", alert["alert"]).replace("LABEL", label)
                    made["labels"][label] = made["labels"][label].replace(UNKNOWN, inherited)
            text += "      - " + textwrap.indent(mapping(made), " " * 8).lstrip()
    return text


def mapping(values: dict[str, Any]) -> str:
    """Writes YAML by hand, so that the output does not depend on the version of PyYAML."""
    text = ""
    for key, value in values.items():
        if isinstance(value, dict):
            text += f"{key}:\n" + textwrap.indent(mapping(value), "  ")
        elif value.isalnum():
            text += f"{key}: {value}\n"
        elif key in ("expr", "runbook") or '"' in value:
            text += f"{key}: |-\n" + textwrap.indent(value, "  ") + "\n"
        else:
            text += f"{key}: {json.dumps(value)}\n"
    return text


def sections(title: str, alerts: list[Alert]) -> str:
    runbooks = (f"\n### {alert['alert']}\n\n{runbook(alert)}\n" for alert in alerts)
    return f"\n## {title}\n" + "".join(runbooks)


def manual(pages: list[Alert], warnings: list[Alert]) -> str:
    return "".join(
        [
            (SOURCES / "introduction.md.in").read_text(),
            f"\n<!-- {NOTE} -->\n",
            sections("Critical", pages),
            sections("Warning", warnings),
        ]
    )


def resource(name: str, groups: str) -> str:
    return HEADER + RESOURCE.format(name=name) + textwrap.indent(groups, "  ")


def render() -> dict[str, str]:
    """Returns the text of each generated file, by its path."""
    pages, warnings = load("pages"), load("warnings")
    names = [alert["alert"] for alert in pages + warnings]
    if repeated := {name for name in names if names.count(name) > 1}:
        sys.exit(f"these alerts stand twice: {sorted(repeated)}")

    rules = group(pages + warnings)
    heartbeat = (SOURCES.parent / "heartbeat.yml").read_text().partition("---\n")[2]
    components = "deploy/kustomize/components"
    return {
        "deploy/prometheus/rules/ganglion.yml": HEADER + rules,
        f"{components}/monitoring/prometheusrule.yaml": resource("ganglion", rules),
        f"{components}/heartbeat/prometheusrule.yaml": resource("ganglion-heartbeat", heartbeat),
        "docs/ALERTS.md": manual(pages, warnings),
    }


def main() -> None:
    if sys.argv[1:] not in ([], ["--check"]):
        sys.exit(__doc__)

    for path, text in render().items():
        if not sys.argv[1:]:
            (ROOT / path).write_text(text)
        elif (ROOT / path).read_text() != text:
            sys.exit(f"{path} is stale: run scripts/deploy/alert_rules.py")


if __name__ == "__main__":
    main()
