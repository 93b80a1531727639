//! Tracks: several tasks in one subnet, each with its own miners and share of the pay
//! (`docs/spec/tracks.md`).

use std::collections::{BTreeMap, BTreeSet};

use crate::codec::{Canonical, DecodeError};
use crate::extensions::{MILLION, is_record_name};
use crate::{Hotkey, TaskParams, limits, package, proto};

/// The maximum number of tracks that are not retired.
pub const TRACKS_MAX: usize = 8;
/// The maximum number of tracks that a subnet can ever have.
const NAMES_MAX: usize = 255;
/// The smallest share, in millionths. Weights have 16 bits, and must still tell its miners apart.
const SHARE_MIN: u32 = 10_000;
/// The smallest sum of the shares, which lets three tracks have 0.333 each.
const TOTAL_MIN: u32 = 999_000;

/// A track's position in [`Tracks`]. It never changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TrackId(pub u8);

impl TrackId {
    /// The track of all miners of a subnet without tracks.
    pub const FIRST: Self = Self(0);
}

/// One table `[tracks.NAME]`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Track {
    /// The name, which is never reused.
    pub name: String,
    /// The share of the miners' pay, in millionths; 0 once the track is retired.
    pub share: u32,
    /// The score below which a miner earns nothing, in millionths.
    pub least_score: u32,
    /// The task params that differ from the subnet's.
    pub params: TaskParams,
    /// The size of its fixed test set; with 0, `competition.test_size` applies.
    pub test_size: u32,
}

impl Track {
    /// The subnet's task params, with each top-level key that this track has replaced.
    #[must_use]
    pub fn merged_params(&self, shared: Option<&TaskParams>) -> TaskParams {
        let mut merged = shared.cloned().unwrap_or_default();
        merged.0.extend(self.params.0.clone());
        merged
    }
}

/// All tracks that a subnet ever had, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tracks(pub Vec<Track>);

impl Tracks {
    /// Whether the subnet has no tracks.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The track with this id, retired or not.
    #[must_use]
    pub fn get(&self, id: TrackId) -> Option<&Track> {
        self.0.get(usize::from(id.0))
    }

    /// The id of the track with this name, retired or not.
    #[must_use]
    pub fn id_of(&self, name: &str) -> Option<TrackId> {
        self.iter().find(|(_, track)| track.name == name).map(|(id, _)| id)
    }

    /// All tracks with their ids.
    pub fn iter(&self) -> impl Iterator<Item = (TrackId, &Track)> + Clone {
        (0..=u8::MAX).map(TrackId).zip(&self.0)
    }

    /// The tracks that are not retired.
    pub fn active(&self) -> impl Iterator<Item = (TrackId, &Track)> + Clone {
        self.iter().filter(|(_, track)| track.share > 0)
    }

    /// The track of newcomers and of calls that name none: the first active one.
    #[must_use]
    pub fn default_id(&self) -> TrackId {
        self.active().next().map_or(TrackId::FIRST, |(id, _)| id)
    }

    /// Whether a revision may replace `old` with this table: it has all of its tracks in the same
    /// order, and brings back none that is retired.
    #[must_use]
    pub fn follows(&self, old: &Self) -> bool {
        old.iter().all(|(id, old)| {
            let new = self.get(id).filter(|new| new.name == old.name);
            new.is_some_and(|new| old.share > 0 || new.share == 0)
        })
    }

    /// This table, with the params that each of its tracks has in `other`. A track that `other`
    /// lacks keeps its own.
    #[must_use]
    pub fn with_params_of(&self, other: &Self) -> Self {
        let mut table = self.clone();
        for (own, other) in table.0.iter_mut().zip(&other.0) {
            own.params.clone_from(&other.params);
        }
        table
    }

    /// Whether any track has a `test_size` of its own, which needs `rules = 6`.
    #[must_use]
    pub fn has_test_sizes(&self) -> bool {
        self.0.iter().any(|track| track.test_size > 0)
    }

