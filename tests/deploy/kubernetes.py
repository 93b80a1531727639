"""A Kubernetes cluster of one machine, with DNS, Services and local volumes, and a client for it.

It runs inside isolation.py, whose end also ends its processes. It has no registry, and its network
plugin does not enforce network policies.
"""

import json
import socket
import subprocess
from pathlib import Path

from tests.deploy.exported import BASE, DOCKER
from tests.deploy.isolation import ADDRESS, HOST_NAME
from tests.harness.api import Json
from tests.harness.checks import CommandError, progress, require, until
from tests.harness.processes import Cli, Process, run

STATE = Path("/var/lib/cluster")
SOCKET = "/run/cri/containerd.sock"
KUBECTL = ("kubectl", f"--kubeconfig={STATE}/kubeconfig", f"--cache-dir={STATE}/cache")
PAUSE = "ganglion-ci/pause"
POD_ADDRESSES = "10.97.0.0/24"
VOLUMES = 40

CONTAINERD = f"""
version = 2
root = "{STATE}/containerd"
state = "/run/cri"
disabled_plugins = ["io.containerd.internal.v1.opt"]
grpc.address = "{SOCKET}"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{PAUSE}"
restrict_oom_score_adj = true  # root may lack CAP_SYS_RESOURCE
disable_hugetlb_controller = true
cni = {{bin_dir = "/usr/lib/cni", conf_dir = "{STATE}"}}
"""
BRIDGE = {
    "type": "bridge",
    "isDefaultGateway": True,
    "hairpinMode": True,
    "ipam": {"type": "host-local", "subnet": POD_ADDRESSES},
}
KUBECONFIG = f"""
apiVersion: v1
kind: Config
current-context: ci
contexts: [{{name: ci, context: {{cluster: ci, user: ci}}}}]
users: [{{name: ci, user: {{token: test}}}}]
clusters:
  - {{name: ci, cluster: {{server: "https://{ADDRESS}:6443", insecure-skip-tls-verify: true}}}}
"""
KUBELET = f"""
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix://{SOCKET}
authentication: {{anonymous: {{enabled: true}}, webhook: {{enabled: false}}}}
authorization: {{mode: AlwaysAllow}}
failCgroupV1: false
failSwapOn: false
protectKernelDefaults: true
oomScoreAdj: 0
maxOpenFiles: 16384
enforceNodeAllocatable: []
imageGCHighThresholdPercent: 100
evictionHard: {{nodefs.available: 100Mi, imagefs.available: 100Mi}}
volumePluginDir: {STATE}/plugins
resolvConf: ""
clusterDNS: [{ADDRESS}]
clusterDomain: cluster.local
"""
# The cache is kubeadm's. No name outside the cluster exists.
COREFILE = f"""
cluster.local {{
    bind {ADDRESS}
    kubernetes {{
        kubeconfig kubeconfig ci
        ttl 30
    }}
    cache 30
}}
. {{
    bind {ADDRESS}
    template ANY ANY {{
        rcode NXDOMAIN
    }}
}}
"""
FILES = {
    "containerd.toml": CONTAINERD,
    "pods.conflist": json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [BRIDGE]}),
    "kubeconfig": KUBECONFIG,
    "kubelet.yaml": KUBELET,
    "Corefile": COREFILE,
    "tokens": "test,admin,1,system:masters\n",
}
SERVERS = [
    "containerd --config containerd.toml",
    "etcd --unsafe-no-fsync",
    f"""kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certs
        --advertise-address {ADDRESS} --service-cluster-ip-range 10.98.0.0/24
        --token-auth-file tokens --kubelet-preferred-address-types InternalIP
        --service-account-key-file account.key --service-account-signing-key-file account.key
        --service-account-issuer https://localhost""",
]
CONTROLLERS = [
    """kube-controller-manager --kubeconfig kubeconfig --leader-elect=false
        --service-account-private-key-file account.key --flex-volume-plugin-dir plugins""",
    "kube-scheduler --kubeconfig kubeconfig --leader-elect=false",
    f"kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip {ADDRESS}",
    # With these zeros, it leaves the kernel's connection tracking as it is.
    f"""kube-proxy --kubeconfig kubeconfig --cluster-cidr {POD_ADDRESSES} --oom-score-adj 0
        --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0
        --conntrack-tcp-timeout-close-wait 0""",
    "coredns -conf Corefile",
]


