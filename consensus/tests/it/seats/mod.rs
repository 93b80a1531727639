//! The rules of `[committee]` and `[rewards]`, and the versions of the rules.

mod absence;
mod entry;
mod properties;
mod rewards;
mod rules;

use ganglion_consensus::ledger::{Outcome, State, admissible, execute};
use ganglion_types::{
    Body, Change, Epoch, Item, Manifest, Operation, Parameter, Rao, RegistryOp, Role, Uid,
};

use crate::fixture::{Subnet, coldkey, hot, hotkey};
use crate::ledger::decide;
use crate::vectors::Line;

const UNIT: u64 = Rao::PER_UNIT;
const ABSENCE: u64 = 8;

/// A subnet of validators followed by two miners. Every coldkey has a balance of 100 units, and the
/// emission is zero by default.
struct Net {
    subnet: Subnet,
    state: State,
}

impl Net {
    fn new(units: &[u64], change: impl FnOnce(&mut Manifest)) -> Self {
        let stakes: Vec<u64> = units.iter().map(|units| units * UNIT).collect();
        let subnet = Subnet::with(&stakes, 2, |manifest| {
            let rules = &mut manifest.hyperparameters;
            (rules.emission, rules.revision_delay) = (Rao::ZERO, 2);
            change(manifest);
        });
        Self { state: State::genesis(subnet.manifest.clone()).unwrap(), subnet }
    }

    fn with_absence(units: &[u64]) -> Self {
        Self::new(units, |manifest| {
            manifest.hyperparameters.extensions.committee.absence_epochs = ABSENCE as u32;
        })
    }

    fn heartbeat_until(&self, key: u16, ahead: u64) -> Item {
        let op = RegistryOp {
            signer: *hotkey(key).as_bytes(),
            nonce: 0,
            valid_until: Epoch::new(self.state.next_epoch().get() + ahead),
            operation: Operation::Heartbeat,
        };
        self.subnet.item(Body::RegistryOp(op), &hot(key))
    }

    /// A heartbeat for each of `keys` that has one due.
    fn heartbeats(&self, keys: &[u16]) -> Vec<Item> {
        let all = keys.iter().map(|key| self.heartbeat_until(*key, 0));
        all.filter(|item| admissible(&self.state, item).is_ok()).collect()
    }

    /// Closes epochs in which only these hotkeys are present.
    fn run(&mut self, epochs: u64, present: &[u16]) {
        (0..epochs).for_each(|_| self.apply(&self.heartbeats(present)));
    }

    fn by(&self, signer: u16, operation: Operation) -> Item {
        self.subnet.operation(signer, self.state.account(&coldkey(signer)).nonce, operation)
    }

    /// Stakes on a hotkey, or delegates to it if the signer is not its owner.
    fn stake(&self, signer: u16, on: u16, rao: u64) -> Item {
        let (hotkey, amount) = (hotkey(on), Rao::new(rao));
        let own = Operation::Stake { hotkey, amount };
        self.by(signer, if signer == on { own } else { Operation::Delegate { hotkey, amount } })
    }

    fn admit(&self, signer: u16, key: u16) -> Item {
        self.by(signer, Operation::Admit { hotkey: hotkey(key) })
    }

    fn restake(&self, key: u16, on: bool) -> Item {
        self.by(key, Operation::Restake { hotkey: hotkey(key), on })
    }

    fn serve(&self, key: u16, role: Role) -> Item {
        self.subnet.serve(key, self.state.participant(Uid::new(key)).unwrap().nonce, role)
    }

    /// Has `members` propose and approve a revision of one parameter, and closes epochs until it is
    /// in force.
    fn revise(&mut self, members: &[u16], name: &str, value: u64) {
        let change = Change { parameter: Parameter::named(name).unwrap().number, value };
        let revision = self.state.chain().next_revision;
        let revise = Operation::Revise { effective: Epoch::GENESIS, changes: vec![change] };
        self.apply(&[self.by(members[0], revise)]);
        let approve = |key: &u16| self.by(*key, Operation::Approve { revision });
        self.apply(&members[1..].iter().map(approve).collect::<Vec<_>>());
        self.run(1, &[]);
        assert_eq!(self.state.parameters().get(change.parameter), Some(value));
    }

    /// Closes an epoch, and returns the outcomes of its items.
    fn close(&mut self, items: &[Item]) -> Vec<Outcome> {
        let executed = execute(&self.state, self.state.chain().time + 1, items).unwrap();
        let outcome = |item: &Item| {
            executed.receipts.iter().find(|receipt| receipt.item == item.id()).unwrap().outcome
        };
        let outcomes = items.iter().map(outcome).collect();
        self.state = decide(executed);
        let (manifest, rows) = (self.state.manifest().clone(), self.state.rows());
        assert_eq!(State::from_rows(manifest, self.state.head(), &rows).as_ref(), Ok(&self.state));
        outcomes
    }

    #[track_caller]
    fn apply(&mut self, items: &[Item]) {
        assert_eq!(self.close(items), vec![Outcome::Applied; items.len()]);
    }

    /// The name of the rule that rejects an item or makes it fail, or `none`. An admissible item is
    /// executed, which closes an epoch.
    fn refusal(&mut self, item: &Item) -> &'static str {
        match admissible(&self.state, item).map(|()| self.close(std::slice::from_ref(item))[0]) {
            Err(reason) => reason.name(),
            Ok(Outcome::Failed(failure)) => failure.name(),
            Ok(_) => "none",
        }
    }

    fn members(&self) -> Vec<u16> {
        let members = self.state.participants().filter(|(_, participant)| participant.is_member());
        members.map(|(uid, _)| uid.get()).collect()
    }

    fn staked(&self, key: u16) -> u64 {
        self.state.participant(Uid::new(key)).unwrap().stake.get()
    }

    fn balance(&self, key: u16) -> u64 {
        self.state.account(&coldkey(key)).balance.get()
    }
}

/// The rows of seats and the root, for the frozen encodings.
pub(crate) fn frozen() -> Vec<Line> {
    let mut net = Net::new(&[10; 4], |manifest| {
        let extensions = &mut manifest.hyperparameters.extensions;
        (extensions.committee.absence_epochs, extensions.committee.approval) = (8, true);
        (extensions.rewards.halving_epochs, extensions.rewards.restaking) = (4, true);
        manifest.hyperparameters.emission = Rao::new(UNIT);
    });
    net.apply(&[net.serve(4, Role::Validator), net.restake(0, true)]);
    net.apply(&[net.admit(1, 4)]);
    net.run(ABSENCE, &[0, 1, 2]);
    let rows =
        net.state.rows().into_iter().filter(|((table, key), _)| *table == 1 && !key.is_empty());
    let row = |((_, key), value): ((u8, Vec<u8>), _)| {
        Line::new(format!("seats/row/{}", ganglion_types::hex(&key)), value, &[])
    };
    rows.map(row)
        .chain([Line::new("seats/state", Vec::new(), net.state.root().as_bytes())])
        .collect()
}
