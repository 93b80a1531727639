//! One batch while it is scored, and which of its scores count (rules 4 and 5).

use std::collections::{BTreeMap, BTreeSet};

use super::accounts::{Accounts, MinerId};
use super::limits::UNFINISHED_ROUNDS;
use super::turn::Who;
use super::{Action, Answer, Batch, BatchResult, Isolation, Queue, Status, scale, wide};
use crate::round::scoring::Reply;

/// A miner's results *end in errors* if this many of its last answers got one. A single error may just
/// mean that the last task is bad.
const TRAILING_ERRORS: usize = 2;

/// One miner's part of a batch.
#[derive(Debug)]
pub(super) struct Entry {
    /// Its position among the batch's miners, by which the host knows it.
    pub(super) index: usize,
    pub(super) pay: u64,
    /// Whether its miner had earned when the batch opened.
    had_earned: bool,
    sizes: Vec<usize>,
    pub(super) replies: BTreeMap<usize, Reply>,
    /// Whether its answers go into joint calls.
    pub(super) is_together: bool,
}

impl Entry {
    pub(super) fn bytes(&self, task: usize) -> usize {
        self.sizes.get(task).copied().unwrap_or(0)
    }

    /// Whether the scorer must still handle its answer to `task`. Only joint calls take missing ones.
    pub(super) fn is_open(&self, task: usize) -> bool {
        !self.replies.contains_key(&task) && (self.is_together || self.bytes(task) > 0)
    }

    /// The replies to the answers that it gave, in the order of `tasks`.
    pub(super) fn results<'a>(
        &'a self,
        tasks: &'a [usize],
    ) -> impl DoubleEndedIterator<Item = (usize, Reply)> + 'a {
        let answered = tasks.iter().copied().filter(|task| self.bytes(*task) > 0);
        answered.filter_map(|task| Some((task, *self.replies.get(&task)?)))
    }
}

#[derive(Debug)]
pub(super) struct OpenBatch {
    pub(super) id: u64,
    pub(super) described: Batch,
    pub(super) deadline: u64,
    /// The time that it had when it opened.
    pub(super) budget_ms: u64,
    /// The first of the described tasks, which have time.
    pub(super) tasks: Vec<usize>,
    pub(super) entries: BTreeMap<MinerId, Entry>,
    pub(super) has_failed: bool,
    /// Whether its joint calls met a damaged process, so that nothing counts.
    pub(super) is_damaged: bool,
}

impl OpenBatch {
    pub(super) fn new(id: u64, described: Batch, accounts: &Accounts, now: u64) -> Self {
        let entries = described.miners.iter().enumerate().map(|(index, entrant)| {
            let entry = Entry {
                index,
                pay: entrant.pay,
                had_earned: accounts.get(MinerId::of(entrant)).has_earned(),
                sizes: entrant.sizes.clone(),
                replies: BTreeMap::new(),
                is_together: false,
            };
            (MinerId::of(entrant), entry)
        });
        Self {
            id,
            deadline: described.deadline,
            budget_ms: described.deadline.saturating_sub(now),
            tasks: described.tasks.clone(),
            entries: entries.collect(),
            has_failed: false,
            is_damaged: false,
            described,
        }
    }

    pub(super) fn is_forking(&self) -> bool {
        self.described.isolation == Isolation::Forking
    }

    /// The longest time that a turn can count on, since some may go before it.
    pub(super) fn longest_ms(&self) -> u64 {
        scale(self.budget_ms, 3, 4)
    }

    pub(super) fn entry_mut(&mut self, answer: Answer) -> Option<(MinerId, &mut Entry)> {
        let miner = MinerId::of(self.described.miners.get(answer.miner)?);
        Some((miner, self.entries.get_mut(&miner)?))
    }

