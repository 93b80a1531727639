//! Syncing: tracks how far each peer is and fetches missing epochs.
//!
//! A node chooses the peer to ask as follows:
//!
//! * It first asks peers that have delivered an epoch and have not failed since. It then asks the
//!   others in turn, in the order in which they arrived or last failed.
//! * The epoch that a peer claims does not affect this order, so a Byzantine peer cannot get ahead
//!   in it by reconnecting with a new key.
//! * No peer has more than one large request (epochs, a certificate or forks) outstanding.
//! * If no epoch has arrived after a tenth of an epoch length (clamped to 0.5 to 5 s), the node
//!   also asks the next peer for one epoch. At most four peers have such requests outstanding. Late
//!   responses are still accepted.
//! * A request that fails at the node itself is repeated within the same time. The request rate
//!   allows about 3,500 epochs per second from one peer.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ganglion_consensus::certificate::{verify_certificate, verify_signers};
use ganglion_consensus::ledger::State;
use ganglion_types::{Certificate, Cut, CutId, Epoch, EpochBundle, Hotkey, Item, inject, proto};

use super::divergence::Divergence;
use super::guard::Guard;
use super::signatures::{SignatureCache, fingerprint};
use super::vouching::{claimed_cut, vouched_cut};
use crate::context::{Context, RequestKind};
use crate::effect::{Disagreement, Report, Stranded, SyncProgress, Timer};
use crate::exchange::arrival::{decode_epoch, defined_epoch};

/// The sync state: the epochs that each peer claims, and the peers that are being asked for them.
#[derive(Clone, Debug, Default)]
pub struct SyncState {
    claims: BTreeMap<Hotkey, PeerClaim>,
    /// The last position assigned in the queue of peers to ask for epochs.
    last_position: u64,
    /// The value of `last_position` when a peer last delivered an epoch.
    delivered_position: u64,
    /// Peers that have failed a request for epochs since their last delivery. Entries survive a
    /// disconnect; otherwise a peer could clear its record by reconnecting.
    failed_peers: BTreeSet<Hotkey>,
    /// The peer that epochs are being fetched from.
    fetching: Option<Hotkey>,
    /// Peers with an overdue request for epochs. Their late responses are still accepted.
    slow: BTreeSet<Hotkey>,
    /// The time at which an additional peer is asked, unless epochs arrive first.
    overdue_at: u64,
    /// Whether a request for epochs failed locally, and is to be retried at `overdue_at`.
    is_deferred: bool,
    turn: usize,
    progress: Option<Progress>,
    /// The last reported gap, in which peers are ahead but none can serve the next epoch.
    stranded: Option<Stranded>,
    signatures: Option<Arc<dyn SignatureCache>>,
    pub(crate) guard: Guard,
    /// The highest epoch claimed by a peer that was not behind, and that is registered or has
    /// delivered an epoch. Unlike `claims`, it outlasts a disconnect.
    highest_claim: Option<Epoch>,
}

/// The range of epochs that a peer claims to have, and the peer's position in the sync queue.
#[derive(Clone, Copy, Debug)]
struct PeerClaim {
    /// The peer's last epoch.
    last: Epoch,
    /// The oldest epoch that the peer can serve.
    oldest: Epoch,
    /// The peer's priority, lowest first. Peers that delivered an epoch and have not failed since
    /// come first, then the others in queue order.
    turn: (Turn, u64),
    /// The cut that the peer vouches for as the subnet's last.
    vouches_for: Option<CutId>,
    /// The time from which the peer may be asked for a proof again.
    challenge_at: u64,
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
    is_reported: bool,
}

/// Maximum number of peers whose claims are tracked, and also of peers recorded as failed.
const TRACKED_PEERS: usize = 1_024;
/// Epochs asked for at once: one segment of the certificate log, and the most that a peer sends.
const EPOCHS: u32 = 64;
/// Epochs requested from an additional peer while another request is overdue. The number is small
/// because the bottleneck may be this node's own connection.
const HEDGED_EPOCHS: u32 = 1;
/// Maximum number of peers with an overdue request for epochs, besides the current sync peer.
const SLOW: usize = 3;

