//! Syncing: tracks how far each peer is and fetches missing epochs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ganglion_consensus::certificate::{verify_certificate, verify_signers};
use ganglion_consensus::ledger::{ExecuteError, execute};
use ganglion_types::injected::{self, Bug};
use ganglion_types::{CutId, Digest, Epoch, EpochBundle, Hotkey, Item, limits, proto};

use super::divergence::differing_root;
use super::signatures::{SignatureCache, fingerprint};
use crate::effect::{Disagreement, Effect, Phase, Report, Stranded, SyncProgress, Timer};
use crate::exchange::intake::Rejection;
use crate::input::AskId;
use crate::participant::Participant;

/// What we wait for from whom.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Asked {
    Status,
    /// With the place from which ids are told.
    Differences(Digest),
    Trade,
    Items,
    Bodies,
    /// From this one on, to follow.
    Epochs(Epoch),
    /// An epoch that a peer says was closed by another cut than ours.
    Certificate,
    Push,
    Forks,
}

impl Asked {
    const fn is_large(self) -> bool {
        matches!(self, Self::Epochs(_) | Self::Certificate | Self::Forks)
    }
}

/// Requests under way and the best epoch each peer has shown.
#[derive(Clone, Debug, Default)]
pub struct Sync {
    asked: BTreeMap<AskId, (Hotkey, Asked)>,
    shown: BTreeMap<Hotkey, Shown>,
    /// Places given in the order in which peers are asked for epochs.
    places: u64,
    /// The last place given when an epoch was last brought.
    brought: u64,
    /// Peers that were asked for epochs in vain since they last brought one. Kept when a peer leaves: else it
    /// would only have to come back.
    in_vain: BTreeSet<Hotkey>,
    /// The peer that epochs are being fetched from.
    fetching: Option<Hotkey>,
    /// Those asked for epochs before it who let us wait; what they still bring is taken.
    slow: BTreeSet<Hotkey>,
    /// When another one is asked beside, unless epochs come.
    patience: u64,
    /// Whether a request for epochs failed at this node, and is repeated at that time.
    is_deferred: bool,
    turn: usize,
    progress: Option<Progress>,
    /// What was last reported of peers that are further and cannot help.
    stranded: Option<Stranded>,
    signatures: Option<Arc<dyn SignatureCache>>,
}

