//! The longer wait of a validator whose key another process may be using.
//!
//! Two processes with one hotkey have one peer id, so gossip does not reliably show either of them
//! what the other signs. Certified epochs do show it, and both processes get the same ones. A node
//! therefore takes a key over in three steps:
//!
//! 1. It listens until two cuts in a row have no inclusion list of the key.
//! 2. It *claims* the key: it signs a list, and nothing else. A second list is no offence.
//! 3. It signs everything once a cut cites that list. A cut cites at most one list of each member,
//!    so only one of two nodes that claim a key together can go on.
//!
//! A halted subnet certifies nothing, and may need this validator to go on. The node then falls back
//! on listening, as [`super::voting`] describes. If it sees a list of the key, it gives that process
//! the time to vote first. Otherwise it still claims the key before it votes.
//!
//! The claim costs one more epoch. Without it, two nodes that waited for the same cuts would begin
//! to sign together. A second node does not exit for good, because a replayed message could then
//! silence a validator until its operator wakes up.

use ganglion_types::sign::tagged_hash;
use ganglion_types::{Epoch, ItemId};

use super::marks::{LOCAL_TAKEOVER, epoch_mark};
use crate::context::Context;
use crate::effect::Effect;

/// The cuts in a row that must have no list of the key before a node claims it.
const UNUSED_CUTS: u8 = 2;
/// After so many cuts without a sign of another process, a node that has listened signs anyway.
/// Otherwise members that hide their lists, or leave out its own, could keep it waiting for good.
const QUIET_CUTS: u8 = 8;

// During a halt, a node checks five times in each epoch length whether it may go on.

/// It claims the key at the second check. At the first, it may merely have been suspended, and not
/// have asked any peer yet.
const CLAIM_AT_CHECK: u8 = 2;
/// It signs at this check, by which peers have shown it any other claim.
const SIGN_AT_CHECK: u8 = 4;
/// If another list of its key takes precedence, it signs at this one, unless that process has voted.
const SIGN_LATE_AT_CHECK: u8 = 8;

/// The inclusion lists that a node has of an overdue epoch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Overdue {
    /// The list of the key that this node has signed.
    pub(crate) own_list: Option<ItemId>,
    /// The lowest id among the lists of the key that this node has not signed.
    pub(crate) other_list: Option<ItemId>,
    /// Whether the members that have lists make a quorum with this key.
    pub(crate) is_quorum_possible: bool,
}

/// What a certified epoch shows about this node's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KeyUse {
    /// The cut cites the list that this node signed.
    Here,
    /// The epoch has a list or a precommit of the key that this node did not sign.
    Elsewhere,
    /// The cut cites no list of the key.
    Unused,
    /// The cut cites lists that this node has not seen, and one of them could be the key's.
    Unknown,
}

/// The progress of a wait.
#[derive(Clone, Copy, Debug, Default)]
struct Wait {
    /// The latest cuts in a row that have no list of the key.
    unused_cuts: u8,
    /// The cuts without a sign of another process that came after the node had listened.
    quiet_cuts: u8,
    /// Whether the node has listened for one epoch length, and seen nothing of its key since.
    has_listened: bool,
    /// Whether another process has signed since this one started, and has not been seen to stop.
    is_key_in_use: bool,
    /// The checks at which the open epoch was overdue, and this node could have helped.
    halted_checks: u8,
}

/// Decides whether a validator needs the longer wait, and when that ends.
#[derive(Debug)]
pub(crate) struct Takeover {
    wait: Option<Wait>,
    /// Whether this validator has no record that its key ever signed here.
    lacks_record: bool,
    /// The last epoch in which an unrecorded signature may be that of this node's own past.
    excused_through: Epoch,
    /// The wall clock when the process started.
    started_at: u64,
    is_disabled: bool,
}

impl Takeover {
    /// `signed` is the epoch of the signing watermark, and `has_log` whether that epoch's log is intact.
    pub(crate) fn new(signed: Option<Epoch>, has_log: bool) -> Self {
        let signed = signed.filter(|signed| *signed != Epoch::GENESIS);
        let excused_through = match signed {
            None => Epoch::GENESIS,
            Some(signed) if has_log => Epoch::new(signed.get().saturating_sub(1)),
            Some(signed) => signed.next(),
        };
        let lacks_record = signed.is_none();
        Self { wait: None, lacks_record, excused_through, started_at: 0, is_disabled: false }
    }

    /// Continues the wait of an earlier process, from its beginning.
    pub(crate) fn restore(&mut self) {
        self.wait = Some(Wait::default());
    }

    pub(crate) const fn disable(&mut self) {
        self.is_disabled = true;
        self.wait = None;
    }

    pub(crate) const fn on_started(&mut self, ctx: &Context) {
        self.started_at = ctx.now().wall;
    }

    pub(crate) const fn is_waiting(&self) -> bool {
        self.wait.is_some()
    }

    pub(crate) fn is_key_in_use(&self) -> bool {
        self.wait.is_some_and(|wait| wait.is_key_in_use)
    }

    /// Begins the wait. It is stored, because a service manager may restart the node at any time.
    pub(crate) fn begin(&mut self, ctx: &mut Context) {
        let Some(me) = ctx.me() else { return };
        if self.wait.is_none() && !self.is_disabled {
            self.wait = Some(Wait::default());
            let value = epoch_mark(&me, ctx.closing());
            ctx.send(Effect::SaveLocal { key: LOCAL_TAKEOVER, value });
        }
    }

