//! The operator's settings for pip.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use tokio::process::Command;

use super::{Indexes, is_true};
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

    /// Makes `uv pip install` use pip's indexes. For pip, an `--index-url` in the requirements
    /// overrides the settings, while for uv it does not, so `keeps_main` leaves that one out.
    pub(crate) fn give_to_uv(&self, command: &mut Command, keeps_main: bool) {
        let Indexes { main, extra, mut links, is_closed, .. } = self.indexes();
        // pip skips a missing directory, whereas uv fails.
        links.retain(|link| link.contains("://") || Path::new(link).exists());

        let variables = [
            ("UV_DEFAULT_INDEX", if keeps_main { String::new() } else { main.unwrap_or_default() }),
            ("UV_EXTRA_INDEX_URL", extra.join(" ")),
            ("UV_FIND_LINKS", links.join(",")),
        ];
        command.envs(variables.into_iter().filter(|(_, value)| !value.is_empty()));
        command.args(is_closed.then_some("--no-index"));
    }
}
