//! Response types of `GET /v1/tracks`, and what tracks add to other responses.

#[cfg(feature = "consensus")]
use ganglion_consensus::ledger::ResultExtensions;
use ganglion_types::Track;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::competition::Standings;
use crate::condition::Scoring;
use crate::params_json;
use crate::types::Amount;

/// `GET /v1/tracks`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct TracksReport {
    /// The last certified epoch.
    pub epoch: u64,
    /// All tracks, oldest first. The first that is not retired is the default.
    pub tracks: Vec<TrackRow>,
}

/// One table `[tracks.NAME]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TrackRule {
    /// The name.
    pub name: String,
    /// The share of the miners' pay; 0 if the track is retired.
    pub share_ppm: u32,
    /// The score below which a miner earns nothing.
    pub least_score_ppm: u32,
    /// The task params that replace the subnet's.
    pub params: serde_json::Value,
    /// The number of tasks in its fixed test set; omitted if `competition.test_size` applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub test_size: Option<u32>,
}

impl From<&Track> for TrackRule {
    fn from(track: &Track) -> Self {
        Self {
            name: track.name.clone(),
            share_ppm: track.share,
            least_score_ppm: track.least_score,
            params: params_json(&track.params),
            test_size: (track.test_size > 0).then_some(track.test_size),
        }
    }
}

/// A track and its miners.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct TrackRow {
    /// The table in force in the next epoch.
    #[serde(flatten)]
    pub rule: TrackRule,
    /// The miners on the track.
    pub uids: Vec<u16>,
    /// The track's pay in the last epoch; null if this node lacks that result.
    pub paid_rao: Option<Amount>,
    /// The leader, if there is one.
    pub leader_uid: Option<u16>,
    /// Whether the share is burned, because at most half of the stake weighs the track.
    pub lacks_majority: bool,
    /// The stake that scores the track; null if the node is not current, or there is nothing to score.
    #[serde(default)]
    pub scoring: Option<Scoring>,
}

/// One track's part of an epoch's result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TrackOutcome {
    /// The track's name.
    pub name: String,
    /// Its share of the miners' pay, before any burn.
    pub share_ppm: u32,
    /// The sum of its miners' pay.
    pub paid_rao: Amount,
    /// The number of its miners, paid or not.
    pub miners: u16,
    /// Its leader and challenger, if the subnet has the leader rule.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standings: Option<Standings>,
}

#[cfg(feature = "consensus")]
impl TrackOutcome {
    /// Lists the tracks of a result's header.
    #[must_use]
    pub fn all(header: &ResultExtensions) -> Vec<Self> {
        let tracks = header.track_results().map(|track| Self {
            name: track.name().into(),
            share_ppm: track.share,
            paid_rao: Amount(track.paid.get()),
            miners: track.miners,
            standings: track.standings.map(crate::leaderboard::standings),
        });
        tracks.collect()
    }
}

/// The track that a miner is on.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MinerTrack {
    /// The miner's uid.
    pub uid: u16,
    /// The track's name.
    pub track: String,
}

/// The track of this node's miner.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OwnTrack {
    /// The track's name.
    pub name: String,
    /// Its share of the miners' pay; 0 if it is retired.
    pub share_ppm: u32,
    /// The miner's rank within the track; null without a result there.
    pub rank: Option<u16>,
    /// The number of miners on the track.
    pub miners: usize,
    /// Why the miner earns nothing; null if it is paid, or the reason is unknown.
    pub unpaid: Option<String>,
}

/// A pending revision of the tracks.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ProposedTracks {
    /// The revision's number.
    pub id: u64,
    /// The whole table that it proposes.
    pub tracks: Vec<TrackRule>,
    /// The differences from the table in force, as text. The wording may change.
    pub changes: Vec<String>,
}
