//! Slashing protection: decides whether this process may sign.
//!
//! A hotkey must never sign two different votes for one slot, even after disk damage or when
//! another process uses the same key. A validator therefore signs only if the agreement log of the
//! open height is present and intact, or after listening for its own key for one epoch length.
//! If another process may have the key, it also waits for a takeover (see `takeover.rs`).
//!
//! ```text
//! log of the open height:  intact ► Probing   lost ► Listening   lost after a vote ► Mute
//!
//! Probing             ── no peer is ahead ────────────────────────► Active
//! Probing, Active     ── fetches epochs it did not witness ───────► Listening
//! Probing, Listening  ── sees an unlogged list of its key ────────► Listening
//! Probing, Listening  ── sees an unlogged vote or proposal ───────► Mute
//! Probing, Active     ── stores a cut that another process signed ► Listening
//! Listening           ── one epoch length without any of these ───► Active
//! Mute                ── that epoch passes, or is resumed ────────► Listening
//! Mute                ── reaches the epoch of an imported log ────► Probing
//! ```
//!
//! The log of a height is created only once this node may sign there, or claims its key there. It
//! is not created while the node listens for messages that an earlier process may have signed. If it
//! restarts in the meantime, it finds no log and listens again.
//!
//! A validator that is a quorum by itself could certify a second history from an old copy of its disk,
//! which looks like a restart. It therefore stays in `Probing` or `Listening` until a peer vouches for
//! its last cut, or for [`RESTART_WAIT_MS`].
//!
//! In every state, a node signs nothing in an epoch that a peer has proved certified. That, listening
//! and the takeover are the only protections against a copied or rolled-back disk.

use ganglion_types::{CutId, Epoch, inject};

use super::marks::{LOCAL_PROVEN, LOCAL_VOTED, epoch_mark, proof_mark, proven_epoch};
use super::signing_state::SigningState;
use super::takeover::{KeyUse, Overdue, Takeover};
use crate::catch_up::vouching::{Doubt, Vouching};
use crate::context::Context;
use crate::effect::{Effect, Halt, Report, Timer};

/// How long a validator that is a quorum by itself waits for a peer after a start. Peers redial it
/// within 30 s. The wait must end, because a subnet may have no other node, and registering one needs
/// a cut. It cannot depend on the ledger having miners, because an old ledger is the one that lacks them.
pub const RESTART_WAIT_MS: u64 = 35_000;
/// The time after genesis in which a first start counts as part of the launch.
pub const LAUNCH_MS: u64 = 10 * 60_000;

/// The data that the store recovered from the previous process.
#[derive(Clone, Debug, Default)]
pub struct Recovered {
    /// The epoch of the signing watermark: 0 for a new node, and `None` if the file is missing or
    /// damaged.
    pub signed: Option<Epoch>,
    /// The entries of the agreement log at the watermark's height; `None` unless the log contains
    /// everything that was signed there. Without a watermark, those of the open height's log.
    pub log: Option<Vec<Vec<u8>>>,
    /// Item sequence numbers below this value may have been used.
    pub seq_reserved: u64,
    /// The moving averages of the validator's scores.
    pub scores: Option<Vec<u8>>,
    /// The weight vectors that the validator committed to, encoded by
    /// [`crate::round::commit_reveal::SealedRows::to_bytes`].
    pub sealed: Option<Vec<u8>>,
}

/// The slashing-protection state, which determines whether this process may sign.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Voting {
    /// Not started.
    Idle(Start),
    /// The log is intact. The node waits to learn whether any peer is ahead.
    Probing,
    /// The node signs nothing and watches for messages signed with its own key.
    Listening {
        /// Whether a previous process may have signed such messages without leaving a log here.
        unsure: bool,
    },
    /// The node signs nothing up to and including this height.
    Mute(Epoch),
    /// No longer entered: a node without a watermark listens instead.
    MuteOneEpoch {
        /// The first epoch observed from its start; `None` until that epoch begins.
        whole: Option<Epoch>,
    },
    /// The node may sign.
    Active,
}

