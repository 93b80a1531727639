//! The order of one batch's calls, and which of its scores count.
//!
//! A plan sorts the batch's miners into [`Group`]s by their records. Each group is scored on all
//! tasks before the next one starts, so a less trusted miner cannot cost a more trusted one its
//! scores. Within a group, the answers to one task share as few calls as possible.
//!
//! File | Job
//! ---|---
//! `groups` | The groups, and their order
//! `queue` | Builds the calls, and hands them out
//! `results` | Records what each call returned, and recognises runs of errors and of zeros
//! `closing` | Decides which tasks and miners count, and updates the miners' records

mod closing;
mod groups;
mod queue;
mod results;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

pub(super) use self::groups::{Group, Member, ProbationRank};
pub(super) use self::queue::PlannedCall;
pub(super) use self::results::AnswerResult;
use self::results::TimedCall;
use super::fraction::Fraction;
use super::records::{MinerId, Records};
use super::{Batch, Clock};

/// A batch that opens late is treated as if it had this share of the scoring time. Otherwise every
/// answer would look slow beside the little time that it had.
const MIN_BUDGET_SHARE: Fraction = Fraction::new(1, 4);
/// The time that the host leaves for `weigh` after a batch's deadline, as a share of
/// [`Plan::budget_ms`].
const WEIGH_SHARE: Fraction = Fraction::new(1, 3);

/// How far a batch has come. `batches` describes the steps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Stage {
    #[default]
    Open,
    /// The host has its result. Calls that end later change no score.
    Closed,
    /// It has had its one chance to start a search.
    Reviewed,
}

/// What kept a batch from being scored in full.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Trouble {
    #[default]
    None,
    /// It ran out of time, although the scorer stayed up.
    Overrun,
    /// The scorer crashed or stalled while the batch was kept, in a call of any batch. That also
    /// explains a lack of time, so it replaces `Overrun`.
    ScorerDown,
}

/// What the check for silent damage has shown about the process that scored a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Health {
    /// Most batches need no check, and count.
    #[default]
    Unchecked,
    /// An answer that earned before has got 0 this often, and is being tried again. If the batch
    /// closes meanwhile, it does not count.
    Failing { zeros: usize },
    /// The check found no damage.
    Sound,
    /// The batch gets no further calls, and does not count.
    Damaged,
}

/// A batch and its progress.
#[derive(Debug, Default)]
pub(super) struct Plan {
    pub(super) id: u64,
    pub(super) batch: Batch,
    pub(super) opened: Clock,
    pub(super) stage: Stage,
    pub(super) trouble: Trouble,
    pub(super) health: Health,
    /// Whether no task counted, or a late call left no time for `weigh`.
    pub(super) is_lost: bool,
    /// The miners to score, in the order of their turns. Suspended and paused ones are left out.
    pub(super) members: Vec<Member>,
    /// The longest call that was not a replay. A search for slow answers starts with its task.
    pub(super) longest_call: Option<TimedCall>,
    /// The miners that were trusted when the batch opened. Credit for this batch does not add to
    /// them, so that a new hotkey is not trusted in the search that it causes.
    trusted: BTreeSet<MinerId>,
    /// The quarantined miner that goes before everybody else in this batch.
    quarantined_first: Option<MinerId>,
    /// The calls that are still to be sent, in order.
    queue: VecDeque<PlannedCall>,
    calls_sent: usize,
    /// When each miner first headed a call. One that has calls of its own began its turn then.
    turn_began_at: BTreeMap<MinerId, u64>,
    /// By task and miner.
    results: BTreeMap<(usize, MinerId), AnswerResult>,
    /// The miners whose answer made a call return an error. Their further answers are sent alone,
    /// so that the others' answers need not be repeated for each task.
    sent_alone: BTreeSet<MinerId>,
}

impl Plan {
    pub(super) fn new(id: u64, batch: Batch, records: &Records, opened: Clock) -> Self {
        let trusts_everybody = records.has_no_history(opened.epoch);
        let trusted = batch
            .miners
            .iter()
            .map(MinerId::of)
            .filter(|miner| trusts_everybody || records.get(*miner).is_clean())
            .collect();
        let mut plan = Self { id, batch, opened, trusted, ..Self::default() };
        plan.rebuild_queue(records);

        if records.quarantined_goes_first {
            let longest_waiting = plan.members.iter().find(|miner| miner.group.is_quarantined());
            plan.quarantined_first = longest_waiting.map(|miner| miner.id);
            plan.rebuild_queue(records);
        }
        plan
    }

    pub(super) fn tasks(&self) -> impl DoubleEndedIterator<Item = usize> {
        self.batch.tasks.iter().map(|(task, _)| *task)
    }

    /// Returns whether a miner left a task unanswered.
    pub(super) fn is_missing(&self, task: usize, miner: Member) -> bool {
        self.answer_bytes(task, miner) == 0
    }

    fn answer_bytes(&self, task: usize, miner: Member) -> usize {
        let entrant = self.batch.miners.get(miner.index);
        entrant.and_then(|entrant| entrant.sizes.get(task)).copied().unwrap_or(0)
    }

    /// Returns the time that the batch had for its calls.
    pub(super) fn budget_ms(&self) -> u64 {
        let actual_ms = self.batch.deadline.saturating_sub(self.opened.now);
        actual_ms.max(MIN_BUDGET_SHARE.of(self.opened.scoring_ms))
    }

    /// Returns when the weights are due: at the deadline, or after the time for `weigh`.
    pub(super) fn weights_due_at(&self) -> u64 {
        let weigh_ms = if self.batch.judges_later { WEIGH_SHARE.of(self.budget_ms()) } else { 0 };
        self.batch.deadline.saturating_add(weigh_ms)
    }
}
