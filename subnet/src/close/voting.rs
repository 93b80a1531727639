//! Slashing protection: decides whether this process may sign.
//!
//! A hotkey must never sign two different votes for one slot, even after disk damage or when
//! another process uses the same key. A validator therefore signs only if the agreement log of the
//! open height is present and intact, or after listening for its own key for one epoch length.
//!
//! ```text
//! log of the open height:  intact ► Probing   none ► Listening   torn ► Mute   no watermark ► MuteOneEpoch
//!
//! Probing             ── no peer is ahead ────────────────────────► Active
//! Probing, Active     ── fetches epochs it did not witness ───────► Listening
//! Listening           ── one epoch length without its own key ────► Active
//! Listening           ── sees its key at a height without a log ──► Mute
//! Mute, MuteOneEpoch  ── that epoch has passed ───────────────────► Listening
//! ```
//!
//! The log of a height is created only once this node may sign there, not while it listens for
//! messages that an earlier process may have signed. If it restarts in the meantime, it finds no
//! log and listens again.
//!
//! Listening is the only protection against a copied or rolled-back disk.

use ganglion_types::Epoch;

use crate::context::Context;
use crate::effect::{Effect, Halt, Report, Timer};

/// The data that the store recovered from the previous process.
#[derive(Clone, Debug, Default)]
pub struct Recovered {
    /// The epoch of the signing watermark: 0 for a new node, and `None` if the file is missing or
    /// damaged.
    pub signed: Option<Epoch>,
    /// The entries of the agreement log at the watermark's height; `None` unless the log contains
    /// everything that was signed there.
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
    /// The node signs nothing until it has observed one epoch from start to end.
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

    const fn reason(&self) -> &'static str {
        match self {
            Self::Idle(_) => "starting",
            Self::Probing => "asking peers how far they are",
            Self::Listening { .. } => "listening for its own key for one epoch",
            Self::Mute(_) => "mute: its record of what it signed at this height is damaged or lost",
            Self::MuteOneEpoch { .. } => "mute for one whole epoch: its signing record is gone",
            Self::Active => "signing",
        }
    }
}

/// Decides whether this process may sign, and when the log of a height is started.
#[derive(Debug)]
pub(crate) struct SlashingProtection {
    voting: Voting,
    /// Until this time on the monotonic clock, fetching an epoch that this node did not witness
    /// means that its key may have signed elsewhere.
    unsure_until: u64,
}

impl SlashingProtection {
    pub(crate) fn new(recovered: Recovered, closing: Epoch) -> Self {
        Self { voting: Voting::new(recovered, closing), unsure_until: 0 }
    }

    /// Returns whether this node has a key and may sign with it now.
    pub(crate) fn may_sign(&self, ctx: &Context) -> bool {
        ctx.me().is_some() && self.voting == Voting::Active
    }

    /// Whether this node writes an agreement log. Miners and observers sign nothing that it would
    /// have to contain, so they save its disk syncs.
    pub(crate) fn keeps_log(&self, ctx: &Context) -> bool {
        let is_member = ctx.me().is_some_and(|me| ctx.committee().stake_of(&me).is_some());
        self.may_sign(ctx) && (is_member || ctx.is_validator())
    }

    pub(crate) fn begin_voting(&mut self, ctx: &mut Context) {
        let first = ctx.closing() == Epoch::GENESIS.next();
        let age = ctx.now().wall.saturating_sub(ctx.manifest().genesis_time);
        // In a subnet older than one epoch, a data directory without history may not be the first
        // to use its key. That doubt has no time limit, since peers may be unreachable for any
        // time.
        let late = first && age >= ctx.schedule().epoch;
        self.unsure_until = if late { u64::MAX } else { one_epoch_later(ctx) };
        let Voting::Idle(start) = self.voting.clone() else { return };
        match start {
            Start::Unknown => self.set_voting(ctx, Voting::MuteOneEpoch { whole: None }),
            Start::Torn(epoch) => self.set_voting(ctx, Voting::Mute(epoch)),
            Start::Unlogged if ctx.is_validator() && (late || !first) => self.listen(ctx, true),
            Start::Whole if ctx.is_validator() && !first => {
                ctx.set_timer(Timer::Listen, ctx.now().mono.saturating_add(probe_time(ctx)));
                self.set_voting(ctx, Voting::Probing);
            }
            Start::Unlogged | Start::Whole => self.begin_signing(ctx),
        }
    }

    /// Starts the open height's log and enables signing, so that everything signed from now on is
    /// logged.
    pub(crate) fn begin_signing(&mut self, ctx: &mut Context) {
        ctx.send(Effect::ResetLog(ctx.closing()));
        self.set_voting(ctx, Voting::Active);
    }

    fn set_voting(&mut self, ctx: &mut Context, voting: Voting) {
        self.voting = voting;
        let active = self.may_sign(ctx);
        let reason = self.voting.reason();
        ctx.report(Report::Voting { active, reason });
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
    pub(crate) fn epoch_passed(&mut self, ctx: &mut Context, closing: Epoch) {
        let unwitnessed = !ctx.witnessed_last_close();
        let unsure = unwitnessed && ctx.now().mono < self.unsure_until;
        if unsure {
            self.unsure_until = self.unsure_until.max(one_epoch_later(ctx));
        } else if ctx.witnessed_last_close() {
            self.unsure_until = self.unsure_until.min(one_epoch_later(ctx));
        }
        match self.voting {
            Voting::Mute(height) if closing > height => self.listen(ctx, unwitnessed),
            Voting::MuteOneEpoch { whole: None } => {
                self.voting = Voting::MuteOneEpoch { whole: Some(closing) };
            }
            Voting::MuteOneEpoch { whole: Some(whole) } if closing > whole => {
                self.listen(ctx, unwitnessed)
            }
            // The node is no longer a validator. It must be able to sign, as it may register again.
            Voting::Probing | Voting::Listening { .. } if !ctx.is_validator() => {
                self.set_voting(ctx, Voting::Active);
            }
            // The key can be observed only at the open height, so listen for a full epoch length
            // after the last fetched epoch.
            Voting::Probing | Voting::Listening { .. } if unwitnessed => self.listen(ctx, true),
            Voting::Active if unsure && ctx.is_validator() => self.listen(ctx, true),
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
        if self.voting != (Voting::Listening { unsure }) {
            self.set_voting(ctx, Voting::Listening { unsure });
        }
    }

    /// Handles a message for the open height that is signed with this node's key but was not
    /// created by this process. Halts unless a previous process can have signed it.
    ///
    /// Messages of the previous process may still be in transit. They may be the only remaining
    /// trace of it, if its data directory was lost or the key was on another machine.
    pub(crate) fn own_key_seen(
        &mut self,
        ctx: &mut Context,
        epoch: Epoch,
        has_recovered_log: bool,
    ) {
        if self.may_have_signed_unrecorded() {
            return self.set_voting(ctx, Voting::Mute(epoch));
        }
        let may_be_ours = match self.voting {
            Voting::Active => false,
            Voting::Probing | Voting::Listening { .. } => has_recovered_log,
            Voting::Mute(height) => epoch <= height,
            Voting::MuteOneEpoch { .. } | Voting::Idle(_) => true,
        };
        if !may_be_ours {
            ctx.halt(Halt::Twin { epoch });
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

/// Returns whether this node has no peers and is not a quorum by itself.
pub(crate) fn is_cut_off(ctx: &Context) -> bool {
    let own = ctx.me().and_then(|me| ctx.committee().stake_of(&me)).unwrap_or(0);
    ctx.connected().is_empty() && !ctx.committee().is_quorum(own)
}
