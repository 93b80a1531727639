#!/usr/bin/env python3
"""Writes the alert rules as a PrometheusRule, because kustomize cannot include a plain rules file.

Usage: kubernetes_rules.py [--check]    --check writes nothing and exits with 1 if the copy is stale
"""

import json
import sys
from pathlib import Path

import yaml  # type: ignore[import-untyped, unused-ignore]

ROOT = Path(__file__).resolve().parents[2]
SOURCE = "deploy/prometheus/rules/ganglion.yml"
COPY = "deploy/kustomize/components/monitoring/prometheusrule.yaml"
HEADER = f"""\
# Generated from {SOURCE} by scripts/deploy/kubernetes_rules.py. Do not edit.
# yamllint disable rule:line-length
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: ganglion
spec:
  groups:
"""


def render() -> str:
    lines = []
    for group in yaml.safe_load((ROOT / SOURCE).read_text())["groups"]:
        lines.append(f"    - name: {group.pop('name')}")
        rules = group.pop("rules")
        lines += [f"      {key}: {json.dumps(value)}" for key, value in group.items()]
        lines += ["      rules:", *(f"        - {json.dumps(rule)}" for rule in rules)]
    return HEADER + "\n".join(lines) + "\n"


if __name__ == "__main__":
    if not sys.argv[1:]:
        (ROOT / COPY).write_text(render())
    elif sys.argv[1:] != ["--check"]:
        sys.exit(__doc__)
    elif (ROOT / COPY).read_text() != render():
        sys.exit(f"{COPY} is stale: run scripts/deploy/kubernetes_rules.py")
