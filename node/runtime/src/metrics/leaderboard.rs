//! Metrics for the quality of the best models.
//!
//! These must be absent while unknown, so they bypass the recorder, which cannot remove a series.

use ganglion_api::ranking::{RankedMiner, Ranking};
use ganglion_api::{Reported, ranking};
use ganglion_consensus::ledger::{EpochResult, State, TrackState};

use super::table::RANKS;
use super::text::{Text, label_value};

fn fraction(millionths: u32) -> f64 {
    f64::from(millionths) / 1e6
}

/// Renders the leaderboard's gauges in the Prometheus text format.
#[must_use]
pub fn leaderboard_metrics(state: &State, reported: &Reported) -> String {
    let tracks = TrackState::active(state).map(|track| {
        let labels = format!("track=\"{}\"", track.name().unwrap_or_default());
        (labels, ranking(state, track, &EpochResult::default(), reported))
    });
    let tracks: Vec<(String, Ranking)> = tracks.filter(|(_, all)| all.has_scores).collect();

    let mut text = Text::new(String::new());
    for (labels, all) in &tracks {
        let share = fraction(all.reporting_stake_ppm);
        text.sample("ganglion_leaderboard_reporting_stake_ratio", labels, share);
    }
    for (labels, all) in &tracks {
        if let Some(best) = &all.best {
            text.sample("ganglion_leaderboard_record_score", labels, fraction(best.score_ppm));
        }
    }

    let mut top: Vec<(String, &RankedMiner)> = Vec::new();
    for (labels, all) in &tracks {
        // The label is the position, because miners that share a rank need different series.
        let first = (1..=RANKS).zip(&all.miners).filter(|(_, row)| row.rank.is_some());
        top.extend(first.map(|(position, row)| (format!("{labels},rank=\"{position}\""), row)));
    }
    write_top(&mut text, &top);
    text.into_string()
}

fn write_top(text: &mut Text, top: &[(String, &RankedMiner)]) {
    for (labels, row) in top {
        text.sample("ganglion_leaderboard_score", labels, fraction(row.score_ppm.unwrap_or(0)));
    }
    for (labels, row) in top {
        text.sample("ganglion_leaderboard_uid", labels, row.uid.into());
    }

    for (labels, row) in top {
        for metric in &row.metrics {
            let [name, unit] = [&metric.name, &metric.unit].map(|text| label_value(text));
            let labels =
                format!("{labels},name=\"{name}\",unit=\"{unit}\",better=\"{}\"", metric.better);
            let value = metric.value.as_f64().unwrap_or_default();
            text.sample("ganglion_leaderboard_metric", &labels, value);
        }
    }
}
