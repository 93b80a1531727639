//! Handles conditions under which a participant must stop: it diagnoses a divergence, or freezes on
//! a fork.
//!
//! ```text
//! certified roots, own roots differ ──► Inquiry: digests of a peer ──► rows of the first stage that
//!                                          differs ──► Halt with that row  (within one epoch length and 10 s)
//! two certified cuts of one epoch   ──► KeepFork, durable ──► frozen: answers requests, sends nothing else
//! ```
//!
//! Peers are not trusted: digests must hash to the certified roots, and rows to their digest.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use ganglion_consensus::certificate::{Committee, verify_certificate};
use ganglion_consensus::ledger::stages::{
    Stage, StageDifference, StageDigest, StageRow, digests, roots_in, roots_of, stages,
};
use ganglion_consensus::ledger::{EpochResult, Executed, Roots, State};
use ganglion_types::{
    Canonical as _, Certificate, Cut, Digest, Epoch, Fork, Hotkey, limits, proto,
};

use crate::context::{Context, committee_of};
use crate::effect::{Disagreement, Effect, Halt, Report, Timer};
use crate::exchange::arrival::decode_epoch;
use crate::exchange::intake::Rejection;
use crate::input::AskId;

/// Number of recent epochs whose stages are served to peers.
const RECENT: usize = 4;
/// Maximum number of peers asked for their stage digests.
const QUERIED_PEERS_MAX: usize = 16;
/// Maximum number of rows in a stage that is compared; generous enough for any accounts table.
const ROWS: u64 = 10_000_000;
/// Maximum duration of the search for the differing row, in milliseconds.
const INQUIRY_MS_MAX: u64 = 10_000;

/// A decided epoch, kept for comparison.
#[derive(Clone, Debug)]
pub struct Decided {
    /// The epoch's cut.
    pub cut: Cut,
    /// The cut's certificate.
    pub certificate: Certificate,
    /// The committee that closed the epoch.
    pub committee: Committee,
}

#[derive(Clone, Debug)]
struct Recent {
    decided: Decided,
    /// The state after the epoch, and its result; `None` if a previous process decided the epoch.
    outcome: Option<(Arc<State>, Arc<EpochResult>)>,
    /// The epoch's stages and their digests, computed on first request.
    staged: Option<Arc<StagedEpoch>>,
}

#[derive(Debug)]
struct StagedEpoch {
    stages: Vec<Stage>,
    digests: Vec<StageDigest>,
}

impl StagedEpoch {
    fn of(state: &State, result: &EpochResult) -> Arc<Self> {
        let stages = stages(state, result);
        Arc::new(Self { digests: digests(&stages), stages })
    }
}

/// The recently decided epochs, and any fork or divergence that has stopped this node.
#[derive(Clone, Debug, Default)]
pub struct Divergence {
    recent: VecDeque<Recent>,
    forks: BTreeMap<Epoch, Fork>,
    frozen: bool,
    inquiry: Option<Inquiry>,
    /// A second cut up to this epoch is no fork, because the node's checkpoint decides it.
    settled: Epoch,
}

/// A search for the first row that differs.
#[derive(Clone, Debug)]
struct Inquiry {
    halt: Halt,
    epoch: Epoch,
    certified: Roots,
    ours: Arc<StagedEpoch>,
    asked: BTreeSet<AskId>,
    /// The stage being fetched: the peer, the request, the expected digest and the rows so far.
    fetching: Option<(Hotkey, AskId, StageDigest, Vec<StageRow>)>,
    /// Peers not yet tried whose digests match the certified roots, each with its first differing
    /// stage.
    others: Vec<(Hotkey, StageDigest)>,
}

impl Divergence {
    /// Creates the state from the last decided epoch and the forks recovered at startup.
    pub(crate) fn new(last: Option<Decided>, forks: Vec<Fork>, frozen: bool) -> Self {
        let recent = last.map(|decided| Recent { decided, outcome: None, staged: None });
        let frozen = frozen || !forks.is_empty();
        let forks = forks.into_iter().map(|fork| (fork.first.0.epoch, fork)).collect();
        let recent = recent.into_iter().collect();
        Self { recent, forks, frozen, inquiry: None, settled: Epoch::GENESIS }
    }

