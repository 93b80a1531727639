//! Simulated users of links, gateways, external weights, the burn uid, packages and relaunches.

mod wallets;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ganglion_consensus::ledger::{RelaunchError, State, execute};
use ganglion_subnet::Input;
use ganglion_subnet::supplied::Supplied;
use ganglion_types::{
    Change, Epoch, Hotkey, Operation, ParamValue, Parameter, Role, TaskParams, sign,
};

pub(crate) use self::wallets::link_valid_until;
use crate::checkers::relaunch;
use crate::checkers::supplied::Vector;
use crate::genesis::{OWNER, hotkey};
use crate::plan::Plan;
use crate::plan::extras::Extras;
use crate::random::Random;
use crate::report::Contests;
use crate::simulation::Simulation;

type Operations = Vec<(usize, Operation)>;

/// Gives the simulated users a random stream that is independent of the run's.
const SALT: u64 = 0x41f_0000_0000;
/// Validators pick their gateways from this many hotkeys. The first few are validators themselves.
const GATEWAYS: usize = 24;

/// The state of the simulated users in one run.
#[derive(Debug)]
pub(crate) struct Users {
    rules: Extras,
    random: Random,
    /// Each miner's quality in percent, as measured by the validators' own programs.
    merits: BTreeMap<u16, u64>,
    pub(crate) events: Contests,
}

impl Users {
    pub(crate) fn new(plan: &Plan) -> Self {
        let rules = plan.extras();
        let mut events = Contests::default();
        for (runs, has) in [
            ("runs with links", rules.has_links),
            ("runs with serving", rules.least_stake > 0),
            ("runs with external weights", rules.is_external),
            ("runs with a burn uid", rules.burn_uid.is_some()),
            ("runs with an owner", rules.has_owner),
            ("runs with a least score", rules.least_score > 0),
        ] {
            events.count(runs, has.into());
        }
        Self { rules, random: Random::new(plan.seed ^ SALT), merits: BTreeMap::new(), events }
    }
}

impl Simulation {
    /// Performs the simulated users' random actions. Runs about four times per epoch.
    pub(crate) fn use_extras(&mut self) {
        let rules = self.users.rules;
        if rules.has_links && self.users.random.permille(500) {
            self.submit(Self::draw_link);
        }
        if rules.least_stake > 0 && self.users.random.permille(250) {
            self.submit(Self::draw_gateways);
        }
        if rules.burn_uid.is_some() && self.users.random.permille(80) {
            self.submit(Self::revise_burn_uid);
        }
        if rules.has_owner && self.plan.bundles.is_some() && self.users.random.permille(60) {
            self.submit(Self::revise_package);
        }
        if rules.is_external {
            (0..self.nodes.len()).for_each(|at| self.supply_weights(at));
        }
        if self.users.random.permille(15) {
            self.check_relaunch();
        }
    }

    /// Draws a validator's list of up to ten gateways, which may include invalid addresses.
    fn draw_gateways(&mut self, _: &State) -> Operations {
        let random = &mut self.users.random;
        let length = random.below(11);
        let word = |_| match random.index(GATEWAYS + 2) {
            at @ ..GATEWAYS => sign::hotkey_of(&hotkey(at)).to_string(),
            _ => "none".into(),
        };
        let value = (0..length).map(word).collect::<Vec<_>>().join(" ").into_bytes();
        let record = Operation::SetRecord { name: "gateways".into(), value };
        vec![(random.index(self.plan.validators.len()), record)]
    }

    /// Proposes making the leader the burn uid, or approves a pending revision.
    fn revise_burn_uid(&mut self, state: &State) -> Operations {
        if let Some(approvals) = self.approvals(state) {
            return approvals;
        }
        if !state.revisions().is_empty() {
            return Vec::new();
        }
        let Some(leader) = state.leader_uid() else { return Vec::new() };
        let parameter = Parameter::named("payout.burn_uid").map_or(0, |parameter| parameter.number);
        let changes = vec![Change { parameter, value: leader.get().into() }];
        let revise = Operation::Revise { effective: state.next_epoch(), changes };
        let voters = self.voters(state);
        self.users.random.pick(&voters).map(|at| (*at, revise)).into_iter().collect()
    }

    /// Makes the owner propose task params that name a new package.
    fn revise_package(&mut self, state: &State) -> Operations {
        let digest = ParamValue::Text(format!("{:064x}", self.users.random.next()));
        let entry = [("digest".into(), digest), ("size".into(), ParamValue::Integer(10_240))];
        let package = ParamValue::Table(TaskParams(entry.into()));
        let params = TaskParams([("ganglion.package".into(), package)].into());
        vec![(OWNER, Operation::ReviseTaskParams { effective: state.next_epoch(), params })]
    }

    /// Occasionally supplies a committee member with a weight vector that is valid for up to five
    /// epochs.
    fn supply_weights(&mut self, at: usize) {
        let node = &self.nodes[at];
        let Users { random, merits, .. } = &mut self.users;
        if node.paused > self.now {
            return;
        }
        let Some(runner) = &node.runner else { return };
        let state = runner.participant().state();
        let own = state.uid_of(&node.hotkey).and_then(|uid| state.participant(uid));
        if !own.is_some_and(|participant| participant.is_member()) || !random.permille(200) {
            return;
        }
        let mut values = Vec::new();
        let mut by_membership = BTreeMap::new();
        for (uid, miner) in
            state.participants().filter(|(_, participant)| participant.role == Role::Miner)
        {
            let merit = merits.entry(uid.get()).or_default();
            if *merit == 0 || random.permille(40) {
                *merit = random.between(1, 100);
            }
            let value = *merit * random.between(9_000_000, 10_000_000);
            values.push((miner.hotkey, value));
            by_membership.insert((u32::from(uid.get()), miner.registered_at.get()), value);
        }
        let first = state.next_epoch().get();
        let last = first + random.below(5);
        let vector = Vector { values: by_membership, epochs: first..=last };
        self.checkers.supplied.given(*node.hotkey.as_bytes(), vector);
        let vector = Supplied::new(values, Epoch::new(last));
        self.feed(at, Input::Supply(vector));
    }

    /// Derives a successor of an honest node's state, and checks it. The run itself is not affected.
    fn check_relaunch(&mut self) {
        let mut states = self.nodes.iter().filter(|node| node.is_honest());
        let Some(runner) = states.find_map(|node| node.runner.as_ref()) else { return };
        let state = runner.participant().state();
        let users = &mut self.users;
        let staked = state.participants().filter(|(_, participant)| !participant.stake.is_zero());
        let mut without: BTreeSet<Hotkey> = BTreeSet::new();
        for (_, participant) in staked {
            if users.random.permille(250) {
                without.insert(participant.hotkey);
            }
        }
        let successor = match state.successor(&without, self.now) {
            Err(RelaunchError::NoCommittee) => return,
            Err(error) => Err(error.to_string()),
            Ok(manifest) => State::genesis(Arc::new(manifest)).map_err(|all| format!("{all:?}")),
        };
        users.events.count("successors derived", 1);
        users.events.count("validators left out", without.len());
        let checked = successor.and_then(|successor| {
            execute(&successor, self.now, &[]).map_err(|error| error.to_string())?;
            let without = without.iter().map(|hotkey| hotkey.as_bytes().to_vec()).collect();
            relaunch::check(&state.rows(), state.epoch().get(), &without, &successor.rows())
        });
        if let Err(facts) = checked {
            self.checkers.report("relaunch", format!("after epoch {}: {facts}", state.epoch()));
        }
    }
}