impl SyncState {
    /// Returns the connected peers that claim to be ahead of `own` and can serve the next epoch.
    fn candidate_peers(&self, own: Epoch) -> impl Iterator<Item = (&Hotkey, &PeerClaim)> {
        let claims = self.claims.iter();
        claims.filter(move |(_, claim)| claim.last > own && claim.oldest <= own.next())
    }

    /// Returns the same peers without their claims.
    pub(crate) fn peers_ahead(&self, own: Epoch) -> impl Iterator<Item = Hotkey> {
        self.candidate_peers(own).map(|(peer, _)| *peer)
    }

    /// Returns the highest-priority peer without an overdue request, and the epoch that it claims.
    /// Priority depends neither on the claimed epoch nor on a clean record, because anyone can
    /// claim any epoch and use a fresh key each time.
    fn best(&self, own: Epoch) -> Option<(Hotkey, Epoch)> {
        let candidate_peers =
            self.candidate_peers(own).filter(|(peer, _)| !self.slow.contains(peer));
        let best = candidate_peers.min_by_key(|(_, claim)| claim.turn);
        best.map(|(peer, claim)| (*peer, claim.last))
    }

    /// Returns the highest-priority peer that can serve the next epoch and has no large request
    /// outstanding.
    fn next(&self, ctx: &Context, own: Epoch) -> Option<Hotkey> {
        let busy_peers: BTreeSet<&Hotkey> = ctx.busy_peers().collect();
        let free = self.candidate_peers(own).filter(|(peer, _)| !busy_peers.contains(peer));
        free.min_by_key(|(_, claim)| claim.turn).map(|(peer, _)| *peer)
    }

    /// If no epoch has been delivered yet, makes the claims of all peers known so far count for
    /// `is_behind`.
    pub(crate) const fn count_present(&mut self) {
        if self.delivered_position == 0 {
            self.delivered_position = self.last_position;
        }
    }

    /// Records the range of epochs that a peer claims to have.
    fn record_claim(&mut self, peer: Hotkey, status: &proto::Status) {
        let last = Epoch::new(status.epoch);
        let oldest = Epoch::new(status.oldest);
        let vouches_for = vouched_cut(status);
        if let Some(claim) = self.claims.get_mut(&peer) {
            claim.last = last;
            claim.oldest = oldest;
            claim.vouches_for = vouches_for;
        } else if self.claims.len() < TRACKED_PEERS {
            let turn = self.last_turn();
            self.claims
                .insert(peer, PeerClaim { last, oldest, turn, vouches_for, challenge_at: 0 });
        }
    }

    const fn last_turn(&mut self) -> (Turn, u64) {
        self.last_position = self.last_position.saturating_add(1);
        (Turn::Waiting, self.last_position)
    }

    /// Records that a peer delivered no epochs or is overdue, and moves it to the back of the
    /// queue.
    fn record_failure(&mut self, peer: Hotkey) {
        let turn = self.last_turn();
        if let Some(claim) = self.claims.get_mut(&peer) {
            claim.turn = turn;
        }
        if self.failed_peers.len() >= TRACKED_PEERS {
            let claims = &self.claims;
            self.failed_peers.retain(|peer| claims.contains_key(peer));
        }
        if self.failed_peers.len() < TRACKED_PEERS {
            self.failed_peers.insert(peer);
        }
    }

    /// Whether a registered peer vouches that no epoch follows `state`. Another peer's word is not
    /// enough, because keys cost nothing.
    pub(crate) fn is_vouched_for(&self, state: &State) -> bool {
        self.claims.iter().any(|(peer, claim)| {
            claim.vouches_for == Some(state.head()) && state.uid_of(peer).is_some()
        })
    }

    /// Whether the last epoch is vouched for, and no later one is credibly claimed.
    pub(crate) fn is_level(&self, ctx: &Context) -> bool {
        let state = ctx.state();
        self.is_vouched_for(state)
            && (self.highest_claim <= Some(state.epoch()) || self.all_members_vouch(ctx))
    }

