//! Stands in for a validator's runtime: passes its jobs through the production queue to the
//! modelled scorer, and the replies through the production tally.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_consensus::ledger::State;
use ganglion_subnet::queue::{
    self, Action, Batch, BatchResult, Call, Clock, Damage, DrawFailure, Entrant, Isolation,
    Outcome, Queue, Work,
};
use ganglion_subnet::scoring::{Reply, RoundResult, ScoringRules, Tally};
use ganglion_subnet::{Input, Job, JobId, Response};
use ganglion_types::Payload;

use super::plan::{Plan, TASKS};
use super::scorer::{Given, MakeTask, News, Profile, Scorer};
use super::strategy::Answer;
use crate::random::Random;

/// The input of a task. One task in each batch is so hard that no answer earns anything.
pub(super) fn task_input(is_hard: bool) -> Payload {
    Payload::Inline(vec![is_hard.into()])
}

#[derive(Debug)]
pub(super) enum Event {
    Done(Box<Input>),
    /// The result that the participant gets for its own tasks.
    Scored {
        epoch: u64,
        result: RoundResult,
    },
    Barred {
        uid: u16,
    },
    /// A forking scorer had time only for the hard task of the validator's own batch.
    Unsolvable {
        epoch: u64,
    },
}

/// A request for tasks that waits for the scorer.
#[derive(Debug)]
struct Draw {
    job: JobId,
    is_own: bool,
    began_at: u64,
    deadline: u64,
}

/// The answers of a batch that the queue has not closed.
#[derive(Debug)]
struct Kept {
    job: JobId,
    /// The epoch, if these are the validator's own tasks.
    own_epoch: Option<u64>,
    hard_task: usize,
    /// The tasks that the scorer has been asked about.
    asked: BTreeSet<usize>,
    responses: Vec<Response>,
    tally: Tally,
    /// Whether a round had counted here before this batch.
    follows_a_round: bool,
}

impl Kept {
    /// Silent zeros can be told from bad answers only by an answer that has earned before, which
    /// is a stated limitation. So the search runs them only after a round since the node's start.
    fn given(&self, queue::Answer { miner, task, .. }: queue::Answer) -> Given {
        let answer = match Answer::of(&self.responses[miner].outputs[task]) {
            Answer::ZeroesScores if !self.follows_a_round => Answer::Valid(10),
            answer => answer,
        };
        Given { answer, task, is_hard: task == self.hard_task }
    }
}

#[derive(Debug)]
pub(super) struct Host<'a> {
    plan: &'a Plan,
    profile: &'a Profile,
    scorer: Scorer<'a>,
    queue: Queue,
    clock: Clock,
    /// Whether a call has taken the scorer down since it last made tasks.
    went_down: bool,
    draws: Vec<Draw>,
    /// By the job that drew the batch.
    hard_tasks: BTreeMap<JobId, usize>,
    batches: BTreeMap<u64, Kept>,
    calls: BTreeMap<u64, Work>,
    canary: Option<Given>,
    /// Whether a miner has earned in one of its rounds that counted.
    has_had_a_round: bool,
}

impl<'a> Host<'a> {
    pub(super) fn new(plan: &'a Plan, profile: &'a Profile, now: u64) -> Self {
        let epoch_ms = plan.manifest.epoch_ms;
        Self {
            plan,
            profile,
            scorer: Scorer::start(profile, now),
            queue: Queue::default(),
            clock: Clock {
                now,
                epoch: 1,
                epoch_ms,
                phase_ms: plan.scoring_ms(),
                load_ms: profile.load_ms,
                slots: 0,
            },
            went_down: false,
            draws: Vec::new(),
            hard_tasks: BTreeMap::new(),
            batches: BTreeMap::new(),
            calls: BTreeMap::new(),
            canary: None,
            has_had_a_round: false,
        }
    }

    /// Starts again at `time`, with nothing but the stored accounts.
    pub(super) fn restart(&mut self, time: u64) -> serde_json::Result<()> {
        let stored = serde_json::to_vec(self.queue.accounts())?;
        *self = Self::new(self.plan, self.profile, time);
        self.queue = Queue::new(serde_json::from_slice(&stored)?);
        Ok(())
    }

