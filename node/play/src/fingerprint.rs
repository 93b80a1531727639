//! Shows whether this machine draws the same tasks as the author's (`docs/spec/packages.md`, "The
//! fingerprint").
//!
//! Under cross-marking, a validator whose tasks differ from the others' in one digit gets no marks,
//! and loses its pay. A local run cannot show that, because it has only one machine.

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::package::Project;
use ganglion_package::{Installed, remove_dir};
use ganglion_types::extensions::Rules;
use ganglion_types::package::{PARAM, without_package};
use ganglion_types::{Canonical as _, Manifest, ParamValue};
use ganglion_worker::Role;

use super::plan::Plan;
use super::rounds::make_batch;
use super::starting::{spawn, start};

/// The keys of the two digests in the package's entry of the task params.
const KEYS: [&str; 2] = ["drawn_with", "drawn"];
/// The hex digits of a digest. It only has to reveal accidents.
const DIGITS: usize = 16;

/// The digest of one batch of each track, as the author's machine drew it.
#[derive(Debug, PartialEq, Eq)]
pub struct Fingerprint(String);

impl Fingerprint {
    /// Adds this machine's fingerprint to the task params, if the subnet has cross-marking.
    ///
    /// # Errors
    /// If the validator draws no tasks.
    pub async fn record(manifest: &mut Manifest, installed: &Installed) -> Result<(), Failure> {
        if !is_needed(manifest, &installed.project) {
            return Ok(());
        }

        let values = [params_digest(manifest), Self::draw(manifest, installed).await?.0];
        let params = manifest.task.params.as_mut();
        if let Some(ParamValue::Table(entry)) = params.and_then(|params| params.0.get_mut(PARAM)) {
            entry.0.extend(KEYS.map(String::from).into_iter().zip(values.map(ParamValue::Text)));
        }
        Ok(())
    }

    /// Returns the fingerprint that a validator must match to be paid, if there is one. A revision
    /// of the params that did not renew it has made it void.
    #[must_use]
    pub fn of(manifest: &Manifest) -> Option<Self> {
        manifest.hyperparameters.active_marking().filter(|marking| marking.enforce)?;
        Self::stored(manifest)
    }

    /// Returns whether the subnet needs a fingerprint of this project, and has none that is valid.
    #[must_use]
    pub fn is_missing(manifest: &Manifest, project: &Project) -> bool {
        is_needed(manifest, project) && Self::stored(manifest).is_none()
    }

    fn stored(manifest: &Manifest) -> Option<Self> {
        let ParamValue::Table(entry) = manifest.task.params.as_ref()?.0.get(PARAM)? else {
            return None;
        };
        match KEYS.map(|key| entry.0.get(key)) {
            [Some(ParamValue::Text(params)), Some(ParamValue::Text(tasks))]
                if *params == params_digest(manifest) =>
            {
                Some(Self(tasks.clone()))
            }
            _ => None,
        }
    }

    /// Draws the tasks on this machine, and compares them.
    ///
    /// # Errors
    /// With [`Code::OTHER_TASKS`] if they differ, and with another code if none are drawn.
    pub async fn check(&self, manifest: &Manifest, installed: &Installed) -> Result<(), Failure> {
        if Self::draw(manifest, installed).await? == *self {
            return Ok(());
        }
        let message = "this machine draws other tasks than the author's from the same seed, so \
                       cross-marking would take this validator's pay";
        Err(Failure::check(Code::OTHER_TASKS, message))
    }

    /// It uses the stand-in for any test data, because every machine has that.
    async fn draw(manifest: &Manifest, installed: &Installed) -> Result<Self, Failure> {
        let tracks = manifest.extensions.tracks.tracks.active();
        let mut names = Vec::from_iter(tracks.map(|(_, track)| Some(track.name.as_str())));
        names.extend(names.is_empty().then_some(None));

        let state = installed.dir.join("state");
        let mut hasher = blake3::Hasher::new();
        for name in names {
            let _ = remove_dir(&state);
            let mut plan = Plan::of(manifest, name);
            plan.use_package(installed, &state, None);
            let worker = spawn(&plan, Role::Validator, &plan.validator)?;
            let batch = async {
                start(&[("validator", &worker)], &mut ()).await?;
                make_batch(&worker, &plan, 1, 0).await
            };
            let batch = batch.await;
            worker.stop().await;
            for task in batch? {
                hasher.update(blake3::hash(&task.input).as_bytes());
            }
        }
        Ok(Self(short(&hasher)))
    }
}

fn is_needed(manifest: &Manifest, project: &Project) -> bool {
    let rules = &manifest.hyperparameters;
    rules.extensions.rules >= Rules::V6
        && rules.active_marking().is_some()
        && !project.validator.is_empty()
}

/// Returns the digest of all that a revision can change about the tasks, apart from the code.
fn params_digest(manifest: &Manifest) -> String {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&manifest.task.params.as_ref().map_or_default(without_package).to_bytes());
    for (_, track) in manifest.extensions.tracks.tracks.active() {
        hasher.update(track.name.as_bytes()).update(&track.params.to_bytes());
    }
    short(&hasher)
}

fn short(hasher: &blake3::Hasher) -> String {
    hasher.finalize().to_hex().chars().take(DIGITS).collect()
}
