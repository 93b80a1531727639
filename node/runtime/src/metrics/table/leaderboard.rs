//! Metrics for the quality of the best models.

use ganglion_types::TRACKS_MAX;
use ganglion_worker::METRICS_MAX;

use super::{Label, Metric, Section, Since, Unit, at_most, gauge, words};

/// The number of miners of each track that have gauges.
pub(crate) const RANKS: usize = 5;

const TRACK: Label = at_most("track", TRACKS_MAX, "the tracks that are not retired, or empty");
const RANK: Label = at_most("rank", RANKS, "1 to 5, with equal miners in the order of their uids");
const NAME: Label = at_most("name", TRACKS_MAX * METRICS_MAX, "the scorer's, 8 per miner at most");
const UNIT: Label = at_most("unit", TRACKS_MAX * METRICS_MAX, "that metric's");
const BETTER: Label = words("better", &["higher", "lower"]);
const RANKED: Since = Since::Where("while a miner has that rank");

const METRICS: &[Metric] = &[
    gauge("ganglion_leaderboard_score", Unit::Ratio, "Recent score of a top miner")
        .by(&[TRACK, RANK])
        .since(RANKED),
    gauge("ganglion_leaderboard_uid", Unit::Of("uid"), "The uid of that miner")
        .by(&[TRACK, RANK])
        .since(RANKED),
    gauge("ganglion_leaderboard_metric", Unit::Of("its own"), "One of the scorer's metrics for it")
        .by(&[TRACK, RANK, NAME, UNIT, BETTER])
        .since(RANKED),
    gauge("ganglion_leaderboard_record_score", Unit::Ratio, "Best score in the subnet's life")
        .by(&[TRACK])
        .since(Since::Where("first record")),
    gauge(
        "ganglion_leaderboard_reporting_stake_ratio",
        Unit::Ratio,
        "Share of the stake that reported these figures",
    )
    .by(&[TRACK])
    .since(Since::Where("first survey")),
    gauge("ganglion_own_score", Unit::Ratio, "This miner's score in the last reported round; in a competition, the certified score of its entry")
        .since(Since::Where("first reported round")),
];

pub(super) const LEADERBOARD: Section = Section {
    title: "Leaderboard",
    text: "These are the figures of [`ganglion leaderboard`](spec/leaderboard.md). On a validator or an observer, a scrape refreshes them in the background if they are 4 epochs old. A miner has the `leaderboard` gauges only for 20 epochs after somebody has read its leaderboard.",
    metrics: METRICS,
};