    /// When to call [`Self::advance`] if no job arrives.
    pub(super) fn due(&self) -> Option<u64> {
        let draws = self.draws.iter().map(|draw| draw.deadline);
        draws.chain(self.queue.wake_at()).chain(self.scorer.due(self.clock.now)).min()
    }

    pub(super) const fn set_time(&mut self, now: u64, epoch: u64) {
        self.clock.now = now;
        self.clock.epoch = epoch;
    }

    fn clock(&self) -> Clock {
        Clock { slots: self.scorer.slots(self.clock), ..self.clock }
    }

    pub(super) fn is_excused(&self) -> bool {
        self.queue.excused_until() > Some(self.clock.now)
    }

    pub(super) fn work(&mut self, job: Job, state: &State) {
        // A scorer that went down must be back within half of the miners' time.
        let is_down = self.went_down && self.scorer.slots(self.clock) == 0;
        let make_ms = self.plan.schedule().commit / if is_down { 2 } else { 1 };
        let (job, seed, is_own, time) = match job {
            Job::MakeTasks { job, seed, .. } => (job, seed, true, make_ms),
            Job::Redraw { job, seed, deadline_ms, .. } => (job, seed, false, deadline_ms),
            Job::Score { job, made, responses, deadline_ms } => {
                return self.open((job, made), None, responses, deadline_ms, state);
            }
            Job::Mark { job, made, tasks, responses, deadline_ms } => {
                return self.open((job, made), Some(tasks), responses, deadline_ms, state);
            }
            Job::Forward { .. } | Job::Fetch { .. } | Job::Feedback(_) => return,
        };
        self.hard_tasks.insert(job, usize::from(seed.as_bytes()[0]) % TASKS);
        self.draws.push(Draw {
            job,
            is_own,
            began_at: self.clock.now,
            deadline: self.clock.now + time,
        });
    }

    fn open(
        &mut self,
        (job, made): (JobId, JobId),
        sample: Option<Vec<usize>>,
        responses: Vec<Response>,
        time: u64,
        state: &State,
    ) {
        let entrant = |response: &Response| Entrant {
            uid: response.uid.get(),
            registered_at: state.participant(response.uid).map_or(0, |it| it.registered_at.get()),
            pay: state.participant(response.uid).map_or(0, |it| it.emission.get()),
            sizes: response.outputs.iter().map(|output| usize::from(!output.is_empty())).collect(),
        };
        let is_own = sample.is_none();
        let tasks = sample.unwrap_or_else(|| (0..TASKS).collect());
        let time = time.saturating_sub(self.clock.epoch_ms / 100);
        let has_weigh = self.profile.isolation == Isolation::Weighing;
        let batch = Batch {
            is_own,
            isolation: self.profile.isolation,
            deadline: self.clock.now + if has_weigh { time * 3 / 4 } else { time },
            tasks,
            marks: state.hyperparameters().active_marking().map_or(0, |it| it.marks as usize),
            call_bytes: usize::MAX,
            miners: responses.iter().map(entrant).collect(),
        };
        let kept = Kept {
            job,
            own_epoch: is_own.then_some(self.clock.epoch),
            hard_task: self.hard_tasks[&made],
            asked: BTreeSet::new(),
            tally: Tally::new(ScoringRules::of(state), &responses, TASKS),
            responses,
            follows_a_round: self.has_had_a_round,
        };
        self.batches.insert(self.queue.open(self.clock(), batch), kept);
    }

    /// Does everything that is due.
    pub(super) fn advance(&mut self, random: &mut Random) -> Vec<Event> {
        let is_up = self.receive_outcomes();
        self.went_down |= !is_up;
        let mut events = self.draw_tasks(is_up && self.scorer.has_free_slot(self.clock));
        while let Some(action) = self.queue.poll(self.clock()) {
            match action {
                Action::Call(call) => self.send(call, random),
                Action::Cancel(call) => self.scorer.cancel(self.clock.now, call),
                Action::KeepCanary(answer) => {
                    self.canary = Some(self.batches[&answer.batch].given(answer));
                }
                Action::Restart(damage) => {
                    self.went_down = true;
                    let loads_slowly = self.clock.load_ms > self.clock.epoch_ms;
                    self.scorer.restart(self.clock, damage == Damage::Stalled && loads_slowly);
                }
                Action::Close(batch, result) => events.extend(self.close(batch, &result)),
                Action::Barred(uid, _) => events.push(Event::Barred { uid }),
            }
        }
        events
    }

