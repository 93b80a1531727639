//! The subnet that a testnet file describes, from which a real one starts.

use std::path::{Path, PathBuf};
use std::sync::Once;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};
use ganglion_config::settings::HostArgs;
use ganglion_package::{Host, Packed, Workspace};
use ganglion_play::{Lineup, Reader};
use ganglion_testnet::behaviour::Behaviour;
use ganglion_testnet::genesis::noted_manifest;
use ganglion_testnet::spec::{Flags, Model, Spec};
use ganglion_types::{Competition, Manifest, PayoutRules};

use crate::cli::common::progress::ProgressLine;
use crate::cli::{Global, output};

/// The name of a project's testnet file.
pub(crate) const FILE_NAME: &str = "testnet.toml";

/// Marks a directory whose testnet file came in a package. Hidden files are never packed. The
/// explorer's command to unpack a package writes it too.
const DOWNLOADED: &str = ".ganglion-download";

/// Marks a downloaded package that had no testnet file, so that one added later is the user's own.
/// The name carries that difference, because an archive could overwrite a marker's contents.
const DOWNLOADED_CODE: &str = ".ganglion-download-code";

/// The effect of the marker [`DOWNLOADED`].
const NOT_RUN: &str = "no command runs the downloaded testnet.toml unasked";

fn has(dir: &Path, marker: &str) -> bool {
    dir.join(marker).symlink_metadata().is_ok()
}

/// Marks a package that was just unpacked into `dir` as a stranger's.
pub(crate) fn mark_downloaded(dir: &Path) -> Result<(), Failure> {
    if has_testnet_file(dir) {
        return write_marker(dir, DOWNLOADED, NOT_RUN);
    }
    write_marker(
        dir,
        DOWNLOADED_CODE,
        "`worker check` does not install this package's requirements",
    )
}

fn write_marker(dir: &Path, marker: &str, effect: &str) -> Result<(), Failure> {
    let why = format!("While this file exists, {effect}.\n");
    files::write_atomic(&dir.join(marker), why.as_bytes(), Access::Shared, true)?;
    Ok(())
}

/// Marks a downloaded submission if it could pass for a project. Its author chooses its files.
pub(crate) fn mark_if_project(dir: &Path) -> Result<(), Failure> {
    if has_testnet_file(dir) { write_marker(dir, DOWNLOADED, NOT_RUN) } else { Ok(()) }
}

/// Looks in all subdirectories too, without following links.
fn has_testnet_file(dir: &Path) -> bool {
    let mut entries = dir.read_dir().into_iter().flatten().flatten();
    entries.any(|entry| {
        let is_dir = entry.file_type().is_ok_and(|kind| kind.is_dir());
        entry.file_name() == FILE_NAME || (is_dir && has_testnet_file(&entry.path()))
    })
}

/// Returns whether `file`, whose path is absolute, came in a package or lies within one.
pub(crate) fn is_downloaded(file: &Path) -> bool {
    file.ancestors().skip(1).any(|dir| has(dir, DOWNLOADED) || has(dir, DOWNLOADED_CODE))
}

/// Returns a project's own testnet file. One that came in a package does not count, because its
/// commands would run unconfined and without consent.
pub(crate) fn file_in(project: &Path) -> Option<PathBuf> {
    static NOTED: Once = Once::new();
    let file = project.join(FILE_NAME);
    if !file.exists() {
        return None;
    }
    let project = project.canonicalize().unwrap_or_else(|_| project.into());
    let Some(marked) = project.ancestors().find(|dir| has(dir, DOWNLOADED)) else {
        return Some(file);
    };
    let place = if marked == project { String::new() } else { format!(" in {}", marked.display()) };
    NOTED.call_once(|| {
        output::note(&format!(
            "Note: the downloaded {FILE_NAME} is ignored. Delete {DOWNLOADED}{place} to trust its \
             commands."
        ));
    });
    None
}

/// Returns the reader of advice about the limits in a project's own testnet file.
pub(crate) fn author() -> Reader {
    Reader::Author(FILE_NAME.into())
}

/// The subnet of a testnet file.
#[derive(Clone)]
pub(crate) struct Tested {
    /// Its manifest, with placeholders for the participants.
    pub(crate) manifest: Manifest,
    pub(crate) spec: Spec,
    /// What fitting cross-marking to the project has changed.
    marking_note: Option<String>,
}

impl Tested {
    pub(crate) fn load(path: &Path) -> Result<Self, Failure> {
        Self::of(Spec::load(Some(path), &Flags::default())?)
    }

    fn of(spec: Spec) -> Result<Self, Failure> {
        let (manifest, marking_note) = noted_manifest(&spec)?;
        Ok(Self { manifest, spec, marking_note })
    }