    pub(crate) const fn settle(&mut self, epoch: Epoch) {
        self.settled = epoch;
    }

    pub(crate) fn decided(
        &mut self,
        decided: Decided,
        state: Arc<State>,
        result: Arc<EpochResult>,
    ) {
        if self.recent.len() >= RECENT {
            self.recent.pop_front();
        }
        self.recent.push_back(Recent { decided, outcome: Some((state, result)), staged: None });
    }

    fn staged(&mut self, epoch: Epoch) -> Option<Arc<StagedEpoch>> {
        let recent = self.recent.iter_mut().find(|staged| staged.decided.cut.epoch == epoch)?;
        if recent.staged.is_none() {
            let (state, result) = recent.outcome.as_ref()?;
            recent.staged = Some(StagedEpoch::of(state, result));
        }
        recent.staged.clone()
    }

    /// Returns the latest epoch known to have two certified cuts, or 0 if there is none.
    pub(crate) fn forked(&self) -> u64 {
        self.forks.keys().next_back().map_or(0, |epoch| epoch.get())
    }

    /// Answers a peer's request for an epoch's stage digests; `None` if the epoch is not in memory.
    pub(crate) fn stages_for_peer(
        &mut self,
        asked: &proto::StagesRequest,
    ) -> Option<proto::Stages> {
        let staged = self.staged(Epoch::new(asked.epoch))?;
        let stages = staged.digests.iter().take(limits::STAGES).map(|stage| proto::StageDigest {
            number: stage.number,
            digest: stage.digest.as_bytes().to_vec(),
            rows: stage.rows,
        });
        Some(proto::Stages { epoch: asked.epoch, stages: stages.collect() })
    }

    /// Answers a peer's request for a page of a stage's rows; `None` if the stage is not in memory.
    pub(crate) fn rows_for_peer(
        &mut self,
        asked: &proto::StageRowsRequest,
    ) -> Option<proto::StageRows> {
        let staged = self.staged(Epoch::new(asked.epoch))?;
        let stage = staged.stages.iter().find(|stage| stage.number == asked.stage)?;
        let from = usize::try_from(asked.from).unwrap_or(usize::MAX);

        let mut rows = Vec::new();
        let mut bytes: usize = 0;
        for (key, value) in stage.rows.iter().skip(from).take(limits::RESPONSE_ROWS) {
            if bytes >= limits::RESPONSE_ROWS_BYTES {
                break;
            }
            bytes = bytes.saturating_add(key.len()).saturating_add(value.len());
            rows.push(proto::StageRow { key: key.clone(), value: value.clone() });
        }
        Some(proto::StageRows { rows })
    }

    pub(crate) fn forks_for_peer(&self) -> proto::Forks {
        let forks = self.forks.values().rev().take(limits::RESPONSE_FORKS);
        proto::Forks { forks: forks.map(ganglion_types::Canonical::to_proto).collect() }
    }
}

/// Returns the first root that differs between `cut` and the local execution, as its name, the
/// cut's value and the local value.
pub(crate) fn differing_root(cut: &Cut, own: &Roots) -> Option<(&'static str, Digest, Digest)> {
    let certified = roots_in(cut);
    [
        ("result root", certified.result_root, own.result_root),
        ("state root", certified.state_root, own.state_root),
        ("next committee root", certified.next_committee_root, own.next_committee_root),
    ]
    .into_iter()
    .find(|(_, certified, own)| certified != own)
}

impl Divergence {
    pub(crate) const fn is_frozen(&self) -> bool {
        self.frozen
    }

    /// Returns whether this participant is frozen by a fork, or is diagnosing a divergence before
    /// it halts.
    pub(crate) const fn is_stopping(&self) -> bool {
        self.frozen || self.inquiry.is_some()
    }