    /// Ends the wait, because the node may sign from now on.
    pub(crate) fn end(&mut self, ctx: &mut Context) {
        if ctx.is_validator() {
            self.lacks_record = false;
        }
        if self.wait.take().is_some() {
            ctx.send(Effect::SaveLocal { key: LOCAL_TAKEOVER, value: Vec::new() });
        }
    }

    /// Notes that the node begins to sign in the middle of the open epoch, in which an earlier
    /// process may have signed without a record.
    pub(crate) fn excuse_open_epoch(&mut self, ctx: &Context) {
        self.excused_through = self.excused_through.max(ctx.closing());
    }

    /// Notes that a period of listening begins, or begins again.
    pub(crate) fn on_listening(&mut self, ctx: &mut Context) {
        if self.lacks_record && ctx.is_validator() {
            self.begin(ctx);
        }
        self.set_listened(false);
        self.on_check(None);
    }

    pub(crate) const fn set_listened(&mut self, has_listened: bool) {
        if let Some(wait) = &mut self.wait {
            wait.has_listened = has_listened;
        }
    }

    /// Takes what the open epoch's certified data shows. Call this before that epoch is stored.
    pub(crate) fn on_cut(&mut self, ctx: &mut Context, key_use: KeyUse, cut_time: u64) {
        if key_use == KeyUse::Elsewhere && ctx.closing() > self.excused_through {
            self.begin(ctx);
        }

        // An epoch that was already open at the start may have been signed by the process that this
        // one replaces, which is no cause for alarm.
        let surely_later = self.started_at.saturating_add(ctx.schedule().epoch.saturating_mul(2));
        let began_after_start = ctx.witnessed_last_close() || cut_time > surely_later;

        self.on_check(None);
        let Some(wait) = &mut self.wait else { return };
        match key_use {
            KeyUse::Elsewhere => {
                *wait = Wait { is_key_in_use: began_after_start, ..Wait::default() };
                return;
            }
            KeyUse::Here | KeyUse::Unused => wait.unused_cuts = wait.unused_cuts.saturating_add(1),
            KeyUse::Unknown => wait.unused_cuts = 0,
        }
        if wait.unused_cuts >= UNUSED_CUTS {
            wait.is_key_in_use = false;
        }
        if wait.has_listened {
            wait.quiet_cuts = wait.quiet_cuts.saturating_add(1);
        }
    }

    /// Notes that the subnet is halted, so that the other process may have stopped.
    pub(crate) const fn on_halted(&mut self) {
        if let Some(wait) = &mut self.wait {
            wait.is_key_in_use = false;
        }
    }

    /// Counts a check of a node that has listened, and returns whether a halt now lets it sign.
    pub(crate) fn on_check(&mut self, overdue: Option<Overdue>) -> bool {
        let Some(wait) = &mut self.wait else { return false };
        // If the key has a list and no quorum is there to vote, signing would gain nothing. The
        // process behind that list may be waiting too, and will vote when the others return.
        let can_help = |it: &Overdue| it.other_list.is_none() || it.is_quorum_possible;
        let Some(Overdue { own_list, other_list, .. }) = overdue.filter(can_help) else {
            wait.halted_checks = 0;
            return false;
        };

        wait.halted_checks = wait.halted_checks.saturating_add(1);

        // Two nodes that claimed together both see both lists, so they agree on who goes first.
        let goes_first = other_list.is_none_or(|other| own_list.is_some_and(|own| own < other));
        wait.halted_checks >= if goes_first { SIGN_AT_CHECK } else { SIGN_LATE_AT_CHECK }
    }

    /// Returns the timestamp for a list that claims the key, or `None` if it is too early for one.
    pub(crate) fn claim_time(&self, ctx: &Context) -> Option<u64> {
        let wait = self.wait?;
        let seems_unused = wait.unused_cuts >= UNUSED_CUTS || wait.halted_checks >= CLAIM_AT_CHECK;
        let is_due = wait.has_listened && seems_unused;
        is_due.then(|| ctx.now().wall.saturating_sub(self.claim_offset(ctx)))
    }

    /// Returns how early a claim is dated: by less than an epoch length, and differently for each
    /// start time. Two processes that list in the same millisecond would otherwise sign the same list.
    /// At worst, this makes one cut's time that much early, and no ledger rule depends on it.
    fn claim_offset(&self, ctx: &Context) -> u64 {
        let hash = tagged_hash("ganglion/claim-offset", &[&self.started_at.to_be_bytes()]);
        let number = hash.as_bytes().first_chunk().copied().map_or(0, u64::from_be_bytes);
        number.checked_rem(ctx.schedule().epoch).unwrap_or(0)
    }

    /// Returns whether a node that has listened may sign although no cut has cited its claim.
    pub(crate) fn is_over_without_claim(&self, ctx: &Context) -> bool {
        let Some(wait) = self.wait else { return true };
        // Only members of the committee have lists.
        let can_claim = ctx.me().is_some_and(|me| ctx.is_member(&me));
        wait.quiet_cuts >= QUIET_CUTS || (!can_claim && wait.unused_cuts >= UNUSED_CUTS)
    }
}
