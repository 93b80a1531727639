//! The production ledger without a network or signatures, with honest founders and miners.

use std::sync::{Arc, LazyLock};

use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::{Outcome, State, admissible, execute};
use ganglion_types::extensions::{CommitteeRules, RewardRules, Rules};
use ganglion_types::op::PowChallenge;
use ganglion_types::{
    Body, Change, Coldkey, CutId, Digest, Epoch, GenesisParticipant, Hotkey, Hyperparameters, Item,
    Manifest, Operation, Parameter, Phases, Rao, RegistryOp, Role, TaskSpec, Weights, seed,
};

use super::{Scale, invariants};
use crate::simulation::GENESIS;

pub(super) const FOUNDERS: u64 = 4;
/// The genesis stake, in rao.
pub(super) const STAKE: u64 = 4_000 * Rao::PER_UNIT;
/// The key of the attacker's first account, which has 1 % of the stake.
pub(super) const STRANGER: u64 = 1_000;
/// The hashes of one core in a second. A registration takes 2 s, as with a real subnet's default
/// difficulty, but both figures are 100,000 times smaller.
pub(super) const HASHES_PER_SECOND: u64 = 50;
const MIN_DIFFICULTY: u64 = 2 * HASHES_PER_SECOND;

/// The elements of the task-seed chain by epoch. The ledger lets all validators share one.
static SEEDS: LazyLock<Vec<Digest>> = LazyLock::new(|| {
    let chain = std::iter::successors(Some(Digest::new([1; 32])), |last| Some(seed::step(last)));
    let mut elements: Vec<Digest> = chain.take(1 << 16).collect();
    elements.reverse();
    elements
});

fn key(role: u8, number: u64) -> [u8; 32] {
    let mut secret = [role; 32];
    secret[..8].copy_from_slice(&number.to_be_bytes());
    SigningKey::from_bytes(&secret).verifying_key().to_bytes()
}

pub(super) fn hotkey(number: u64) -> Hotkey {
    Hotkey::new(key(1, number))
}

pub(super) fn coldkey(number: u64) -> Coldkey {
    Coldkey::new(key(2, number))
}

pub(super) fn seed_tail(role: Role) -> Option<Digest> {
    (role == Role::Validator).then(|| SEEDS[0])
}

/// What `subnet new --public --rules 3` writes for four equal founders, with the periods and the
/// number of uids of `scale`. The miners' keys follow the founders'.
pub(super) fn manifest(scale: &Scale, miners: u64) -> Manifest {
    let participant = |number| {
        let role = if number < FOUNDERS { Role::Validator } else { Role::Miner };
        let stake = Rao::new(if number < FOUNDERS { STAKE / FOUNDERS } else { 0 });
        let hotkey = hotkey(number);
        let coldkey = coldkey(number);
        GenesisParticipant { hotkey, coldkey, role, stake, seed_tail: seed_tail(role) }
    };
    let exact = STAKE / (90 * 86_400_000 / scale.epoch_ms);
    let emission = exact - exact % 10_u64.pow(exact.ilog10() - 1);
    let mut rules = Hyperparameters {
        emission: Rao::new(emission),
        stake_threshold: Rao::new(STAKE / 100),
        min_difficulty: MIN_DIFFICULTY,
        max_allowed_uids: scale.uids,
        max_validators: (scale.uids / 4).max(FOUNDERS as u16),
        immunity_period: scale.immunity,
        unbonding_epochs: 4 * scale.immunity,
        revision_delay: 2,
        // The rows under test do not depend on commit-reveal, which doubles the items.
        commit_reveal_weights_enabled: false,
        ..Hyperparameters::default()
    };
    rules.min_balance = rules.min_balance.min(Rao::new(emission / 10));
    rules.extensions.rules = if scale.is_revised { Rules::V2 } else { Rules::V3 };
    rules.extensions.committee = CommitteeRules::NEW;
    rules.extensions.committee.approval = true;
    rules.extensions.committee.absence_epochs = CommitteeRules::ABSENCE_MAX;
    rules.extensions.rewards = RewardRules::NEW;
    Manifest {
        name: "strangers".into(),
        salt: u128::from(scale.seed).to_be_bytes(),
        genesis_time: GENESIS,
        epoch_ms: scale.epoch_ms,
        phases: Phases::default(),
        task: TaskSpec::default(),
        hyperparameters: rules,
        participants: (0..FOUNDERS + miners).map(participant).collect(),
        accounts: vec![(coldkey(STRANGER), Rao::new(STAKE / 100))],
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    }
}

pub(super) struct Subnet {
    pub(super) state: State,
    /// The founders' weights of the miners that answer.
    pub(super) scores: Vec<(Hotkey, u16)>,
    founders: Vec<Hotkey>,
    /// The operations of the next cut.
    pending: Vec<Item>,
    /// The outcomes of the last cut's operations, in the order in which they were added.
    pub(super) outcomes: Vec<Outcome>,
}

