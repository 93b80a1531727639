//! An engine-independent description of a container.

use std::collections::BTreeMap;

/// Maximum length of a host name. Kubernetes allows 63 characters, and appends 11 to a
/// `StatefulSet`'s name.
const HOST_CHARS_MAX: usize = 52;

pub(super) const API_PORT: u16 = 7_880;
pub(super) const METRICS_PORT: u16 = 9_780;
/// Mount point of a node's secrets. `/run/secrets` is avoided because Kubernetes mounts its own
/// files there.
pub(super) const SECRETS_DIR: &str = "/run/ganglion";

/// A container's user and security restrictions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Profile {
    /// A node that runs as the user who owns its secret files.
    Node,
    /// A node that may create the namespaces of the sandbox.
    SandboxHost,
    /// A monitoring image that runs with this user id.
    User(u32),
    /// A `[[service]]` container, with its image's default user and a writable file system.
    #[default]
    Foreign,
}

#[derive(Debug, Default)]
pub(super) struct Container {
    pub(super) host: String,
    pub(super) image: String,
    /// The Dockerfile, if the image must be built. Only one container per image sets this.
    pub(super) dockerfile: Option<String>,
    /// Overrides the image's entry point, if not empty.
    pub(super) entrypoint: Vec<String>,
    pub(super) args: Vec<String>,
    pub(super) env: BTreeMap<String, String>,
    pub(super) ports: Vec<(&'static str, u16)>,
    /// The environment variable that overrides the host port, and the port that Compose publishes
    /// on loopback.
    pub(super) published: Option<(&'static str, u16)>,
    /// HTTP path of the readiness probe, served on the last of `ports`.
    pub(super) ready: Option<String>,
    /// Directories of `config/`, and where they are mounted.
    pub(super) configs: Vec<(&'static str, &'static str)>,
    /// Mount point of the data volume.
    pub(super) data: Option<&'static str>,
    pub(super) profile: Profile,
    /// The index of its own NVIDIA card, if it needs one. Kubernetes chooses the card itself.
    pub(super) gpu: Option<usize>,
}

impl Container {
    pub(super) const fn is_node(&self) -> bool {
        matches!(self.profile, Profile::Node | Profile::SandboxHost)
    }
}

/// Converts a name to a DNS label that begins with a letter.
pub(super) fn host_name(name: &str) -> String {
    let prefix = if name.starts_with(|c: char| c.is_ascii_alphabetic()) { "" } else { "node-" };
    let host = format!("{prefix}{}", name.to_ascii_lowercase().replace(['.', '_'], "-"));
    format!("{host:.HOST_CHARS_MAX$}").trim_end_matches('-').into()
}

/// Escapes `$`, so that neither Compose nor Kubernetes expands variables in `text`.
pub(super) fn literal(text: &str) -> String {
    text.replace('$', "$$")
}

pub(super) fn literals(words: &[String]) -> Vec<String> {
    words.iter().map(|word| literal(word)).collect()
}