    pub(super) fn open_answers<'a>(
        &'a self,
        entry: &'a Entry,
    ) -> impl Iterator<Item = Answer> + 'a {
        let open = self.tasks.iter().filter(|task| entry.is_open(**task));
        open.map(|&task| Answer { batch: self.id, task, miner: entry.index })
    }

    pub(super) fn together(&self) -> impl Iterator<Item = &Entry> {
        self.entries.values().filter(|entry| entry.is_together)
    }

    pub(super) fn earns(&self, reply: Reply) -> bool {
        reply.score() > Some(0)
            || (reply == Reply::NoScore && self.described.isolation == Isolation::Weighing)
    }

    pub(super) fn has_earned(&self, entry: &Entry) -> bool {
        entry.results(&self.tasks).any(|(_, reply)| self.earns(reply))
    }

    /// Returns the tasks that count. `had_trouble` says whether any turn failed or is missing.
    fn counted_tasks(&self, had_trouble: bool) -> Vec<usize> {
        let earners: Vec<_> = self.entries.values().filter(|it| self.has_earned(it)).collect();
        // Zeros may be all that a failing scorer can give, and would lower everybody's average.
        if self.is_damaged || (earners.is_empty() && had_trouble) {
            return Vec::new();
        }

        let together: Vec<_> = self.together().collect();
        let is_finished = |task: &usize| {
            if together.is_empty() {
                let mut answered = earners.iter().filter(|it| it.bytes(*task) > 0).peekable();
                answered.peek().is_none() || answered.any(|entry| !entry.is_open(*task))
            } else {
                together.iter().all(|entry| !entry.is_open(*task))
            }
        };
        let first_unsound = if earners.is_empty() { None } else { self.first_unsound_task() };
        let is_sound = |task: &usize| first_unsound.is_none_or(|first| *task < first);
        self.tasks.iter().copied().filter(is_sound).filter(is_finished).collect()
    }

    /// Returns the task from which the scorer failed on all miners. Only those that had earned before
    /// are asked, if there are any, so that fresh hotkeys can neither fake that nor hide it. A single
    /// miner's errors say nothing about the scorer, and must not let it drop the tasks that it answers badly.
    fn first_unsound_task(&self) -> Option<usize> {
        let scored = self.entries.values().filter(|it| it.results(&self.tasks).next().is_some());
        let has_proven = scored.clone().any(|entry| entry.had_earned);
        let first_error = |entry: &Entry| {
            let latest = || entry.results(&self.tasks).rev();
            let ends_in_errors = latest().take(TRAILING_ERRORS).all(|(_, it)| it.is_error());
            let (task, _) = latest().take_while(|(_, it)| it.is_error()).last()?;
            ends_in_errors.then_some(task)
        };
        let asked = scored.filter(|entry| entry.had_earned || !has_proven);
        let starts: Vec<usize> = asked.map(first_error).collect::<Option<_>>()?;
        if starts.len() < 2 {
            return None;
        }
        // The harm may be done in the task before, in which only the miners ahead of it were scored.
        starts.into_iter().max().map(|start| start.saturating_sub(1))
    }
}

impl Queue {
    pub(super) fn close_late_batches(&mut self) {
        let now = self.clock.now;
        self.close_batches(|_, batch| now >= batch.deadline || batch.is_damaged);
    }

    pub(super) fn close_finished_batches(&mut self) {
        self.close_batches(|queue, batch| {
            let is_running = queue.turns.values().any(|turn| turn.batches.contains(&batch.id));
            let mut waiting = queue.order.iter().flatten();
            let has_work = waiting.any(|place| match place.who {
                Who::Together(id) => id == batch.id,
                Who::Control => false,
                Who::Miner(miner) => queue.has_work_in(batch, miner),
            });
            // A miner that has a turn for other batches is not in the order, but will be again.
            let mut running = queue.turns.values().filter_map(|turn| turn.miner());
            let has_later_work = running.any(|miner| queue.has_work_in(batch, miner));
            let is_over = !is_running && !has_work && !has_later_work;
            queue.order.is_some() && is_over && !queue.health.needs_witness()
        });
    }