/// The condition of the slashing-protection data at startup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// Everything that was signed at the open height is known.
    Whole,
    /// There is no log of the open height: the data directory or its key is new, or the node
    /// reached this height by syncing.
    Unlogged,
    /// The log of this height is damaged or lost, so some of the signed messages are unknown.
    Torn(Epoch),
    /// The watermark is missing, so even the last height at which the key signed is unknown.
    Unknown,
}

impl Voting {
    /// The state at start, for a node whose next epoch to close is `closing`.
    #[must_use]
    pub fn new(recovered: Recovered, closing: Epoch) -> Self {
        let has_log = recovered.log.is_some();
        // A process that stops while storing a decision leaves the log of the previous height.
        let is_last = |signed: Epoch| signed != Epoch::GENESIS && signed.next() == closing;
        Self::Idle(match recovered.signed {
            None => Start::Unknown,
            Some(signed) if has_log && (signed >= closing || is_last(signed)) => Start::Whole,
            Some(signed) if signed >= closing => Start::Torn(signed),
            Some(_) => Start::Unlogged,
        })
    }
}

/// A message of the open height that is signed with this node's key, but not in its log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unlogged {
    /// An inclusion list. A second one is no offence.
    List,
    /// A vote or a proposal.
    Vote,
}

/// Decides whether this process may sign, and when the log of a height is started.
#[derive(Debug)]
pub(crate) struct SlashingProtection {
    voting: Voting,
    /// Until this time on the monotonic clock, fetching an epoch that this node did not witness
    /// means that its key may have signed elsewhere.
    unsure_until: u64,
    /// The length of the wait of a validator that is a quorum by itself.
    pub(crate) restart_wait: u64,
    /// The time on the monotonic clock at which that wait ends.
    alone_from: u64,
    /// The epoch of an intact log that this node has yet to reach, as after an import.
    later_log: Option<Epoch>,
    /// The last epoch in which a previous process may have signed without a record here.
    unrecorded_through: Epoch,
    /// The epoch in which the operator accepts the risk of contradicting a lost record.
    resumed: Option<Epoch>,
    pub(crate) vouching: Vouching,
    pub(crate) takeover: Takeover,
    /// The last epoch in which this process signed a list to claim its key.
    claimed: Option<Epoch>,
    /// The last epoch that a peer has proved certified to this process.
    proven: Epoch,
    /// The same for earlier processes. The operator may overrule it, as that peer may be lost.
    proven_earlier: Epoch,
    /// The stored form of `proven_earlier`, until the checkpoint is known.
    proof_mark: Vec<u8>,
}

impl SlashingProtection {
    pub(crate) fn new(recovered: Recovered, closing: Epoch) -> Self {
        let has_log = recovered.log.is_some();
        let later_log = recovered.signed.filter(|signed| has_log && *signed > closing);
        let unrecorded_through = match recovered.signed {
            Some(signed) if !has_log => signed.next(),
            _ => Epoch::GENESIS,
        };
        let takeover = Takeover::new(recovered.signed, has_log);
        let voting = Voting::new(recovered, closing);
        Self {
            voting,
            unsure_until: 0,
            restart_wait: RESTART_WAIT_MS,
            alone_from: 0,
            later_log,
            unrecorded_through,
            resumed: None,
            vouching: Vouching::default(),
            takeover,
            claimed: None,
            proven: Epoch::GENESIS,
            proven_earlier: Epoch::GENESIS,
            proof_mark: Vec::new(),
        }
    }

    /// Returns whether a node that lost its data must wait for another period. It does so until it
    /// has been level with its peers for a whole one, even if it is a quorum by itself.
    pub(crate) fn needs_peer(&mut self, ctx: &Context, is_level: bool) -> bool {
        let stays_level = self.vouching.stays_level(ctx, is_level);
        self.vouching.is_waiting() && !stays_level && !self.is_resumed(ctx)
    }

    /// Returns when to check again, if this node is a quorum by itself and still waits for its peers
    /// to show it any later epochs.
    pub(crate) fn next_check_alone(&self, ctx: &Context) -> Option<u64> {
        let now = ctx.now().mono;
        let waits = now < self.alone_from && is_quorum_alone(ctx) && !self.is_resumed(ctx);
        waits.then(|| self.alone_from.min(now.saturating_add(probe_time(ctx))))
    }

