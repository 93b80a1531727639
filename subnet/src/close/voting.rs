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

use ganglion_types::{Epoch, Role};

use crate::effect::{Effect, Halt, Phase, Report, Timer};
use crate::participant::Participant;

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
        let whole = recovered.log.is_some();
        // A process that stops while storing a decision leaves the log of the previous height.
        let is_last = |signed: Epoch| signed != Epoch::GENESIS && signed.next() == closing;
        Self::Idle(match recovered.signed {
            None => Start::Unknown,
            Some(signed) if whole && (signed >= closing || is_last(signed)) => Start::Whole,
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

impl Participant {
    /// Returns whether this node may sign now. Miners and observers have no votes to contradict, so
    /// they normally skip the wait at startup.
    #[must_use]
    pub fn may_sign(&self) -> bool {
        self.me.is_some() && self.voting == Voting::Active
    }

    /// Whether this node writes an agreement log. Miners and observers sign nothing that it would
    /// have to contain, so they save its disk syncs.
    pub(crate) fn keeps_log(&self) -> bool {
        let is_member = self.me.is_some_and(|me| self.committee.stake_of(&me).is_some());
        self.may_sign() && (is_member || self.is_validator())
    }

    pub(crate) fn begin_voting(&mut self) {
        let first = self.closing() == Epoch::GENESIS.next();
        let age = self.now.wall.saturating_sub(self.config.manifest.genesis_time);
        // In a subnet older than one epoch, a data directory without history may not be the first
        // to use its key. That doubt has no time limit, since peers may be unreachable for any
        // time.
        let late = first && age >= self.schedule.epoch;
        self.unsure_until = if late { u64::MAX } else { self.in_one_length() };
        let Voting::Idle(start) = self.voting.clone() else { return };
        match start {
            Start::Unknown => self.set_voting(Voting::MuteOneEpoch { whole: None }),
            Start::Torn(epoch) => self.set_voting(Voting::Mute(epoch)),
            Start::Unlogged if self.is_validator() && (late || !first) => self.listen(true),
            Start::Whole if self.is_validator() && !first => {
                self.set_timer(Timer::Listen, self.now.mono.saturating_add(self.probing()));
                self.set_voting(Voting::Probing);
            }
            Start::Unlogged | Start::Whole => self.begin_signing(),
        }
    }

    /// Returns the probing time: long enough for peers to connect and answer, but short relative to
    /// an epoch.
    const fn probing(&self) -> u64 {
        self.schedule.epoch / 5
    }

    /// Starts the open height's log and enables signing, so that everything signed from now on is
    /// logged.
    fn begin_signing(&mut self) {
        self.send(Effect::ResetLog(self.closing()));
        self.set_voting(Voting::Active);
    }

    fn set_voting(&mut self, voting: Voting) {
        self.voting = voting;
        let active = self.may_sign();
        let reason = self.voting.reason();
        self.report(Report::Voting { active, reason });
    }

    fn is_validator(&self) -> bool {
        self.own_entry().is_some_and(|(_, member)| member.role == Role::Validator)
    }

    const fn in_one_length(&self) -> u64 {
        self.now.mono.saturating_add(self.schedule.epoch)
    }

    pub(crate) fn on_listen_over(&mut self) {
        let wait = match self.voting {
            Voting::Probing => self.probing(),
            Voting::Listening { .. } => self.schedule.epoch,
            _ => return,
        };
        // A node without peers, or one that is still syncing, cannot see messages signed with its
        // key at the open height, so it must keep waiting.
        self.sync.count_present();
        let behind = !self.saw_last && self.sync.is_behind(self.state.epoch());
        if self.is_cut_off() || (self.is_unsure() && behind) {
            return self.set_timer(Timer::Listen, self.now.mono.saturating_add(wait));
        }
        self.begin_signing();
        self.resume_agreement();
        if self.phase == Phase::Window {
            self.start_round();
        }
    }

    /// Returns whether this node has no peers and is not a quorum by itself.
    fn is_cut_off(&self) -> bool {
        let own = self.me.and_then(|me| self.committee.stake_of(&me)).unwrap_or(0);
        self.connected.is_empty() && !self.committee.is_quorum(own)
    }

    /// Updates the signing state after an epoch was decided; `closing` is the next epoch.
    ///
    /// If the node fetched the epoch without witnessing it, its key may have signed after its own
    /// records end, so it listens again. An active node does so only shortly after startup. Only a
    /// certified epoch has this effect: if a peer's claim were enough, any Byzantine peer could
    /// silence a validator.
    pub(crate) fn epoch_passed(&mut self, closing: Epoch) {
        let led = !self.saw_last;
        let unsure = led && self.now.mono < self.unsure_until;
        if unsure {
            self.unsure_until = self.unsure_until.max(self.in_one_length());
        } else if !led {
            self.unsure_until = self.unsure_until.min(self.in_one_length());
        }
        match self.voting {
            Voting::Mute(height) if closing > height => self.listen(led),
            Voting::MuteOneEpoch { whole: None } => {
                self.voting = Voting::MuteOneEpoch { whole: Some(closing) };
            }
            Voting::MuteOneEpoch { whole: Some(whole) } if closing > whole => self.listen(led),
            // The node is no longer a validator. It must be able to sign, as it may register again.
            Voting::Probing | Voting::Listening { .. } if !self.is_validator() => {
                self.set_voting(Voting::Active);
            }
            // The key can be observed only at the open height, so listen for a full epoch length
            // after the last fetched epoch.
            Voting::Probing | Voting::Listening { .. } if led => self.listen(true),
            Voting::Active if unsure && self.is_validator() => self.listen(true),
            _ => {}
        }
    }

    /// Returns whether this key may have signed messages at the open height that this node has no
    /// record of. The height's log is not started in that case.
    pub(crate) fn is_unsure(&self) -> bool {
        self.voting == Voting::Listening { unsure: true }
    }

    fn listen(&mut self, unsure: bool) {
        self.set_timer(Timer::Listen, self.in_one_length());
        if self.voting != (Voting::Listening { unsure }) {
            self.set_voting(Voting::Listening { unsure });
        }
    }

    /// Handles a message for the open height that is signed with this node's key but was not
    /// created by this process. Halts unless a previous process can have signed it.
    ///
    /// Messages of the previous process may still be in transit. They may be the only remaining
    /// trace of it, if its data directory was lost or the key was on another machine.
    pub(crate) fn own_key_seen(&mut self, epoch: Epoch) {
        if self.is_unsure() {
            return self.set_voting(Voting::Mute(epoch));
        }
        let may_be_ours = match self.voting {
            Voting::Active => false,
            Voting::Probing | Voting::Listening { .. } => self.close.has_recovered_log(),
            Voting::Mute(height) => epoch <= height,
            Voting::MuteOneEpoch { .. } | Voting::Idle(_) => true,
        };
        if !may_be_ours {
            self.halt(Halt::Twin { epoch });
        }
    }
}
