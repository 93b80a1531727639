//! Simulated users of the optional rules: they publish records, submit, come and go, and revise the
//! rules. A submission has no bytes; its score follows from its commitment.

use ganglion_consensus::ledger::{State, TrackState};
use ganglion_subnet::{Channel, Response};
use ganglion_types::extensions::Rules;
use ganglion_types::op::PowChallenge;
use ganglion_types::{
    Body, Canonical as _, Change, Digest, Epoch, Hotkey, Item, Operation, Parameter, Payload, Role,
    TaskBatch, Uid, sign,
};

use crate::byzantine::ALL;
use crate::genesis::{hotkey, owner, tail};
use crate::plan::contest::{Feature, draw_leader_rule};
use crate::simulation::Simulation;

/// The key indices that miners register or rotate to. No node runs with these hotkeys.
const FRESH_KEYS: std::ops::Range<usize> = 60..100;
/// Record names. There are more than any simulated subnet allows per uid.
const NAMES: [&str; 4] = ["name", "address", "url", "about"];
/// The value of `payout.hold` in runs with long trials.
const LONG_HOLD: u16 = 18;
/// The resource limits of a competition, each with a base value of which revisions set a multiple.
const LIMITS: [(&str, u64); 6] = [
    ("competition.max_bytes", 1 << 20),
    ("competition.time_limit", 100),
    ("competition.memory", 1 << 28),
    ("competition.processes", 8),
    ("competition.scratch", 1 << 24),
    ("competition.cores", 1),
];

/// A miner's hotkey index, coldkey index and uid.
#[derive(Clone, Copy, Debug)]
struct Entrant {
    hot: usize,
    cold: usize,
    uid: Uid,
}

type Operations = Vec<(usize, Operation)>;

impl Simulation {
    /// Submits random operations for the optional rules. Runs about four times per epoch.
    pub(crate) fn use_optional_rules(&mut self) {
        let Some(contest) = self.contest else { return };
        if self.random.permille(if self.plan.has_tracks() { 50 } else { 250 }) {
            self.submit(Self::draw_records);
        }
        // New hotkeys run no node, and tracks need several working miners.
        if self.random.permille(if self.plan.has_tracks() { 40 } else { 150 }) {
            self.submit(Self::draw_membership);
        }
        if self.plan.has_lone_miner() && self.random.permille(200) {
            self.submit(|sim, state| sim.register_miner(state).into_iter().collect());
        }
        if self.plan.upgrade.is_some() && self.random.permille(500) {
            self.submit(Self::revise_rules);
        }
        if contest.has_long_trials {
            self.submit(Self::revise_to_long_hold);
        } else if self.random.permille(if contest.feature == Feature::Switched { 500 } else { 80 })
        {
            self.submit(Self::revise_optional_rules);
        }
        if contest.feature == Feature::Competition {
            self.submit(Self::draw_submission);
            self.publish_stray_tasks();
        } else if contest.has_live_leaders() && self.random.permille(200) {
            let at = self.plan.validators.len() + self.random.index(self.plan.miners);
            let skill = self.random.between(0, 100);
            self.nodes.get_mut(at).into_iter().for_each(|node| node.skill = skill);
        }
    }

    fn has_long_trials(&self) -> bool {
        self.contest.is_some_and(|contest| contest.has_long_trials)
    }

    /// Picks a participant that started as a miner, favouring the leader.
    fn entrant(&mut self, state: &State) -> Option<Entrant> {
        let first = self.plan.validators.len();
        let initial = (first..first + self.plan.miners).map(|at| (at, at));
        let keys = initial.chain(FRESH_KEYS.zip(self.client.fresh_owners.iter().copied()));
        let seated = keys.filter_map(|(hot, cold)| {
            Some(Entrant { hot, cold, uid: state.uid_of(&sign::hotkey_of(&hotkey(hot)))? })
        });
        let seated: Vec<Entrant> = seated.collect();
        let leader = seated.iter().find(|entrant| leads(state, entrant.uid));
        if leader.is_some() && self.random.permille(150) {
            return leader.copied();
        }
        self.random.pick(&seated).copied()
    }

