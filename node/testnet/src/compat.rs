//! Released aliases and wrappers that only outside programs need. Each is re-exported at its
//! released path.

use std::collections::BTreeMap;
use std::path::Path;

use ganglion_base::document::{Notes, Problem, Problems, Section};
use tokio::signal::unix::{SignalKind, signal};

use crate::assertions::{Assertion, Comparison, Subject, check_selections};
use crate::control::{Line, Orderer};
use crate::deployment::{self, DeploymentBundle, DeploymentError, Handed};
use crate::measure::{Metric, Outcome, evaluate, selected_values};
use crate::observe::{Observation, ValidatorSummary};
use crate::report::Report;
use crate::spec::{Entrants, Flags, NodeSpec, Spec, SpecError};
use crate::up::{Options, UpError, run};
use crate::verdict::StoredEpoch;

/// Former name of [`DeploymentBundle`].
#[deprecated(note = "renamed to `DeploymentBundle`")]
pub type Handout = DeploymentBundle;

/// Former name of [`ValidatorSummary`].
#[deprecated(note = "renamed to `ValidatorSummary`")]
pub type Standing = ValidatorSummary;

/// Former name of [`StoredEpoch`].
#[deprecated(note = "renamed to `StoredEpoch`")]
pub type Held = StoredEpoch;

/// Runs a testnet until it ends, or until SIGINT, SIGTERM or SIGHUP. Returns a report if
/// [`Options::epochs`] is set.
///
/// # Errors
/// See [`UpError`]. All child processes are stopped, even on error.
pub async fn up(options: Options) -> Result<Option<Report>, UpError> {
    up_until(options, next_signal()?).await
}

/// Runs a testnet like [`up`], but installs no signal handlers. The testnet stops when `stop`
/// resolves, and logs the returned text as the reason.
///
/// # Errors
/// See [`UpError`].
pub async fn up_until(
    options: Options,
    stop: impl Future<Output = &'static str>,
) -> Result<Option<Report>, UpError> {
    up_with_entrants(options, Entrants::default(), stop).await
}

/// Runs a testnet like [`up_until`], including the submissions, package and neuron settings in
/// `entrants`.
///
/// # Errors
/// See [`UpError`].
pub async fn up_with_entrants(
    options: Options,
    entrants: Entrants,
    stop: impl Future<Output = &'static str>,
) -> Result<Option<Report>, UpError> {
    Ok(Box::pin(run(options, entrants, stop)).await?.map(|summary| summary.report))
}

/// Installs the signal handlers now; the future resolves to a description of the first signal.
fn next_signal() -> Result<impl Future<Output = &'static str>, UpError> {
    let handler = |kind| {
        signal(kind)
            .map_err(|source| UpError::System { what: "install signal handlers".into(), source })
    };
    let mut interrupt = handler(SignalKind::interrupt())?;
    let mut terminate = handler(SignalKind::terminate())?;
    let mut hangup = handler(SignalKind::hangup())?;
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => "interrupted",
            _ = terminate.recv() => "terminated",
            _ = hangup.recv() => "terminal closed",
        }
    })
}

/// Creates keys for every node, and writes the manifest and the bootnode addresses.
///
/// # Errors
/// See [`DeploymentError`]. Input is validated as far as possible before any key is created.
pub fn hand_out(bundle: &DeploymentBundle) -> Result<Handed, DeploymentError> {
    deployment::write(bundle, &Entrants::default())
}

/// Parses every `[[assert]]` table. Node selections are validated later, once all nodes are known.
/// An assertion whose metric is not a [`Metric`] or `burned` never passes without its [`Entrants`].
pub fn read_all(notes: &mut Notes, root: &mut Section<'_>) -> Vec<Assertion> {
    crate::assertions::read(notes, root, &mut BTreeMap::new())
}

/// Checks that every assertion selects at least one node to which its metric applies.
pub fn check(notes: &mut Notes, assertions: &[Assertion], nodes: &[NodeSpec]) {
    check_selections(notes, assertions, &BTreeMap::new(), nodes, &[]);
}

/// Evaluates every assertion against a run of `wanted` epochs.
#[must_use]
pub fn judge(seen: &Observation, assertions: &[Assertion], wanted: u64) -> Vec<Outcome> {
    assertions.iter().map(|assertion| evaluate(seen, &[], assertion, wanted)).collect()
}

/// Returns the selected values, keyed by node or epoch, or `None` if any of them is unknown.
#[must_use]
pub fn figures(
    seen: &Observation,
    metric: Metric,
    subject: &Subject,
    span: (u64, u64),
) -> Option<BTreeMap<String, f64>> {
    selected_values(seen, &[], metric, subject, span)
}

/// Refuses to discard events, because the run could then pass without them.
pub(crate) fn without_entrants((spec, parts): (Spec, Entrants)) -> Result<Spec, SpecError> {
    let event = parts.events.first().map(|event| (event.line, "event"));
    let chain = parts.chain.map(|chain| (chain.line, "chain"));
    let track = parts.tracks.nodes.values().next().map(|choice| (choice.line, "track"));
    let Some((line, field)) = event.or(chain).or(track) else { return Ok(spec) };
    let problem = Problem {
        line,
        field: field.into(),
        found: None,
        rule: "is not supported by this program".into(),
        cure: "Use `ganglion testnet up`, or `Spec::load_with_entrants` in Rust.".into(),
    };
    Err(Problems { file: spec.file.unwrap_or_default(), list: vec![problem] }.into())
}

impl Spec {
    /// Reads a testnet file like [`Self::load_with_entrants`], but discards its submissions,
    /// package, neuron processes and fixed uids. It refuses events, a chain and a node's track.
    ///
    /// # Errors
    /// See [`SpecError`].
    pub fn load(path: Option<&Path>, flags: &Flags) -> Result<Self, SpecError> {
        Self::load_with_entrants(path, flags).and_then(without_entrants)
    }
}

impl Comparison {
    /// Former name of [`Self::passes`].
    #[deprecated(note = "renamed to `passes`")]
    #[must_use]
    pub fn holds(self, value: f64, against: f64) -> bool {
        self.passes(value, against)
    }
}

impl Observation {
    /// Former name of [`Self::validators_at`].
    #[deprecated(note = "renamed to `validators_at`")]
    #[must_use]
    pub fn standings_at(&self, epoch: u64) -> Option<&BTreeMap<String, ValidatorSummary>> {
        self.validators_at(epoch)
    }
}

impl Orderer {
    /// Former name of [`Self::send_line`].
    #[deprecated(note = "renamed to `send_line`")]
    pub async fn say(&mut self, line: &Line) {
        self.send_line(line).await;
    }
}
