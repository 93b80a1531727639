//! A subnet whose validators all commit and reveal a weight for every miner in every epoch.

use anyhow::Context as _;
use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::State;
use ganglion_subnet::{Commit, Draft};
use ganglion_types::extensions::Rules;
use ganglion_types::op::consent_hash;
use ganglion_types::sign::{hotkey_of, sign, tagged_hash};
use ganglion_types::{
    Body, Coldkey, CutId, Digest, Epoch, GenesisParticipant, Hyperparameters, Item, ItemId,
    Manifest, Operation, Phases, Rao, RegistryOp, Role, TaskSpec, WeightCommit, WeightReveal, seed,
};

/// Epochs after which a validator registers a new seed chain.
const CHAIN_EPOCHS: u64 = 4_096;

/// Derives deterministic bytes from a purpose and two numbers.
fn derive(purpose: &str, first: u64, second: u64) -> Digest {
    tagged_hash("ganglion soak", &[purpose.as_bytes(), &first.to_be_bytes(), &second.to_be_bytes()])
}

fn key(purpose: &str, uid: u16) -> SigningKey {
    SigningKey::from_bytes(derive(purpose, uid.into(), 0).as_bytes())
}

/// Returns the tail of a seed chain, followed by the element for each later epoch.
fn chain(uid: u16, epoch: u64) -> Vec<Digest> {
    let start = derive("seed", uid.into(), epoch);
    let mut elements: Vec<Digest> = (0..=CHAIN_EPOCHS)
        .scan(start, |at, _| Some(std::mem::replace(at, seed::step(at))))
        .collect();
    elements.reverse();
    elements
}

struct Validator {
    uid: u16,
    key: SigningKey,
    chain: Vec<Digest>,
    /// The reveal for the previous epoch's commit.
    reveal: Option<WeightReveal>,
    /// The key that takes over after this epoch.
    successor: Option<SigningKey>,
}

pub(crate) struct Subnet {
    validators: Vec<Validator>,
    miners: std::ops::Range<u16>,
    /// With a number, the subnet has restaking, and replaces its committee once in that many epochs.
    pub(super) replace_every: Option<u64>,
    pub(super) rules: Rules,
    /// The ids of the cuts so far, from epoch 1.
    pub(crate) cuts: Vec<CutId>,
}

impl Subnet {
    pub(crate) fn new(validators: u16, miners: u16) -> Self {
        let validator = |uid| Validator {
            uid,
            key: key("hot", uid),
            chain: chain(uid, 0),
            reveal: None,
            successor: None,
        };
        Self {
            validators: (0..validators).map(validator).collect(),
            miners: validators..validators + miners,
            replace_every: None,
            rules: Rules::LATEST,
            cuts: Vec::new(),
        }
    }

    pub(crate) fn manifest(&self) -> Manifest {
        let participant = |uid: u16| {
            let validator = self.validators.get(usize::from(uid));
            GenesisParticipant {
                hotkey: hotkey_of(&key("hot", uid)),
                coldkey: Coldkey::new(key("cold", uid).verifying_key().to_bytes()),
                role: if validator.is_some() { Role::Validator } else { Role::Miner },
                stake: Rao::new(
                    validator.map_or(0, |_| (1_000 + u64::from(uid) * 20) * Rao::PER_UNIT),
                ),
                seed_tail: validator.map(|validator| validator.chain[0]),
            }
        };
        let mut defaults = Hyperparameters::default();
        defaults.extensions.rules = self.rules;
        if self.replace_every.is_some() {
            defaults.extensions.rewards.restaking = true;
        }
        Manifest {
            name: "generated".into(),
            salt: [0; 16],
            genesis_time: 1_700_000_000_000,
            epoch_ms: 10_000,
            phases: Phases::default(),
            task: TaskSpec::default(),
            hyperparameters: Hyperparameters {
                max_allowed_uids: defaults.max_allowed_uids.max(self.miners.end),
                max_validators: defaults.max_validators.max(self.miners.start),
                ..defaults
            },
            participants: (0..self.miners.end).map(participant).collect(),
            accounts: Vec::new(),
            owner: None,
            parent: None,
            extensions: ganglion_types::manifest::ManifestExtensions::default(),
            registry: None,
        }
    }

    /// Returns a uid's current hotkey and its coldkey.
    pub(crate) fn keys(&self, uid: u16) -> [SigningKey; 2] {
        let validator = self.validators.get(usize::from(uid));
        let current = validator.map(|own| own.successor.as_ref().unwrap_or(&own.key).clone());
        [current.unwrap_or_else(|| key("hot", uid)), key("cold", uid)]
    }