    /// Returns the hotkey index of a random entrant.
    pub(crate) fn entrant_key(&mut self, state: &State) -> Option<usize> {
        self.entrant(state).map(|entrant| entrant.hot)
    }

    /// Assigns an unused hotkey to a coldkey, and returns its index.
    fn fresh_key(&mut self, cold: usize) -> Option<usize> {
        let hot = FRESH_KEYS.clone().nth(self.client.fresh_owners.len())?;
        self.client.fresh_owners.push(cold);
        Some(hot)
    }

    /// Draws up to four record changes by one participant. They may repeat a name or exceed the
    /// limit.
    fn draw_records(&mut self, state: &State) -> Operations {
        let validator = self.random.index(self.plan.validators.len());
        let signer = match self.entrant(state) {
            Some(entrant) if self.random.permille(800) => entrant.hot,
            _ => validator,
        };
        let change = |_| {
            let name = NAMES[self.random.index(NAMES.len())].to_owned();
            let length = [0, 1, 20, 512][self.random.index(4)];
            let value = vec![self.random.next() as u8; length];
            (signer, Operation::SetRecord { name, value })
        };
        (0..1 + state.epoch().get() % 4).map(change).collect()
    }

    /// Draws a submission. The first byte of its commitment is its quality in percent, which tends
    /// to rise over the run.
    fn draw_submission(&mut self, state: &State) -> Operations {
        let Some(Entrant { hot, uid, .. }) = self.entrant(state) else { return Vec::new() };
        let Some(seat) = state.participant(uid) else { return Vec::new() };
        // Miners that always submitted again would never reach the head of the queue.
        let is_queued = state.queue().contains(&uid) && !state.contestants().contains(&uid);
        if is_queued && !self.random.permille(150) {
            return Vec::new();
        }
        // Under rules 2 a leader rarely submits, since that gives up its lead. In runs with long
        // trials newcomers rarely do either, so that only their immunity protects them from
        // pruning.
        let hesitates = (has_rules_2(state) && leads(state, uid))
            || (self.has_long_trials() && seat.registered_at.get() > 0);
        if hesitates && !self.random.permille(if self.has_long_trials() { 20 } else { 100 }) {
            return Vec::new();
        }
        let quality = (4 * state.epoch().get() + self.random.between(1, 20)).min(95);
        let mut bytes = [self.random.next() as u8; 32];
        bytes[0] = if self.random.permille(200) { 0 } else { quality as u8 };
        let commitment = Digest::new(bytes);
        let size = self.random.between(1, 1 << 20);
        let work =
            PowChallenge::for_submission(&self.subnet, &seat.hotkey, seat.nonce, &commitment, size);
        // Double the work, since the difficulty rises if the queue grows before the submission is
        // included.
        let difficulty = 2 * state.submission_difficulty().unwrap_or(1);
        let pow_nonce = (0..).find(|nonce| work.is_solved_by(*nonce, difficulty)).unwrap_or(0);
        vec![(hot, Operation::Submit { commitment, size, pow_nonce })]
    }

    fn draw_membership(&mut self, state: &State) -> Operations {
        let changes = if self.has_long_trials() { 100 } else { 500 };
        let operation = match self.entrant(state) {
            Some(entrant) if self.random.permille(changes) => {
                self.change_membership(state, entrant)
            }
            _ => self.register_miner(state),
        };
        operation.into_iter().collect()
    }

    fn change_membership(&mut self, state: &State, entrant: Entrant) -> Option<(usize, Operation)> {
        let seat = state.participant(entrant.uid)?;
        let serve = |role, seed_tail| Some((entrant.hot, Operation::Serve { role, seed_tail }));
        match self.random.below(3) {
            _ if seat.role == Role::Validator => serve(Role::Miner, None),
            0 => serve(Role::Validator, tail(entrant.hot)),
            1 => Some((entrant.hot, Operation::Deregister)),
            _ => {
                let to = self.fresh_key(entrant.cold)?;
                let consent = self.consent(entrant.cold, to);
                let from = seat.hotkey;
                let to = sign::hotkey_of(&hotkey(to));
                Some((entrant.cold, Operation::RotateHotkey { from, to, consent }))
            }
        }
    }