    /// Whether every other member vouches for the last epoch, so that a miner's claim cannot prolong
    /// a halt. One of them may have voted for a later cut without seeing its certificate. This
    /// therefore holds only if any two quorums share another member, who remembers such a vote.
    fn all_members_vouch(&self, ctx: &Context) -> bool {
        let committee = ctx.committee();
        let total = committee.total_stake();
        let own = ctx.me().and_then(|me| committee.stake_of(&me)).unwrap_or(0);
        let mut others = committee.members().iter().filter(|it| Some(it.hotkey) != ctx.me());
        let is_needed = |stake: u64| !committee.is_quorum(total.saturating_sub(stake));
        let is_shared =
            own.saturating_mul(3) <= total || others.clone().any(|it| is_needed(it.stake));

        let vouches = |peer| {
            self.claims.get(peer).is_some_and(|claim| claim.vouches_for == Some(ctx.state().head()))
        };
        is_shared && others.all(|member| vouches(&member.hotkey))
    }

    /// Returns the later epoch that a peer claims, unless it was recently asked to prove one.
    pub(crate) fn take_challenge(&mut self, ctx: &Context, peer: &Hotkey) -> Option<Epoch> {
        let claim = self.claims.get_mut(peer)?;
        let is_due = claim.last >= ctx.closing() && ctx.now().mono >= claim.challenge_at;
        if !is_due || ctx.busy_peers().any(|busy| busy == peer) {
            return None;
        }
        claim.challenge_at = ctx.now().mono.saturating_add(ctx.schedule().epoch / 4);
        Some(claim.last)
    }

    /// Records that a peer delivered an epoch that this node lacked.
    pub(crate) fn record_delivery(&mut self, peer: &Hotkey) {
        if let Some(claim) = self.claims.get_mut(peer) {
            claim.turn.0 = Turn::Proven;
            self.highest_claim = self.highest_claim.max(Some(claim.last));
        }
        self.failed_peers.remove(peer);
        self.delivered_position = self.last_position;
        self.overdue_at = 0;
    }

    /// Returns the gap if peers are ahead of `own` but none of them can serve the next epoch.
    fn stranded(&self, own: Epoch) -> Option<Stranded> {
        let further = self.claims.values().filter(|claim| claim.last > own);
        let oldest = further.map(|claim| claim.oldest).min()?;
        (oldest > own.next()).then_some(Stranded { next: own.next(), oldest })
    }

    /// Forgets the claims of a disconnected peer, which can no longer be asked.
    pub(crate) fn forget(&mut self, peer: &Hotkey) {
        self.claims.remove(peer);
        self.slow.remove(peer);
    }

    /// Returns whether this node is fetching epochs after `epoch` that a credible peer claims to
    /// have. Claims do not count if the peer has failed a request, or arrived after the last
    /// delivery: otherwise a stream of new peers could keep this node from ever participating.
    #[must_use]
    pub fn is_behind(&self, epoch: Epoch) -> bool {
        self.fetching.is_some()
            && self.candidate_peers(epoch).any(|(peer, claim)| {
                claim.turn.1 <= self.delivered_position && !self.failed_peers.contains(peer)
            })
    }

    pub(crate) fn set_signature_cache(&mut self, cache: Arc<dyn SignatureCache>) {
        self.signatures = Some(cache);
    }

    pub(crate) const fn is_fetching(&self) -> bool {
        self.fetching.is_some()
    }

    /// Exchanges statuses with the next peer in rotation, or with all peers if the epoch is
    /// overdue.
    pub(crate) fn on_status_timer(&mut self, ctx: &mut Context, status: &proto::Status) {
        if is_late(ctx) {
            ctx.ask_all_statuses(status);
        } else {
            self.turn = self.turn.wrapping_add(1);
            let at = self.turn.checked_rem(ctx.connected().len()).unwrap_or(0);
            if let Some(peer) = ctx.connected().iter().nth(at).copied() {
                ctx.ask_status(peer, status);
            }
        }
        schedule_status(ctx);
    }