    /// Handles a certified cut whose roots differ from the local execution: asks peers to help find
    /// the differing row, then halts.
    pub(crate) fn diverged(&mut self, ctx: &mut Context, cut: &Cut, executed: &Executed) {
        let Some((what, certified, own)) = differing_root(cut, &executed.roots) else { return };
        let detail = format!("certified {certified}, own {own}");
        if let Some((last, ours)) = self.corrupted_state(ctx) {
            let detail =
                format!("{detail}, and the local state of epoch {} was modified", last.epoch);
            let halt = Halt::Diverged { epoch: cut.epoch, what, detail, difference: None };
            return self.inquire(ctx, halt, last.epoch, roots_in(&last), ours);
        }
        let halt = Halt::Diverged { epoch: cut.epoch, what, detail, difference: None };
        let ours = StagedEpoch::of(executed.state(), &executed.result);
        self.inquire(ctx, halt, cut.epoch, roots_in(cut), ours);
    }

    /// Returns the last cut and the stages of the local state, if that state no longer matches the
    /// cut's state root. Such a corruption is the cause of any later difference.
    fn corrupted_state(&self, ctx: &Context) -> Option<(Cut, Arc<StagedEpoch>)> {
        let last = self.recent.back()?;
        let cut = last.decided.cut.clone();
        if cut.epoch != ctx.state().epoch() || ctx.state().root() == cut.state_root {
            return None;
        }
        // The result is unknown if a previous process decided the epoch. A default is enough: the
        // result's stage comes after the state's stages, one of which differs.
        let result = last.outcome.as_ref().map(|(_, result)| Arc::clone(result));
        Some((cut, StagedEpoch::of(ctx.state(), &result.unwrap_or_default())))
    }

    /// Halts because a certified cut cannot be executed. If the local state is corrupted, first
    /// locates the differing row.
    pub(crate) fn cannot_execute(
        &mut self,
        ctx: &mut Context,
        cut: &Cut,
        what: &'static str,
        detail: String,
    ) {
        let halt = Halt::Diverged { epoch: cut.epoch, what, detail, difference: None };
        match self.corrupted_state(ctx) {
            Some((last, ours)) => self.inquire(ctx, halt, last.epoch, roots_in(&last), ours),
            // The state is the certified one, so there is no row to look for.
            None => ctx.halt(halt),
        }
    }

    fn inquire(
        &mut self,
        ctx: &mut Context,
        halt: Halt,
        epoch: Epoch,
        certified: Roots,
        ours: Arc<StagedEpoch>,
    ) {
        ctx.report(Report::Disagreed(Disagreement::Certified));
        let peers: Vec<Hotkey> = ctx.connected().iter().take(QUERIED_PEERS_MAX).copied().collect();
        if peers.is_empty() {
            return ctx.halt(halt);
        }

        // Stop sending messages for this height.
        ctx.send(Effect::CancelAllTimers);
        let at = ctx.now().mono.saturating_add(ctx.schedule().epoch.min(INQUIRY_MS_MAX));
        ctx.set_timer(Timer::Inquiry, at);
        let request = proto::request::Request::Stages(proto::StagesRequest { epoch: epoch.get() });
        let asked = peers.into_iter().map(|peer| ctx.ask(peer, request.clone())).collect();

        ctx.report(Report::Odd(format!("asking peers for the differing row: {halt}")));
        ctx.discard_later_effects();
        let others = Vec::new();
        self.inquiry =
            Some(Inquiry { halt, epoch, certified, ours, asked, fetching: None, others });
    }

    pub(crate) fn on_inquiry_answer(
        &mut self,
        ctx: &mut Context,
        id: AskId,
        from: Hotkey,
        answer: Option<proto::Response>,
    ) {
        use proto::response::Response;
        let Some(inquiry) = &mut self.inquiry else { return };
        let answer = answer.and_then(|answer| answer.response);

        if inquiry.asked.remove(&id) {
            if let Some(Response::Stages(remote)) = answer
                && let Some(stage) = inquiry.first_stage(&remote)
            {
                inquiry.others.push((from, stage));
            }
        } else if inquiry.fetching.as_ref().is_some_and(|(_, asked, _, _)| *asked == id) {
            let rows = match answer {
                Some(Response::StageRows(rows)) => Some(rows),
                _ => None,
            };
            return self.on_inquiry_rows(ctx, from, rows);
        }
        self.fetch_stage(ctx);
    }

