//! The checks behind `ganglion doctor`, which diagnose node problems and suggest fixes.
//!
//! ```text
//! settings ─► manifest, key, files ─► machine ─► network ─► worker, anchors ─► the running node
//! ```
//! Each check adds findings to one report. Nothing is changed, except that a small probe file is
//! written to the data directory and removed. A check is skipped if its prerequisite is missing.

mod access;
mod anchor;
mod files;
mod machine;
mod network;
pub(crate) mod package;
pub(crate) mod room;
mod running;
pub(crate) mod sandbox;
mod service;
mod worker;

use ed25519_dalek::SigningKey;
use ganglion_admin::owner::is_of_another_user;
use ganglion_base::diagnostics::{Code, Diagnose};
use ganglion_base::text;
use ganglion_config::keys::KeyPair;
use ganglion_types::{Hotkey, Manifest};
use serde::Serialize;

use crate::config::{self, Config};

/// The severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Level {
    /// The check passed.
    Good,
    /// Information that needs no action.
    Note,
    /// The node works, but is degraded or may fail soon.
    Warning,
    /// The node cannot start, perform its role, or earn.
    Error,
}

/// The result of one check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Finding {
    /// A stable identifier. For warnings and errors, it is a code from `docs/ERRORS.md`.
    pub code: &'static str,
    /// The severity.
    pub level: Level,
    /// A description of the result.
    pub sentence: String,
    /// The suggested fix; always set for warnings and errors.
    pub cure: Option<String>,
}

/// The results of all checks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Report {
    /// The findings, in the order in which the checks ran.
    pub findings: Vec<Finding>,
}

impl Report {
    fn good(&mut self, code: &'static str, sentence: impl Into<String>) {
        self.add(Level::Good, code, sentence.into(), None);
    }

    fn note(&mut self, code: &'static str, sentence: impl Into<String>) {
        self.add(Level::Note, code, sentence.into(), None);
    }

    pub(crate) fn warning(&mut self, code: Code, sentence: impl Into<String>) {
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

    /// Adds an error finding for each diagnostic of `error`.
    fn failed(&mut self, code: Code, error: &impl Diagnose) {
        for diagnostic in error.diagnostics() {
            self.error_with_hint(code, diagnostic.sentence, diagnostic.cure);
        }
    }

    fn add(&mut self, level: Level, code: &'static str, sentence: String, hint: Option<String>) {
        // Redact and escape the text, which may quote settings, workers and remote machines.
        let shown = |part: String| text::line(&text::redact_urls(&part)).into_owned();
        self.findings.push(Finding {
            code,
            level,
            sentence: shown(sentence),
            cure: hint.map(shown),
        });
    }

    /// Counts the findings of one severity.
    #[must_use]
    pub(crate) fn count(&self, level: Level) -> usize {
        self.findings.iter().filter(|finding| finding.level == level).count()
    }
}

/// The hotkey read from the node's key file.
struct LoadedKey {
    hotkey: Hotkey,
    /// The decrypted key, unless that would need a password prompt.
    pair: Option<KeyPair>,
}

/// The node being diagnosed, with the facts that earlier checks have collected.
struct Target {
    config: Config,
    manifest: Manifest,
    /// The node's key, if its file is readable.
    key: Option<LoadedKey>,
    /// `Some` if a process has locked the data directory, with its pid if known.
    lock_holder: Option<Option<u32>>,
    /// Last epoch in the certificate log.
    certified: Option<u64>,
    /// Whether checks may contact other machines.
    online: bool,
}

/// Diagnoses a node with the settings that `ganglion run` would have.
///
/// This takes seconds: it starts the worker once and, if `online` is set, contacts the bootnodes
/// and the anchor chain.
pub(crate) async fn examine(config: Result<Config, config::ConfigError>, online: bool) -> Report {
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
    access::check(&config.data_dir, &mut report);
    machine::memory(&mut report);
    machine::open_files(config.values.max_connections, manifest.as_ref(), &mut report);
    let Some(manifest) = manifest else {
        files::directory(&config, &mut report);
        return report;
    };

    let mut target = Target { config, manifest, key, lock_holder: None, certified: None, online };
    // This comes first, because it fills in `lock_holder` and `certified` for the checks below.
    files::data(&mut target, &mut report);
    machine::clock(&target, &mut report);
    let is_running = running::node(&target, &mut report);
    service::check(&target, &mut report);
    package::test_data(&target, &mut report);
    package::confinement(&target, &mut report);
    sandbox::check(&target, &mut report).await;
    network::addresses(&target, is_running, &mut report);

    if !is_running {
        files::stake(&target.manifest, &mut report);
        network::ports(&target, &mut report);
        if is_of_another_user(&target.config.data_dir) {
            report.note(
                "worker",
                "root tests neither the worker nor the anchors of another user's node",
            );
        } else {
            worker::check(&target, &mut report).await;
            anchor::check(&target, &mut report).await;
        }
        network::bootnodes(&target, &mut report).await;
    }
    report
}

impl Target {
    fn pair(&self) -> Option<&SigningKey> {
        Some(self.key.as_ref()?.pair.as_ref()?.signing_key())
    }

    fn hotkey(&self) -> Option<Hotkey> {
        self.key.as_ref().map(|key| key.hotkey)
    }

    /// Returns the flag that names this node in a command.
    fn flag(&self) -> String {
        let dir = self.config.data_dir.display().to_string();
        format!("--data-dir {}", ganglion_base::files::shell_word(&dir))
    }
}