    /// Decides and executes the next epoch.
    pub(crate) fn close(&mut self, state: &State) -> anyhow::Result<Commit> {
        let epoch = state.next_epoch();
        let miners = self.miners.clone();
        let signed =
            self.validators.iter_mut().flat_map(|validator| validator.items(state, miners.clone()));
        let mut items: Vec<Item> = signed.collect();
        if let Some(period) = self.replace_every {
            let count = self.validators.len() as u64;
            items.extend(
                self.validators
                    .iter_mut()
                    .filter_map(|validator| validator.owner_item(state, period, count)),
            );
        }
        let list = |validator: &Validator| {
            ItemId::new(*derive("list", validator.uid.into(), epoch.get()).as_bytes())
        };
        let mut lists: Vec<ItemId> = self.validators.iter().map(list).collect();
        lists.sort_unstable();
        let time = state.chain().time + state.timing().epoch_ms;
        let draft = Draft { lists, ..Draft::new(time, items) };
        let keys = self.validators.iter().map(|validator| &validator.key);
        let commit = draft.certify(state, keys).context("the ledger refused the items")?;
        self.cuts.push(commit.id);
        Ok(commit)
    }
}

impl Validator {
    /// Turns on restaking for every second validator, so that stakes drift apart, and replaces this
    /// validator's key when its turn comes.
    fn owner_item(&mut self, state: &State, period: u64, validators: u64) -> Option<Item> {
        let epoch = state.next_epoch();
        // An odd epoch, in which no seed chain ends.
        let is_turn = epoch.get() > 1
            && epoch.get() % period == (u64::from(self.uid) * period / validators) | 1;
        let is_start = epoch.get() == 1 && self.uid.is_multiple_of(2);
        if !is_turn && !is_start {
            return None;
        }
        let owner = key("cold", self.uid);
        let coldkey = Coldkey::new(owner.verifying_key().to_bytes());
        let from = hotkey_of(&self.key);
        let operation = if is_start {
            Operation::Restake { hotkey: from, on: true }
        } else {
            let next =
                SigningKey::from_bytes(derive("hot", self.uid.into(), epoch.get()).as_bytes());
            let to = hotkey_of(&next);
            let consent = sign(&next, consent_hash(state.subnet(), &coldkey, &to).as_bytes());
            self.successor = Some(next);
            Operation::RotateHotkey { from, to, consent }
        };
        let nonce = state.account(&coldkey).nonce;
        let op = RegistryOp { signer: *coldkey.as_bytes(), nonce, valid_until: epoch, operation };
        Some(Item::sign(*state.subnet(), Body::RegistryOp(op), &owner))
    }

    fn items(&mut self, state: &State, miners: std::ops::Range<u16>) -> Vec<Item> {
        if let Some(key) = self.successor.take() {
            self.key = key;
        }
        let subnet = *state.subnet();
        let epoch = state.next_epoch();
        let signer = hotkey_of(&self.key);
        let position = (epoch.get() - 1) % CHAIN_EPOCHS + 1;
        let reveal = WeightReveal {
            signer,
            mechid: 0,
            epoch,
            seq: epoch.get() * 2 + 1,
            committer: signer,
            entries: weights(self.uid, epoch, miners),
            score_root: derive("scores", self.uid.into(), epoch.get()),
            salt: derive("salt", self.uid.into(), epoch.get()),
            task_preimage: self.chain[position as usize],
            sheet: Vec::new(),
        };
        let commitment = reveal.commitment(&subnet);
        let commit = WeightCommit { signer, mechid: 0, epoch, seq: epoch.get() * 2, commitment };
        let mut bodies = vec![Body::WeightCommit(commit)];
        bodies.extend(
            self.reveal
                .replace(reveal)
                .map(|reveal| Body::WeightReveal(WeightReveal { signer, ..reveal })),
        );
        if position == CHAIN_EPOCHS {
            self.chain = chain(self.uid, epoch.get());
            let own = state.uid_of(&signer).and_then(|uid| state.participant(uid));
            bodies.push(Body::RegistryOp(RegistryOp {
                signer: *signer.as_bytes(),
                nonce: own.map_or(0, |own| own.nonce),
                valid_until: epoch,
                operation: Operation::Serve {
                    role: Role::Validator,
                    seed_tail: Some(self.chain[0]),
                },
            }));
        }
        bodies.into_iter().map(|body| Item::sign(subnet, body, &self.key)).collect()
    }
}

/// Generates weights in which each miner's quality oscillates with its own period, plus noise per
/// validator.
fn weights(validator: u16, epoch: Epoch, miners: std::ops::Range<u16>) -> Vec<(u16, u16)> {
    let mix = |value: u64| {
        value
            .wrapping_mul(0x9e37_79b9_7f4a_7c15)
            .rotate_left(29)
            .wrapping_mul(0xbf58_476d_1ce4_e5b9)
            >> 32
    };
    let score = |miner: u16| {
        let own = mix(miner.into());
        let period = 1_000 + own % 4_000;
        let drift = ((epoch.get() + own) % period).abs_diff(period / 2) * 8_000 / period;
        let noise = mix(epoch.get() << 32 | u64::from(validator) << 16 | u64::from(miner)) % 600;
        (miner, 500 + own % 9_000 + drift + noise)
    };
    let scores: Vec<(u16, u64)> = miners.map(score).collect();
    let best = scores.iter().map(|(_, score)| *score).max().unwrap_or(1);
    let scale = |score: u64| u16::try_from(score * 65_535 / best).unwrap_or(u16::MAX);
    scores.into_iter().map(|(miner, score)| (miner, scale(score))).collect()
}
