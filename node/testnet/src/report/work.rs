//! Adds the burned share, the reserved uids, the timeline and the rounds to the report of a run.

use std::ops::RangeInclusive;

use ganglion_api::RankingTable;
use ganglion_base::{text, units};

use crate::history::Halt;
use crate::measure::{RoundCount, Work};
use crate::observe::NodeView;
use crate::report::{Case, Charts, FAILED, Report};
use crate::timeline::{Entry, Moment};
use crate::{burn, table, tracks};

pub(crate) const TIMELINE_COLUMNS: [&str; 6] = ["", "event", "line", "began", "ended", ""];

impl Report {
    /// Adds what the history of the run shows. `epochs` are those that count towards `--epochs`.
    pub(crate) fn with_work(
        mut self,
        work: &Work<'_>,
        reserved: &[NodeView],
        epochs: RangeInclusive<u64>,
        rounds: RoundCount,
        cases: Vec<Case>,
    ) -> Self {
        let seen = work.seen;
        let charts = Charts::new(work, *epochs.end());
        let unscored_tracks = work.dead_tracks(*epochs.end());
        let leaderboards = work.history.rankings.clone();
        for row in self.metagraph.iter_mut().filter(|row| row.name.is_none()) {
            let holder = reserved.iter().find(|node| node.record.hotkey == row.hotkey);
            row.name = holder.map(|node| node.record.name.clone());
        }
        let details = epochs.filter_map(|epoch| seen.epochs.get(&epoch));
        let shares: Vec<_> = details.map(burn::share).collect();
        let sum = shares.iter().fold(0.0, |sum, share| sum + share);

        Self {
            burned: sum / shares.len().max(1) as f64,
            timeline: work.timeline.to_vec(),
            halts: work.halts.clone(),
            rounds,
            tracks: work.history.tracks.clone(),
            track_rows: tracks::rows(seen, &work.history.tracks),
            ranking_tables: leaderboards.iter().filter_map(|board| board.table(seen)).collect(),
            leaderboards,
            unscored_tracks,
            cases,
            charts,
            seconds: work.history.end_ms.saturating_sub(seen.genesis_ms) as f64 / 1e3,
            ..self
        }
    }

    /// Returns a row for each event. Its times count from genesis.
    pub(crate) fn timeline_rows(&self) -> Vec<Vec<String>> {
        let show = |at: Moment| {
            let seconds = at.time_ms.saturating_sub(self.genesis_ms) as f64 / 1e3;
            format!("epoch {}, at {seconds:.1} s", at.epoch)
        };
        let row = |(number, entry): (u32, &Entry)| {
            vec![
                number.to_string(),
                table::elide(&text::line(&entry.text), 80),
                entry.line.to_string(),
                entry.began.map_or_else(|| "never".into(), show),
                entry.ended.map_or_default(show),
                entry.failure().map_or("done", |_| FAILED).into(),
            ]
        };
        (1..).zip(&self.timeline).map(row).collect()
    }

    /// Returns what a reader must know, even if the run passed.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> {
        let tracks = self.unscored_tracks.iter();
        let tracks = tracks.map(|name| format!("track {name} was not scored in the last epochs"));
        tracks.chain(self.rounds.warning())
    }

    /// Renders the report as text.
    #[must_use]
    pub fn text(&self) -> String {
        let end = if self.burned < 1.0 { "" } else { ": no miner was paid" };
        let burned =
            burn::clause(self.burned).map(|clause| format!("In this run, {clause}{end}.\n"));

        let mut text = tracks::render(self.track_rows.clone());
        for (title, RankingTable { headers, rows, notes }) in &self.ranking_tables {
            let headers: Vec<_> = headers.iter().map(String::as_str).collect();
            let table = table::plain(&headers, rows.iter().cloned());
            text += &format!("{title}:\n{table}{}\n\n", notes.join("\n"));
        }
        text += &self.tables();
        if !self.timeline.is_empty() {
            text += &table::plain(&TIMELINE_COLUMNS, self.timeline_rows().into_iter());
            text.push('\n');
        }
        for Halt { epoch, open_ms, ended } in &self.halts {
            let state = if *ended { "was certified" } else { "was still open" };
            let time = units::show_seconds(*open_ms);
            text += &format!("The subnet halted: epoch {epoch} {state} after {time}.\n");
        }

        text.extend(burned);
        text.extend(self.lag.iter().map(|lag| format!("{lag}\n")));
        text += &self.sentences();
        let warnings = self.warnings().filter(|text| self.failures.last() != Some(text));
        text.extend(warnings.map(|warning| format!("Warning: {warning}.\n")));
        text
    }
}