impl Subnet {
    /// Starts a subnet, and revises it to rules 3 if it has an earlier version.
    pub(super) fn new(mut manifest: Manifest) -> Result<Self, String> {
        manifest.accounts.sort_unstable();
        let (founders, miners) = manifest.participants.split_at(FOUNDERS as usize);
        let founders = founders.iter().map(|founder| founder.hotkey).collect();
        let scores =
            (0..).zip(miners).map(|(rank, miner)| (miner.hotkey, u16::MAX - rank)).collect();
        let state = State::genesis(Arc::new(manifest)).map_err(|rules| format!("{rules:?}"))?;
        let mut subnet =
            Self { state, scores, founders, pending: Vec::new(), outcomes: Vec::new() };
        if subnet.state.hyperparameters().extensions.rules < Rules::V3 {
            let parameter = Parameter::named("rules").map_or(0, |rules| rules.number);
            let changes = vec![Change { parameter, value: 3 }];
            subnet.send(coldkey(0), Operation::Revise { effective: Epoch::GENESIS, changes });
            subnet.close()?;
            (1..FOUNDERS)
                .for_each(|at| subnet.send(coldkey(at), Operation::Approve { revision: 1 }));
            subnet.run(2)?;
        }
        Ok(subnet)
    }

    pub(super) fn epoch(&self) -> u64 {
        self.state.epoch().get()
    }

    pub(super) fn balance(&self, coldkey: Coldkey) -> u64 {
        self.state.account(&coldkey).balance.get()
    }

    pub(super) fn item(&self, signer: [u8; 32], nonce: u64, operation: Operation) -> Item {
        let valid_until = Epoch::new(self.epoch() + 1_000);
        let op = RegistryOp { signer, nonce, valid_until, operation };
        Item::unsigned(*self.state.subnet(), Body::RegistryOp(op))
    }

    /// Adds an item to the next cut, if it is admissible.
    pub(super) fn add(&mut self, item: Item) {
        if admissible(&self.state, &item).is_ok() {
            self.pending.push(item);
        }
    }

    /// Adds an account's next operation to the next cut.
    pub(super) fn send(&mut self, by: Coldkey, operation: Operation) {
        let queued =
            self.pending.iter().filter(|item| item.body().signer() == by.as_bytes()).count();
        let nonce = self.state.account(&by).nonce + queued as u64;
        self.add(self.item(*by.as_bytes(), nonce, operation));
    }

    /// Spends up to `hashes` on a registration of the keys `number`. Returns the hashes left.
    pub(super) fn work(&mut self, number: u64, role: Role, hashes: u64) -> u64 {
        let hotkey = hotkey(number);
        let coldkey = coldkey(number);
        let prev = self.state.head();
        let seed_tail = seed_tail(role);
        let subnet = self.state.subnet();
        let challenge =
            PowChallenge::new(subnet, &prev, &hotkey, &coldkey, role, seed_tail.as_ref());
        let difficulty = self.state.chain().difficulty;
        let Some(pow_nonce) = (0..hashes).find(|nonce| challenge.is_solved_by(*nonce, difficulty))
        else {
            return 0;
        };
        let register = Operation::Register { coldkey, role, seed_tail, prev, pow_nonce };
        self.add(self.item(*hotkey.as_bytes(), 0, register));
        hashes - pow_nonce - 1
    }

    fn weights(&self) -> Vec<Item> {
        let uid =
            |(hotkey, score): &(Hotkey, u16)| Some((self.state.uid_of(hotkey)?.get(), *score));
        let mut entries: Vec<(u16, u16)> = self.scores.iter().filter_map(uid).collect();
        entries.sort_unstable();
        let epoch = self.state.next_epoch();
        let vector = |signer: &Hotkey| {
            let task_preimage = *SEEDS.get(epoch.get() as usize)?;
            let entries = entries.clone();
            let body = Weights {
                signer: *signer,
                mechid: 0,
                epoch,
                seq: epoch.get(),
                entries,
                task_preimage,
            };
            let item = Item::unsigned(*self.state.subnet(), Body::Weights(body));
            admissible(&self.state, &item).is_ok().then_some(item)
        };
        self.founders.iter().filter_map(vector).collect()
    }

    /// Executes the next cut, and checks the invariants of rules 3.
    pub(super) fn close(&mut self) -> Result<(), String> {
        let operations = std::mem::take(&mut self.pending);
        let items = [operations.as_slice(), &self.weights()].concat();
        let executed = execute(&self.state, GENESIS, &items).map_err(|error| error.to_string())?;
        let outcome = |item: &Item| {
            let at = executed.receipts.binary_search_by_key(&item.id(), |receipt| receipt.item);
            at.ok().map(|at| executed.receipts[at].outcome)
        };
        self.outcomes = operations.iter().filter_map(outcome).collect();
        invariants::check(&self.state, executed.state(), &executed.result)?;
        let head = CutId::new(*executed.roots.state_root.as_bytes());
        self.state = executed.into_state(head);
        Ok(())
    }

    pub(super) fn run(&mut self, epochs: u64) -> Result<(), String> {
        (0..epochs).try_for_each(|_| self.close())
    }

    /// Gives each of `accounts` an amount from the attacker's first account.
    pub(super) fn fund(&mut self, accounts: &[Coldkey], amount: u64) -> Result<(), String> {
        for group in accounts.chunks(16) {
            for to in group {
                self.send(
                    coldkey(STRANGER),
                    Operation::Transfer { to: *to, amount: Rao::new(amount) },
                );
            }
            self.close()?;
        }
        Ok(())
    }

    /// The bytes of the state's rows in a snapshot.
    pub(super) fn snapshot_bytes(&self) -> usize {
        self.state.rows().iter().map(|((_, key), value)| 7 + key.len() + value.len()).sum()
    }
}