    fn register_miner(&mut self, state: &State) -> Option<(usize, Operation)> {
        // Frequent registrations would prune the queue before it is long.
        let is_recent = |at: Epoch| at.get() + 4 > state.epoch().get();
        let is_early = state.epoch().get() < 10
            || state.participants().any(|(_, participant)| is_recent(participant.registered_at));
        if self.plan.has_long_queue() && is_early {
            return None;
        }
        let cold = self.plan.validators.len();
        let hot = self.fresh_key(cold)?;
        let key = sign::hotkey_of(&hotkey(hot));
        let coldkey = owner(cold);
        let role = Role::Miner;
        let prev = state.head();
        let work = PowChallenge::new(&self.subnet, &prev, &key, &coldkey, role, None);
        let difficulty = 2 * state.chain().difficulty;
        let pow_nonce = (0..).find(|nonce| work.is_solved_by(*nonce, difficulty))?;
        Some((hot, Operation::Register { coldkey, role, seed_tail: None, prev, pow_nonce }))
    }

    /// Proposes a revision of the optional rules, or approves a pending one.
    fn revise_optional_rules(&mut self, state: &State) -> Operations {
        if let Some(approvals) = self.approvals(state) {
            return approvals;
        }
        if !state.revisions().is_empty() {
            return Vec::new();
        }
        let is_on = state.hyperparameters().extensions.leader_rule().is_some();
        let switches = self.contest.is_some_and(|contest| contest.feature == Feature::Switched);
        let rules = draw_leader_rule(&mut self.random);
        let [first, second, third, fourth] = rules.shares.map(u64::from);
        let leader_rule = [
            ("payout.leader", u64::from(is_on != switches)),
            ("payout.margin", rules.margin.into()),
            ("payout.hold", rules.hold.into()),
            ("payout.margin_decay", rules.margin_decay.into()),
            ("payout.share_1", first),
            ("payout.share_2", second),
            ("payout.share_3", third),
            ("payout.share_4", fourth),
        ];
        let is_scored = has_rules_2(state) && state.submission_difficulty().is_some();
        let changes = match self.random.below(4) {
            // Keep the leader rule on until it has produced a leader.
            _ if switches && is_on && state.leader().is_none() => return Vec::new(),
            kind if switches || kind == 0 => leader_rule.to_vec(),
            _ if is_scored && self.random.permille(600) => {
                let (name, unit) = LIMITS[self.random.index(LIMITS.len())];
                vec![(name, unit * self.random.between(1, 2))]
            }
            1 => vec![("payout.burn", self.random.below(1_000_000))],
            2 if state.submission_difficulty().is_some() => {
                vec![("competition.trials", self.random.between(1, 3))]
            }
            _ => vec![("records.per_uid", self.random.below(4))],
        };
        self.propose_changes(state, changes)
    }

    /// Proposes or approves the revision to newer rules, once a contest has had time to begin.
    fn revise_rules(&mut self, state: &State) -> Operations {
        let is_older = Some(state.hyperparameters().extensions.rules) < self.plan.upgrade;
        let is_due = is_older && state.epoch().get() >= 3;
        let version = self.plan.upgrade.unwrap_or(self.plan.rules).number().into();
        self.pursue_change(state, is_due.then_some(("rules", version)))
    }

    /// Proposes or approves the revision to [`LONG_HOLD`], once there is a leader to challenge.
    fn revise_to_long_hold(&mut self, state: &State) -> Operations {
        let rules = state.hyperparameters().extensions.leader_rule();
        let is_due = state.leader().is_some() && rules.is_some_and(|rules| rules.hold < LONG_HOLD);
        self.pursue_change(state, is_due.then_some(("payout.hold", LONG_HOLD.into())))
    }

    /// Proposes `change`, or first approves the pending revision. Does nothing without a change.
    fn pursue_change(&mut self, state: &State, change: Option<(&str, u64)>) -> Operations {
        match change {
            Some(change) if state.revisions().is_empty() => {
                self.propose_changes(state, vec![change])
            }
            Some(_) => self.approvals(state).unwrap_or_default(),
            None => Vec::new(),
        }
    }

