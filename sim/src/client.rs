//! Simulated coldkey owners: they move stake, add and remove validators, and vote on the subnet's
//! rules.

use ganglion_consensus::ledger::State;
use ganglion_subnet::{Channel, Input, Ticket};
use ganglion_types::extensions::Rules;
use ganglion_types::op::{PowChallenge, consent_hash};
use ganglion_types::{
    Body, Canonical as _, Change, Epoch, Hotkey, Item, Operation, ParamValue, Rao, RegistryOp,
    Role, Signature, TaskParams, limits, sign,
};

use crate::byzantine::ALL;
use crate::extras::link_valid_until;
use crate::genesis::{coldkey, hotkey, owner, tail};
use crate::node::Node;
use crate::plan::Trick;
use crate::simulation::{Event, Simulation};

/// The state of the simulated coldkey owners.
#[derive(Debug)]
pub(crate) struct Client {
    validators: usize,
    /// The key indices of the nodes that joined after genesis.
    pub(crate) newcomers: Vec<usize>,
    /// The coldkey index of each hotkey that a miner registered or rotated to, in order of
    /// creation.
    pub(crate) fresh_owners: Vec<usize>,
}

impl Client {
    pub(crate) const fn new(validators: usize) -> Self {
        Self { validators, newcomers: Vec::new(), fresh_owners: Vec::new() }
    }
}

/// The number, minimum and maximum of each parameter that revisions change. Timing parameters are
/// left out, because the checkers assume fixed values.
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
/// The number of the parameter that limits the committee's size.
const MAX_VALIDATORS: u32 = 12;
/// The first key index that no node uses.
const FIRST_UNUSED_KEY: usize = 40;

impl Simulation {
    /// Submits one random operation, or all missing approvals of a revision, through an honest
    /// node.
    pub(crate) fn operate(&mut self) {
        self.submit(Self::draw_operations);
    }

    /// Submits a revision of the task params, or the approvals of a pending revision.
    pub(crate) fn revise_params(&mut self) {
        self.submit(Self::draw_params_revision);
    }

    pub(crate) fn submit(&mut self, draw: fn(&mut Self, &State) -> Vec<(usize, Operation)>) {
        let running: Vec<usize> =
            self.honest().filter(|(_, node)| node.runner.is_some()).map(|(at, _)| at).collect();
        let Some(node_index) = self.random.pick(&running).copied() else { return };
        let Some(runner) = &self.nodes[node_index].runner else { return };
        let state = runner.participant().state().clone();
        let incarnation = self.nodes[node_index].incarnation;
        let mut signers = Vec::new();
        for (signer, operation) in draw(self, &state) {
            let earlier = signers.iter().filter(|other| **other == signer).count() as u64;
            signers.push(signer);
            self.counts.fault(crate::plan::Fault::Operations);
            *self.counts.operations.entry(operation.name()).or_default() += 1;
            self.line(node_index, || format!("operation {} by {signer}", operation.name()));
            let bytes = self.signed(&state, (signer, earlier), operation);
            let input = Box::new(Input::Submit { ticket: Ticket(1), bytes });
            self.push(0, Event::Input { to: node_index, incarnation, input });
        }
    }

