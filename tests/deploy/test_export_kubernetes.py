"""A real kube-apiserver must accept both templates' exports, the overlay `join`, and their pods.

test_cluster.py also runs them, but not on every machine, and a competition's pods not unchanged.
"""

from pathlib import Path

import pytest
import yaml  # type: ignore[import-untyped, unused-ignore]

from tests.deploy import exported
from tests.harness.api import Json
from tests.harness.checks import progress
from tests.harness.processes import run


def render(directory: Path) -> list[Json]:
    return list(yaml.safe_load_all(run("kubectl", "kustomize", directory)))


def pod_of(workload: Json) -> Json:
    """The pod that the controller would create. Only pods are subject to Pod Security."""
    spec, name = workload["spec"]["template"]["spec"], workload["metadata"]["name"]
    volumes = [*spec["volumes"], {"name": "data", "persistentVolumeClaim": {"claimName": name}}]
    spec = spec | {"volumes": volumes}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": workload["metadata"], "spec": spec}


@pytest.mark.root
@pytest.mark.needs("kubectl", "etcd", "kube-apiserver")
def test_the_api_server_accepts_the_exports(binary: Path, root: Path) -> None:
    ganglion, documents = str(binary), []
    for name in ("demo", "contest"):
        file = exported.project(ganglion, root, name)
        out, report = exported.export(ganglion, file, "kubernetes")
        documents += render(out)
    documents += render(exported.join_overlay(root, report["invitation"]))
    documents += [pod_of(one) for one in documents if one["kind"] == "StatefulSet"]
    (root / "all.yaml").write_text(yaml.safe_dump_all(documents))
    script = Path(__file__).with_name("apiserver.sh")
    run("unshare", "--net", "--pid", "--fork", "--kill-child", script, root / "all.yaml")
    progress(f"kube-apiserver accepted {len(documents)} resources")
