//! Renders containers as a Compose file. Its paths are relative, so the directory can be moved.

use ganglion_base::exit::Failure;
use serde_json::{Map, Value, json};

use super::container::{Container, Profile, SECRETS_DIR, literal, literals};
use super::output::Output;
use super::yaml;
use crate::deployment::CONTAINER_UID;

/// Docker's default profiles forbid the namespaces and mounts of bubblewrap.
const SANDBOX_OPTIONS: [&str; 3] =
    ["seccomp=unconfined", "apparmor=unconfined", "systempaths=unconfined"];

pub(super) fn write(out: &Output, name: &str, containers: &[Container]) -> Result<(), Failure> {
    let uid = out.uid.unwrap_or(CONTAINER_UID);
    let services: Map<_, _> = containers
        .iter()
        .map(|container| (container.host.clone(), service(container, uid)))
        .collect();
    let with_data = containers.iter().filter(|container| container.data.is_some());
    let volumes: Map<_, _> = with_data.map(|container| (volume(container), json!({}))).collect();
    let file =
        json!({"services": services, "volumes": volumes, "networks": {"default": {"name": name}}});
    // Compose names a project after its directory by default, so a later export would reuse this
    // subnet's volumes.
    out.public(".env", &format!("COMPOSE_PROJECT_NAME={name}\n"))?;
    out.public("compose.yaml", &yaml::document(&file))
}

/// Returns the name of a container's data volume. The suffix keeps Compose from parsing a
/// one-letter name as a Windows drive.
fn volume(container: &Container) -> String {
    format!("{}-data", container.host)
}

fn service(container: &Container, uid: u32) -> Value {
    let host = &container.host;
    let is_known = container.profile != Profile::Foreign;
    let mut mounts: Vec<_> =
        container.configs.iter().map(|(group, at)| format!("./config/{group}:{at}:ro,z")).collect();
    if container.is_node() {
        mounts.push(format!("./secrets/{host}:{SECRETS_DIR}:ro,z"));
    }
    if let Some(at) = container.data {
        mounts.push(format!("{}:{at}", volume(container)));
    }
    let mut options = vec!["no-new-privileges:true"];
    if container.profile == Profile::SandboxHost {
        options.extend(SANDBOX_OPTIONS);
    }
    let environment: Map<_, _> =
        container.env.iter().map(|(name, value)| (name.clone(), literal(value).into())).collect();
    let image = match container.profile {
        Profile::User(_) => format!("${{{}_IMAGE:-{}}}", host.to_uppercase(), container.image),
        _ => container.image.clone(),
    };
    let published = container
        .published
        .map(|(variable, port)| [format!("127.0.0.1:${{{variable}:-{port}}}:{port}")]);
    // Docker's own driver for NVIDIA mounts over parts of /proc, and bubblewrap then cannot start.
    let card = container.gpu.map(|index| {
        let name = format!("nvidia.com/gpu={index}");
        let device = json!({"driver": "cdi", "device_ids": [name], "capabilities": ["gpu"]});
        json!({"resources": {"reservations": {"devices": [device]}}})
    });
    json!({
        "image": image,
        "build": container.dockerfile.as_ref().map(|file| json!({"context": "image", "dockerfile": file})),
        "entrypoint": literals(&container.entrypoint),
        "command": literals(&container.args),
        "environment": environment,
        "user": container.is_node().then(|| format!("{uid}:{CONTAINER_UID}")),
        "ports": published,
        "volumes": mounts,
        // The image's built-in health check may not match the service's command or port.
        "healthcheck": (!is_known).then(|| json!({"disable": true})),
        "read_only": is_known,
        "tmpfs": is_known.then_some(["/tmp:size=256m,mode=1777"]),
        "cap_drop": is_known.then_some(["ALL"]),
        "security_opt": options,
        "deploy": card,
        "restart": "unless-stopped",
        "logging": {"driver": "json-file", "options": {"max-size": "10m", "max-file": "3"}},
    })
}