    /// Like [`Self::of`] for a command without a local run, which would show the validator's
    /// features. If they matter, this starts the project's validator.
    pub(crate) async fn probed(
        global: &Global,
        host: &HostArgs,
        spec: Spec,
    ) -> Result<Self, Failure> {
        let mut tested = Self::of(spec)?;
        let is_open = tested.spec.fits_marking()
            && tested.manifest.hyperparameters.active_marking().is_some();
        let dir = tested.package().and_then(|dir| dir.canonicalize().ok());
        let Some(dir) = dir.filter(|dir| is_open && !is_downloaded(&dir.join(FILE_NAME))) else {
            return Ok(tested);
        };

        match Box::pin(tested.unmarkable_feature(global, host, &dir)).await {
            Ok(feature) => tested.spec.unmarkable_feature = feature,
            Err(failure) => output::note(&format!(
                "Warning: cross-marking stays on, but stops a validator with `weigh` or \
                 `live_data`, and this one could not be asked: {}",
                output::cause_of(&failure)
            )),
        }
        Self::of(tested.spec)
    }

    async fn unmarkable_feature(
        &self,
        global: &Global,
        host: &HostArgs,
        dir: &Path,
    ) -> Result<Option<&'static str>, Failure> {
        let host = Host::resolve(host, global.home().path(), None)?;
        let packed = Packed::of(dir)?;
        let workspace = Workspace::of_author(&host.home, dir)?;
        let installed =
            workspace.install_own(dir, &packed, &host, &mut ProgressLine::new()).await?;
        let mut lineup = Lineup::of_package(self.manifest.clone(), &installed, None);
        lineup.startup_ms = self.spec.worker_startup_ms;
        lineup.unmarkable_feature().await
    }

    /// Says what fitting cross-marking to the project has changed.
    pub(crate) fn note_marking(&self) {
        note_fit(self.marking_note.as_deref());
    }

    /// Fits cross-marking to a manifest that was made from this one, and says what that changed.
    pub(crate) fn fit_marking(&self, manifest: &mut Manifest) {
        note_fit(self.spec.fit_marking(manifest).as_deref());
    }

    /// Returns whether the file gives the manifest field `key` a value.
    pub(crate) fn states(&self, key: &str) -> bool {
        self.spec.overrides.iter().any(|entry| entry.key == key)
    }

    pub(crate) fn package(&self) -> Option<PathBuf> {
        self.spec.package_dir()
    }

    /// Fails if a submission that a local run needs cannot be read. Only honest miners are run.
    pub(crate) fn require_submissions(&self) -> Result<(), Failure> {
        let mut played = self.spec.nodes.iter().filter(|node| node.behaviour == Behaviour::Honest);
        let missing = played.find_map(|node| self.spec.missing_submission(&node.name));
        let Some(missing) = missing else { return Ok(()) };
        let message = format!("cannot {}: {}", missing.action, missing.error);
        Err(Failure::input(Code::EVALUATION_FILES, message).with_hint(missing.hint))
    }

    /// Returns the submissions, and the scripts that commands name in `dir`, even if they are missing.
    pub(crate) fn inputs(&self, dir: &Path) -> Vec<PathBuf> {
        let mut paths = Vec::new();
        for node in &self.spec.nodes {
            paths.extend(self.spec.submission_of(&node.name));
            if let Some(Model::Command(words)) = &node.model {
                // What follows an option may be a log, which would start a local run after each
                // local run.
                let words = words.iter().take_while(|word| !word.starts_with('-'));
                paths.extend(words.map(|word| dir.join(word)).filter(|path| !path.is_dir()));
            }
        }
        paths
    }
}

/// Prints a note on how cross-marking was fitted to a project.
pub(crate) fn note_fit(note: Option<&str>) {
    if let Some(note) = note {
        output::note(&format!("Note: {note}"));
    }
}

/// Says what was not taken from the file, and warns of values that only suit a quick test.
pub(crate) fn report(manifest: &Manifest) {
    output::note(
        "Took the testnet's rules, task, timing, package, least score, marking, payout and \
         competition. The emission, periods and other hyperparameters come from this command's flags and defaults.",
    );
    let tracks = &manifest.extensions.tracks.tracks;
    if !tracks.is_empty() {
        output::note(&ganglion_config::manifest::list_shares(tracks));
    }
    warn_of_quick_values(manifest);
}

pub(crate) fn warn_of_quick_values(manifest: &Manifest) {
    let extensions = manifest.hyperparameters.extensions;
    let Some((table, payout)) = extensions.competition.zip(extensions.payout) else { return };
    let usual = Competition::DEFAULT;
    for (key, value, default, risk) in [
        ("hold", payout.hold.into(), PayoutRules::LEADER.hold.into(), "luck decides more trials"),
        ("submission_work", table.work, usual.work, "a flood of entries is cheaper"),
        (
            "fetch_epochs",
            table.fetch_epochs.into(),
            usual.fetch_epochs.into(),
            "a slow upload may score 0",
        ),
    ] {
        if value < default {
            output::note(&format!(
                "Warning: with {key} = {value}, {risk}. The default is {default}."
            ));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_downloaded_submission_is_never_the_users_project() {
        let dir = tempfile::tempdir().unwrap();
        mark_if_project(dir.path()).unwrap();
        assert_eq!(dir.path().read_dir().unwrap().count(), 0);

        let inner = dir.path().join("train");
        std::fs::create_dir(&inner).unwrap();
        std::fs::write(inner.join(FILE_NAME), "").unwrap();
        assert!(file_in(&inner).is_some());
        mark_if_project(dir.path()).unwrap();
        assert_eq!(file_in(&inner), None);
    }
}
