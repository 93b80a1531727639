//! Simulated coldkey owners: they move stake, add and remove validators, and vote on the subnet's
//! rules.

use ganglion_consensus::ledger::State;
use ganglion_subnet::{Channel, Input, Ticket};
use ganglion_types::internal::Rules;
use ganglion_types::op::{PowChallenge, consent_hash};
use ganglion_types::{
    Body, Canonical as _, Change, Epoch, ExtensionOp, Hotkey, Item, Operation, ParamValue, Rao,
    RegistryOp, Role, Signature, TaskParams, limits, sign,
};

use crate::byzantine::ALL;
use crate::extras::link_valid_until;
use crate::genesis::{coldkey, hotkey, owner, tail};
use crate::node::Node;
use crate::plan::Trick;
use crate::simulation::{Event, Simulation};

/// What the owners remember.
#[derive(Debug)]
pub(crate) struct Client {
    validators: usize,
    /// Positions of the keys of nodes that were not there at genesis.
    pub(crate) newcomers: Vec<usize>,
    /// The coldkeys of the hotkeys that miners have registered or rotated to, in order.
    pub(crate) fresh_owners: Vec<usize>,
}

impl Client {
    pub(crate) const fn new(validators: usize) -> Self {
        Self { validators, newcomers: Vec::new(), fresh_owners: Vec::new() }
    }
}

/// Parameters that revisions change, by number, with the values between which they are drawn. Timing stays as it is: the
/// checkers go by it.
const CHANGES: [(u32, u64, u64); 12] = [
    (1, 50 * Rao::PER_UNIT, 150 * Rao::PER_UNIT), // emission
    (2, 20_000, 45_000),                          // kappa
    (3, 0, 1),                                    // yuma3_enabled
    (10, 3, 20),                                  // activity_cutoff
    (14, 1, 3),                                   // min_allowed_weights
    (16, 0, 1),                                   // commit_reveal_weights_enabled
    (17, 0, 1),                                   // registration_allowed
    (22, 1, 3),                                   // reveal_grace
    (23, 1, 3),                                   // weights_rate_limit
    (24, 1, 14),                                  // immunity_period
    (28, 2, 20),                                  // unbonding_epochs
    (29, 1_000, 30_000),                          // slash_fraction
];
/// The parameter that says how many sit on the committee.
const MAX_VALIDATORS: u32 = 12;
/// From here on keys belong to nobody's machine.
const NOBODY: usize = 40;

impl Simulation {
    /// One operation, or one of each who agrees to a revision, through an honest node.
    pub(crate) fn operate(&mut self) {
        self.submit(Self::draw_operations);
    }

    /// A revision of the task params, or the approvals of a revision that waits.
    pub(crate) fn revise_params(&mut self) {
        self.submit(Self::of_params);
    }

    pub(crate) fn submit(&mut self, draw: fn(&mut Self, &State) -> Vec<(usize, Operation)>) {
        let running: Vec<usize> =
            self.honest().filter(|(_, node)| node.runner.is_some()).map(|(at, _)| at).collect();
        let Some(gate) = self.random.pick(&running).copied() else { return };
        let Some(runner) = &self.nodes[gate].runner else { return };
        let state = runner.participant().state().clone();
        let life = self.nodes[gate].life;
        let mut signers = Vec::new();
        for (signer, operation) in draw(self, &state) {
            let earlier = signers.iter().filter(|one| **one == signer).count() as u64;
            signers.push(signer);
            self.counts.fault(crate::plan::Fault::Operations);
            *self.counts.operations.entry(operation.name()).or_default() += 1;
            self.line(gate, || format!("operation {} by {signer}", operation.name()));
            let bytes = self.signed(&state, (signer, earlier), operation);
            let input = Box::new(Input::Submit { ticket: Ticket(1), bytes });
            self.push(0, Event::Input { to: gate, life, input });
        }
    }

    /// An operation as it is sent, with the nonce that is due after `earlier` others of its signer.
    fn signed(
        &self,
        state: &State,
        (signer, earlier): (usize, u64),
        operation: Operation,
    ) -> Vec<u8> {
        if operation.as_link().is_some() {
            let (key, valid_until) = (hotkey(signer), link_valid_until(state));
            let signer = key.verifying_key().to_bytes();
            let op = RegistryOp { signer, nonce: 0, valid_until, operation };
            return Item::sign(self.subnet, Body::RegistryOp(op), &key).to_bytes();
        }
        let registers = matches!(operation, Operation::Register { .. });
        let of_hotkey = operation.is_of_hotkey() || registers;
        let key = if of_hotkey { hotkey(signer) } else { coldkey(signer) };
        let nonce = if of_hotkey {
            let uid = state.uid_of(&sign::hotkey_of(&key));
            uid.and_then(|uid| state.participant(uid)).map_or(0, |seat| seat.nonce)
        } else {
            state.account(&owner(signer)).nonce
        };
        let op = RegistryOp {
            signer: key.verifying_key().to_bytes(),
            nonce: nonce + earlier,
            valid_until: Epoch::new(state.epoch().get() + 6),
            operation,
        };
        Item::sign(self.subnet, Body::RegistryOp(op), &key).to_bytes()
    }

