//! A ledger with validators and miners, driven one cut at a time.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use ganglion_consensus::ledger::{
    EXPIRED_WEIGHTS, EpochResult, Outcome, RoundScores, State, admissible, execute,
};
use ganglion_types::op::PowChallenge;
use ganglion_types::{
    Body, Change, Coldkey, CutId, Digest, Epoch, Extensions, GenesisParticipant, Hotkey,
    Hyperparameters, Item, Manifest, Operation, Parameter, Phases, Rao, RegistryOp, Role, Sheet,
    TaskSpec, Track, TrackId, Tracks, Uid, WeightCommit, WeightReveal, seed,
};

use super::scores::{Means, TASKS};
use crate::harness::participant;
use crate::simulation::GENESIS;

pub(crate) const VALIDATORS: usize = 10;
/// The maximum length of a run.
const EPOCHS_MAX: usize = 64_000;

/// The elements of the task-seed chain by epoch. The ledger lets all validators share one.
static SEEDS: LazyLock<Vec<Digest>> = LazyLock::new(|| {
    let chain =
        std::iter::successors(Some(Digest::new([1; 32])), |element| Some(seed::step(element)));
    let mut elements: Vec<Digest> = chain.take(EPOCHS_MAX).collect();
    elements.reverse();
    elements
});

/// Returns the uid of the miner with this index.
pub(crate) const fn miner(number: usize) -> Uid {
    Uid::new((VALIDATORS + number) as u16)
}

#[derive(Clone, Debug)]
pub(crate) struct Subnet {
    pub(crate) state: State,
    /// The items of the last cut.
    pub(crate) cut: Vec<Item>,
    /// Operations that have failed so far.
    pub(crate) refused: u64,
    /// A validator that flags its weights as expired.
    pub(super) idle: Option<Uid>,
    /// The size of new submissions.
    pub(super) size: u64,
    /// The items of the next cut: reveals and operations.
    pending: Vec<Item>,
}

impl Subnet {
    /// Creates a subnet with [`VALIDATORS`] validators of equal stake.
    pub(crate) fn new(miners: usize, extensions: Extensions) -> Result<Self, String> {
        Self::with_stakes(&[100; VALIDATORS], miners, extensions)
    }

    /// Creates a subnet whose first uids are validators with these stakes, in units.
    pub(super) fn with_stakes(
        stakes: &[u64],
        miners: usize,
        extensions: Extensions,
    ) -> Result<Self, String> {
        Self::with_tracks(stakes, miners, extensions, Vec::new())
    }

    /// Like [`Self::with_stakes`]. The miners are assigned to the tracks in turn.
    pub(super) fn with_tracks(
        stakes: &[u64],
        miners: usize,
        extensions: Extensions,
        tracks: Vec<Track>,
    ) -> Result<Self, String> {
        Self::of(Self::manifest(stakes, miners, extensions, tracks))
    }

    pub(super) fn of(manifest: Manifest) -> Result<Self, String> {
        let state = State::genesis(Arc::new(manifest)).map_err(|rules| format!("{rules:?}"))?;
        Ok(Self { state, cut: Vec::new(), refused: 0, idle: None, size: 1, pending: Vec::new() })
    }

    /// The manifest of [`Self::with_tracks`].
    pub(super) fn manifest(
        stakes: &[u64],
        miners: usize,
        extensions: Extensions,
        tracks: Vec<Track>,
    ) -> Manifest {
        let validators = stakes.iter().enumerate().map(|(at, stake)| GenesisParticipant {
            role: Role::Validator,
            stake: Rao::new(stake * Rao::PER_UNIT),
            seed_tail: SEEDS.first().copied(),
            ..participant(at, Rao::ZERO)
        });
        let miners = (0..miners).map(|at| participant(stakes.len() + at, Rao::ZERO));
        let assigned =
            miners.clone().zip((0..tracks.len() as u8).cycle()).filter(|(_, id)| *id > 0);
        let mut added = ganglion_types::manifest::ManifestExtensions::default();
        added.tracks.miners = assigned.map(|(miner, id)| (miner.hotkey, TrackId(id))).collect();
        added.tracks.tracks = Tracks(tracks);

        let mut manifest = Manifest {
            name: "leader".into(),
            salt: [0; 16],
            genesis_time: GENESIS,
            epoch_ms: 120_000,
            phases: Phases::default(),
            task: TaskSpec { batch_size: TASKS, ..TaskSpec::default() },
            hyperparameters: Hyperparameters { extensions, ..Hyperparameters::default() },
            participants: validators.chain(miners).collect(),
            accounts: Vec::new(),
            owner: None,
            parent: None,
            extensions: added,
            registry: None,
        };
        manifest.hyperparameters.stake_threshold = manifest.private_stake_threshold();
        manifest
    }

