//! Runs a plan on the virtual clock, and records its history.

use std::sync::Arc;

use ganglion_consensus::ledger::{ResultRow, State};
use ganglion_subnet::{Channel, Input, Job, Ticket};
use ganglion_types::op::consent_hash;
use ganglion_types::{
    Body, Canonical as _, Change, Epoch, Hotkey, Item, Operation, Parameter, Rao, RegistryOp, Role,
    Uid, limits, memo, proto, sign,
};
use prost::Message as _;

use super::history::{Certified, History};
use super::host::{Event, Host};
use super::miners::Miners;
use super::plan::{Incident, Plan};
use crate::event_queue::EventQueue;
use crate::harness::{self, Link, Network, Notice};
use crate::host::Committed;
use crate::random::Random;

#[derive(Debug)]
enum Step {
    /// The miners commit to their answers in the epoch after this state.
    Commit(Box<State>),
    Reveal(usize, Box<Item>),
    Restart {
        validator: usize,
        down_ms: u64,
    },
}

struct Run<'a> {
    plan: &'a Plan,
    network: Network,
    hosts: Vec<Host<'a>>,
    miners: Miners<'a>,
    steps: EventQueue<Step>,
    /// The last epoch in which a validator has begun its round.
    opened: u64,
    /// The time at which the incidents so far are over.
    calm_at: u64,
    history: History,
}

pub(super) fn run(plan: &Plan) -> Result<History, String> {
    memo::begin();
    memo::forget();
    let mut run = Run::new(plan)?;
    let end = run.network.now + 2 * plan.epochs * plan.manifest.epoch_ms;
    while run.open_epoch() <= plan.epochs {
        let pause =
            run.hosts.iter().filter_map(Host::due).chain(run.steps.due()).fold(end, u64::min);
        match run.network.next_notice(pause)? {
            Some((at, notice)) => run.handle(at, notice)?,
            None if pause == end => return Err(format!("epoch {} never ends", run.open_epoch())),
            None if Some(pause) == run.steps.due() => run.step()?,
            None => (0..run.hosts.len()).for_each(|at| run.advance(at, None)),
        }
    }
    Ok(run.history)
}

impl<'a> Run<'a> {
    fn new(plan: &'a Plan) -> Result<Self, String> {
        let validators = plan.stakes.len();
        let nodes = (0..validators).map(harness::node).collect();
        let peers = (0..validators).map(|at| (0..validators).filter(|peer| *peer != at).collect());
        let link = Link { round_trip_ms: 40, loss_permille: 0 };
        let manifest = Arc::new(plan.manifest.clone());
        let network =
            Network::new(manifest, (nodes, peers.collect()), link, Random::new(plan.seed))?;
        let hosts = plan.scorers.iter().map(|it| Host::new(plan, it, network.now)).collect();
        let miners = Miners::new(plan);
        let history = History { validators, hotkeys: miners.hotkeys(), ..History::default() };
        let steps = EventQueue::new(0);
        Ok(Self { plan, network, hosts, miners, steps, opened: 0, calm_at: 0, history })
    }

    fn open_epoch(&self) -> u64 {
        self.history.epochs.len() as u64 + 1
    }

    fn state(&self, at: usize) -> Option<State> {
        self.network.nodes[at].runner.as_ref().map(|runner| runner.participant().state().clone())
    }

    fn handle(&mut self, at: usize, notice: Notice) -> Result<(), String> {
        match notice {
            Notice::Work(job) => {
                if matches!(job, Job::MakeTasks { .. }) {
                    self.open_round(at);
                }
                self.advance(at, Some(job));
            }
            Notice::Published(Channel::Tasks, bytes) => {
                let item = Item::from_bytes(&bytes, limits::ITEM_BYTES);
                self.miners.receive(at, &item.map_err(|error| error.to_string())?);
            }
            Notice::Committed(committed) if committed.epoch == self.open_epoch() => {
                self.record(at, &committed).ok_or("a stored epoch is invalid")?;
            }
            Notice::Published(..) | Notice::Committed(_) => {}
        }
        Ok(())
    }

    fn record(&mut self, at: usize, committed: &Committed) -> Option<()> {
        let rows = committed.results.iter().map(|row| ResultRow::from_bytes(row));
        let certified = Certified {
            state: self.state(at)?,
            rows: rows.collect::<Option<_>>()?,
            emitted: proto::ResultHeader::decode(committed.header.as_slice()).ok()?.emitted,
        };
        self.history.epochs.insert(committed.epoch, certified);
        if self.network.now < self.calm_at {
            self.history.disturbed.extend([committed.epoch + 1, committed.epoch + 2]);
        }
        Some(())
    }

    /// Gives a validator's host the time and any new job, and delivers its results.
    fn advance(&mut self, at: usize, job: Option<Job>) {
        let Some(runner) = &self.network.nodes[at].runner else { return };
        let state = runner.participant().state();
        let epoch = state.next_epoch().get();
        self.hosts[at].set_time(self.network.now, epoch);
        let mut inputs = Vec::new();
        if let Some(job) = job {
            if matches!(job, Job::MakeTasks { .. }) && self.hosts[at].is_excused() {
                self.history.excused.insert((at, epoch));
                inputs.push(Input::RoundExcused);
            }
            self.hosts[at].work(job, state);
        }

        for event in self.hosts[at].advance(&mut self.network.random) {
            match event {
                Event::Done(input) => inputs.push(*input),
                Event::Scored { epoch, result } => self.history.add_round(at, epoch, &result),
                Event::Unsolvable { epoch } => _ = self.history.unsolvable.insert((at, epoch)),
                Event::Barred { uid } => {
                    let is_barred = |hotkey| state.uid_of(hotkey) == Some(Uid::new(uid));
                    let miner = self.history.hotkeys.iter().position(is_barred);
                    self.history.bars.extend(miner.map(|miner| (at, epoch, miner)));
                }
            }
        }
        inputs.into_iter().for_each(|input| self.network.feed(at, 1, input));
    }