    /// Signs and encodes an operation. Its nonce skips the `earlier` operations of the same signer
    /// in this batch.
    fn signed(
        &self,
        state: &State,
        (signer, earlier): (usize, u64),
        operation: Operation,
    ) -> Vec<u8> {
        if operation.as_link().is_some() {
            let key = hotkey(signer);
            let valid_until = link_valid_until(state);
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

    /// Draws operations, each with its signer's key index.
    fn draw_operations(&mut self, state: &State) -> Vec<(usize, Operation)> {
        match self.random.below(13) {
            0..9 => self.draw_stake_operation(state).into_iter().collect(),
            9 | 10 => self.draw_revision(state),
            _ => self.draw_role_change(state).into_iter().collect(),
        }
    }

    fn draw_stake_operation(&mut self, state: &State) -> Option<(usize, Operation)> {
        let validator = self.random.index(self.client.validators);
        let other = self.random.index(self.client.validators);
        let hotkey_at = |at: usize| sign::hotkey_of(&hotkey(at));
        let amount = Rao::new(self.random.between(1, 5) * Rao::PER_UNIT);
        // Occasionally exceed the churn limit of one epoch.
        let large = if self.random.permille(200) { 40 * Rao::PER_UNIT } else { amount.get() };
        let large = Rao::new(large);
        let honest = self.nodes.get(other).is_some_and(Node::is_honest);
        let may_leave = self.may_leave(state);
        Some(match self.random.below(9) {
            0 => (validator, Operation::Transfer { to: owner(other), amount }),
            1 | 2 if honest => {
                (other, Operation::Stake { hotkey: hotkey_at(other), amount: large })
            }
            3 if honest => {
                (validator, Operation::Delegate { hotkey: hotkey_at(other), amount: large })
            }
            4 if may_leave || !honest => {
                (other, Operation::Unstake { hotkey: hotkey_at(other), amount })
            }
            5 => (validator, Operation::Undelegate { hotkey: hotkey_at(other), amount }),
            6 => {
                let take = u16::try_from(self.random.below(11_000)).unwrap_or(0);
                (validator, Operation::SetTake { hotkey: hotkey_at(validator), take })
            }
            // Keep at least one miner for validators to weigh.
            7 if self.plan.miners > 1 && self.random.permille(200) => {
                (self.client.validators + 1, Operation::Deregister)
            }
            7 if may_leave && honest && self.random.permille(200) => (other, Operation::Deregister),
            7 | 8 => self.newcomer_operation(state)?,
            _ => return None,
        })
    }

    /// Returns the indices of the coldkeys that may propose and approve revisions.
    pub(crate) fn voters(&self, state: &State) -> Vec<usize> {
        (0..self.client.validators).filter(|at| state.may_approve(&owner(*at))).collect()
    }

    /// Returns the missing approvals of the first unapproved revision, if there is one.
    pub(crate) fn approvals(&self, state: &State) -> Option<Vec<(usize, Operation)>> {
        let (number, revision) =
            state.revisions().iter().find(|(_, revision)| revision.approved_at.is_none())?;
        let mut owners = self.voters(state);
        owners.retain(|at| !revision.approvals.contains(&owner(*at)));
        Some(owners.into_iter().map(|at| (at, Operation::Approve { revision: *number })).collect())
    }

    /// Returns some voters' votes to cancel a revision or to return from it, if there is one.
    pub(crate) fn draw_revocation(&mut self, state: &State) -> Option<Vec<(usize, Operation)>> {
        let upgrade = state.last_upgrade().map(|upgrade| upgrade.revision);
        let mut numbers = upgrade.into_iter().chain(state.revisions().keys().copied());
        let revision = numbers.find(|number| state.is_revocable(*number))?;
        if !self.plan.revokes() || !self.random.permille(if upgrade.is_some() { 900 } else { 300 })
        {
            return None;
        }

        let mut voters = self.voters(state);
        voters.retain(|_| self.random.permille(750));
        let vote = |at| (at, Operation::Revoke { revision });
        Some(voters.into_iter().map(vote).collect())
    }

    /// Approves or revokes a revision, or proposes new task params, a third of them close to the
    /// size limit.
    fn draw_params_revision(&mut self, state: &State) -> Vec<(usize, Operation)> {
        if let Some(votes) = self.approvals(state).or_else(|| self.draw_revocation(state)) {
            return votes;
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

    /// Proposes a parameter revision, or approves or withdraws a pending one.
    fn draw_revision(&mut self, state: &State) -> Vec<(usize, Operation)> {
        if state.hyperparameters().extensions.rules >= Rules::V2
            && let Some(&revision) = state.revisions().keys().next()
            && self.random.permille(300)
        {
            // Every voter tries to withdraw it, but only the proposer should succeed.
            let withdraw = |at| (at, Operation::Withdraw { revision });
            return self.voters(state).into_iter().map(withdraw).collect();
        }
        if let Some(approvals) = self.approvals(state) {
            return approvals;
        }
        let owners = self.voters(state);
        let (parameter, low, high) = match self.random.pick(&CHANGES) {
            Some(change) if self.random.permille(800) || !self.may_leave(state) => *change,
            // Shrinking the committee unseats the member with the least stake.
            _ => {
                let members = state.committee().len() as u64;
                (MAX_VALIDATORS, members - 1, members)
            }
        };
        let changes = vec![Change { parameter, value: self.random.between(low, high) }];
        let revise = Operation::Revise { effective: state.next_epoch(), changes };
        self.random.pick(&owners).map(|at| (*at, revise)).into_iter().collect()
    }

    /// Draws a role change or a key rotation for a validator.
    fn draw_role_change(&mut self, state: &State) -> Option<(usize, Operation)> {
        let at = self.random.index(self.client.validators);
        let node = self.nodes.get(at)?;
        let honest = node.is_honest();
        let offends = node.does(Trick::Votes);
        let from = sign::hotkey_of(&hotkey(at));
        let seat = state.participant(state.uid_of(&from)?)?;
        if self.random.permille(300) && (honest || offends) {
            let to = if honest { self.successor(state)? } else { FIRST_UNUSED_KEY + at };
            let consent = self.consent(at, to);
            let to = sign::hotkey_of(&hotkey(to));
            return Some((at, Operation::RotateHotkey { from, to, consent }));
        }
        let may_leave = honest && self.may_leave(state) && self.random.permille(200);
        // An equivocator tries to escape slashing by becoming a miner.
        let leaves = offends || may_leave;
        let serve = if leaves && seat.role == Role::Validator {
            Operation::Serve { role: Role::Miner, seed_tail: None }
        } else {
            // This restarts the validator's chain of task seeds.
            Operation::Serve { role: Role::Validator, seed_tail: tail(at) }
        };
        Some((at, serve))
    }

    /// Finds an unregistered newcomer that is in sync, to whose hotkey a validator can rotate.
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

    /// Signs a hotkey's consent to being owned by a coldkey.
    pub(crate) fn consent(&self, cold: usize, hot: usize) -> Signature {
        let hash = consent_hash(&self.subnet, &owner(cold), &sign::hotkey_of(&hotkey(hot)));
        sign::sign(&hotkey(hot), hash.as_bytes())
    }

    /// Registers a newcomer, or stakes on one that is registered.
    ///
    /// A newcomer that still waits for a snapshot gets no stake. It cannot vote, so together with
    /// the Byzantine nodes it could block a quorum.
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
        let role = Role::Validator;
        let seed_tail = tail(position);
        if self.random.permille(500) {
            let coldkey = owner(position);
            let prev = state.head();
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

    /// Returns whether honest stake can leave without the Byzantine share nearing a third.
    ///
    /// The threshold is a quarter, because a tenth of all stake may leave per epoch and pending
    /// withdrawals are not counted here.
    fn may_leave(&self, state: &State) -> bool {
        let committee = state.committee();
        let total: u64 = committee.iter().map(|member| member.stake.get()).sum();
        let dishonest: u64 = committee
            .iter()
            .filter(|member| self.node_of(&member.hotkey).is_none_or(|node| !node.is_honest()))
            .map(|member| member.stake.get())
            .sum();
        committee.len() > 4 && dishonest * 4 < total
    }

    /// Makes a node with [`Trick::Flight`] switch to mining at the start of an epoch, to try to
    /// escape slashing.
    pub(crate) fn evade_slashing(&mut self, at: usize) {
        let Some(node) = self.nodes.get(at).filter(|node| node.does(Trick::Flight)) else { return };
        let Some(runner) = &node.runner else { return };
        let state = runner.participant().state().clone();
        let seat = state.uid_of(&node.hotkey).and_then(|uid| state.participant(uid));
        if seat.is_none_or(|seat| seat.role == Role::Miner) {
            return;
        }
        let operation = Operation::Serve { role: Role::Miner, seed_tail: None };
        let bytes = self.signed(&state, (at, 0), operation);
        self.nodes[at]
            .byzantine
            .iter_mut()
            .for_each(|byzantine| byzantine.record_trick(Trick::Flight));
        self.line(at, || "flees".into());
        self.broadcast(at, ALL, Channel::Ops, bytes.into());
    }
}