    pub(crate) fn restore_proof(&mut self, mark: &[u8]) {
        self.proof_mark = mark.to_vec();
    }

    pub(crate) fn recall_proof(&mut self, checkpoint: Option<(Epoch, CutId)>) {
        self.proven_earlier = proven_epoch(&self.proof_mark, checkpoint).unwrap_or(Epoch::GENESIS);
    }

    /// Whether this process has seen no proof that the open epoch is certified.
    pub(crate) fn wants_proof(&self, ctx: &Context) -> bool {
        self.proven < ctx.closing()
    }

    /// Whether the open epoch is known to be certified, so that signing it could fork the subnet.
    pub(crate) fn is_proven(&self, ctx: &Context) -> bool {
        !self.wants_proof(ctx) || (ctx.closing() <= self.proven_earlier && !self.is_resumed(ctx))
    }

    /// Whether a proof or this key's own record shows that later epochs exist.
    pub(crate) fn is_behind_record(&self, ctx: &Context) -> bool {
        let has_signed_later = matches!(self.voting, Voting::Mute(last) if last > ctx.closing());
        has_signed_later || self.later_log.is_some() || self.is_proven(ctx)
    }

    /// Stops signing through `epoch`, also after a restart.
    pub(crate) fn on_proven(
        &mut self,
        ctx: &mut Context,
        epoch: Epoch,
        checkpoint: Option<(Epoch, CutId)>,
    ) {
        if epoch > self.proven.max(self.proven_earlier) {
            ctx.send(Effect::SaveLocal { key: LOCAL_PROVEN, value: proof_mark(epoch, checkpoint) });
        }
        self.proven = self.proven.max(epoch);
        self.report(ctx);
    }

    /// Restores the knowledge that peers showed an unlogged vote of this key in the open epoch.
    pub(crate) fn restore_unlogged_vote(&mut self, epoch: Epoch) {
        let is_mute_longer = matches!(self.voting, Voting::Idle(Start::Torn(last)) if last > epoch);
        if !is_mute_longer && self.later_log.is_none() {
            self.voting = Voting::Idle(Start::Torn(epoch));
        }
    }

    /// Lets this node sign in `epoch` although its record of that epoch is lost.
    pub(crate) fn resume(&mut self, ctx: &mut Context, epoch: Epoch) {
        inject!(Bug::ResumeIgnored, return);
        self.resumed = Some(epoch);
        if self.is_resumed(ctx) && matches!(self.voting, Voting::Mute(_)) {
            self.listen(ctx, true);
            // It has listened while it was mute.
            ctx.set_timer(Timer::Listen, ctx.now().mono.saturating_add(probe_time(ctx)));
        }
    }

    pub(crate) fn is_resumed(&self, ctx: &Context) -> bool {
        self.resumed == Some(ctx.closing())
    }

    /// Returns whether only the operator, or the end of the open epoch, lets this node sign again.
    pub(crate) const fn is_mute(&self) -> bool {
        matches!(self.voting, Voting::Mute(_))
    }

    /// Returns whether this node has a key and may sign with it now.
    pub(crate) fn may_sign(&self, ctx: &Context) -> bool {
        ctx.me().is_some() && self.voting == Voting::Active && !self.is_proven(ctx)
    }

    /// Whether this node writes an agreement log. Miners and observers sign nothing that it would
    /// have to contain, so they save its disk syncs.
    pub(crate) fn keeps_log(&self, ctx: &Context) -> bool {
        let is_member = ctx.me().is_some_and(|me| ctx.committee().stake_of(&me).is_some());
        let signs = self.may_sign(ctx) || self.claimed == Some(ctx.closing());
        signs && (is_member || ctx.is_validator())
    }

    /// Returns whether a node that has listened must still wait for a takeover, and if so sets the
    /// timer to check again.
    pub(crate) fn awaits_takeover(&mut self, ctx: &mut Context, overdue: Option<Overdue>) -> bool {
        let is_over_by_halt = self.takeover.on_check(overdue);
        if is_over_by_halt || self.is_resumed(ctx) || self.takeover.is_over_without_claim(ctx) {
            return false;
        }
        self.takeover.set_listened(true);
        ctx.set_timer(Timer::Listen, ctx.now().mono.saturating_add(probe_time(ctx)));
        true
    }

