//! A container, described for any engine.

use std::collections::BTreeMap;

/// Kubernetes adds 11 characters to a set's name, and allows 63.
const HOST_CHARS_MAX: usize = 52;

pub(super) const API_PORT: u16 = 7_880;
pub(super) const METRICS_PORT: u16 = 9_780;
/// Not `/run/secrets`, below which Kubernetes mounts files of its own.
pub(super) const SECRETS_DIR: &str = "/run/ganglion";

/// Who a container runs as, and how it is restricted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Profile {
    /// A node, as the owner of its secrets.
    Node,
    /// A node that may create the namespaces of the sandbox.
    SandboxHost,
    /// A known image, as this user.
    User(u32),
    /// A service's image, with its own user and a writable file system.
    #[default]
    Foreign,
}

#[derive(Debug, Default)]
pub(super) struct Container {
    pub(super) host: String,
    pub(super) image: String,
    /// Set on one container of each image that has to be built.
    pub(super) dockerfile: Option<String>,
    /// Replaces the image's entry point, unless it is empty.
    pub(super) entrypoint: Vec<String>,
    pub(super) args: Vec<String>,
    pub(super) env: BTreeMap<String, String>,
    pub(super) ports: Vec<(&'static str, u16)>,
    /// The port that Compose publishes on loopback, and the variable that can move it.
    pub(super) published: Option<(&'static str, u16)>,
    /// The path on the last port that answers once it is ready.
    pub(super) ready: Option<String>,
    /// Directories of `config/`, and where they are mounted.
    pub(super) configs: Vec<(&'static str, &'static str)>,
    /// Where its volume is mounted.
    pub(super) data: Option<&'static str>,
    pub(super) profile: Profile,
}

impl Container {
    pub(super) const fn is_node(&self) -> bool {
        matches!(self.profile, Profile::Node | Profile::SandboxHost)
    }
}

/// A name as a DNS label that begins with a letter.
pub(super) fn host_name(name: &str) -> String {
    let prefix = if name.starts_with(|c: char| c.is_ascii_alphabetic()) { "" } else { "node-" };
    let host = format!("{prefix}{}", name.to_ascii_lowercase().replace(['.', '_'], "-"));
    format!("{host:.HOST_CHARS_MAX$}").trim_end_matches('-').into()
}

/// Text in which neither Compose nor Kubernetes expands a variable.
pub(super) fn literal(text: &str) -> String {
    text.replace('$', "$$")
}

pub(super) fn literals(words: &[String]) -> Vec<String> {
    words.iter().map(|word| literal(word)).collect()
}
