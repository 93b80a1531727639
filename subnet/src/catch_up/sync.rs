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

/// The type of an outstanding request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Asked {
    Status,
    /// An anti-entropy request, with the id after which the response's ids start.
    Differences(Digest),
    Trade,
    Items,
    Bodies,
    /// A request for the epochs from this one on, for syncing.
    Epochs(Epoch),
    /// A request for an epoch for which a peer claims a different cut than this node's.
    Certificate,
    Push,
    Forks,
}

impl Asked {
    const fn is_large(self) -> bool {
        matches!(self, Self::Epochs(_) | Self::Certificate | Self::Forks)
    }
}

/// The sync state: outstanding requests, and the last epoch that each peer claims.
#[derive(Clone, Debug, Default)]
pub struct Sync {
    asked: BTreeMap<AskId, (Hotkey, Asked)>,
    shown: BTreeMap<Hotkey, Shown>,
    /// The last position assigned in the queue of peers to ask for epochs.
    places: u64,
    /// The value of `places` when a peer last delivered an epoch.
    brought: u64,
    /// Peers that have failed a request for epochs since their last delivery. Entries survive a
    /// disconnect; otherwise a peer could clear its record by reconnecting.
    in_vain: BTreeSet<Hotkey>,
    /// The peer that epochs are being fetched from.
    fetching: Option<Hotkey>,
    /// Peers with an overdue request for epochs. Their late responses are still accepted.
    slow: BTreeSet<Hotkey>,
    /// The time at which an additional peer is asked, unless epochs arrive first.
    patience: u64,
    /// Whether a request for epochs failed locally, and is to be retried at the time in `patience`.
    is_deferred: bool,
    turn: usize,
    progress: Option<Progress>,
    /// The last reported gap, in which peers are ahead but none can serve the next epoch.
    stranded: Option<Stranded>,
    signatures: Option<Arc<dyn SignatureCache>>,
}

