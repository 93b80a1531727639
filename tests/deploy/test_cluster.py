"""Runs both templates' exports, and the overlays `join` and `testnet`, on a real cluster.

Pods are backed up and restored as in docs/deploying/containers.md. Grafana is not started.

$DEBIAN_ROOT is a tree from scripts/deploy/debian.sh. `.ci/run cluster` installs what it needs.
"""

import json
import shutil
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.deploy import exported, isolation
from tests.deploy.exported import DOCKER
from tests.deploy.isolation import ADDRESS, SPARE
from tests.deploy.kubernetes import Namespace, start_cluster, start_docker
from tests.harness import REPOSITORY
from tests.harness.api import Api, Json
from tests.harness.checks import expect, expect_equal, until
from tests.harness.processes import Cli, run

KUSTOMIZE = REPOSITORY / "deploy/kustomize"
PROMETHEUS = "ganglion-ci/prometheus"
JOINED = "ganglion-0"


def apply_export(net: Namespace, out: Path, *patches: Json) -> None:
    changes = {
        "resources": [out.name],
        "images": [{"name": ".*/prometheus", "newName": PROMETHEUS, "newTag": "latest"}],
        "replicas": [{"name": "grafana", "count": 0}],
        "patches": patches,
    }
    (out.parent / "kustomization.yaml").write_text(json.dumps(changes))
    net.call("apply", "--warnings-as-errors", "-k", out.parent)
    net.wait_until_ready()


def node_apis(net: Namespace) -> dict[str, str]:
    pods = {name.removesuffix("-0"): pod for name, pod in net.pods().items()}
    return {name: f"{pod['podIP']}:7880" for name, pod in pods.items() if name != "prometheus"}


def finish(*namespaces: Namespace) -> None:
    exported.check_agreement([api for one in namespaces for api in node_apis(one).values()])
    codes = {pod: code for one in namespaces for pod, code in one.stop().items()}
    expect("every container exits with 0", not any(codes.values()), codes)


@contextmanager
def without_restart(net: Namespace, pod: str) -> Iterator[Cli]:
    before = net.pods()[pod]["containerStatuses"][0]["state"]
    yield net.inside(pod)
    after = net.pods()[pod]["containerStatuses"][0]["state"]
    expect_equal(f"{pod} is backed up without a restart", after, before)


@contextmanager
def new_volume(net: Namespace, pod: str, other_replicas: int) -> Iterator[Cli]:
    """Replaces the volume of a StatefulSet's last pod, and yields the pod of restore.yaml."""
    net.call("scale", "statefulset", pod.rpartition("-")[0], f"--replicas={other_replicas}")
    net.call("delete", "pvc", f"data-{pod}")
    resources = (KUSTOMIZE / "restore.yaml").read_text().replace(JOINED, pod)
    run(*net.command, "apply", "-f", "-", input=resources)
    net.call("wait", "--for=condition=Ready", "--timeout=120s", "pod/restore")
    yield net.inside("restore")
    net.call("delete", "pod", "restore")


def check_outside_peer(ganglion: str, net: Namespace, subnet: str) -> None:
    [port] = net.get("service", "ganglion-peers")["spec"]["ports"]
    address = f"--address={ADDRESS}:{port['nodePort']}"
    line = net.inside(JOINED).call("ganglion", "subnet", "invite", address).strip()
    expect("the invitation names only the Service", line.count("/p2p/") == 1, line)
    shown = run(ganglion, "subnet", "show", line, "--json")
    expect("a peer outside the cluster fetches the manifest", subnet in shown, shown)


def check_maintenance(net: Namespace, overlay: Path, observer: str) -> None:
    hotkey = exported.rotate(net.inside(JOINED))
    net.call("delete", "pod", JOINED)
    net.wait_until_ready()
    exported.check_earns("the pod with a new hotkey", observer, net.at(JOINED), hotkey)
    with without_restart(net, JOINED) as pod:
        exported.back_up(pod, overlay)
    with new_volume(net, JOINED, 0) as pod:
        exported.restore(pod, overlay)
    net.call("apply", "-k", overlay)
    net.wait_until_ready()
    exported.check_earns("the restored pod", observer, net.at(JOINED), hotkey)