    /// Schedules an epoch's events, once the first validator begins its round.
    fn open_round(&mut self, at: usize) {
        let state = self.state(at).filter(|state| state.next_epoch().get() > self.opened);
        let Some(state) = state else { return };
        self.opened = state.next_epoch().get();
        let now = self.network.now;
        if let Some((validator, Incident::Restart { after_ms, down_ms })) = self.incident() {
            self.disturb(after_ms + down_ms);
            self.steps.push(now, after_ms, Step::Restart { validator, down_ms });
        }
        self.register(at, &state);
        self.revise(at, &state);
        self.steps.push(now, self.plan.schedule().commit, Step::Commit(Box::new(state)));
    }

    /// The incident of this epoch, unless the subnet is still recovering from another.
    fn incident(&self) -> Option<(usize, Incident)> {
        let is_calm = !self.history.disturbed.contains(&self.opened);
        if is_calm { self.plan.incidents.get(&self.opened).copied() } else { None }
    }

    fn disturb(&mut self, duration_ms: u64) {
        self.calm_at = self.network.now + duration_ms;
        // The last epoch's weights may not be revealed yet.
        self.history.disturbed.extend(self.opened - 1..=self.opened + 1);
    }

    fn step(&mut self) -> Result<(), String> {
        match self.steps.pop() {
            Some(Step::Commit(state)) => self.commit_answers(&state),
            Some(Step::Reveal(reader, item)) => self.send(reader, &item),
            Some(Step::Restart { validator, down_ms }) => {
                self.network.restart(validator, down_ms);
                self.history.restarts.insert((validator, self.opened));
                let restarted = self.hosts[validator].restart(self.network.now + down_ms);
                restarted.map_err(|error| format!("the accounts cannot be stored: {error}"))?;
            }
            None => {}
        }
        Ok(())
    }

    fn commit_answers(&mut self, state: &State) {
        let schedule = self.plan.schedule();
        if let Some((validator, Incident::CutOff { is_noticed })) = self.incident() {
            self.disturb(2 * schedule.epoch);
            self.network.cut_off(validator, 2 * schedule.epoch, is_noticed);
            self.history.cut_off.insert((validator, self.opened), is_noticed);
        }
        for reader in 0..self.hosts.len() {
            let mut replies = self.miners.replies(state, reader);
            if self.network.is_cut_off(reader) {
                replies.retain(|reply| Some(reply.miner) == self.plan.founders().next());
            }
            for reply in replies {
                self.send(reader, &reply.commit);
                let reveal = Step::Reveal(reader, Box::new(reply.answers));
                self.steps.push(self.network.now, schedule.batches - schedule.commit, reveal);
            }
        }
    }

    fn send(&mut self, reader: usize, item: &Item) {
        let signer = Hotkey::new(*item.body().signer());
        self.network.inject(signer, reader, Channel::Outputs, &item.to_bytes().into());
    }

    /// Registers the miners whose time has come.
    fn register(&mut self, at: usize, state: &State) {
        for (miner, hotkey) in self.history.hotkeys.clone().into_iter().enumerate() {
            if self.plan.miners[miner].joins > self.opened || state.uid_of(&hotkey).is_some() {
                continue;
            }
            let owner = self.hosts.len() + miner;
            let coldkey = harness::participant(owner, Rao::ZERO).coldkey;
            let hash = consent_hash(&self.plan.manifest.subnet_id(), &coldkey, &hotkey);
            let register = Operation::BurnRegister {
                hotkey,
                role: Role::Miner,
                seed_tail: None,
                max_price: Rao::new(50 * Rao::PER_UNIT),
                consent: sign::sign(&harness::key("hotkey", owner), hash.as_bytes()),
            };
            self.submit(at, state, owner, register);
        }
    }

    /// Proposes or approves the plan's revision, until it is in force.
    fn revise(&mut self, at: usize, state: &State) {
        let (from, name, value) = self.plan.revision;
        let Some(parameter) = Parameter::named(name).map(|it| it.number) else { return };
        let proposer = harness::participant(0, Rao::ZERO).coldkey;
        if self.opened >= from && state.account(&proposer).nonce == 0 {
            let changes = vec![Change { parameter, value }];
            self.submit(at, state, 0, Operation::Revise { effective: state.next_epoch(), changes });
        }
        for (&revision, _) in state.revisions().iter().filter(|(_, it)| it.approved_at.is_none()) {
            for owner in 0..self.hosts.len() {
                self.submit(at, state, owner, Operation::Approve { revision });
            }
        }
    }

    fn submit(&mut self, at: usize, state: &State, owner: usize, operation: Operation) {
        let key = harness::key("coldkey", owner);
        let op = RegistryOp {
            signer: key.verifying_key().to_bytes(),
            nonce: state.account(&harness::participant(owner, Rao::ZERO).coldkey).nonce,
            valid_until: Epoch::new(self.opened),
            operation,
        };
        let item = Item::sign(self.plan.manifest.subnet_id(), Body::RegistryOp(op), &key);
        self.network.feed(at, 100, Input::Submit { ticket: Ticket(0), bytes: item.to_bytes() });
    }
}