/// What a peer has said of itself.
#[derive(Clone, Copy, Debug)]
struct Shown {
    /// Its last epoch.
    last: Epoch,
    /// The oldest that it can give.
    oldest: Epoch,
    /// Whose turn it is: who brought an epoch and has not failed since, then who has waited longest.
    turn: (Turn, u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Turn {
    Proven,
    Waiting,
}

/// Since when epochs are being fetched, and how many came.
#[derive(Clone, Copy, Debug)]
struct Progress {
    /// On the monotonic clock.
    since: u64,
    verified: u64,
    /// Verified before the answer at hand: the clock stands still while an answer is worked through.
    before: u64,
    /// Whether it was reported.
    told: bool,
}

/// Requests under way: the network answers or fails each within seconds.
const ASKED: usize = 1_024;
/// Peers whose epoch is remembered, and as many that were asked in vain.
const SHOWN: usize = 1_024;
/// Epochs asked for at once: one segment of the certificate log, and the most that a peer sends.
const EPOCHS: u32 = 64;
/// Epochs asked of one peer while another lets us wait: its line may be slow, and ours too.
const EPOCHS_MEANWHILE: u32 = 1;
/// Code of a refusal that comes from this node itself, and never from a peer (`docs/spec/network.md`, section 5).
const OWN_FAULT: u32 = 0;
/// Peers that may owe epochs beside the one that they are being fetched from.
const SLOW: usize = 3;

impl Sync {
    /// Connected peers that say they are further than `own` and can give the next epoch.
    fn able(&self, own: Epoch) -> impl Iterator<Item = (&Hotkey, &Shown)> {
        let shown = self.shown.iter();
        shown.filter(move |(_, shown)| shown.last > own && shown.oldest <= own.next())
    }

    /// Of those that do not let us wait the one whose turn it is, and the epoch that it claims. How far that
    /// is does not count, nor who has never failed: anybody can claim, with a new key for each time.
    fn best(&self, own: Epoch) -> Option<(Hotkey, Epoch)> {
        let able = self.able(own).filter(|(peer, _)| !self.slow.contains(peer));
        let best = able.min_by_key(|(_, shown)| shown.turn);
        best.map(|(peer, shown)| (*peer, shown.last))
    }

    /// The best that owes us no large answer.
    fn next(&self, own: Epoch) -> Option<Hotkey> {
        let owing: BTreeSet<&Hotkey> = self.owing().collect();
        let free = self.able(own).filter(|(peer, _)| !owing.contains(peer));
        free.min_by_key(|(_, shown)| shown.turn).map(|(peer, _)| *peer)
    }

    /// Peers that owe an answer so large that there is room for one of each peer.
    fn owing(&self) -> impl Iterator<Item = &Hotkey> {
        let large = self.asked.values().filter(|(_, asked)| asked.is_large());
        large.map(|(peer, _)| peer)
    }

    /// Before any epoch was brought, the word of those counts who are here by now.
    pub(crate) const fn count_present(&mut self) {
        if self.brought == 0 {
            self.brought = self.places;
        }
    }

    /// A peer says how far it is.
    fn show(&mut self, peer: Hotkey, last: Epoch, oldest: Epoch) {
        if let Some(shown) = self.shown.get_mut(&peer) {
            (shown.last, shown.oldest) = (last, oldest);
        } else if self.shown.len() < SHOWN {
            let turn = self.last_turn();
            self.shown.insert(peer, Shown { last, oldest, turn });
        }
    }

    const fn last_turn(&mut self) -> (Turn, u64) {
        self.places = self.places.saturating_add(1);
        (Turn::Waiting, self.places)
    }

    /// A peer was asked for epochs and brought none, or lets us wait: all others are asked before it.
    fn asked_in_vain(&mut self, peer: Hotkey) {
        let turn = self.last_turn();
        if let Some(shown) = self.shown.get_mut(&peer) {
            shown.turn = turn;
        }
        if self.in_vain.len() >= SHOWN {
            let shown = &self.shown;
            self.in_vain.retain(|peer| shown.contains_key(peer));
        }
        if self.in_vain.len() < SHOWN {
            self.in_vain.insert(peer);
        }
    }

    /// A peer brought an epoch that we lacked.
    fn brought_epoch(&mut self, peer: &Hotkey) {
        if let Some(shown) = self.shown.get_mut(peer) {
            shown.turn.0 = Turn::Proven;
        }
        self.in_vain.remove(peer);
        self.brought = self.places;
        self.patience = 0;
    }

    /// The epoch after `own` if peers are further and none of them can give it.
    fn stranded(&self, own: Epoch) -> Option<Stranded> {
        let further = self.shown.values().filter(|shown| shown.last > own);
        let oldest = further.map(|shown| shown.oldest).min()?;
        (oldest > own.next()).then_some(Stranded { next: own.next(), oldest })
    }

    /// Forgets what a peer that left has shown: it cannot be asked.
    pub(crate) fn forget(&mut self, peer: &Hotkey) {
        self.shown.remove(peer);
        self.slow.remove(peer);
    }

    /// Whether epochs are being fetched that lie beyond ours. The word of those who were asked in vain does
    /// not count, nor of those who came after the last epoch was brought: ever new ones could keep this node
    /// from taking part for ever.
    #[must_use]
    pub fn is_behind(&self, epoch: Epoch) -> bool {
        let counts = |(peer, shown): (&Hotkey, &Shown)| {
            shown.turn.1 <= self.brought && !self.in_vain.contains(peer)
        };
        self.fetching.is_some() && self.able(epoch).any(counts)
    }
}

impl Participant {
    /// Skips the signature checks of fetched epochs that are in `cache`.
    pub fn use_signature_cache(&mut self, cache: Arc<dyn SignatureCache>) {
        self.sync.signatures = Some(cache);
    }

    pub(crate) fn ask_for(&mut self, peer: Hotkey, asked: Asked, request: proto::request::Request) {
        if self.sync.asked.len() >= ASKED {
            return;
        }
        let id = self.ask(peer, request);
        self.sync.asked.insert(id, (peer, asked));
    }

    /// Asks what a peer's claim calls for, unless it still owes such an answer: who claims much and answers
    /// nothing would use up all requests, and for a second one there may be no room. It will claim again.
    fn ask_once(&mut self, peer: Hotkey, asked: Asked, request: proto::request::Request) {
        if !self.sync.owing().any(|owing| *owing == peer) {
            self.ask_for(peer, asked, request);
        }
    }

    /// Asks for the cut and certificate that a peer has of an epoch that we hold.
    fn ask_certificate(&mut self, peer: Hotkey, epoch: Epoch) {
        let request = proto::EpochsRequest { from: epoch.get(), max: 1 };
        self.ask_once(peer, Asked::Certificate, proto::request::Request::Epochs(request));
    }

    pub(crate) fn status(&self) -> proto::Status {
        let (epoch, cut) = self.head();
        proto::Status {
            epoch: epoch.get(),
            cut: cut.as_bytes().to_vec(),
            oldest: self.config.oldest.get(),
            forked: self.divergence.forked(),
        }
    }

    pub(crate) fn ask_status(&mut self, peer: Hotkey) {
        let mine = Some(self.status());
        let request = proto::request::Request::Status(proto::StatusRequest { mine });
        self.ask_for(peer, Asked::Status, request);
    }

    pub(crate) fn push(&mut self, peer: Hotkey, messages: Vec<proto::AgreementMessage>) {
        let request = proto::request::Request::Push(proto::PushRequest { messages });
        self.ask_for(peer, Asked::Push, request);
    }

    pub(crate) fn schedule_status(&mut self) {
        let at = self.now.mono.saturating_add(self.schedule.epoch / 2);
        self.set_timer(Timer::Status, at);
    }

    /// Compares notes with one peer in turn, or with all when the epoch should be decided by now.
    pub(crate) fn on_status_timer(&mut self) {
        let peers: Vec<Hotkey> = self.connected.iter().copied().collect();
        if self.is_late() {
            for peer in peers {
                self.ask_status(peer);
            }
        } else {
            self.sync.turn = self.sync.turn.wrapping_add(1);
            let at = self.sync.turn.checked_rem(peers.len()).unwrap_or(0);
            if let Some(peer) = peers.get(at) {
                self.ask_status(*peer);
            }
        }
        self.schedule_status();
    }

    /// Whether this node decides epochs in time: then it is news to nobody that peers claim later ones.
    fn keeps_up(&self) -> bool {
        self.saw_last && !self.is_late()
    }

    /// Whether the epoch should be decided by now.
    fn is_late(&self) -> bool {
        self.now.mono > self.deadline.saturating_add(self.schedule.epoch / 4)
    }

    pub(crate) fn on_response(
        &mut self,
        id: AskId,
        from: Hotkey,
        response: Option<proto::Response>,
    ) {
        use proto::response::Response;
        let Some((_, asked)) = self.sync.asked.remove(&id) else { return };
        let answer = response.and_then(|response| response.response);
        match (asked, answer) {
            (Asked::Status, Some(Response::Status(status)))
            | (Asked::Push, Some(Response::Pushed(proto::Pushed { status: Some(status) }))) => {
                self.on_status(from, &status);
            }
            (Asked::Items, Some(Response::Items(items))) => self.on_items(from, items),
            (Asked::Bodies, Some(Response::ListBodies(bodies))) => self.on_bodies(from, bodies),
            (Asked::Differences(after), Some(Response::Differences(told))) => {
                self.differences.answered(&from);
                self.on_differences(from, after, told);
            }
            (Asked::Trade, Some(Response::Trade(trade))) => self.on_reconciliation(from, trade),
            (Asked::Epochs(first), Some(Response::Epochs(epochs))) => {
                self.on_epochs(from, first, epochs);
            }
            (Asked::Certificate, Some(Response::Epochs(epochs))) => {
                self.on_certificate(from, epochs);
            }
            (Asked::Forks, Some(Response::Forks(forks))) => self.on_forks(forks),
            // This node had no room for the answer, or has used up its rate of requests to that peer.
            (Asked::Epochs(_), Some(Response::Refused(refused))) if refused.code == OWN_FAULT => {
                self.answered_epochs(from);
                self.sync.is_deferred = true;
                self.schedule_follow();
            }
            (Asked::Epochs(_), _) => self.fetch_elsewhere(from),
            // Refused, failed, or of another kind: the next timer asks somebody else.
            _ => {}
        }
        if matches!(asked, Asked::Certificate | Asked::Forks) && !self.is_stopping() {
            // Meanwhile it could not be asked for epochs.
            self.continue_sync();
        }
    }

    pub(crate) fn on_status(&mut self, from: Hotkey, status: &proto::Status) {
        let epoch = Epoch::new(status.epoch);
        // One that has left cannot be asked, and would stand in the way of those who can.
        if self.connected.contains(&from) {
            self.sync.show(from, epoch, Epoch::new(status.oldest));
        }
        let (own, head) = self.head();
        if self.is_stopping() {
            return;
        }
        if epoch > own {
            self.catch_up();
        } else if epoch == own
            && let Some(other) = CutId::from_slice(&status.cut)
            && other != head
        {
            // A claim, no proof: ask for the certificate.
            self.report(Report::Disagreed(Disagreement::Claimed));
            self.report(Report::Odd(format!("a peer claims a different cut for epoch {epoch}")));
            self.ask_certificate(from, epoch);
        }
        if status.forked > 0 {
            // A claim too: what is proven freezes this node.
            let request = proto::request::Request::Forks(proto::ForksRequest {});
            self.ask_once(from, Asked::Forks, request);
        }
    }

    /// Starts fetching from the best peer, unless a fetch is under way.
    fn catch_up(&mut self) {
        if self.sync.fetching.is_some() {
            return;
        }
        let own = self.state.epoch();
        let stranded = self.sync.stranded(own).filter(|_| !self.keeps_up());
        if stranded != self.sync.stranded {
            self.sync.stranded = stranded;
            self.report(Report::Stranded(stranded));
        }
        self.fetch_epochs(EPOCHS);
    }

    fn fetch_epochs(&mut self, max: u32) {
        let own = self.state.epoch();
        let Some(peer) = self.sync.next(own) else { return };
        if !self.connected.contains(&peer) {
            return;
        }
        self.sync.fetching = Some(peer);
        let since = self.now.mono;
        self.sync.progress.get_or_insert(Progress { since, verified: 0, before: 0, told: false });
        self.report_sync_progress();
        let first = own.next();
        let request = proto::EpochsRequest { from: first.get(), max };
        let earlier = self.out.len();
        self.ask_for(peer, Asked::Epochs(first), proto::request::Request::Epochs(request));
        // The request goes first, so that the next epochs arrive while the last ones are stored.
        let asked = self.out.len().saturating_sub(earlier);
        self.out.rotate_right(asked);
        self.schedule_follow();
    }

    /// A request that nobody answers fails after longer than short epochs take, so another peer is asked
    /// after a tenth of an epoch. Answers that bring nothing do not put that off.
    fn schedule_follow(&mut self) {
        if self.sync.patience > self.now.mono {
            return;
        }
        let tenth = self.schedule.epoch.checked_div(10).unwrap_or(0);
        self.sync.patience = self.now.mono.saturating_add(tenth.clamp(500, 5_000));
        self.set_timer(Timer::Follow, self.sync.patience);
    }

    /// The peer that epochs are being fetched from had time enough: asks another beside it, if one can
    /// help.
    pub(crate) fn on_follow_timer(&mut self) {
        self.sync.patience = 0;
        let is_deferred = std::mem::take(&mut self.sync.is_deferred);
        let Some(slow) = self.sync.fetching else {
            if is_deferred && !self.is_stopping() {
                self.continue_sync();
            }
            return;
        };
        if self.is_stopping() || injected::is(Bug::LiarAskedForever) {
            return;
        }
        if self.sync.slow.len() < SLOW {
            self.sync.slow.insert(slow);
            self.sync.fetching = None;
            self.fetch_epochs(EPOCHS_MEANWHILE);
        }
        if self.sync.fetching.is_none() {
            self.sync.slow.remove(&slow);
            self.sync.fetching = Some(slow);
        } else if self.sync.slow.contains(&slow) {
            self.sync.asked_in_vain(slow);
        }
        self.schedule_follow();
    }

    /// Says how far catching up has come; once nobody is further, for the last time. What peers claim is
    /// worth no word while this node keeps up: anybody can claim.
    fn report_sync_progress(&mut self) {
        let keeps_up = self.keeps_up();
        let own = self.state.epoch();
        let further = self.sync.fetching.and_then(|_| self.sync.best(own));
        let Some(progress) = &mut self.sync.progress else { return };
        progress.told |= progress.verified > 0 || !keeps_up;
        let progress = *progress;
        if further.is_none() {
            self.sync.progress = None;
        }
        if !progress.told {
            return;
        }
        let best = further.map_or(own, |(_, best)| best.max(own));
        let elapsed = self.now.mono.saturating_sub(progress.since);
        let per_kilosecond = progress
            .before
            .saturating_mul(1_000_000)
            .checked_div(elapsed)
            .filter(|_| progress.before > 0);
        let verified = progress.verified;
        self.report(Report::Following(SyncProgress { epoch: own, best, verified, per_kilosecond }));
    }

    /// A peer did not give the epochs that it was asked for.
    fn fetch_elsewhere(&mut self, failed: Hotkey) {
        if injected::is(Bug::LiarAskedForever) {
            return;
        }
        // Asked again once it has told its epoch anew, after those that failed less often.
        self.sync.shown.remove(&failed);
        self.sync.asked_in_vain(failed);
        self.answered_epochs(failed);
        self.continue_sync();
    }

    /// True if it was asked for epochs that we lack.
    fn answered_epochs(&mut self, peer: Hotkey) -> bool {
        let current = self.sync.fetching.take_if(|fetching| *fetching == peer).is_some();
        self.sync.slow.remove(&peer) || current
    }

    fn continue_sync(&mut self) {
        if self.sync.fetching.is_none() {
            self.catch_up();
            self.reopen();
        }
    }

    /// Opens a window if catching up ended without one, or only those are left to ask who brought nothing.
    fn reopen(&mut self) {
        if self.sync.fetching.is_none() {
            self.report_sync_progress();
        }
        if self.phase == Phase::CatchingUp && !self.sync.is_behind(self.state.epoch()) {
            let deadline = self.schedule.next_deadline(None, self.now.mono);
            self.open_window(self.now.mono, deadline);
        }
    }

    fn on_epochs(&mut self, from: Hotkey, asked: Epoch, epochs: proto::Epochs) {
        let many = epochs.epochs.len();
        let first = self.state.epoch().get();
        let mut taken: usize = 0;
        for bundle in epochs.epochs.into_iter().take(limits::RESPONSE_EPOCHS) {
            let Some((bundle, is_checked)) = self.decode_fetched(bundle) else {
                self.send(Effect::Penalize(from, Rejection::Malformed));
                break;
            };
            if !self.take_bundle(from, bundle, is_checked) {
                break;
            }
            taken = taken.saturating_add(1);
        }
        if self.is_stopping() {
            return;
        }
        let verified = self.state.epoch().get().saturating_sub(first);
        if let Some(progress) = &mut self.sync.progress {
            progress.before = progress.verified;
            progress.verified = progress.verified.saturating_add(verified);
        }
        // Old epochs are no answer. What came from others meanwhile is nobody's fault.
        let in_vain = many == 0 || taken < many || self.state.epoch() < asked;
        if self.answered_epochs(from) && in_vain {
            return self.fetch_elsewhere(from);
        }
        self.continue_sync();
    }

    /// Another cut of an epoch that we hold, if it is certified too.
    fn on_certificate(&mut self, from: Hotkey, epochs: proto::Epochs) {
        let Some(bundle) = epochs.epochs.into_iter().next() else { return };
        match self.decode_epoch(bundle) {
            Some(bundle) => self.check_fork(&bundle.cut, &bundle.certificate),
            None => self.send(Effect::Penalize(from, Rejection::Malformed)),
        }
    }

    /// A fetched epoch, and whether the host has checked its signatures.
    fn decode_fetched(&self, message: proto::EpochBundle) -> Option<(EpochBundle, bool)> {
        let cache = self.sync.signatures.as_ref();
        if let Some(bundle) = cache.and_then(|cache| cache.take(&message)) {
            return self.defined_epoch(bundle).map(|bundle| (bundle, true));
        }
        let bundle = self.decode_epoch(message)?;
        let is_checked = cache.is_some_and(|cache| cache.contains(&fingerprint(&bundle)));
        Some((bundle, is_checked))
    }

    /// Checks and executes one fetched epoch. True to go on with the next one.
    fn take_bundle(&mut self, from: Hotkey, bundle: EpochBundle, is_checked: bool) -> bool {
        let EpochBundle { cut, certificate, items } = bundle;
        let (own, head) = self.head();
        if cut.epoch == own && certificate.epoch == own {
            self.check_fork(&cut, &certificate);
            return !self.is_stopping();
        }
        if cut.epoch != self.closing() {
            return cut.epoch < self.closing();
        }
        if cut.subnet == self.subnet && cut.prev != head {
            // Built on another cut than ours. If that one is certified too, whoever has this one has it.
            self.ask_certificate(from, own);
        }
        let id = cut.id();
        let is_certified = || match is_checked {
            true => verify_signers(&certificate, &self.committee).is_ok(),
            false => {
                verify_certificate(&certificate, &self.subnet, cut.epoch, &self.committee).is_ok()
            }
        };
        let sound = cut.subnet == self.subnet
            && cut.prev == head
            && (certificate.cut == id || injected::is(Bug::CutUnbound))
            && certificate.epoch == cut.epoch
            && (injected::is(Bug::CertificateUnverified) || is_certified());
        let is_signed =
            |item: &Item| *item.subnet() == self.subnet && (is_checked || item.verify());
        if !sound || !items.iter().all(is_signed) {
            self.send(Effect::Penalize(from, Rejection::BadSignature));
            return false;
        }
        let executed = match execute(&self.state, cut.time, &items) {
            Ok(executed) => executed,
            Err(ExecuteError::Inadmissible { item, .. }) => {
                self.cannot_execute(&cut, "cut", format!("item {item} is not admissible here"));
                return false;
            }
            Err(error) => {
                self.cannot_execute(&cut, "execution", error.to_string());
                return false;
            }
        };
        if differing_root(&cut, &executed.roots).is_some() {
            self.diverged(&cut, &executed);
            return false;
        }
        self.phase = Phase::CatchingUp;
        self.sync.brought_epoch(&from);
        self.prove_offences_heard();
        self.commit_epoch(cut, certificate, items, executed, true);
        true
    }
}
