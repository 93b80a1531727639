//! The leaderboards at the end of a run.

use std::cmp::Reverse;

use ganglion_api::competition::Leaderboard;
use ganglion_api::ranking::Ranking;
use ganglion_api::{Client, RankingTable};
use serde::Serialize;

use crate::observe::{Life, Observation};
use crate::table;

/// Maximum number of miners in a table.
const ROWS_SHOWN: usize = 10;

/// One track's leaderboard, or that of a subnet without tracks.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct TrackRanking {
    track: Option<String>,
    #[serde(flatten)]
    ranking: Ranking,
}

/// Asks a node that is up to date for the leaderboard of each active track, blocking.
pub(crate) fn ask(seen: &Observation) -> Option<Vec<TrackRanking>> {
    let running = seen.nodes.iter().filter(|node| node.life == Life::Running);
    let client =
        Client::new(&running.min_by_key(|node| Reverse(node.certified()))?.record.api()).ok()?;
    let first = client.competition(None).ok()?;

    let others = first.tracks.iter().skip(1);
    let others = others.map(|name| client.competition(Some(name)).ok());
    let others: Vec<Leaderboard> = others.collect::<Option<_>>()?;
    let all = std::iter::once(first).chain(others).map(|board| {
        Some(TrackRanking { track: board.track.map(|track| track.name), ranking: board.ranking? })
    });
    all.collect()
}

impl TrackRanking {
    /// Returns the title and the table, unless no miner has a score.
    pub(crate) fn table(&self, seen: &Observation) -> Option<(String, RankingTable)> {
        self.ranking.miners.first()?.score_ppm?;
        let of = self.track.as_ref().map_or_default(|name| format!(" of track {name}"));

        let mut table =
            RankingTable::new(&self.ranking, ROWS_SHOWN, |it| table::name_of(seen, &it.hotkey));
        for header in &mut table.headers {
            *header = header.trim_start_matches('>').to_lowercase();
        }
        Some((format!("Leaderboard{of}"), table))
    }
}
