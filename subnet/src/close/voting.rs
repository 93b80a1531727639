//! Slashing protection: decides whether this process may sign.
//!
//! A hotkey must never sign two different votes for one slot, even after disk damage or when
//! another process uses the same key. A validator therefore signs only if the agreement log of the
//! open height is present and intact, or after listening for its own key for one epoch length.
//!
//! ```text
//! log of the open height:  intact ► Probing   none ► Listening   torn ► Mute   no watermark ► MuteOneEpoch
//!
//! Probing             ── nobody is further ───────────────────────► Active
//! Probing, Active     ── others lead on through epochs ───────────► Listening
//! Listening           ── one length without its own key ──────────► Active
//! Listening           ── its key at a height that has no log here ► Mute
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

/// What the store remembers of the process before this one.
#[derive(Clone, Debug, Default)]
pub struct Recovered {
    /// The epoch of the watermark; `None` if the file is gone or damaged. 0 for a new node.
    pub signed: Option<Epoch>,
    /// Entries of the agreement log of the watermark's height, if it holds all that was signed.
    pub log: Option<Vec<Vec<u8>>>,
    /// Item numbers below this one may have been used.
    pub seq_reserved: u64,
    /// The moving averages of the validator's scores.
    pub scores: Option<Vec<u8>>,
    /// The rows of weights that it committed to ([`crate::round::commit_reveal::SealedRows::to_bytes`]).
    pub sealed: Option<Vec<u8>>,
}

/// The right to sign.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Voting {
    /// Not started.
    Idle(Start),
    /// The log is whole: waiting to hear whether anybody is further than we are.
    Probing,
    /// Signing nothing, looking for signatures of our own key.
    Listening {
        /// Whether a process before this one may have made them, and left no log of them.
        unsure: bool,
    },
    /// Signing nothing up to this height.
    Mute(Epoch),
    /// Signing nothing until an epoch was seen from its start to its end.
    MuteOneEpoch {
        /// The epoch that is seen from its start.
        whole: Option<Epoch>,
    },
    /// Signing.
    Active,
}

/// What was found at start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// All that was signed at the open height is known.
    Whole,
    /// The open height has no log here: the directory or its key is new, or others have led it there.
    Unlogged,
    /// Something signed at this height is lost.
    Torn(Epoch),
    /// It is not even known at which height something was signed.
    Unknown,
}

impl Voting {
    /// The state at start, for a node whose next epoch to close is `closing`.
    #[must_use]
    pub fn new(recovered: Recovered, closing: Epoch) -> Self {
        let whole = recovered.log.is_some();
        // A process that ends while it stores a decision leaves the log of the height before.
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
    /// Whether anything may be signed now. Miners and observers have no votes to contradict.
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
        // In a subnet that is older, a directory without a past may be the second one of its key, however
        // long nobody is there to say so.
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

    /// Long enough for peers to connect and answer; short against an epoch.
    const fn probing(&self) -> u64 {
        self.schedule.epoch / 5
    }

    /// From now on all that is signed at the open height is in its log.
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
        // Who hears nobody hears nothing of its key either, and nor does who is on the way to the open height.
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

    /// Whether nobody is connected without whom this node can decide nothing.
    fn is_cut_off(&self) -> bool {
        let own = self.me.and_then(|me| self.committee.stake_of(&me)).unwrap_or(0);
        self.connected.is_empty() && !self.committee.is_quorum(own)
    }

    /// An epoch was decided; `closing` is the next. If a peer has shown that it was over before anything of it was
    /// heard here, this key may have signed since the records of this process end. Only soon after the start; and
    /// a mere claim says nothing, or any liar could silence a validator.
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
            // It has a seat no more, and may get another.
            Voting::Probing | Voting::Listening { .. } if !self.is_validator() => {
                self.set_voting(Voting::Active);
            }
            // Only of the height that is open can it be heard: one length from the last that has passed.
            Voting::Probing | Voting::Listening { .. } if led => self.listen(true),
            Voting::Active if unsure && self.is_validator() => self.listen(true),
            _ => {}
        }
    }

    /// Whether what this key signed at the open height may be missing here. Then its log is not begun.
    pub(crate) fn is_unsure(&self) -> bool {
        self.voting == Voting::Listening { unsure: true }
    }

    fn listen(&mut self, unsure: bool) {
        self.set_timer(Timer::Listen, self.in_one_length());
        if self.voting != (Voting::Listening { unsure }) {
            self.set_voting(Voting::Listening { unsure });
        }
    }

    /// A statement in our name, for the height being closed, that this process has not made.
    ///
    /// What the process before this one said at this height may still be on its way to us, and may be all that
    /// is left of it: of a directory that was lost, or of the machine that the key was on.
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