    /// The first rule that this table breaks. An empty table breaks one too.
    #[must_use]
    pub fn violation(&self) -> Option<&'static str> {
        let names: BTreeSet<&str> = self.0.iter().map(|track| track.name.as_str()).collect();
        let total = self.0.iter().map(|track| track.share).fold(0, u32::saturating_add);

        if !(1..=TRACKS_MAX).contains(&self.active().count()) || self.0.len() > NAMES_MAX {
            Some("must list 1 to 8 tracks with a share, and at most 255 in all")
        } else if names.len() != self.0.len() || !names.into_iter().all(is_record_name) {
            Some("must have distinct names of 1 to 32 characters from a-z, 0-9, _, . and -")
        } else if !(TOTAL_MIN..=MILLION).contains(&total) {
            Some("must have shares that add up to 1")
        } else if self.active().any(|(_, track)| track.share < SHARE_MIN) {
            Some("must have shares of at least 0.01")
        } else if self.0.iter().any(|track| track.least_score >= MILLION) {
            Some("must have a least_score below 1")
        } else if self.0.iter().any(|track| track.params.0.contains_key(package::PARAM)) {
            Some("must share the subnet's package")
        } else if self.encoded_len() > limits::TASK_PARAMS_BYTES {
            Some("must be at most 16 KiB")
        } else {
            self.0.iter().find_map(|track| track.params.violation())
        }
    }
}

impl Canonical for Tracks {
    type Proto = proto::Tracks;

    fn to_proto(&self) -> proto::Tracks {
        let tracks = self.0.iter().map(|track| proto::Track {
            name: track.name.clone(),
            share: track.share,
            least_score: track.least_score,
            params: (!track.params.0.is_empty()).then(|| track.params.to_proto()),
            test_size: track.test_size,
        });
        proto::Tracks { tracks: tracks.collect() }
    }

    fn from_proto(proto: proto::Tracks) -> Result<Self, DecodeError> {
        let mut tracks = Self::default();
        for proto::Track { name, share, least_score, params, test_size } in proto.tracks {
            let params = TaskParams::from_proto(params.unwrap_or_default())?;
            tracks.0.push(Track { name, share, least_score, params, test_size });
        }
        tracks.violation().map_or(Ok(tracks), |rule| Err(DecodeError::field("tracks", rule)))
    }
}

/// The tracks of a manifest.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GenesisTracks {
    /// The table in force at genesis.
    pub tracks: Tracks,
    /// The genesis participants that are not on the first track.
    pub miners: BTreeMap<Hotkey, TrackId>,
}

/// What a validator states about single tracks, in the sequence number of its weights. Each set
/// has one bit per active track, in order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TrackFlags {
    /// The tracks that it has not scored since its last weights.
    pub unscored: BTreeSet<TrackId>,
    /// The tracks whose scores are no longer valid.
    pub expired: BTreeSet<TrackId>,
}

impl TrackFlags {
    const UNSCORED: u64 = 1 << 46;
    const EXPIRED: u64 = 1 << 54;

    /// Reads the flags of a sequence number that was signed while `tracks` were in force.
    #[must_use]
    pub fn of(seq: u64, tracks: &Tracks) -> Self {
        let read = |first| bits(first, tracks).filter(|(_, bit)| seq & bit > 0).map(|(id, _)| id);
        Self { unscored: read(Self::UNSCORED).collect(), expired: read(Self::EXPIRED).collect() }
    }

    /// The bits to set in a sequence number.
    #[must_use]
    pub fn to_bits(&self, tracks: &Tracks) -> u64 {
        let unscored = bits(Self::UNSCORED, tracks).filter(|(id, _)| self.unscored.contains(id));
        let expired = bits(Self::EXPIRED, tracks).filter(|(id, _)| self.expired.contains(id));
        unscored.chain(expired).fold(0, |all, (_, bit)| all | bit)
    }
}

fn bits(first: u64, tracks: &Tracks) -> impl Iterator<Item = (TrackId, u64)> {
    let bits = std::iter::successors(Some(first), |bit| bit.checked_mul(2));
    tracks.active().map(|(id, _)| id).zip(bits)
}