    /// Starts fetching rows from the next candidate peer, or halts if no candidate remains.
    fn fetch_stage(&mut self, ctx: &mut Context) {
        let Some(inquiry) = &mut self.inquiry else { return };
        if inquiry.fetching.is_some() {
            return;
        }
        match inquiry.others.pop() {
            Some((peer, stage)) => self.ask_rows(ctx, peer, stage, Vec::new()),
            None if inquiry.asked.is_empty() => self.end_inquiry(ctx, None),
            None => {}
        }
    }

    fn ask_rows(
        &mut self,
        ctx: &mut Context,
        peer: Hotkey,
        stage: StageDigest,
        rows: Vec<StageRow>,
    ) {
        let Some(inquiry) = &self.inquiry else { return };
        let request = proto::StageRowsRequest {
            epoch: inquiry.epoch.get(),
            stage: stage.number,
            from: u64::try_from(rows.len()).unwrap_or(u64::MAX),
        };
        let id = ctx.ask(peer, proto::request::Request::StageRows(request));
        if let Some(inquiry) = &mut self.inquiry {
            inquiry.fetching = Some((peer, id, stage, rows));
        }
    }

    fn on_inquiry_rows(
        &mut self,
        ctx: &mut Context,
        from: Hotkey,
        remote: Option<proto::StageRows>,
    ) {
        let Some(inquiry) = &mut self.inquiry else { return };
        let Some((_, _, digest, mut rows)) = inquiry.fetching.take() else { return };

        let remote = remote.map_or_default(|remote| remote.rows);
        let before = rows.len();
        let limit = usize::try_from(digest.rows).unwrap_or(usize::MAX);
        rows.extend(remote.into_iter().map(|row| (row.key, row.value)).take(limit));
        if rows.len() < limit && rows.len() > before {
            return self.ask_rows(ctx, from, digest, rows);
        }

        // The digest was checked against the certified roots, so rows that match it need no trust
        // in the peer.
        let theirs = Stage { number: digest.number, rows };
        let difference = if theirs.digest() == digest { inquiry.difference(&theirs) } else { None };
        match difference {
            Some(difference) => self.end_inquiry(ctx, Some(difference)),
            None => self.fetch_stage(ctx),
        }
    }

    pub(crate) fn end_inquiry(&mut self, ctx: &mut Context, found: Option<StageDifference>) {
        let Some(inquiry) = self.inquiry.take() else { return };
        let halt = match inquiry.halt {
            Halt::Diverged { epoch, what, detail, .. } => {
                Halt::Diverged { epoch, what, detail, difference: found.map(Box::new) }
            }
            other => other,
        };
        ctx.halt(halt);
    }

    /// Checks whether a peer's cut for an epoch that this node already has proves a fork.
    pub(crate) fn on_certificate(
        &mut self,
        ctx: &mut Context,
        from: Hotkey,
        epochs: proto::Epochs,
    ) {
        let Some(bundle) = epochs.epochs.into_iter().next() else { return };
        match decode_epoch(ctx, bundle) {
            Some(bundle) => self.check_fork(ctx, &bundle.cut, &bundle.certificate),
            None => ctx.send(Effect::Penalize(from, Rejection::Malformed)),
        }
    }

    /// Freezes the node if `cut` is a second certified cut for a recent epoch. The node stores both
    /// cuts and never chooses between them.
    pub(crate) fn check_fork(&mut self, ctx: &mut Context, cut: &Cut, certificate: &Certificate) {
        let held = self.recent.iter().find(|staged| staged.decided.cut.epoch == cut.epoch);
        let Some(held) = held.map(|staged| staged.decided.clone()) else { return };
        let id = cut.id();
        let is_other = id != held.cut.id() && cut.epoch > self.settled;
        if !is_other || certificate.cut != id || cut.subnet != ctx.subnet() {
            return;
        }
        if verify_certificate(certificate, &ctx.subnet(), cut.epoch, &held.committee).is_ok() {
            let other = (cut.clone(), certificate.clone());
            self.freeze(ctx, Fork::new((held.cut, held.certificate), other));
        }
    }