    /// Starts the open height's log and returns the timestamp for a list, if this node should now
    /// claim its key with one.
    pub(crate) fn claim_key(&mut self, ctx: &mut Context) -> Option<u64> {
        if !self.may_have_signed_unrecorded() || self.is_proven(ctx) {
            return None;
        }
        let time = self.takeover.claim_time(ctx)?;
        self.claimed = Some(ctx.closing());
        ctx.send(Effect::ResetLog(ctx.closing()));
        Some(time)
    }

    /// Takes what the open epoch's certified data shows about the key, before that epoch is stored.
    pub(crate) fn on_cut(&mut self, ctx: &mut Context, key_use: KeyUse, cut_time: u64) {
        if self.is_resumed(ctx) {
            self.takeover.excuse_open_epoch(ctx);
        }
        let before = self.state(ctx);
        self.takeover.on_cut(ctx, key_use, cut_time);
        if self.state(ctx) != before {
            self.report(ctx);
        }
    }

    /// Stops reporting another process during a halt, because the operator may have to resume this one.
    pub(crate) fn on_halted(&mut self, ctx: &mut Context) {
        if self.takeover.is_key_in_use() {
            self.takeover.on_halted();
            self.report(ctx);
        }
    }

    pub(crate) fn begin_voting(&mut self, ctx: &mut Context) {
        let first = ctx.closing() == Epoch::GENESIS.next();
        let age = ctx.now().wall.saturating_sub(ctx.manifest().genesis_time);
        // In a subnet older than one epoch, a data directory without history may not be the first
        // to use its key. That doubt has no time limit, since peers may be unreachable for any
        // time.
        let late = first && age >= ctx.schedule().epoch;
        self.unsure_until = if late { u64::MAX } else { one_epoch_later(ctx) };

        self.takeover.on_started(ctx);

        let Voting::Idle(start) = self.voting.clone() else { return };
        let is_launch = first && (!late || (start == Start::Unlogged && age <= LAUNCH_MS));
        if !is_launch {
            self.alone_from = ctx.now().mono.saturating_add(self.restart_wait);
        }

        let waits_alone = self.next_check_alone(ctx).is_some();
        match start {
            Start::Whole if self.later_log.is_some() => self.mute_through(ctx, ctx.closing()),
            Start::Torn(epoch) => self.mute_through(ctx, epoch),
            _ if ctx.closing() <= self.proven_earlier => self.listen(ctx, true),
            _ if self.takeover.is_waiting() && ctx.is_validator() => self.listen(ctx, true),
            Start::Unknown if ctx.is_validator() => self.listen(ctx, true),
            Start::Unlogged if ctx.is_validator() && (late || !first) => self.listen(ctx, true),
            Start::Whole if ctx.is_validator() && (!first || waits_alone) => self.probe(ctx),
            Start::Unknown | Start::Unlogged | Start::Whole => self.begin_signing(ctx),
        }
    }

    fn probe(&mut self, ctx: &mut Context) {
        if self.takeover.is_waiting() {
            return self.listen(ctx, true);
        }
        ctx.set_timer(Timer::Listen, ctx.now().mono.saturating_add(probe_time(ctx)));
        self.set_voting(ctx, Voting::Probing);
    }

    fn mute_through(&mut self, ctx: &mut Context, epoch: Epoch) {
        if self.is_resumed(ctx) {
            self.listen(ctx, true);
        } else {
            self.set_voting(ctx, Voting::Mute(epoch));
        }
    }

    /// Starts the open height's log and enables signing, so that everything signed from now on is
    /// logged.
    pub(crate) fn begin_signing(&mut self, ctx: &mut Context) {
        // After a takeover in a halt, the cut may cite the list of the process that this one
        // replaces. That process cannot have signed in an epoch that this one saw begin.
        if self.takeover.is_waiting() && !ctx.witnessed_last_close() {
            self.takeover.excuse_open_epoch(ctx);
        }
        self.activate(ctx);
    }