    /// Has all validators approve `changes` in the next cuts, which have no weights. Returns the
    /// epoch from which they apply.
    pub(super) fn revise(&mut self, changes: &[(&str, u64)]) -> Result<Epoch, String> {
        let change = |&(name, value): &(&str, u64)| {
            Some(Change { parameter: Parameter::named(name)?.number, value })
        };
        let changes =
            changes.iter().map(change).collect::<Option<_>>().ok_or("unknown parameter")?;
        let delay = self.state.hyperparameters().revision_delay;
        let effective = Epoch::new(self.state.next_epoch().get() + delay + 2);
        let members = self.state.participants().filter(|(_, participant)| participant.is_member());
        let voters: Vec<Coldkey> = members.map(|(_, member)| member.coldkey).collect();

        self.sign(voters[0], Operation::Revise { effective, changes });
        self.close(Vec::new())?;
        let revision = *self.state.revisions().keys().last().ok_or("the revision is refused")?;
        voters[1..].iter().for_each(|voter| self.sign(*voter, Operation::Approve { revision }));
        self.close(Vec::new())?;
        Ok(effective)
    }

    fn sign(&mut self, coldkey: Coldkey, operation: Operation) {
        self.add(*coldkey.as_bytes(), self.state.account(&coldkey).nonce, operation);
    }

    /// Puts the registration of a miner in the next cut, unless the subnet is full. Returns its hotkey.
    pub(super) fn register(&mut self, number: usize) -> Hotkey {
        let GenesisParticipant { hotkey, coldkey, role, .. } = participant(number, Rao::ZERO);
        let prev = self.state.head();
        let work = PowChallenge::new(self.state.subnet(), &prev, &hotkey, &coldkey, role, None);
        let difficulty = self.state.chain().difficulty;
        let pow_nonce = (0..).find(|nonce| work.is_solved_by(*nonce, difficulty)).unwrap_or(0);
        self.add(
            *hotkey.as_bytes(),
            0,
            Operation::Register { coldkey, role, seed_tail: None, prev, pow_nonce },
        );
        self.pending.pop_if(|item| admissible(&self.state, item).is_err());
        hotkey
    }

    fn add(&mut self, signer: [u8; 32], nonce: u64, operation: Operation) {
        let op = RegistryOp { signer, nonce, valid_until: self.state.next_epoch(), operation };
        self.pending.push(Item::unsigned(*self.state.subnet(), Body::RegistryOp(op)));
    }

    /// Adds an operation by a uid's hotkey to the next cut.
    pub(crate) fn operate(&mut self, uid: Uid, operation: Operation) {
        let Some(participant) = self.state.participant(uid) else { return };
        self.add(*participant.hotkey.as_bytes(), participant.nonce, operation);
    }

    /// Puts a submission in the next cut. The first byte of its commitment is `content`.
    pub(crate) fn submit(&mut self, uid: Uid, content: u8) {
        let Some(participant) = self.state.participant(uid) else { return };
        let commitment = Digest::new([content; 32]);
        let size = self.size;
        let subnet = self.state.subnet();
        let work = PowChallenge::for_submission(
            subnet,
            &participant.hotkey,
            participant.nonce,
            &commitment,
            size,
        );
        let difficulty = self.state.submission_difficulty().unwrap_or(1);
        let pow_nonce = (0..).find(|nonce| work.is_solved_by(*nonce, difficulty)).unwrap_or(0);
        self.operate(uid, Operation::Submit { commitment, size, pow_nonce });
    }