    pub(crate) fn on_forks(&mut self, ctx: &mut Context, forks: proto::Forks) {
        for fork in forks.forks.into_iter().take(limits::RESPONSE_FORKS) {
            let Ok(fork) = Fork::from_proto(fork) else { return };
            let epoch = fork.first.0.epoch;
            let sides = [&fork.first, &fork.second];
            let Some(committee) = self.committee_at(ctx, epoch) else { continue };
            let proven = sides.into_iter().all(|(cut, certificate)| {
                cut.subnet == ctx.subnet()
                    && verify_certificate(certificate, &ctx.subnet(), epoch, &committee).is_ok()
            });
            if proven && epoch > self.settled {
                return self.freeze(ctx, fork);
            }
        }
    }

    /// Freezes the node on a fork that the host has verified, whose epoch may be arbitrarily old.
    pub(crate) fn on_forked(&mut self, ctx: &mut Context, fork: Fork) {
        let [(one, _), (other, _)] = [&fork.first, &fork.second];
        let ours = [one, other].into_iter().all(|cut| cut.subnet == ctx.subnet());
        if ours && one.epoch == other.epoch && one.id() != other.id() {
            self.freeze(ctx, fork);
        }
    }

    /// Returns the committee of the open epoch or of one of the last few; `None` for other epochs.
    fn committee_at(&self, ctx: &Context, epoch: Epoch) -> Option<Committee> {
        if epoch == ctx.closing() {
            return Some(ctx.committee().clone());
        }
        let mut recent = self.recent.iter();
        recent
            .find(|staged| staged.decided.cut.epoch == epoch)
            .map(|staged| staged.decided.committee.clone())
    }

    fn freeze(&mut self, ctx: &mut Context, fork: Fork) {
        let epoch = fork.first.0.epoch;
        if self.forks.contains_key(&epoch) {
            return;
        }
        ctx.send(Effect::CancelAllTimers);
        ctx.send(Effect::KeepFork(Box::new(fork.clone())));
        self.forks.insert(epoch, fork);
        self.frozen = true;
        self.report_frozen(ctx);
        // The status announces the fork, so that peers verify it and freeze too.
        let status = ctx.status(self.forked());
        ctx.ask_all_statuses(&status);
        ctx.discard_later_effects();
    }

    pub(crate) fn report_frozen(&self, ctx: &mut Context) {
        let forks = self.forks.values().cloned().collect();
        ctx.report(Report::Frozen(forks));
    }
}

impl Inquiry {
    /// Returns the lowest-numbered stage whose digest differs from the local one. Returns `None` if
    /// the peer's digests do not hash to the certified roots, or if that stage has too many rows.
    fn first_stage(&self, remote: &proto::Stages) -> Option<StageDigest> {
        let theirs = remote.stages.iter().take(limits::STAGES).map(|stage| {
            let digest = Digest::from_slice(&stage.digest)?;
            Some(StageDigest { number: stage.number, digest, rows: stage.rows })
        });
        let theirs: Vec<StageDigest> = theirs.collect::<Option<_>>()?;
        if roots_of(&theirs) != Some(self.certified) {
            return None;
        }

        let differing = theirs.into_iter().find(|stage| {
            let ours = self.ours.digests.iter().find(|own| own.number == stage.number);
            ours.is_none_or(|own| own.digest != stage.digest)
        });
        differing.filter(|stage| stage.rows <= ROWS)
    }

    fn difference(&self, theirs: &Stage) -> Option<StageDifference> {
        let ours = self.ours.stages.iter().find(|stage| stage.number == theirs.number);
        let none = Stage { number: theirs.number, rows: Vec::new() };
        ours.unwrap_or(&none).first_difference(theirs)
    }
}

/// Reconstructs the last decided epoch after a restart, from its cut, its certificate and the state
/// before it. Returns `None` if that state has no committee.
#[must_use]
pub fn last_decided(cut: Cut, certificate: Certificate, before: &State) -> Option<Decided> {
    committee_of(before).map(|committee| Decided { cut, certificate, committee })
}
