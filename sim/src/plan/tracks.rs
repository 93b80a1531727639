//! The tracks of a plan, and their outages. Only the seeds in [`TRACK_SEEDS`] have any.

use std::ops::Range;

use ganglion_types::extensions::{MILLION, Rules};
use ganglion_types::{Manifest, ParamValue, Role, TaskParams, Track, TrackId, Tracks};

use super::{Mode, Plan};
use crate::random::Random;

/// The seeds whose subnets have tracks, from genesis on or by a revision.
pub const TRACK_SEEDS: Range<u64> = 1_000_000_000..2_000_000_000;

/// Makes this random stream independent of the others.
const SALT: u64 = 0x7ac5_0000_0000;

/// Converts positions in [`TRACK_SEEDS`] to seeds. Seeds with tracks stay as they are.
#[must_use]
pub const fn with_tracks(seeds: Range<u64>) -> Range<u64> {
    let first = if seeds.start < TRACK_SEEDS.start { TRACK_SEEDS.start } else { 0 };
    seeds.start + first..seeds.end.saturating_add(first)
}

/// Why a track's rounds fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    NoAnswers,
    WrongAnswers,
    NoTasks,
    NoScores,
}

/// A period in which one track's rounds fail for some validators.
#[derive(Clone, Debug)]
pub(crate) struct Outage {
    pub(crate) track: TrackId,
    pub(crate) cause: Cause,
    /// One bit for each node.
    pub(crate) validators: u64,
    pub(crate) epochs: Range<u64>,
}

impl Outage {
    fn draw(tracks: usize, random: &mut Random) -> Self {
        let causes = [Cause::NoAnswers, Cause::WrongAnswers, Cause::NoTasks, Cause::NoScores];
        let first = random.between(2, 10);
        Self {
            track: TrackId(random.index(tracks) as u8),
            cause: causes[random.index(causes.len())],
            validators: if random.permille(400) { u64::MAX } else { random.between(1, 14) },
            epochs: first..first + random.between(3, 20),
        }
    }
}

/// The tracks of a run.
#[derive(Clone, Debug)]
pub(crate) struct TrackPlan {
    /// Empty if a revision adds the first tracks.
    pub(crate) genesis: Tracks,
    pub(crate) outages: Vec<Outage>,
    /// The chance of a switch in each quarter of an epoch, in thousandths.
    pub(crate) switches: u64,
    /// Likewise for a proposal of other tracks.
    pub(crate) revisions: u64,
    score_power: u32,
    activity_cutoff: u64,
    has_lone_miner: bool,
}

impl TrackPlan {
    /// Adds the tracks to a manifest, and deals its miners out among them.
    pub(crate) fn apply(&self, manifest: &mut Manifest) {
        manifest.task.score_power = self.score_power;
        manifest.hyperparameters.activity_cutoff = self.activity_cutoff;

        let miners = manifest.participants.iter().filter(|miner| miner.role == Role::Miner);
        let tracks = self.genesis.iter().map(|(id, _)| id).cycle();
        let genesis = &mut manifest.extensions.tracks;
        genesis.tracks = self.genesis.clone();
        genesis.miners = miners.map(|miner| miner.hotkey).zip(tracks).collect();
        genesis.miners.retain(|_, track| *track != TrackId::FIRST);

        if self.has_lone_miner {
            genesis.miners = genesis.miners.pop_first().into_iter().collect();
            manifest.hyperparameters.immunity_period = 4;
        }
    }
}

/// Draws a table of two or three tracks.
pub(crate) fn draw_table(random: &mut Random) -> Tracks {
    let count = if random.permille(700) { 2 } else { 3 };
    let mut tracks = Tracks((0..count).map(|id| draw_track(id, random)).collect());
    reweigh(&mut tracks, random);
    tracks
}

/// Draws an active track, whose share is still to be set.
pub(crate) fn draw_track(id: usize, random: &mut Random) -> Track {
    let mut params = TaskParams::default();
    if random.permille(500) {
        // Revisions of the subnet's task params set this key too.
        params.0.insert("version".into(), ParamValue::Integer(random.below(100).cast_signed()));
    }
    let least_score = if random.permille(500) { random.between(50_000, 600_000) as u32 } else { 0 };
    Track { name: format!("track-{id}"), share: MILLION, least_score, params, test_size: 0 }
}

/// Draws new shares for the active tracks. Rounding often leaves their sum just below 1.
pub(crate) fn reweigh(tracks: &mut Tracks, random: &mut Random) {
    let sizes: Vec<u32> = tracks.active().map(|_| random.between(1, 12) as u32).collect();
    let total: u32 = sizes.iter().sum();
    for (track, size) in tracks.0.iter_mut().filter(|track| track.share > 0).zip(sizes) {
        track.share = MILLION * size / total;
    }
}

impl Plan {
    /// Returns whether the subnet has tracks, from genesis on or by a revision.
    #[must_use]
    pub fn has_tracks(&self) -> bool {
        TRACK_SEEDS.contains(&self.seed) && self.mode == Mode::Bounded
    }

    /// Returns whether a full subnet has one miner on a tiny track, and few disturbances. Other
    /// runs nearly always have an unpaid miner to prune, so that ranks decide nothing.
    pub(crate) fn has_lone_miner(&self) -> bool {
        self.has_tracks() && self.seed % 25 == 20
    }

    /// Draws the seed's tracks, if it has any.
    pub(crate) fn tracks(&self) -> Option<TrackPlan> {
        if !self.has_tracks() {
            return None;
        }

        let random = &mut Random::new(self.seed ^ SALT);
        let table = draw_table(random);
        let outages = (0..random.below(4)).map(|_| Outage::draw(table.0.len(), random)).collect();
        let is_at_genesis = random.permille(800) && self.rules >= Rules::V4;
        let mut plan = TrackPlan {
            genesis: if is_at_genesis { table } else { Tracks::default() },
            outages,
            switches: [30, 100, 300][random.index(3)],
            revisions: [15, 50, 150][random.index(3)],
            score_power: random.between(1, 3) as u32,
            activity_cutoff: random.between(3, 6),
            has_lone_miner: self.has_lone_miner(),
        };

        if plan.has_lone_miner {
            let tracks = [980_000, 20_000].into_iter().enumerate();
            let tracks =
                tracks.map(|(id, share)| Track { share, least_score: 0, ..draw_track(id, random) });
            plan.genesis = Tracks(tracks.collect());
            plan.outages.clear();
            plan.switches = 0;
            plan.revisions = 0;
        }
        Some(plan)
    }
}
