//! Certified epochs in which stakes drift and validators replace their keys.

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::State;
use ganglion_persist::snapshots::join::Jump;
use ganglion_subnet::Commit;
use ganglion_types::extensions::Rules;
use ganglion_types::op::consent_hash;
use ganglion_types::sign::{hotkey_of, sign, tagged_hash};
use ganglion_types::{
    Body, Coldkey, Digest, GenesisParticipant, Item, Operation, Rao, RegistryOp, Role,
};

use super::{Failure, require};
use crate::genesis;
use crate::operators::departed::certify;
use crate::plan::Plan;
use crate::random::Random;

#[derive(Clone)]
pub(super) struct History {
    pub(super) start: Arc<State>,
    /// Each is signed by its whole committee.
    pub(super) commits: Vec<Commit>,
    /// The keys by uid.
    hotkeys: Vec<SigningKey>,
    coldkeys: Vec<SigningKey>,
}

fn new_key(random: &mut Random) -> SigningKey {
    SigningKey::from_bytes(
        tagged_hash("ganglion sim key", &[&random.next().to_be_bytes()]).as_bytes(),
    )
}

fn coldkey_of(key: &SigningKey) -> Coldkey {
    Coldkey::new(key.verifying_key().to_bytes())
}

impl History {
    /// With a `scale` of 1 for the stakes, the restaking validator soon has a quorum by itself.
    pub(super) fn new(scale: u64, random: &mut Random) -> Result<Self, Failure> {
        let count = random.between(4, 7);
        let hotkeys: Vec<_> = (0..count).map(|_| new_key(random)).collect();
        let coldkeys: Vec<_> = (0..count).map(|_| new_key(random)).collect();
        let mut manifest = genesis::manifest(&Plan::pinned(0), random);
        let validator = |(hot, cold)| GenesisParticipant {
            hotkey: hotkey_of(hot),
            coldkey: coldkey_of(cold),
            role: Role::Validator,
            stake: Rao::new(random.between(20, 40) * scale * Rao::PER_UNIT),
            seed_tail: Some(Digest::new([1; 32])),
        };
        manifest.participants = hotkeys.iter().zip(&coldkeys).map(validator).collect();
        let rules = &mut manifest.hyperparameters;
        *rules = ganglion_types::Hyperparameters { unbonding_epochs: 2, ..Default::default() };
        rules.extensions.rules = Rules::V3;
        rules.extensions.rewards.restaking = true;
        rules.extensions.rewards.era_epochs = 8;
        let start = State::genesis(Arc::new(manifest)).map_err(|all| format!("{all:?}"))?;
        let mut history = Self { start: Arc::new(start), commits: Vec::new(), hotkeys, coldkeys };
        let restake = Operation::Restake { hotkey: hotkey_of(&history.hotkeys[0]), on: true };
        let item = history.operation(0, restake);
        history.close(vec![item])?;
        Ok(history)
    }

    pub(super) fn genesis(&self) -> Self {
        Self { commits: Vec::new(), ..self.clone() }
    }

    pub(super) const fn epochs(&self) -> usize {
        self.commits.len()
    }

    pub(super) fn state(&self) -> &State {
        self.commits.last().map_or(&self.start, |commit| &commit.state)
    }

    pub(super) fn has(&self, jump: &Jump) -> bool {
        self.commits.iter().any(|commit| commit.bundle.cut == jump.fetched.0.cut)
    }

    /// Adds epochs through `last`. Mostly few keys are replaced in one, and now and then all.
    pub(super) fn extend(&mut self, last: usize, random: &mut Random) -> Result<(), Failure> {
        while self.epochs() < last {
            let chance = if random.permille(30) { 1_000 } else { 30 };
            self.rotate(chance, random)?;
        }
        Ok(())
    }

    /// Replaces every key in one epoch, once the ledger has forgotten the former ones.
    pub(super) fn replace_committee(&mut self, random: &mut Random) -> Result<(), Failure> {
        (0..5).try_for_each(|_| self.close(Vec::new()))?;
        let before = self.hotkeys.clone();
        self.rotate(1_000, random)?;
        require(before.iter().all(|key| !self.hotkeys.contains(key)), "a key was not replaced")
    }

    /// Starts a second history with a new committee. Without a quorum, one member hands over.
    pub(super) fn fork(&mut self, has_quorum: bool, random: &mut Random) -> Result<(), Failure> {
        let common = self.epochs();
        // Not uid 0, which restakes and may have a quorum by itself.
        let member = hotkey_of(&self.hotkeys[1]);
        self.replace_committee(random)?;
        if !has_quorum {
            for commit in &mut self.commits[common..] {
                commit.bundle.certificate.signatures.retain(|(signer, _)| *signer == member);
            }
        }
        Ok(())
    }

    fn rotate(&mut self, permille: u64, random: &mut Random) -> Result<(), Failure> {
        let mut items = Vec::new();
        let mut successors = Vec::new();
        for (uid, key) in self.hotkeys.iter().enumerate() {
            if random.permille(permille) {
                let next = new_key(random);
                let to = hotkey_of(&next);
                let hash = consent_hash(self.start.subnet(), &coldkey_of(&self.coldkeys[uid]), &to);
                let consent = sign(&next, hash.as_bytes());
                items.push(
                    self.operation(
                        uid,
                        Operation::RotateHotkey { from: hotkey_of(key), to, consent },
                    ),
                );
                successors.push((uid, next));
            }
        }
        self.close(items)?;
        for (uid, key) in successors {
            if self.state().uid_of(&hotkey_of(&key)).is_some() {
                self.hotkeys[uid] = key;
            }
        }
        Ok(())
    }

    fn operation(&self, uid: usize, operation: Operation) -> Item {
        let state = self.state();
        let coldkey = coldkey_of(&self.coldkeys[uid]);
        let nonce = state.accounts().get(&coldkey).map_or(0, |account| account.nonce);
        let op = RegistryOp {
            signer: *coldkey.as_bytes(),
            nonce,
            valid_until: state.next_epoch(),
            operation,
        };
        Item::sign(*state.subnet(), Body::RegistryOp(op), &self.coldkeys[uid])
    }

    fn close(&mut self, items: Vec<Item>) -> Result<(), Failure> {
        self.commits.push(certify(self.state(), items, &self.hotkeys)?);
        Ok(())
    }
}
