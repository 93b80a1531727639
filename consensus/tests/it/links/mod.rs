//! Links between sr25519 hotkeys and the keys of nodes. The ledger assumes that signatures are
//! already verified, so these tests use dummy ones.

mod external_registry;
mod own_registry;
mod properties;
mod votes;

use ganglion_consensus::ledger::{Outcome, State, admissible, execute};
use ganglion_types::link::{LINK_EPOCHS, LinkOp};
use ganglion_types::{
    Body, Digest, Epoch, ExternalMember, ExternalRegistry, Hotkey, Hyperparameters, Item,
    Operation, Rao, RegistryOp, RegistrySource, Signature, Uid,
};

use crate::fixture::{Subnet, coldkey, hot, hotkey};
use crate::ledger::decide;
use crate::vectors::Line;

const GENESIS: Digest = Digest::new([7; 32]);
const UNBONDING: u64 = 6;

/// The address of a wallet.
const fn wallet(number: u8) -> Hotkey {
    Hotkey::new([number | 0x80; 32])
}

/// Three equal validators and two miners, with links enabled.
struct Linked {
    subnet: Subnet,
    state: State,
}

impl Linked {
    fn new(has_external_registry: bool) -> Self {
        Self::with(has_external_registry, |_| ())
    }

    fn with(has_external_registry: bool, change: impl FnOnce(&mut Hyperparameters)) -> Self {
        let subnet = Subnet::with(&[10 * Rao::PER_UNIT; 3], 2, |manifest| {
            manifest.hyperparameters.extensions.links = true;
            manifest.hyperparameters.unbonding_epochs = UNBONDING;
            change(&mut manifest.hyperparameters);
            manifest.registry = has_external_registry.then_some(RegistrySource {
                genesis: GENESIS,
                netuid: 11,
                every: 1,
            });
        });
        Self { state: State::genesis(subnet.manifest.clone()).unwrap(), subnet }
    }

    fn sign(&self, key: u16, ahead: u64, operation: Operation) -> Item {
        let valid_until = Epoch::new(self.state.next_epoch().get() + ahead);
        let op = RegistryOp { signer: *hotkey(key).as_bytes(), nonce: 0, valid_until, operation };
        self.subnet.item(Body::RegistryOp(op), &hot(key))
    }

    fn statement(&self, of: u8, key: u16, revoke: bool, ahead: u64) -> Item {
        let link = LinkOp::new(wallet(of), revoke, Signature::new([9; 64]));
        self.sign(key, ahead, Operation::Link(link))
    }

    fn link(&self, of: u8, key: u16) -> Item {
        self.statement(of, key, false, LINK_EPOCHS)
    }

    /// Revokes the link of wallet `of`, in an operation signed by an unregistered key.
    fn revoke(&self, of: u8) -> Item {
        self.statement(of, 99, true, LINK_EPOCHS)
    }

    /// The items by which all members attest to a snapshot that has `hotkeys` at consecutive uids
    /// from 0.
    fn snapshot(&self, hotkeys: &[Hotkey]) -> Vec<Item> {
        self.snapshot_with(hotkeys, |_| ())
    }

    fn snapshot_with(
        &self,
        hotkeys: &[Hotkey],
        change: impl FnOnce(&mut [ExternalMember]),
    ) -> Vec<Item> {
        let member = |(uid, hotkey): (u16, &Hotkey)| ExternalMember {
            uid: Uid::new(uid),
            hotkey: *hotkey,
            coldkey: coldkey(uid),
            stake: Rao::new(100 + u64::from(uid)),
            permit: true,
            registered_at: 1,
        };
        let mut members: Vec<_> = (0..).zip(hotkeys).map(member).collect();
        change(&mut members);
        let height = self.state.next_epoch().get();
        let registry = ExternalRegistry::new(GENESIS, (height, GENESIS), 11, members).unwrap();
        let is_member =
            |key: &u16| self.state.committee().iter().any(|member| member.hotkey == hotkey(*key));
        let keys: Vec<u16> = (0..30).filter(is_member).collect();
        let observe =
            |key: &u16| self.sign(*key, 0, Operation::ObserveRegistry { point: registry.point() });
        let provide = Operation::ProvideRegistry { registry: registry.clone() };
        keys.iter().map(observe).chain([self.sign(keys[0], 0, provide)]).collect()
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

    /// Passes the epochs in which a link that has just changed cannot change again.
    fn wait(&mut self) {
        (0..UNBONDING).for_each(|_| self.apply(&[]));
    }

    fn refusal(&self, item: &Item) -> &'static str {
        admissible(&self.state, item).map_or_else(|reason| reason.name(), |()| "admissible")
    }

    fn linked(&self) -> Vec<(u16, Hotkey)> {
        self.state.linked_hotkeys().into_iter().map(|(uid, hotkey)| (uid.get(), hotkey)).collect()
    }

    fn nonce(&self, key: u16) -> u64 {
        let uid = self.state.uid_of(&hotkey(key));
        uid.and_then(|uid| self.state.participant(uid)).map_or(0, |participant| participant.nonce)
    }
}

/// The rows of a link and of one that has ended, for the frozen encodings.
pub(crate) fn frozen() -> Vec<Line> {
    let mut net = external_registry::adopted();
    net.wait();
    net.apply(&[net.link(0, 20), net.revoke(1)]);
    let rows =
        net.state.rows().into_iter().filter(|((table, key), _)| *table == 1 && !key.is_empty());
    let row = |((_, key), value): ((u8, Vec<u8>), _)| {
        Line::new(format!("links/row/{}", ganglion_types::hex(&key)), value, &[])
    };
    rows.map(row)
        .chain([Line::new("links/state", Vec::new(), net.state.root().as_bytes())])
        .collect()
}