    fn close_batches(&mut self, is_due: impl Fn(&Self, &OpenBatch) -> bool) {
        let due = self.batches.values().filter(|batch| is_due(self, batch));
        for id in due.map(|batch| batch.id).collect::<Vec<_>>() {
            self.stop_turns_of(id);
            let Some(batch) = self.batches.remove(&id) else { continue };
            let result = self.result(&batch);
            if batch.described.is_own {
                self.update_accounts(&batch, &result);
                self.note_joint_calls(&batch);
                self.keep_canary(&batch);
            }
            self.order = None;
            self.actions.push_back(Action::Close(id, result));
        }
    }

    fn result(&self, batch: &OpenBatch) -> BatchResult {
        let is_cut_short = |(miner, entry): (&MinerId, &Entry)| {
            !entry.is_together
                && self.accounts.get(*miner).active_bar(self.clock.epoch).is_none()
                && batch.open_answers(entry).next().is_some()
        };
        let counted =
            batch.counted_tasks(batch.has_failed || batch.entries.iter().any(is_cut_short));

        let status = |miner: MinerId| {
            let account = self.accounts.get(miner);
            let progress = self.progress(miner);
            let entry = batch.entries.get(&miner);
            let is_open = |task: &usize| entry.is_some_and(|entry| entry.is_open(*task));
            match account.active_bar(self.clock.epoch) {
                Some(bar) => Status::Barred(bar),
                None if progress.is_discarded => Status::Waiting,
                None if !counted.iter().any(is_open) => Status::Scored,
                None if progress.has_had_its_chance || account.is_falling => Status::Cut,
                None => Status::Waiting,
            }
        };
        let miners = || batch.described.miners.iter().map(MinerId::of);
        let mut unfinished: BTreeSet<_> = batch.described.tasks.iter().copied().collect();
        counted.iter().for_each(|task| _ = unfinished.remove(task));
        BatchResult {
            unfinished,
            miners: miners().map(status).collect(),
            times_ms: miners().map(|miner| self.progress(miner).time_ms).collect(),
            has_failed: batch.has_failed,
        }
    }

    fn update_accounts(&mut self, batch: &OpenBatch, result: &BatchResult) {
        let counted: Vec<_> =
            batch.tasks.iter().copied().filter(|task| !result.unfinished.contains(task)).collect();
        let in_line: BTreeSet<_> = self.in_line(batch).collect();
        // A scorer with `weigh` may give no scores, and keeps its own averages. If nobody has earned,
        // the tasks may be too hard, and a miner that then waits must not look as if it had declined.
        let shows_declines = batch.described.isolation != Isolation::Weighing
            && batch.entries.values().any(|entry| batch.has_earned(entry));

        for (&miner, entry) in &batch.entries {
            let progress = self.progress(miner);
            let is_finished = batch.open_answers(entry).next().is_none();
            let was_tried = progress.stops > 0 || progress.has_had_its_chance;
            let is_scored = result.miners.get(entry.index) == Some(&Status::Scored);
            let scores = entry.results(&counted).filter_map(|(_, reply)| reply.score());
            let total = scores.fold(0, |sum, it| it.unsigned_abs().saturating_add(sum));

            self.accounts.update(miner, |account| {
                if is_finished {
                    account.unfinished_rounds = 0;
                } else if was_tried {
                    account.unfinished_rounds =
                        account.unfinished_rounds.saturating_add(1).min(UNFINISHED_ROUNDS);
                }

                let has_counted = !counted.is_empty() && (is_scored || progress.has_had_its_chance);
                if has_counted && shows_declines {
                    account.note_score(scale(total, 1, wide(counted.len())));
                } else if has_counted || progress.has_had_its_chance {
                    account.waited = 0;
                } else if in_line.contains(&miner) {
                    account.waited = account.waited.saturating_add(1);
                }
            });
        }
    }
}