    fn activate(&mut self, ctx: &mut Context) {
        self.later_log = None;
        ctx.send(Effect::ResetLog(ctx.closing()));
        // Any other key may become a validator's in the epochs after the backup.
        if ctx.is_validator() && self.vouching.is_waiting() {
            self.vouching.set(ctx, None);
        }
        // The operator has given up the epochs of that proof.
        if ctx.closing() <= std::mem::replace(&mut self.proven_earlier, Epoch::GENESIS) {
            ctx.send(Effect::SaveLocal { key: LOCAL_PROVEN, value: Vec::new() });
        }
        self.takeover.end(ctx);
        self.set_voting(ctx, Voting::Active);
    }

    fn set_voting(&mut self, ctx: &mut Context, voting: Voting) {
        self.voting = voting;
        self.report(ctx);
    }

    fn report(&self, ctx: &mut Context) {
        ctx.report(Report::Signing { active: self.may_sign(ctx), state: self.state(ctx) });
    }

    fn state(&self, ctx: &Context) -> SigningState {
        if self.is_proven(ctx) {
            return SigningState::EpochCertified;
        }

        match self.voting {
            Voting::Idle(_) => SigningState::Starting,
            Voting::Active => SigningState::Active,
            _ if self.takeover.is_key_in_use() => SigningState::KeyInUse,
            Voting::Mute(_) if self.is_behind_record(ctx) => SigningState::BehindRecord,
            Voting::Mute(_) | Voting::MuteOneEpoch { .. } => SigningState::RecordLost,
            Voting::Probing | Voting::Listening { .. } => match self.vouching.doubt() {
                Some(Doubt::Restored) => SigningState::Restored,
                Some(Doubt::Empty) => SigningState::StartedEmpty,
                _ if self.voting == Voting::Probing => SigningState::Probing,
                _ if self.takeover.is_waiting() => SigningState::TakingOver,
                _ => SigningState::Listening,
            },
        }
    }

    /// Returns how long the current wait lasts, or `None` if this node is not waiting to sign.
    pub(crate) fn listening_time(&self, ctx: &Context) -> Option<u64> {
        match self.voting {
            Voting::Probing => Some(probe_time(ctx)),
            Voting::Listening { .. } => Some(ctx.schedule().epoch),
            _ => None,
        }
    }

    /// Updates the signing state after an epoch was decided; `closing` is the next epoch.
    ///
    /// If the node fetched the epoch without witnessing it, its key may have signed after its own
    /// records end, so it listens again. An active node does so only shortly after startup. Only a
    /// certified epoch has this effect: if a peer's claim were enough, any Byzantine peer could
    /// silence a validator.
    pub(crate) fn epoch_passed(&mut self, ctx: &mut Context, closing: Epoch, key_use: KeyUse) {
        let unwitnessed = !ctx.witnessed_last_close();
        let unsure = unwitnessed && ctx.now().mono < self.unsure_until;
        if unsure {
            self.unsure_until = self.unsure_until.max(one_epoch_later(ctx));
        } else if ctx.witnessed_last_close() {
            self.unsure_until = self.unsure_until.min(one_epoch_later(ctx));
        }

        // The others close epochs without this node, so no peer's claim may keep it waiting.
        if self.vouching.is_waiting() && !unwitnessed && !is_quorum_alone(ctx) {
            self.vouching.set(ctx, None);
            self.report(ctx);
        }
        if closing == self.proven.max(self.proven_earlier).next() {
            self.report(ctx);
        }

        if self.later_log == Some(closing) {
            // The log has all that the key signed, as after a restart.
            self.later_log = None;
            return self.probe(ctx);
        }

        let has_won_claim =
            key_use == KeyUse::Here && self.claimed.map(Epoch::next) == Some(closing);
        let is_displaced = key_use == KeyUse::Elsewhere && self.takeover.is_waiting();
        match self.voting {
            _ if self.later_log.is_some() => self.mute_through(ctx, closing),
            Voting::Mute(height) if closing > height => {
                self.listen(ctx, unwitnessed || closing <= self.unrecorded_through);
            }
            Voting::Mute(height) if closing == height || self.is_resumed(ctx) => {
                self.mute_through(ctx, height);
            }
            // The node is no longer a validator. It must be able to sign, as it may register again.
            Voting::Probing | Voting::Listening { .. } if !ctx.is_validator() => {
                self.takeover.end(ctx);
                self.set_voting(ctx, Voting::Active);
            }
            // The key can be observed only at the open height, so listen for a full epoch length
            // after the last fetched epoch.
            Voting::Probing | Voting::Listening { .. } if unwitnessed || is_displaced => {
                self.listen(ctx, true);
            }
            Voting::Listening { .. } if has_won_claim => self.activate(ctx),
            Voting::Active if !ctx.is_validator() => self.takeover.end(ctx),
            Voting::Active if unsure || is_displaced || self.vouching.is_waiting() => {
                self.listen(ctx, true);
            }
            _ => {}
        }
    }

