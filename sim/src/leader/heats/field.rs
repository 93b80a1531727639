//! A competition with a leader, whose heats are played one round per epoch.

use ganglion_consensus::ledger::{EpochResult, ExitReason, State, Submission, TrackState};
use ganglion_types::extensions::Rules;
use ganglion_types::{Competition, Extensions, Manifest, PayoutRules, Track, TrackId, Uid};

use super::super::subnet::Subnet;

pub(super) type Checked = Result<(), String>;

/// The manifest of a full subnet with the values that `launch` gives a competition. Work is free.
pub(super) fn launched(stakes: &[u64], miners: usize) -> Manifest {
    let competition = Competition { trials: 2, work: 1, ..Competition::DEFAULT };
    let extensions = Extensions {
        rules: Rules::V6,
        payout: Some(PayoutRules::LEADER),
        competition: Some(competition),
        ..Extensions::default()
    };
    let mut manifest = Subnet::manifest(stakes, miners, extensions, Vec::new());
    let rules = &mut manifest.hyperparameters;
    rules.max_validators = stakes.len() as u16;
    rules.max_allowed_uids = (stakes.len() + miners.max(8)) as u16;
    rules.min_non_immune_uids = 1;
    rules.min_difficulty = 1;
    rules.max_difficulty = 1;
    rules.revision_delay = 4;
    manifest
}

/// Gives a manifest a second track, with the last `miners` miners.
pub(super) fn add_track(manifest: &mut Manifest, miners: usize) {
    let track = |(name, share): (&str, u32)| Track { name: name.into(), share, ..Track::default() };
    let tracks = &mut manifest.extensions.tracks;
    tracks.tracks.0 = [("large", 700_000), ("small", 300_000)].map(track).into();
    tracks.miners = manifest
        .participants
        .iter()
        .rev()
        .take(miners)
        .map(|miner| (miner.hotkey, TrackId(1)))
        .collect();
    table(manifest).time_limit_ms /= 2;
}

pub(super) fn table(manifest: &mut Manifest) -> &mut Competition {
    manifest.hyperparameters.extensions.competition.get_or_insert(Competition::DEFAULT)
}

#[derive(Clone)]
pub(super) struct Field {
    pub(super) subnet: Subnet,
    pub(super) validators: usize,
}

impl Field {
    pub(super) fn without_leader(manifest: Manifest) -> Result<Self, String> {
        let subnet = Subnet::of(manifest)?;
        Ok(Self { validators: subnet.state.committee().len(), subnet })
    }

    /// The first miner of each track leads it, with `score` in millionths.
    pub(super) fn new(manifest: Manifest, score: u32) -> Result<Self, String> {
        let mut field = Self::without_leader(manifest)?;
        let first = TrackState::active(field.state()).filter_map(|track| track.miners().next());
        let leaders: Vec<Uid> = first.collect();
        field.enter(&leaders)?;
        field.play(leaders[0], |_, _| score)?;
        leaders
            .iter()
            .all(|uid| field.row(*uid).status.is_evaluated())
            .then_some(field)
            .ok_or_else(|| "nobody leads".into())
    }

    pub(super) const fn state(&self) -> &State {
        &self.subnet.state
    }

    /// The first track.
    pub(super) fn track(&self) -> TrackState<'_> {
        TrackState::of(self.state(), TrackId::FIRST)
    }

    /// The miner with this number. The first one, with 0, leads at the beginning.
    pub(super) const fn miner(&self, number: usize) -> Uid {
        Uid::new((self.validators + number) as u16)
    }

    pub(super) fn miners<const N: usize>(&self) -> [Uid; N] {
        std::array::from_fn(|number| self.miner(number))
    }

    pub(super) fn row(&self, uid: Uid) -> &Submission {
        &self.state().submissions()[&uid]
    }

    /// Submits entries, in an epoch without scores.
    pub(super) fn enter(&mut self, entries: &[Uid]) -> Result<EpochResult, String> {
        entries.iter().for_each(|uid| self.subnet.submit(*uid, 0));
        self.subnet.close(Vec::new())
    }

    /// Runs one epoch. `score` takes a validator's number and a contestant, and may omit it.
    pub(super) fn epoch(
        &mut self,
        mut score: impl FnMut(usize, Uid) -> Option<u32>,
    ) -> Result<EpochResult, String> {
        let contestants = self.state().contestants();
        let sheets = (0..self.validators).map(|validator| {
            let scores = contestants.iter().filter_map(|uid| Some((*uid, score(validator, *uid)?)));
            let mut scores = scores.peekable();
            scores.peek().is_some().then(|| scores.collect())
        });
        self.subnet.reveal(sheets.collect())
    }

    /// Runs epochs until `entry` has its verdict. `score` takes the epoch since the rounds of the
    /// heat began, and a contestant.
    pub(super) fn play(&mut self, entry: Uid, score: impl Fn(u64, Uid) -> u32) -> Checked {
        for _ in 0..3 * u64::from(self.state().longest_trial()) {
            if !self.row(entry).status.is_pending() {
                return Ok(());
            }
            let round = self.round();
            self.epoch(|_, uid| Some(score(round, uid)))?;
        }
        Err(format!("uid {entry} gets no verdict"))
    }

    pub(super) fn round(&self) -> u64 {
        let starts = self.track().heat_starts().unwrap_or(self.state().next_epoch());
        self.state().next_epoch().get().saturating_sub(starts.get())
    }

    pub(super) fn expect(&self, uid: Uid, reason: ExitReason) -> Checked {
        let row = self.row(uid);
        require(row.exit.is_some_and(|exit| exit.reason == reason), || {
            format!("uid {uid} has {:?} after {} rounds, not {reason:?}", row.exit, row.epochs)
        })
    }
}

pub(super) fn require(condition: bool, facts: impl FnOnce() -> String) -> Checked {
    if condition { Ok(()) } else { Err(facts()) }
}
