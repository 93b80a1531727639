//! The checks behind `ganglion doctor`, which diagnose node problems and suggest fixes.
//!
//! ```text
//! settings ─► manifest, key, files ─► machine ─► network ─► worker, anchors ─► the running node
//! ```
//! Each check adds findings to one report. Nothing is changed, except that a small probe file is
//! written to the data directory and removed. A check is skipped if its prerequisite is missing.

mod files;
mod machine;
mod network;
pub(crate) mod package;
mod parts;
mod running;
pub(crate) mod sandbox;

use ed25519_dalek::SigningKey;
use ganglion_base::text;
use ganglion_types::{Hotkey, Manifest};
use serde::Serialize;

use crate::config::{self, Config, ConfigArgs};
use crate::diagnostics::{Code, Diagnose};
use crate::home::Home;
use crate::keys::KeyPair;

/// How much a finding hinders.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Level {
    /// Looked at, and well.
    Good,
    /// Worth knowing.
    Note,
    /// Works now, and may not for long, or not as well as it could.
    Warning,
    /// The node does not start, does not do its part, or earns nothing.
    Error,
}

/// One thing that was looked at.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Finding {
    /// Stable word for programs: of a warning or an error its code, see `docs/ERRORS.md`.
    pub code: &'static str,
    /// How much it hinders.
    pub level: Level,
    /// What was seen.
    pub sentence: String,
    /// What to do; always there for warnings and errors.
    pub cure: Option<String>,
}

/// All that was seen, in the order in which it was looked at.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Report {
    /// The findings.
    pub findings: Vec<Finding>,
}

impl Report {
    fn good(&mut self, code: &'static str, sentence: impl Into<String>) {
        self.add(Level::Good, code, sentence.into(), None);
    }

    fn note(&mut self, code: &'static str, sentence: impl Into<String>) {
        self.add(Level::Note, code, sentence.into(), None);
    }

    fn warning(&mut self, code: Code, sentence: impl Into<String>) {
        self.warning_with_hint(code, sentence, code.hint());
    }

    fn warning_with_hint(
        &mut self,
        code: Code,
        sentence: impl Into<String>,
        hint: impl Into<String>,
    ) {
        self.add(Level::Warning, code.name(), sentence.into(), Some(hint.into()));
    }

    fn error(&mut self, code: Code, sentence: impl Into<String>) {
        self.error_with_hint(code, sentence, code.hint());
    }

    fn error_with_hint(
        &mut self,
        code: Code,
        sentence: impl Into<String>,
        hint: impl Into<String>,
    ) {
        self.add(Level::Error, code.name(), sentence.into(), Some(hint.into()));
    }

    /// Every sentence of an error with its cure.
    fn failed(&mut self, code: Code, error: &impl Diagnose) {
        for told in error.diagnostics() {
            self.error_with_hint(code, told.sentence, told.cure);
        }
    }

    fn add(&mut self, level: Level, code: &'static str, sentence: String, hint: Option<String>) {
        // Findings quote settings, workers and other machines.
        let shown = |part: String| text::line(&text::redact_urls(&part)).into_owned();
        self.findings.push(Finding {
            code,
            level,
            sentence: shown(sentence),
            cure: hint.map(shown),
        });
    }

    /// How many findings of a level there are.
    #[must_use]
    pub fn count(&self, level: Level) -> usize {
        self.findings.iter().filter(|finding| finding.level == level).count()
    }
}

/// What a key file told.
struct Known {
    hotkey: Hotkey,
    /// The secret too, unless a person would have to be asked for the password.
    pair: Option<KeyPair>,
}

/// What is known of the node by the time that it is asked for.
struct Patient {
    config: Config,
    manifest: Manifest,
    /// The node's key, if its file told it.
    key: Option<Known>,
    /// Whether a process holds the data directory, and its id if known.
    held: Option<Option<u32>>,
    /// Last epoch in the certificate log.
    certified: Option<u64>,
    /// Whether other machines may be asked.
    online: bool,
}

/// Looks at a node, with the settings that `ganglion run` would have with the same flags.
///
/// Takes seconds: the worker is started once, and bootnodes and chain are asked, unless `online` is false.
pub async fn examine(
    args: &ConfigArgs,
    home: &Home,
    env: &dyn Fn(&str) -> Option<String>,
    online: bool,
) -> Report {
    Box::pin(examine_config(config::resolve(args, home, env), online)).await
}

/// As [`examine`], for settings that were already read.
pub(crate) async fn examine_config(
    config: Result<Config, config::ConfigError>,
    online: bool,
) -> Report {
    let mut report = Report::default();
    let config = match config {
        Ok(config) => config,
        Err(error) => {
            report.failed(Code::SETTINGS, &error);
            return report;
        }
    };
    report.good("settings", format!("all settings of {} are valid", config.data_dir.display()));
    let manifest = files::manifest(&config, &mut report);
    let key = files::key(&config, manifest.as_ref(), &mut report);
    machine::memory(&mut report);
    // In round format 2 a transfer partner has a connection of its own, and may have a spooled bundle.
    let partners = manifest.as_ref().filter(|manifest| manifest.task.uses_bundles());
    let partners = partners.map_or(0, |manifest| manifest.hyperparameters.max_allowed_uids);
    machine::open_files(config.max_connections + 2 * u32::from(partners), &mut report);
    let Some(manifest) = manifest else {
        files::directory(&config, &mut report);
        return report;
    };
    let mut patient = Patient { config, manifest, key, held: None, certified: None, online };
    files::data(&mut patient, &mut report);
    machine::clock(&patient, &mut report);
    let answers = running::node(&patient, &mut report);
    package::confinement(&patient, &mut report);
    sandbox::check(&patient, &mut report).await;
    network::addresses(&patient, &mut report);
    if !answers {
        files::stake(&patient.manifest, &mut report);
        network::ports(&patient, &mut report);
        if is_of_another_user(&patient.config.data_dir) {
            report.note(
                "worker",
                "root tests neither the worker nor the anchors of another user's node",
            );
        } else {
            parts::worker(&patient, &mut report).await;
            parts::anchor(&patient, &mut report).await;
        }
        network::bootnodes(&patient, &mut report).await;
    }
    report
}

/// Whether root works on a directory that another user, and so a worker, can change. Root must not run
/// the programs that its settings name.
pub(crate) fn is_of_another_user(data_dir: &std::path::Path) -> bool {
    use std::os::unix::fs::MetadataExt as _;
    rustix::process::geteuid().is_root() && data_dir.metadata().is_ok_and(|meta| meta.uid() != 0)
}

impl Patient {
    fn pair(&self) -> Option<&SigningKey> {
        Some(self.key.as_ref()?.pair.as_ref()?.signing_key())
    }

    fn hotkey(&self) -> Option<Hotkey> {
        self.key.as_ref().map(|key| key.hotkey)
    }

    /// The flag that names this node in a command.
    fn flag(&self) -> String {
        let dir = self.config.data_dir.display().to_string();
        format!("--data-dir {}", crate::files::shell_word(&dir))
    }
}