    /// Whose operations, and which.
    fn draw_operations(&mut self, state: &State) -> Vec<(usize, Operation)> {
        match self.random.below(13) {
            0..9 => self.of_stake(state).into_iter().collect(),
            9 | 10 => self.of_rules(state),
            _ => self.of_seats(state).into_iter().collect(),
        }
    }

    fn of_stake(&mut self, state: &State) -> Option<(usize, Operation)> {
        let validator = self.random.index(self.client.validators);
        let other = self.random.index(self.client.validators);
        let hotkey_at = |at: usize| sign::hotkey_of(&hotkey(at));
        let amount = Rao::new(self.random.between(1, 5) * Rao::PER_UNIT);
        // Now and then much at once: more than one epoch may take in.
        let much = if self.random.permille(200) { 40 * Rao::PER_UNIT } else { amount.get() };
        let much = Rao::new(much);
        let honest = self.nodes.get(other).is_some_and(Node::is_honest);
        let may_leave = self.may_leave(state);
        Some(match self.random.below(9) {
            0 => (validator, Operation::Transfer { to: owner(other), amount }),
            1 | 2 if honest => (other, Operation::Stake { hotkey: hotkey_at(other), amount: much }),
            3 if honest => {
                (validator, Operation::Delegate { hotkey: hotkey_at(other), amount: much })
            }
            4 if may_leave || !honest => {
                (other, Operation::Unstake { hotkey: hotkey_at(other), amount })
            }
            5 => (validator, Operation::Undelegate { hotkey: hotkey_at(other), amount }),
            6 => {
                let take = u16::try_from(self.random.below(11_000)).unwrap_or(0);
                (validator, Operation::SetTake { hotkey: hotkey_at(validator), take })
            }
            // One stays, or there is nobody to weigh.
            7 if self.plan.miners > 1 && self.random.permille(200) => {
                (self.client.validators + 1, Operation::Deregister)
            }
            7 if may_leave && honest && self.random.permille(200) => (other, Operation::Deregister),
            7 | 8 => self.newcomer_operation(state)?,
            _ => return None,
        })
    }

    /// Positions of the coldkeys that may propose and approve revisions.
    pub(crate) fn voters(&self, state: &State) -> Vec<usize> {
        (0..self.client.validators).filter(|at| state.may_approve(&owner(*at))).collect()
    }

    /// The missing approvals of the first revision that is not approved yet, if there is one.
    pub(crate) fn approvals(&self, state: &State) -> Option<Vec<(usize, Operation)>> {
        let (number, revision) =
            state.revisions().iter().find(|(_, one)| one.approved_at.is_none())?;
        let mut owners = self.voters(state);
        owners.retain(|at| !revision.approvals.contains(&owner(*at)));
        Some(owners.into_iter().map(|at| (at, Operation::Approve { revision: *number })).collect())
    }

    /// New task params, one in three of nearly the largest size.
    fn of_params(&mut self, state: &State) -> Vec<(usize, Operation)> {
        if let Some(approvals) = self.approvals(state) {
            return approvals;
        }
        let length = if self.random.permille(333) { limits::TASK_PARAMS_BYTES - 64 } else { 8 };
        let params = TaskParams(
            [
                ("prompt".into(), ParamValue::Text("x".repeat(length))),
                ("version".into(), ParamValue::Integer(self.random.next().cast_signed())),
            ]
            .into(),
        );
        let effective = Epoch::new(state.next_epoch().get() + self.random.below(8));
        let revise = Operation::ReviseTaskParams { effective, params };
        let owners = self.voters(state);
        self.random.pick(&owners).map(|at| (*at, revise)).into_iter().collect()
    }

    /// A revision, or the word of everybody who has not agreed yet to the one that waits.
    fn of_rules(&mut self, state: &State) -> Vec<(usize, Operation)> {
        if state.hyperparameters().extensions.rules >= Rules::V2
            && let Some(&revision) = state.revisions().keys().next()
            && self.random.permille(300)
        {
            // Every voter tries, but only the proposer may.
            let withdraw = |at| (at, Operation::Extension(ExtensionOp::Withdraw { revision }));
            return self.voters(state).into_iter().map(withdraw).collect();
        }
        if let Some(approvals) = self.approvals(state) {
            return approvals;
        }
        let owners = self.voters(state);
        let (parameter, low, high) = match self.random.pick(&CHANGES) {
            Some(change) if self.random.permille(800) || !self.may_leave(state) => *change,
            // Whoever has least stake loses its seat.
            _ => {
                let members = state.committee().len() as u64;
                (MAX_VALIDATORS, members - 1, members)
            }
        };
        let changes = vec![Change { parameter, value: self.random.between(low, high) }];
        let revise = Operation::Revise { effective: state.next_epoch(), changes };
        self.random.pick(&owners).map(|at| (*at, revise)).into_iter().collect()
    }