    pub(crate) fn on_status(
        &mut self,
        ctx: &mut Context,
        divergence: &Divergence,
        from: Hotkey,
        status: &proto::Status,
    ) {
        let epoch = Epoch::new(status.epoch);
        // A disconnected peer cannot be asked, and would block the peers behind it in the queue.
        if ctx.connected().contains(&from) {
            self.record_claim(from, status);
        }

        let (own, head) = ctx.head();
        if divergence.is_stopping() {
            return;
        }
        if epoch >= own && ctx.state().uid_of(&from).is_some() {
            self.highest_claim = self.highest_claim.max(Some(epoch));
        }
        if epoch > own {
            self.catch_up(ctx);
        } else if epoch == own
            && let Some(other) = claimed_cut(status)
            && other != head
        {
            // The claim is unproven, so request the certificate.
            ctx.report(Report::Disagreed(Disagreement::Claimed));
            ctx.report(Report::Odd(format!("a peer claims a different cut for epoch {epoch}")));
            ctx.ask_certificate(from, epoch);
        }

        if status.forked > 0 {
            // A claimed fork is unproven too. This node freezes only after verifying the proof.
            let request = proto::request::Request::Forks(proto::ForksRequest {});
            ctx.ask_once(from, RequestKind::Forks, request);
        }
    }

    /// Starts fetching from the best peer, unless a fetch is under way.
    pub(crate) fn catch_up(&mut self, ctx: &mut Context) {
        if self.fetching.is_some() {
            return;
        }
        let own = ctx.state().epoch();
        // Anyone can claim a later epoch, so claims do not strand a node that keeps up.
        let stranded = if keeps_up(ctx) { None } else { self.stranded(own) };
        if stranded != self.stranded {
            self.stranded = stranded;
            ctx.report(Report::Stranded(stranded));
        }
        self.fetch_epochs(ctx, EPOCHS);
    }

    fn fetch_epochs(&mut self, ctx: &mut Context, max: u32) {
        let own = ctx.state().epoch();
        let Some(peer) = self.next(ctx, own) else { return };
        if !ctx.connected().contains(&peer) || !self.guard.may_fetch(ctx) {
            return;
        }
        self.fetching = Some(peer);
        let since = ctx.now().mono;
        self.progress.get_or_insert(Progress { since, verified: 0, before: 0, is_reported: false });
        self.report_sync_progress(ctx);
        let first = own.next();
        let request = proto::EpochsRequest { from: first.get(), max };
        let request = proto::request::Request::Epochs(request);
        // The request goes first, so that the next epochs arrive while the last ones are stored.
        ctx.prioritize(|ctx| ctx.ask_for(peer, RequestKind::Epochs(first), request));
        self.schedule_sync_timer(ctx);
    }

    /// Schedules a request to an additional peer after a tenth of an epoch, because a request
    /// timeout can be longer than a short epoch. Responses without new epochs do not postpone it.
    fn schedule_sync_timer(&mut self, ctx: &mut Context) {
        if self.overdue_at > ctx.now().mono {
            return;
        }
        let tenth = ctx.schedule().epoch.checked_div(10).unwrap_or(0);
        self.overdue_at = ctx.now().mono.saturating_add(tenth.clamp(500, 5_000));
        ctx.set_timer(Timer::Follow, self.overdue_at);
    }

    /// Schedules a retry after a request for epochs failed locally.
    pub(crate) fn defer(&mut self, ctx: &mut Context, from: Hotkey) {
        self.answered_epochs(from);
        self.is_deferred = true;
        self.schedule_sync_timer(ctx);
    }

    /// Handles an overdue request for epochs by also asking another peer, if one can serve them.
    /// Returns true if the caller must instead retry a request that failed locally.
    pub(crate) fn on_overdue(&mut self, ctx: &mut Context, divergence: &Divergence) -> bool {
        self.overdue_at = 0;
        let is_deferred = std::mem::take(&mut self.is_deferred);
        let Some(slow) = self.fetching else {
            return is_deferred && !divergence.is_stopping();
        };
        if divergence.is_stopping() {
            return false;
        }
        inject!(Bug::LiarAskedForever, return false);

        if self.slow.len() < SLOW {
            self.slow.insert(slow);
            self.fetching = None;
            self.fetch_epochs(ctx, HEDGED_EPOCHS);
        }
        if self.fetching.is_none() {
            // No other request was sent, so keep waiting for the slow peer.
            self.slow.remove(&slow);
            self.fetching = Some(slow);
        } else if self.slow.contains(&slow) {
            self.record_failure(slow);
        }

        self.schedule_sync_timer(ctx);
        false
    }