def start_daemons(logs: Path, lines: list[str], claim: str, *probe: str) -> None:
    started = [Process(one, logs / f"{one[0]}.log", cwd=STATE) for one in map(str.split, lines)]
    until(claim, lambda: run(*probe), pause=2, retry=(CommandError,), alive=started)


def start_docker(logs: Path) -> None:
    require(socket.gethostname() == HOST_NAME, "run this through tests/deploy/isolation.py")
    STATE.mkdir()
    (STATE / "docker.settings").write_text("{}")
    start_daemons(logs, ["dockerd --config-file docker.settings"], "Docker runs", DOCKER, "info")


def volume(number: int) -> Json:
    path = STATE / f"volume-{number}"
    path.mkdir()
    anywhere = {"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": path.name},
        "spec": {
            "capacity": {"storage": "10Gi"},
            "accessModes": ["ReadWriteOnce"],
            "local": {"path": str(path)},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [anywhere]}},
        },
    }


def load(*images: str) -> None:
    """Copies images from Docker to the cluster."""
    with subprocess.Popen([DOCKER, "save", *images], stdout=subprocess.PIPE) as archive:
        run("ctr", "-a", SOCKET, "-n", "k8s.io", "images", "import", "-", stdin=archive.stdout)


def start_cluster(logs: Path, *images: str) -> None:
    for name, text in FILES.items():
        (STATE / name).write_text(text)
    run("openssl", "genrsa", "-out", STATE / "account.key", "2048")
    start_daemons(logs, SERVERS, "the API server is ready", *KUBECTL, "get", "--raw", "/readyz")
    run(DOCKER, "build", "-t", PAUSE, "-", input=f'FROM {BASE}\nCMD ["/bin/sleep", "infinity"]')
    load(PAUSE, *images)
    volumes = {"apiVersion": "v1", "kind": "List", "items": [*map(volume, range(VOLUMES))]}
    run(*KUBECTL, "create", "-f", "-", input=json.dumps(volumes))
    is_ready = ["wait", "--for=condition=Ready", f"node/{HOST_NAME}"]
    start_daemons(logs, CONTROLLERS, "the kubelet is ready", *KUBECTL, *is_ready)


class Namespace(Cli):
    """Runs `kubectl` in a namespace. Leaving its context after a failure prints the pods' logs."""

    def __init__(self, name: str) -> None:
        super().__init__(*KUBECTL, "--namespace", name)
        self.name = name

    def __enter__(self) -> "Namespace":
        return self

    def __exit__(self, error: object, *_: object) -> None:
        if error:
            progress(self.attempt("events", "--types=Warning").stdout[-4000:])
            for pod in self.pods():
                progress(f"-- {pod}\n{self.attempt('logs', '--tail=12', pod).stdout}")

    def get(self, *words: str) -> Json:
        return dict(json.loads(self.call("get", "--output=json", *words)))

    def pods(self) -> dict[str, Json]:
        """Returns the status of each pod."""
        return {pod["metadata"]["name"]: pod["status"] for pod in self.get("pods")["items"]}

    def inside(self, pod: str) -> Cli:
        return Cli(*self.command, "exec", "-i", pod, "--")

    def at(self, pod: str, port: int = 7880) -> str:
        return f"{self.get('pod', pod)['status']['podIP']}:{port}"

    def wait_until_ready(self) -> None:
        count = sum(one["spec"]["replicas"] for one in self.get("statefulsets")["items"])

        def are_ready() -> bool:
            pods = self.pods().values()
            return count == sum(c["ready"] for p in pods for c in p.get("containerStatuses", []))

        until(f"all pods in {self.name} pass their probes", are_ready, 300, pause=3)

    def stop(self) -> dict[str, int]:
        """Deletes all StatefulSets and their pods, and returns the pods' exit codes."""
        pods = [f"pod/{name}" for name in self.pods()]
        # A finalizer keeps the status of a deleted pod.
        self.call("patch", *pods, "-p", '{"metadata": {"finalizers": ["ganglion.test/status"]}}')
        self.call("delete", "statefulsets", "--all")
        has_ended = "--for=jsonpath={.status.containerStatuses[0].state.terminated.reason}"
        self.call("wait", has_ended, "--timeout=120s", *pods)
        states = {name: pod["containerStatuses"][0]["state"] for name, pod in self.pods().items()}
        self.call("patch", *pods, "-p", '{"metadata": {"finalizers": null}}')
        return {name: state["terminated"]["exitCode"] for name, state in states.items()}