/// The range of epochs that a peer claims to have, and the peer's position in the sync queue.
#[derive(Clone, Copy, Debug)]
struct Shown {
    /// The peer's last epoch.
    last: Epoch,
    /// The oldest epoch that the peer can serve.
    oldest: Epoch,
    /// The peer's priority, lowest first. Peers that delivered an epoch and have not failed since
    /// come first, then the others in queue order.
    turn: (Turn, u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Turn {
    Proven,
    Waiting,
}

/// The progress of the current sync.
#[derive(Clone, Copy, Debug)]
struct Progress {
    /// The time on the monotonic clock at which syncing began.
    since: u64,
    verified: u64,
    /// Epochs verified before the latest response. The rate uses this count, because the
    /// participant's clock does not advance while it processes a response.
    before: u64,
    /// Whether this sync has been reported.
    told: bool,
}

/// Maximum number of outstanding requests. The network layer completes or fails each within
/// seconds.
const ASKED: usize = 1_024;
/// Maximum number of peers whose claims are tracked, and also of peers recorded as failed.
const SHOWN: usize = 1_024;
/// Epochs asked for at once: one segment of the certificate log, and the most that a peer sends.
const EPOCHS: u32 = 64;
/// Epochs requested from an additional peer while another request is overdue. The number is small
/// because the bottleneck may be this node's own connection.
const EPOCHS_MEANWHILE: u32 = 1;
/// The refusal code for a request that failed locally. Peers never send it (`docs/spec/network.md`,
/// section 5).
const OWN_FAULT: u32 = 0;
/// Maximum number of peers with an overdue request for epochs, besides the current sync peer.
const SLOW: usize = 3;

impl Sync {
    /// Returns the connected peers that claim to be ahead of `own` and can serve the next epoch.
    fn able(&self, own: Epoch) -> impl Iterator<Item = (&Hotkey, &Shown)> {
        let shown = self.shown.iter();
        shown.filter(move |(_, shown)| shown.last > own && shown.oldest <= own.next())
    }

    /// Returns the highest-priority peer without an overdue request, and the epoch that it claims.
    /// Priority depends neither on the claimed epoch nor on a clean record, because anyone can
    /// claim any epoch and use a fresh key each time.
    fn best(&self, own: Epoch) -> Option<(Hotkey, Epoch)> {
        let able = self.able(own).filter(|(peer, _)| !self.slow.contains(peer));
        let best = able.min_by_key(|(_, shown)| shown.turn);
        best.map(|(peer, shown)| (*peer, shown.last))
    }

    /// Returns the highest-priority peer that can serve the next epoch and has no large request
    /// outstanding.
    fn next(&self, own: Epoch) -> Option<Hotkey> {
        let owing: BTreeSet<&Hotkey> = self.owing().collect();
        let free = self.able(own).filter(|(peer, _)| !owing.contains(peer));
        free.min_by_key(|(_, shown)| shown.turn).map(|(peer, _)| *peer)
    }

    /// Returns the peers with an outstanding request for a large response. There is buffer capacity
    /// for only one such response per peer.
    fn owing(&self) -> impl Iterator<Item = &Hotkey> {
        let large = self.asked.values().filter(|(_, asked)| asked.is_large());
        large.map(|(peer, _)| peer)
    }

    /// If no epoch has been delivered yet, makes the claims of all peers known so far count for
    /// `is_behind`.
    pub(crate) const fn count_present(&mut self) {
        if self.brought == 0 {
            self.brought = self.places;
        }
    }

    /// Records the range of epochs that a peer claims to have.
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

    /// Records that a peer delivered no epochs or is overdue, and moves it to the back of the
    /// queue.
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

    /// Records that a peer delivered an epoch that this node lacked.
    fn brought_epoch(&mut self, peer: &Hotkey) {
        if let Some(shown) = self.shown.get_mut(peer) {
            shown.turn.0 = Turn::Proven;
        }
        self.in_vain.remove(peer);
        self.brought = self.places;
        self.patience = 0;
    }

    /// Returns the gap if peers are ahead of `own` but none of them can serve the next epoch.
    fn stranded(&self, own: Epoch) -> Option<Stranded> {
        let further = self.shown.values().filter(|shown| shown.last > own);
        let oldest = further.map(|shown| shown.oldest).min()?;
        (oldest > own.next()).then_some(Stranded { next: own.next(), oldest })
    }

    /// Forgets the claims of a disconnected peer, which can no longer be asked.
    pub(crate) fn forget(&mut self, peer: &Hotkey) {
        self.shown.remove(peer);
        self.slow.remove(peer);
    }

    /// Returns whether this node is fetching epochs after `epoch` that a credible peer claims to
    /// have. Claims do not count if the peer has failed a request, or arrived after the last
    /// delivery: otherwise a stream of new peers could keep this node from ever participating.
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

    /// Sends a request prompted by a peer's claim, unless a large request to that peer is
    /// outstanding. A peer that claims much and never answers would otherwise use up all request
    /// slots, and there may be no capacity for a second response. The peer will repeat its claim.
    fn ask_once(&mut self, peer: Hotkey, asked: Asked, request: proto::request::Request) {
        if !self.sync.owing().any(|owing| *owing == peer) {
            self.ask_for(peer, asked, request);
        }
    }

    /// Requests a peer's cut and certificate for an epoch that this node already has.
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

    /// Exchanges statuses with the next peer in rotation, or with all peers if the epoch is
    /// overdue.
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

    /// Returns whether this node is deciding epochs on time, in which case peers' claims of later
    /// epochs are not worth reporting.
    fn keeps_up(&self) -> bool {
        self.saw_last && !self.is_late()
    }

    /// Returns whether the decision is overdue: the deadline passed over a quarter of an epoch ago.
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
            // The request failed locally: there was no capacity for the response, or this node
            // exceeded its request rate for that peer.
            (Asked::Epochs(_), Some(Response::Refused(refused))) if refused.code == OWN_FAULT => {
                self.answered_epochs(from);
                self.sync.is_deferred = true;
                self.schedule_follow();
            }
            (Asked::Epochs(_), _) => self.fetch_elsewhere(from),
            // The request was refused or failed, or the response has the wrong type. The next timer
            // asks another peer.
            _ => {}
        }
        if matches!(asked, Asked::Certificate | Asked::Forks) && !self.is_stopping() {
            // The peer could not be asked for epochs while this request was outstanding.
            self.continue_sync();
        }
    }