    /// What a validator is, and under which name.
    fn of_seats(&mut self, state: &State) -> Option<(usize, Operation)> {
        let at = self.random.index(self.client.validators);
        let node = self.nodes.get(at)?;
        let (honest, offends) = (node.is_honest(), node.does(Trick::Votes));
        let from = sign::hotkey_of(&hotkey(at));
        let seat = state.participant(state.uid_of(&from)?)?;
        if self.random.permille(300) && (honest || offends) {
            let to = if honest { self.successor(state)? } else { NOBODY + at };
            let consent = self.consent(at, to);
            let to = sign::hotkey_of(&hotkey(to));
            return Some((at, Operation::RotateHotkey { from, to, consent }));
        }
        let may_leave = honest && self.may_leave(state) && self.random.permille(200);
        // Who has offended tries to save its stake.
        let leaves = offends || may_leave;
        let serve = if leaves && seat.role == Role::Validator {
            Operation::Serve { role: Role::Miner, seed_tail: None }
        } else {
            // Its chain of task seeds begins anew.
            Operation::Serve { role: Role::Validator, seed_tail: tail(at) }
        };
        Some((at, serve))
    }

    /// A newcomer's machine without a seat that keeps up, and so can go on for a validator.
    fn successor(&self, state: &State) -> Option<usize> {
        let keeps_up = |node: &Node| node.epoch().is_some_and(|at| at + 1 >= state.epoch().get());
        self.client.newcomers.iter().copied().find(|position| {
            let key = sign::hotkey_of(&hotkey(*position));
            let is_free = state.uid_of(&key).is_none() && state.former_until(&key).is_none();
            is_free && self.node_of(&key).is_some_and(keeps_up)
        })
    }

    pub(crate) fn node_of(&self, hotkey: &Hotkey) -> Option<&Node> {
        self.nodes.iter().find(|node| node.hotkey == *hotkey)
    }

    /// A hotkey's word that it belongs to a coldkey.
    pub(crate) fn consent(&self, cold: usize, hot: usize) -> Signature {
        let hash = consent_hash(&self.subnet, &owner(cold), &sign::hotkey_of(&hotkey(hot)));
        sign::sign(&hotkey(hot), hash.as_bytes())
    }

    /// Brings a newcomer in, then gives it stake, unless it still waits for a snapshot: what it holds would be as
    /// mute as that of the dishonest, and might make a third with it.
    pub(crate) fn newcomer_operation(&mut self, state: &State) -> Option<(usize, Operation)> {
        let position = *self.random.pick(&self.client.newcomers)?;
        let hotkey = sign::hotkey_of(&hotkey(position));
        if state.uid_of(&hotkey).is_some() {
            let node = self.node_of(&hotkey)?;
            if node.joins_from.is_some() && node.joined == 0 {
                return None;
            }
            let amount = Rao::new(10 * Rao::PER_UNIT);
            return Some((position, Operation::Stake { hotkey, amount }));
        }
        let (role, seed_tail) = (Role::Validator, tail(position));
        if self.random.permille(500) {
            let (coldkey, prev) = (owner(position), state.head());
            let tail = seed_tail.as_ref();
            let work = PowChallenge::new(&self.subnet, &prev, &hotkey, &coldkey, role, tail);
            let difficulty = state.chain().difficulty;
            let pow_nonce = (0..).find(|nonce| work.is_solved_by(*nonce, difficulty))?;
            let register = Operation::Register { coldkey, role, seed_tail, prev, pow_nonce };
            return Some((position, register));
        }
        let max_price = Rao::new(20 * Rao::PER_UNIT);
        let consent = self.consent(position, position);
        Some((position, Operation::BurnRegister { hotkey, role, seed_tail, max_price, consent }))
    }

    /// Whether honest stake may go without the dishonest coming near to a third. A tenth of all stake
    /// may leave in one epoch, and what waits to leave is not counted here: hence the room.
    fn may_leave(&self, state: &State) -> bool {
        let committee = state.committee();
        let total: u64 = committee.iter().map(|one| one.stake.get()).sum();
        let dishonest: u64 = committee
            .iter()
            .filter(|one| self.node_of(&one.hotkey).is_none_or(|node| !node.is_honest()))
            .map(|one| one.stake.get())
            .sum();
        committee.len() > 4 && dishonest * 4 < total
    }

    /// An epoch begins at a node: if it is to sign two votes and get away with it, it says now that it is a miner.
    pub(crate) fn flee(&mut self, at: usize) {
        let Some(node) = self.nodes.get(at).filter(|node| node.does(Trick::Flight)) else { return };
        let Some(runner) = &node.runner else { return };
        let state = runner.participant().state().clone();
        let seat = state.uid_of(&node.hotkey).and_then(|uid| state.participant(uid));
        if seat.is_none_or(|seat| seat.role == Role::Miner) {
            return;
        }
        let operation = Operation::Serve { role: Role::Miner, seed_tail: None };
        let bytes = self.signed(&state, (at, 0), operation);
        self.nodes[at].liar.iter_mut().for_each(|liar| liar.acts(Trick::Flight));
        self.line(at, || "flees".into());
        self.spread(at, ALL, Channel::Ops, bytes.into());
    }
}
