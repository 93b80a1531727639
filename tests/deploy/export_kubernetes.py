"""Tests the Kubernetes exports of `ganglion new` and `ganglion new --competition`.

Their containers run as in pods.py, one more joins by the overlay `join`, and a real kube-apiserver
must accept all resources and pods. Grafana is not started. Run it through scripts/operators.sh.
"""

import shutil
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
sys.path.insert(1, str(Path(__file__).resolve().parents[2] / "scripts/deploy"))

import pods
import yaml
from nodes import DOCKER, address, same_roots

from tests.deploy import exported
from tests.harness import REPOSITORY
from tests.harness.checks import CheckError, progress, until
from tests.harness.processes import attempt, run
from tests.harness.script import binary_argument

pods.IMAGE["ganglion:python"] = exported.JOINING


def render(directory):
    return list(yaml.safe_load_all(run("kubectl", "kustomize", str(directory))))


def sets_in(documents):
    return [one for one in documents if one["kind"] == "StatefulSet"]


def join_overlay(work, invitation):
    overlay = shutil.copytree(REPOSITORY / "deploy/kustomize", work / "k") / "overlays/join"
    (overlay / "net").mkdir(exist_ok=True)
    lines = f"GANGLION_INVITATION={invitation}\nGANGLION_ROLE=miner\nGANGLION_ALLOW_CODE=all\n"
    (overlay / "net/join.env").write_text(lines)
    return render(overlay)


def pod_of(workload):
    """The pod that the controller would create. Only pods are subject to Pod Security."""
    spec, name = workload["spec"]["template"]["spec"], workload["metadata"]["name"]
    volumes = [*spec["volumes"], {"name": "data", "persistentVolumeClaim": {"claimName": name}}]
    spec = spec | {"volumes": volumes}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": workload["metadata"], "spec": spec}


def check(name, running):
    prometheus = running.pop("prometheus")
    apis = {host: pod.api() for host, pod in running.items()}
    exported.check_subnet(name, apis.get, f"{address(prometheus.engine_name)}:9090")
    if name == "demo":
        until(
            "the pod that joined is paid",
            lambda: exported.paid(apis["observer"], apis["ganglion"]),
            240,
        )
    for pod in running.values():
        for kind in ("startupProbe", "livenessProbe", "readinessProbe"):
            if not pod.probe(kind):
                raise CheckError(f"{pod.name}: its {kind} fails")
    progress(f"{name}: {len(apis)} nodes pass their probes, and agree on {same_roots(apis)} epochs")
    if failed := [pod.name for pod in running.values() if pod.stop()]:
        raise CheckError(f"these did not end with 0: {failed}")


def trial(ganglion, work, name):
    out, report = exported.export(ganglion, exported.project(ganglion, work, name), "kubernetes")
    run(DOCKER, "build", "-t", report["images"][0][0], str(out / "image"))
    documents, network = render(out), report["name"]
    if name == "demo":
        documents += join_overlay(work, report["invitation"])
    running = {
        one["metadata"]["name"]: pods.Pod(documents, one, 0, out, network)
        for one in sets_in(documents)
    }
    del running["grafana"]
    pods.IMAGE[running["prometheus"].container["image"]] = "ganglion-ci/prometheus"
    run(DOCKER, "network", "create", "--internal", network)
    try:
        for host, pod in running.items():
            if host == "ganglion":
                running["bootnode"].probe("startupProbe")
            pod.start()
        check(name, dict(running))
    except Exception:
        exported.show_logs(network)
        raise
    finally:
        attempt(DOCKER, "rm", "-f", *(pod.engine_name for pod in running.values()))
        attempt(DOCKER, "network", "rm", network)
    return documents


def main(binary):
    with tempfile.TemporaryDirectory(prefix="ganglion-export-") as directory:
        work = Path(directory)
        ganglion = exported.prepare(binary, work)
        documents = trial(ganglion, work, "demo") + trial(ganglion, work, "contest")
        documents += [pod_of(one) for one in sets_in(documents)]
        (work / "all.yaml").write_text(yaml.safe_dump_all(documents))
        script = str(Path(__file__).with_name("apiserver.sh"))
        run("unshare", "--net", "--pid", "--fork", "--kill-child", script, str(work / "all.yaml"))
        progress(f"kube-apiserver accepted {len(documents)} resources")
    progress("export for Kubernetes: passed")


if __name__ == "__main__":
    main(binary_argument(__doc__))