    /// Returns whether this key may have signed messages at the open height that this node has no
    /// record of. The height's log is not started in that case.
    pub(crate) fn may_have_signed_unrecorded(&self) -> bool {
        self.voting == Voting::Listening { unsure: true }
    }

    fn listen(&mut self, ctx: &mut Context, unsure: bool) {
        ctx.set_timer(Timer::Listen, one_epoch_later(ctx));
        let was_waiting = self.takeover.is_waiting();
        self.takeover.on_listening(ctx);
        // A node that waits for a takeover expects messages of its key, so they must not stop it.
        let is_waiting = self.takeover.is_waiting();
        let unsure = unsure || is_waiting;
        if self.voting != (Voting::Listening { unsure }) || is_waiting != was_waiting {
            self.set_voting(ctx, Voting::Listening { unsure });
        }
    }

    /// Handles a message of the open height that is signed with this node's key but is not in its
    /// log. Halts unless a previous process can have signed it.
    ///
    /// Messages of the previous process may be the only remaining trace of it, if its data
    /// directory was lost or rolled back, or the key was on another machine.
    pub(crate) fn own_key_seen(&mut self, ctx: &mut Context, message: Unlogged) {
        let epoch = ctx.closing();
        if self.is_resumed(ctx) || !self.wants_proof(ctx) {
            return;
        }
        match self.voting {
            Voting::Active | Voting::Listening { unsure: false } => {
                // Both processes may stop and be restarted, and must not then resume together.
                self.takeover.begin(ctx);
                ctx.halt(Halt::Twin { epoch });
            }
            Voting::Probing | Voting::Listening { unsure: true } => {
                // A second list is no offence, but a second vote could be slashed.
                let may_resume = message == Unlogged::List;
                inject!(Bug::OwnListMutes, may_resume = false);
                inject!(Bug::OwnVoteOverlooked, may_resume = true);
                if may_resume {
                    // A second process with this key would vote soon after its list.
                    return self.listen(ctx, true);
                }
                // The peer that showed the vote may be gone after a restart.
                if let Some(me) = ctx.me() {
                    ctx.send(Effect::SaveLocal { key: LOCAL_VOTED, value: epoch_mark(&me, epoch) });
                }
                self.set_voting(ctx, Voting::Mute(epoch));
            }
            Voting::Mute(_) | Voting::MuteOneEpoch { .. } | Voting::Idle(_) => {}
        }
    }
}

/// Returns the probing time: long enough for peers to connect and answer, but short relative to
/// an epoch.
const fn probe_time(ctx: &Context) -> u64 {
    ctx.schedule().epoch / 5
}

const fn one_epoch_later(ctx: &Context) -> u64 {
    ctx.now().mono.saturating_add(ctx.schedule().epoch)
}

/// Returns whether this node has no peer that would show it votes, and is not a quorum by itself.
pub(crate) fn is_cut_off(ctx: &Context) -> bool {
    !ctx.connected().iter().any(|peer| ctx.is_witness(peer)) && !is_quorum_alone(ctx)
}

fn is_quorum_alone(ctx: &Context) -> bool {
    let own = ctx.me().and_then(|me| ctx.committee().stake_of(&me)).unwrap_or(0);
    ctx.committee().is_quorum(own)
}
