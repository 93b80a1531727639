"""A real kube-apiserver must accept both templates' exports, the overlay `join`, and their pods.

cluster.py also runs them, but not on every machine, and a competition's pods not unchanged.
"""

import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

import yaml  # type: ignore[import-untyped, unused-ignore]

from tests.deploy import exported
from tests.harness.api import Json
from tests.harness.checks import progress
from tests.harness.processes import run
from tests.harness.script import binary_argument


def render(directory: Path) -> list[Json]:
    return list(yaml.safe_load_all(run("kubectl", "kustomize", directory)))


def pod_of(workload: Json) -> Json:
    """The pod that the controller would create. Only pods are subject to Pod Security."""
    spec, name = workload["spec"]["template"]["spec"], workload["metadata"]["name"]
    volumes = [*spec["volumes"], {"name": "data", "persistentVolumeClaim": {"claimName": name}}]
    spec = spec | {"volumes": volumes}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": workload["metadata"], "spec": spec}


def main(ganglion: str) -> None:
    with tempfile.TemporaryDirectory(prefix="ganglion-export-") as directory:
        work, documents = Path(directory), []
        for name in ("demo", "contest"):
            file = exported.project(ganglion, work, name)
            out, report = exported.export(ganglion, file, "kubernetes")
            documents += render(out)
        documents += render(exported.join_overlay(work, report["invitation"]))
        documents += [pod_of(one) for one in documents if one["kind"] == "StatefulSet"]
        (work / "all.yaml").write_text(yaml.safe_dump_all(documents))
        script = Path(__file__).with_name("apiserver.sh")
        run("unshare", "--net", "--pid", "--fork", "--kill-child", script, work / "all.yaml")
        progress(f"kube-apiserver accepted {len(documents)} resources")
    progress("export for Kubernetes: passed")


if __name__ == "__main__":
    main(str(binary_argument(__doc__)))