    /// Executes the next cut. Each validator commits to its weights, unless they are empty, and
    /// reveals them in the cut after it.
    pub(crate) fn close(&mut self, weights: Vec<Vec<(u16, u16)>>) -> Result<EpochResult, String> {
        self.publish(weights.into_iter().map(|entries| (entries, Vec::new())))
    }

    /// Executes the next cut of a competition. A contestant that `means` omits scores 0.
    pub(super) fn evaluate(&mut self, means: &[Means]) -> Result<(), String> {
        let contestants = self.state.contestants();
        let sheets = means.iter().map(|means| {
            let score = |uid: &Uid| (*uid, means.get(uid).map_or(0, |mean| *mean as u32));
            (!contestants.is_empty()).then(|| contestants.iter().map(score).collect())
        });
        self.reveal(sheets.collect()).map(drop)
    }

    /// Executes the next cut with the scores of the validators that have any. From rules 2, reveals
    /// carry them beside the weights, and with heats alone.
    pub(super) fn reveal(
        &mut self,
        sheets: Vec<Option<BTreeMap<Uid, u32>>>,
    ) -> Result<EpochResult, String> {
        let has_scores = RoundScores::are_revealed(&self.state);
        let has_heats = self.state.has_heats();
        let vacant = self.state.hyperparameters().max_allowed_uids - 1;
        let row = |means| {
            let scores = RoundScores { leaves: Digest::new([1; 32]), means };
            if has_heats {
                return (Vec::new(), scores.to_bytes());
            }
            let mut weights = scores.weights(TaskSpec::default().score_power);
            if weights.is_empty() {
                weights.push((vacant, u16::MAX));
            }
            (weights, if has_scores { scores.to_bytes() } else { Vec::new() })
        };
        self.publish(sheets.into_iter().map(|means| means.map_or_default(row)))
    }

    /// Executes the next cut with each validator's weights and sheet.
    fn publish(
        &mut self,
        rows: impl Iterator<Item = (Vec<(u16, u16)>, Vec<u8>)>,
    ) -> Result<EpochResult, String> {
        let subnet = *self.state.subnet();
        let epoch = self.state.next_epoch();
        let task_preimage = *SEEDS.get(epoch.get() as usize).ok_or("the run does not end")?;
        self.cut = std::mem::take(&mut self.pending);
        let rows = self
            .state
            .participants()
            .zip(rows)
            .filter(|(_, (row, sheet))| !row.is_empty() || !sheet.is_empty());
        for ((uid, validator), (entries, sheet)) in rows {
            let signer = validator.hotkey;
            let flag = if self.idle == Some(uid) { EXPIRED_WEIGHTS } else { 0 };
            let seq = flag + 2 * epoch.get();
            let reveal = WeightReveal {
                signer,
                mechid: 0,
                epoch,
                seq: seq + 1,
                committer: signer,
                entries,
                // The ledger counts any score root except the empty one as a new evaluation.
                score_root: if sheet.is_empty() { task_preimage } else { Sheet::root(&sheet) },
                salt: Digest::ZERO,
                task_preimage,
                sheet,
            };
            let commitment = reveal.commitment(&subnet);
            let commit = WeightCommit { signer, mechid: 0, epoch, seq, commitment };
            self.cut.push(Item::unsigned(subnet, Body::WeightCommit(commit)));
            self.pending.push(Item::unsigned(subnet, Body::WeightReveal(reveal)));
        }
        let executed =
            execute(&self.state, GENESIS, &self.cut).map_err(|error| error.to_string())?;
        let failed = executed
            .receipts
            .iter()
            .filter(|receipt| matches!(receipt.outcome, Outcome::Failed(_)));
        self.refused += failed.count() as u64;
        let result = executed.result.clone();
        let head = *executed.roots.state_root.as_bytes();
        self.state = executed.into_state(CutId::new(head));
        Ok(result)
    }
}