    fn send(&mut self, call: Call, random: &mut Random) {
        let answers = call.work.answers().iter().map(|it| self.batches[&it.batch].given(*it));
        let canary = if call.work == Work::Canary { self.canary } else { None };
        let given: Vec<_> = answers.chain(canary).collect();
        for answer in call.work.answers() {
            self.batches.entry(answer.batch).and_modify(|kept| _ = kept.asked.insert(answer.task));
        }
        self.scorer.send(self.clock, &call, &given, random);
        self.calls.insert(call.id, call.work);
    }

    /// Reports what the scorer has done. Returns `false` if a call took it down.
    fn receive_outcomes(&mut self) -> bool {
        while let Some((call, news)) = self.scorer.receive(self.clock.now) {
            match news {
                News::Started => self.queue.started(self.clock(), call),
                News::Reply(position, reply) => {
                    self.queue.reply(self.clock(), call, position, reply);
                    self.record(call, position, reply);
                }
                News::Ended(outcome) => {
                    if outcome == Outcome::Refused && self.calls[&call].answers().len() == 1 {
                        self.record(call, 0, Reply::Failed);
                    }
                    self.calls.remove(&call);
                    self.queue.finish(self.clock(), call, outcome);
                    if matches!(outcome, Outcome::Down(_)) {
                        return false;
                    }
                }
            }
        }
        true
    }

    fn record(&mut self, call: u64, position: usize, reply: Reply) {
        if let Some(answer) = self.calls[&call].answers().get(position)
            && let Some(kept) = self.batches.get_mut(&answer.batch)
        {
            kept.tally.record(answer.miner, answer.task, reply);
        }
    }

    /// Ends the requests for tasks that the scorer can take now, or whose time is over.
    fn draw_tasks(&mut self, is_free: bool) -> Vec<Event> {
        self.went_down &= !(is_free && self.draws.iter().any(|draw| draw.is_own));
        let make_task = self.scorer.make_task();
        let replies = is_free && make_task != MakeTask::Hangs;
        let clock = self.clock();

        let mut events = Vec::new();
        for draw in self.draws.extract_if(.., |draw| replies || draw.deadline <= clock.now) {
            let Draw { job, is_own, began_at, .. } = draw;
            let count = if replies && make_task == MakeTask::Works { TASKS } else { 0 };
            let inputs = (0..count).map(|task| task_input(task == self.hard_tasks[&job])).collect();
            if !is_own {
                events.push(Event::Done(Box::new(Input::Redrawn { job, inputs })));
                continue;
            }

            if count == 0 && clock.slots > 0 {
                let failure =
                    if replies { DrawFailure::Error } else { DrawFailure::Stall { began_at } };
                self.queue.fail_draw(clock, failure);
            }
            events.push(Event::Done(Box::new(Input::TasksMade { job, inputs })));
        }
        events
    }

    fn close(&mut self, batch: u64, counted: &BatchResult) -> Vec<Event> {
        let Some(kept) = self.batches.remove(&batch) else { return Vec::new() };
        let result = kept.tally.result(counted);

        let mut events = Vec::new();
        if let Some(epoch) = kept.own_epoch {
            let mut outcomes = result.miners().flat_map(|(_, outcomes)| outcomes);
            self.has_had_a_round |= outcomes.any(|outcome| outcome.score() > Some(0));
            events.push(Event::Scored { epoch, result: result.clone() });
            let is_forking = self.profile.isolation == Isolation::Forking;
            if is_forking && kept.asked == [kept.hard_task].into() {
                events.push(Event::Unsolvable { epoch });
            }
        }
        events.push(Event::Done(Box::new(result.into_input(kept.job))));
        events
    }
}
