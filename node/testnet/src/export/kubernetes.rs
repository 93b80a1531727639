//! Renders containers for kustomize. Each gets a `StatefulSet` and a `Service` in the testnet's
//! namespace.

use std::collections::BTreeSet;

use ganglion_base::exit::Failure;
use serde_json::{Value, json};

use super::container::{Container, Profile, SECRETS_DIR, literal, literals};
use super::output::Output;
use super::yaml;
use crate::deployment::{CONTAINER_UID, PORT};

pub(super) fn write(out: &Output, name: &str, containers: &[Container]) -> Result<(), Failure> {
    let mut resources = vec![namespace(name, containers), network_policy()];
    resources.extend(
        containers.iter().flat_map(|container| [service(container), stateful_set(container)]),
    );
    out.public("resources.yaml", &resources.iter().map(yaml::document).collect::<String>())?;
    let generator = |dir: &str, name: &str| json!({"name": name, "files": out.files_in(&format!("{dir}/{name}"))});
    let groups: BTreeSet<_> = containers
        .iter()
        .flat_map(|container| &container.configs)
        .map(|(group, _)| *group)
        .collect();
    let configs: Vec<_> = groups.iter().map(|group| generator("config", group)).collect();
    let secrets: Vec<_> = containers
        .iter()
        .filter(|container| container.is_node())
        .map(|container| generator("secrets", &container.host))
        .collect();
    let file = json!({
        "apiVersion": "kustomize.config.k8s.io/v1beta1",
        "kind": "Kustomization",
        "namespace": name,
        "resources": ["resources.yaml"],
        "configMapGenerator": configs,
        "secretGenerator": secrets,
    });
    out.public("kustomization.yaml", &yaml::document(&file))
}

/// Returns the namespace, which enforces the strictest Pod Security level that all containers meet.
fn namespace(name: &str, containers: &[Container]) -> Value {
    let has = |profile| containers.iter().any(|container| container.profile == profile);
    let level = match (has(Profile::SandboxHost), has(Profile::Foreign)) {
        (true, _) => "privileged",
        (_, true) => "baseline",
        _ => "restricted",
    };
    let labels = json!({"pod-security.kubernetes.io/enforce": level});
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}})
}

/// Returns a network policy that exposes only the peer port to other namespaces.
fn network_policy() -> Value {
    json!({
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": "testnet"},
        "spec": {
            "podSelector": {},
            "ingress": [{"from": [{"podSelector": {}}]}, {"ports": [{"port": PORT}]}],
        },
    })
}

fn labels(container: &Container) -> Value {
    json!({"app.kubernetes.io/part-of": "ganglion-testnet", "app.kubernetes.io/instance": container.host})
}

fn service(container: &Container) -> Value {
    let ports: Vec<_> =
        container.ports.iter().map(|(name, port)| json!({"name": name, "port": port})).collect();
    json!({
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": container.host},
        "spec": {
            "clusterIP": "None",
            // A node needs peers to become ready, so its name must resolve before then.
            "publishNotReadyAddresses": container.is_node(),
            "selector": labels(container),
            "ports": ports,
        },
    })
}

fn stateful_set(container: &Container) -> Value {
    let claim = json!({
        "metadata": {"name": "data"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "10Gi"}}},
    });
    json!({
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": container.host},
        "spec": {
            "replicas": 1,
            "serviceName": container.host,
            "selector": {"matchLabels": labels(container)},
            "template": {"metadata": {"labels": labels(container)}, "spec": pod(container)},
            "volumeClaimTemplates": container.data.map(|_| [claim]),
        },
    })
}

fn pod(container: &Container) -> Value {
    let uid = match container.profile {
        Profile::Node | Profile::SandboxHost => Some(CONTAINER_UID),
        Profile::User(uid) => Some(uid),
        Profile::Foreign => None,
    };
    let mut volumes = Vec::new();
    let mut mounts = Vec::new();
    for (group, at) in &container.configs {
        volumes.push(json!({"name": group, "configMap": {"name": group}}));
        mounts.push(json!({"name": group, "mountPath": at, "readOnly": true}));
    }
    if container.is_node() {
        let secret = json!({"secretName": container.host, "defaultMode": 0o440});
        volumes.push(json!({"name": "secrets", "secret": secret}));
        mounts.push(json!({"name": "secrets", "mountPath": SECRETS_DIR, "readOnly": true}));
    }
    if let Some(at) = container.data {
        volumes.push(json!({"name": "tmp", "emptyDir": {"sizeLimit": "256Mi"}}));
        mounts.extend(
            [("data", at), ("tmp", "/tmp")]
                .map(|(name, at)| json!({"name": name, "mountPath": at})),
        );
    }
    json!({
        "automountServiceAccountToken": false,
        "enableServiceLinks": false,
        "terminationGracePeriodSeconds": 30,
        // Kubernetes unmasks /proc only in a pod with a user namespace.
        "hostUsers": (container.profile == Profile::SandboxHost).then_some(false),
        "securityContext": {
            "runAsNonRoot": uid.map(|_| true),
            "runAsUser": uid,
            "runAsGroup": uid,
            "fsGroup": uid,
            "fsGroupChangePolicy": uid.map(|_| "OnRootMismatch"),
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "containers": [container_spec(container, &mounts)],
        "volumes": volumes,
    })
}

fn container_spec(container: &Container, mounts: &[Value]) -> Value {
    let env: Vec<_> = container
        .env
        .iter()
        .map(|(name, value)| json!({"name": name, "value": literal(value)}))
        .collect();
    let ports: Vec<_> = container
        .ports
        .iter()
        .map(|(name, port)| json!({"name": name, "containerPort": port}))
        .collect();
    let probe = |path: &str, failures: u32| {
        let get = json!({"path": path, "port": container.ports.last().map(|(name, _)| name)});
        json!({"httpGet": get, "periodSeconds": 5, "timeoutSeconds": 5, "failureThreshold": failures})
    };
    let is_known = container.profile != Profile::Foreign;
    let has_sandbox = container.profile == Profile::SandboxHost;
    let unconfined = has_sandbox.then(|| json!({"type": "Unconfined"}));
    json!({
        "name": "main",
        "image": container.image,
        "imagePullPolicy": "IfNotPresent",
        "command": literals(&container.entrypoint),
        "args": literals(&container.args),
        "env": env,
        "ports": ports,
        // Processors and memory get no limits, because the worker's needs are unknown.
        "resources": {
            "requests": {"cpu": "100m", "memory": "128Mi"},
            "limits": container.gpu.map(|_| json!({"nvidia.com/gpu": 1})),
        },
        "securityContext": {
            "allowPrivilegeEscalation": false,
            "readOnlyRootFilesystem": is_known,
            "capabilities": is_known.then(|| json!({"drop": ["ALL"]})),
            "procMount": has_sandbox.then_some("Unmasked"),
            "seccompProfile": unconfined,
            "appArmorProfile": unconfined,
        },
        "startupProbe": container.is_node().then(|| probe("/healthz", 360)),
        "livenessProbe": container.is_node().then(|| probe("/healthz", 12)),
        "readinessProbe": container.ready.as_deref().map(|path| probe(path, 3)),
        "volumeMounts": mounts,
    })
}