    pub(crate) fn on_status(&mut self, from: Hotkey, status: &proto::Status) {
        let epoch = Epoch::new(status.epoch);
        // A disconnected peer cannot be asked, and would block the peers behind it in the queue.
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
            // The claim is unproven, so request the certificate.
            self.report(Report::Disagreed(Disagreement::Claimed));
            self.report(Report::Odd(format!("a peer claims a different cut for epoch {epoch}")));
            self.ask_certificate(from, epoch);
        }
        if status.forked > 0 {
            // A claimed fork is unproven too. This node freezes only after verifying the proof.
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

    /// Schedules a request to an additional peer after a tenth of an epoch, because a request
    /// timeout can be longer than a short epoch. Responses without new epochs do not postpone it.
    fn schedule_follow(&mut self) {
        if self.sync.patience > self.now.mono {
            return;
        }
        let tenth = self.schedule.epoch.checked_div(10).unwrap_or(0);
        self.sync.patience = self.now.mono.saturating_add(tenth.clamp(500, 5_000));
        self.set_timer(Timer::Follow, self.sync.patience);
    }

    /// Handles an overdue request for epochs by also asking another peer, if one can serve them.
    /// Also retries a request that failed locally.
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

    /// Reports sync progress, with a final report once no peer is ahead. Anyone can claim a later
    /// epoch, so claims alone are not reported while this node is keeping up.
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

    /// Continues syncing with another peer after `failed` did not deliver the requested epochs.
    fn fetch_elsewhere(&mut self, failed: Hotkey) {
        if injected::is(Bug::LiarAskedForever) {
            return;
        }
        // The peer is asked again only after it sends a new status, and rejoins the queue at the
        // back.
        self.sync.shown.remove(&failed);
        self.sync.asked_in_vain(failed);
        self.answered_epochs(failed);
        self.continue_sync();
    }

    /// Marks the peer's request for epochs as finished. Returns whether the peer was the current
    /// sync peer or an overdue one.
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

    /// Opens a window if syncing has ended without one, or if no credible peer still claims to be
    /// ahead.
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
        // A response with only old epochs is a failure, unless other peers delivered the requested
        // ones in the meantime.
        let in_vain = many == 0 || taken < many || self.state.epoch() < asked;
        if self.answered_epochs(from) && in_vain {
            return self.fetch_elsewhere(from);
        }
        self.continue_sync();
    }

    /// Checks whether a peer's cut for an epoch that this node already has proves a fork.
    fn on_certificate(&mut self, from: Hotkey, epochs: proto::Epochs) {
        let Some(bundle) = epochs.epochs.into_iter().next() else { return };
        match self.decode_epoch(bundle) {
            Some(bundle) => self.check_fork(&bundle.cut, &bundle.certificate),
            None => self.send(Effect::Penalize(from, Rejection::Malformed)),
        }
    }

    /// Decodes a fetched epoch, and returns it with whether the host has verified its signatures.
    fn decode_fetched(&self, message: proto::EpochBundle) -> Option<(EpochBundle, bool)> {
        let cache = self.sync.signatures.as_ref();
        if let Some(bundle) = cache.and_then(|cache| cache.take(&message)) {
            return self.defined_epoch(bundle).map(|bundle| (bundle, true));
        }
        let bundle = self.decode_epoch(message)?;
        let is_checked = cache.is_some_and(|cache| cache.contains(&fingerprint(&bundle)));
        Some((bundle, is_checked))
    }

    /// Verifies and executes one fetched epoch. Returns whether to continue with the next one.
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
            // This cut builds on a different cut than this node's last. If that one is certified
            // too, there is a fork, and the sender must have its certificate.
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
