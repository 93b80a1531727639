//! The operator's settings for pip.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::Deserialize;
use tokio::process::Command;

use super::{Indexes, Relay, is_true};
use crate::interpreter::{Interpreter, ask};

const PIP_SETTINGS: &str = include_str!("pip_settings.py");

#[derive(Default, Deserialize)]
pub(crate) struct PipSettings {
    /// The options in force that name an index, or give access to one.
    options: BTreeMap<String, Setting>,
    /// The files of settings that exist.
    pub(crate) files: Vec<PathBuf>,
    /// The one that pip finds through the user's home directory.
    pub(crate) user_file: Option<String>,
}

#[derive(Deserialize)]
struct Setting {
    value: String,
    /// The variable or file that sets it.
    origin: String,
}

impl PipSettings {
    pub(super) async fn read(python: &Interpreter) -> Result<Self, String> {
        ask(&python.executable.to_string_lossy(), PIP_SETTINGS).await
    }

    pub(crate) fn indexes(&self) -> Indexes {
        let value = |name: &str| self.options.get(name).map(|setting| setting.value.as_str());
        let list = |name| value(name).unwrap_or_default().split_whitespace().map(String::from);
        let names = ["index-url", "extra-index-url", "find-links", "no-index"];
        let first = names.iter().find_map(|name| self.options.get(*name));

        Indexes {
            main: value("index-url").map(|url| url.trim().into()),
            extra: list("extra-index-url").collect(),
            links: list("find-links").collect(),
            is_closed: value("no-index").is_some_and(is_true),
            origin: first.map(|setting| setting.origin.clone()),
        }
    }

    /// Gives a command of pip these options as variables. On its own, pip would miss some: a new
    /// virtual environment does not see the `pip.conf` of the Python that made it, a confined pip
    /// has another home directory, and `pip download` ignores the section `[install]`.
    pub(crate) fn give_to_pip(&self, command: &mut Command) {
        for (name, setting) in &self.options {
            command.env(format!("PIP_{}", name.to_uppercase().replace('-', "_")), &setting.value);
        }
    }

    /// Returns the value of each option.
    pub(super) fn options(&self) -> BTreeMap<&str, &str> {
        self.options.iter().map(|(name, setting)| (name.as_str(), setting.value.as_str())).collect()
    }

    /// Sends the indexes with credentials to the relay, and drops the other credentials.
    pub(super) fn conceal(&mut self, relay: Option<&Relay>) {
        self.options.remove("client-cert");
        // pip would send even its requests for the relay to this proxy.
        self.options.retain(|name, setting| {
            name != "proxy" || (relay.is_none() && !setting.value.contains('@'))
        });

        let Some(relay) = relay else { return };
        for setting in self.options.values_mut() {
            let mut words: Vec<_> = setting.value.split_whitespace().map(String::from).collect();
            words.iter_mut().for_each(|word| relay.redirect(word));
            setting.value = words.join(" ");
        }
    }
}