    fn propose_changes(&mut self, state: &State, changes: Vec<(&str, u64)>) -> Operations {
        let changes = changes.into_iter().filter_map(|(name, value)| {
            Some(Change { parameter: Parameter::named(name)?.number, value })
        });
        let revise =
            Operation::Revise { effective: state.next_epoch(), changes: changes.collect() };
        let owners = self.voters(state);
        self.random.pick(&owners).map(|at| (*at, revise)).into_iter().collect()
    }

    /// Makes a Byzantine validator publish tasks in a competition, where no miner answers them.
    fn publish_stray_tasks(&mut self) {
        let Some(at) = self.plan.validators.iter().position(|validator| !validator.is_honest())
        else {
            return;
        };
        let Some(runner) = &self.nodes[at].runner else { return };
        let epoch = runner.participant().state().next_epoch();
        let batch = TaskBatch {
            signer: self.nodes[at].hotkey,
            mechid: 0,
            epoch,
            seq: (1 << 40) + epoch.get(),
            round: 0,
            task: self.manifest.task.task_type.clone(),
            inputs: vec![Payload::Inline(vec![1]); 2],
        };
        let bytes = Item::sign(self.subnet, Body::TaskBatch(batch), &hotkey(at)).to_bytes();
        self.broadcast(at, ALL, Channel::Tasks, bytes.into());
    }

    /// Returns a validator's scores for the contestants: their quality plus noise. One round in 25
    /// is void.
    pub(crate) fn evaluate(
        &mut self,
        at: usize,
        contestants: &[Response],
    ) -> Vec<(Hotkey, Vec<Option<i64>>)> {
        let Some(runner) = &self.nodes[at].runner else { return Vec::new() };
        if self.random.permille(40) {
            return Vec::new();
        }
        let state = runner.participant().state();
        let is_uneven = !self.has_long_trials() && !self.plan.has_tracks();
        let rows = contestants.iter().filter_map(|contestant| {
            let commitment = &state.submissions().get(&contestant.uid)?.commitment;
            let tuned = if self.plan.has_tuned_entries() {
                tuned_performance(state, contestant.uid)
            } else {
                None
            };
            let permille = tuned.unwrap_or_else(|| performance(state, commitment, is_uneven));
            let score = |_| Some(permille * self.random.between(9_500, 10_500) as i64 / 10);
            Some((contestant.hotkey, (0..self.manifest.task.batch_size).map(score).collect()))
        });
        rows.collect()
    }
}

/// Returns whether a uid leads its track.
pub(crate) fn leads(state: &State, uid: Uid) -> bool {
    TrackState::of_miner(state, uid).leader_uid() == Some(uid)
}

pub(crate) fn has_rules_2(state: &State) -> bool {
    state.hyperparameters().extensions.rules >= Rules::V2
}

/// Returns a submission's expected score in this round, in thousandths.
///
/// Under rules 2, a third of the submissions fail in every third round and excel in the others.
/// With `is_uneven` those other rounds are harder, so an entry can win most rounds and still have
/// the lower mean.
fn performance(state: &State, commitment: &Digest, is_uneven: bool) -> i64 {
    let [quality, kind, ..] = *commitment.as_bytes();
    let usual = 10 * i64::from(quality);
    if !has_rules_2(state) {
        return usual;
    }
    let difficulty = if is_uneven { 10 } else { 1 };
    match (kind.is_multiple_of(3), state.epoch().get().is_multiple_of(3)) {
        (true, true) => 0,
        (true, false) => (2 * usual / difficulty).min(950),
        (false, true) => usual,
        (false, false) => usual / difficulty,
    }
}

/// Returns the expected score of the leader or of a challenger tuned against it, in thousandths.
///
/// Two thirds of the challengers are tuned: far ahead in hard rounds, but slightly behind in the
/// easy ones, which dominate the mean.
fn tuned_performance(state: &State, uid: Uid) -> Option<i64> {
    let leader = state.leader_uid()?;
    let is_easy = state.epoch().get().is_multiple_of(2);
    let [_, kind, ..] = *state.submissions().get(&uid)?.commitment.as_bytes();
    if uid == leader {
        return Some(if is_easy { 500 } else { 10 });
    }
    (!kind.is_multiple_of(3)).then_some(if is_easy { 470 } else { 15 })
}