    /// Reports sync progress, with a final report once no peer is ahead. Anyone can claim a later
    /// epoch, so claims alone are not reported while this node is keeping up.
    pub(crate) fn report_sync_progress(&mut self, ctx: &mut Context) {
        let is_on_time = keeps_up(ctx);
        let own = ctx.state().epoch();
        let further = if self.fetching.is_some() { self.best(own) } else { None };
        let Some(progress) = &mut self.progress else { return };
        progress.is_reported |= progress.verified > 0 || !is_on_time;
        let progress = *progress;
        if further.is_none() {
            self.progress = None;
        }
        if !progress.is_reported {
            return;
        }

        let best = further.map_or(own, |(_, best)| best.max(own));
        let elapsed = ctx.now().mono.saturating_sub(progress.since);
        let per_kilosecond = if progress.before > 0 {
            progress.before.saturating_mul(1_000_000).checked_div(elapsed)
        } else {
            None
        };
        let verified = progress.verified;
        ctx.report(Report::Following(SyncProgress { epoch: own, best, verified, per_kilosecond }));
    }

    /// Adds the epochs of one response to the progress.
    pub(crate) const fn count_verified(&mut self, verified: u64) {
        if let Some(progress) = &mut self.progress {
            progress.before = progress.verified;
            progress.verified = progress.verified.saturating_add(verified);
        }
    }

    /// Records that a peer did not deliver the requested epochs.
    pub(crate) fn drop_peer(&mut self, failed: Hotkey) {
        // The peer is asked again only after it sends a new status, and rejoins the queue at the
        // back.
        self.claims.remove(&failed);
        self.record_failure(failed);
        self.answered_epochs(failed);
    }

    /// Marks the peer's request for epochs as finished. Returns whether the peer was the current
    /// sync peer or an overdue one.
    pub(crate) fn answered_epochs(&mut self, peer: Hotkey) -> bool {
        let current = self.fetching.take_if(|fetching| *fetching == peer).is_some();
        self.slow.remove(&peer) || current
    }

    /// Decodes a fetched epoch, and returns it with whether the host has verified its signatures.
    pub(crate) fn decode_fetched(
        &self,
        ctx: &Context,
        message: proto::EpochBundle,
    ) -> Option<(EpochBundle, bool)> {
        let cache = self.signatures.as_ref();
        if let Some(bundle) = cache.and_then(|cache| cache.take(&message)) {
            return defined_epoch(ctx, bundle).map(|bundle| (bundle, true));
        }
        let bundle = decode_epoch(ctx, message)?;
        let is_checked = cache.is_some_and(|cache| cache.contains(&fingerprint(&bundle)));
        Some((bundle, is_checked))
    }
}

pub(crate) fn schedule_status(ctx: &mut Context) {
    let at = ctx.now().mono.saturating_add(ctx.schedule().epoch / 2);
    ctx.set_timer(Timer::Status, at);
}

/// Returns whether this node is deciding epochs on time, in which case peers' claims of later
/// epochs are not worth reporting.
fn keeps_up(ctx: &Context) -> bool {
    ctx.witnessed_last_close() && !is_late(ctx)
}

/// Returns whether the decision is overdue: the deadline passed over a quarter of an epoch ago.
fn is_late(ctx: &Context) -> bool {
    ctx.now().mono > ctx.deadline().saturating_add(ctx.schedule().epoch / 4)
}

/// Returns whether a fetched epoch builds on this node's last cut, is certified by the committee,
/// and contains only signed items. If `is_checked`, the host has verified the signatures.
pub(crate) fn is_authentic(
    ctx: &Context,
    cut: &Cut,
    certificate: &Certificate,
    items: &[Item],
    is_checked: bool,
) -> bool {
    let names_cut = certificate.cut == cut.id();
    inject!(Bug::CutUnbound, names_cut = true);

    cut.subnet == ctx.subnet()
        && cut.prev == ctx.state().head()
        && names_cut
        && certificate.epoch == cut.epoch
        && is_certified(ctx, cut.epoch, certificate, is_checked)
        && items.iter().all(|item| *item.subnet() == ctx.subnet() && (is_checked || item.verify()))
}

fn is_certified(ctx: &Context, epoch: Epoch, certificate: &Certificate, is_checked: bool) -> bool {
    inject!(Bug::CertificateUnverified, return true);
    if is_checked {
        verify_signers(certificate, ctx.committee()).is_ok()
    } else {
        verify_certificate(certificate, &ctx.subnet(), epoch, ctx.committee()).is_ok()
    }
}