def check_demo(ganglion: str, work: Path, out: Path, report: Json) -> None:
    overlay = exported.join_overlay(work, (out / "invitation.txt").read_text().strip())
    with Namespace(report["name"]) as net, Namespace("ganglion") as other:
        apply_export(net, out)
        other.call("apply", "--warnings-as-errors", "-k", overlay)
        apis = node_apis(net)
        exported.check_subnet("demo", apis, net.at("prometheus-0", 9090))
        exported.check_transfer(ganglion, out, net.inside("observer-0"), apis["observer"])
        other.wait_until_ready()
        api = other.at(JOINED)
        until("a miner in another namespace is paid", lambda: exported.paid(apis["observer"], api))
        check_outside_peer(ganglion, other, report["subnet"])
        check_maintenance(other, overlay, apis["observer"])
        net.call("delete", "pods", "--all")
        net.wait_until_ready()
        api, observer = other.at(JOINED), net.at("observer-0")
        exported.check_earns("the miner whose peers all moved", observer, api, exported.hotkey(api))
        finish(net, other)


def check_contest(out: Path, report: Json) -> None:
    # Debian's containerd has no user namespaces, without which Kubernetes masks parts of /proc.
    # Bubblewrap can still mount /proc if the pod has an unmasked one elsewhere.
    container = {
        "name": "main",
        "securityContext": {"procMount": None},
        "volumeMounts": [{"name": "spare", "mountPath": "/mnt"}],
    }
    volume = {"name": "spare", "hostPath": {"path": str(SPARE)}}
    spec = {"hostUsers": None, "containers": [container], "volumes": [volume]}
    patch = {
        "kind": "StatefulSet",
        "metadata": {"name": "any"},
        "spec": {"template": {"spec": spec}},
    }
    target = {"kind": "StatefulSet", "name": "validator.*|observer"}
    with Namespace(report["name"]) as net:
        apply_export(net, out, {"target": target, "patch": json.dumps(patch)})
        exported.check_subnet("contest", node_apis(net), net.at("prometheus-0", 9090))
        finish(net)


def check_testnet(ganglion: str, work: Path) -> None:
    overlay = shutil.copytree(KUSTOMIZE, work / "testnet") / "overlays/testnet"
    flags = ["--miners=3", "--epoch-length=5s", "--genesis-in=20s"]
    run(ganglion, "testnet", "keys", "--out", overlay / "net", *flags)
    with Namespace("ganglion") as net:
        net.call("apply", "-k", overlay)
        net.wait_until_ready()
        for name, api in node_apis(net).items():
            exported.wait_for_epoch(name, api, 5)
        backup = work / "validator.backup"
        with without_restart(net, "validator-4") as pod:
            exported.save(pod, backup, "ganglion", "backup", "--out", "-")
        with new_volume(net, "validator-4", 3) as pod:
            exported.feed(
                pod, backup, "ganglion", "restore", "-", "--data-dir=/var/lib/ganglion/node"
            )
        net.call("apply", "-k", overlay)
        net.wait_until_ready()
        # Without validator-1, no epoch is certified unless the restored validator signs.
        fewer = {"spec": {"replicas": 3, "ordinals": {"start": 2}}}
        net.call("patch", "statefulset", "validator", "-p", json.dumps(fewer))
        net.call("wait", "--for=delete", "--timeout=120s", "pod/validator-1")
        epoch = Api(net.at("validator-2")).get("/v1/status")["epoch"] + 2
        exported.wait_for_epoch("the restored validator", net.at("validator-4"), epoch)
        finish(net)


def build_export(ganglion: str, work: Path, name: str) -> tuple[Path, Json]:
    file = exported.project(ganglion, work, name)
    # The overlay `testnet` has four validators, and the cluster needs processor time too.
    exported.replace(file, "count = 4", "count = 1")
    out, report = exported.export(ganglion, file, "kubernetes")
    run(DOCKER, "build", "-t", report["images"][0][0], out / "image")
    return out, report


@pytest.mark.root
@pytest.mark.needs("tini", "dockerd", "etcd", "coredns", "kube-apiserver", "kubelet", "kubectl")
@pytest.mark.own_process(sys.executable, isolation.__file__)
def test_exports_and_overlays_run_on_a_cluster(binary: Path, root: Path) -> None:
    start_docker(root)
    ganglion = exported.prepare(binary, root)
    run(REPOSITORY / "scripts/deploy/images.sh", ganglion)
    run(DOCKER, "tag", exported.JOINING, "ganglion:python")
    run(DOCKER, "tag", "ganglion-ci/ganglion", "ganglion:local")
    demo, contest = (build_export(ganglion, root, name) for name in ("demo", "contest"))
    start_cluster(root, PROMETHEUS, "ganglion", "ganglion-testnet")
    Namespace("ganglion").call("apply", "-f", KUSTOMIZE / "overlays/testnet/namespace.yaml")
    check_demo(ganglion, root, *demo)
    check_testnet(ganglion, root)
    check_contest(*contest)
