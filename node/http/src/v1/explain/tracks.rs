//! Explains the pay of tracks and their miners (`docs/spec/tracks.md`).

use ganglion_api::describe_challenger;
use ganglion_consensus::ledger::{ResultRow, TrackState};

use super::{Explainer, percent};

const RULE: &str = "Each track gets its share of the miners' part. That is divided by the weights \
    for its miners alone, so pay can differ from incentive. An unclaimed share is burned.";

impl Explainer<'_> {
    pub(super) fn tracks_summary(&self) -> Vec<String> {
        let tracks = self.tracks.iter().map(|track| {
            let lead = track.standings.map(|standings| {
                format!(
                    " Leader: {}. Challenger: {}.",
                    standings.leader_text(),
                    describe_challenger(&standings)
                )
            });
            format!("Track {}.{}", track.text(), lead.unwrap_or_default())
        });
        std::iter::once(RULE.into()).chain(tracks).collect()
    }

    pub(super) fn mining_on_track(&self, row: &ResultRow) -> String {
        // Results do not record a miner's track, and the state has only its latest.
        let own = TrackState::of_miner(self.state, row.uid);
        let has_stayed = self.state.scored_since(row.uid) < self.result.header.epoch;
        let name = match own.name() {
            Some(name) if has_stayed && own.contains(row.uid) => name,
            _ => return "It has since left the track that it was on.".into(),
        };
        let Some(track) = self.tracks.iter().find(|track| track.name == name) else {
            return format!("Its track {name} is retired.");
        };

        let part = percent(row.paid.get(), track.paid_rao.0);
        let mut text = match track.paid_rao.0 {
            0 => format!("No miner on its track {name} was paid."),
            _ if row.paid.is_zero() => format!("It is on track {name}."),
            _ => format!("That is {part} of the pay of its track {name}."),
        };
        if row.paid.is_zero() && row.consensus == 0 && self.rules.extensions.competition.is_none() {
            let weighing = self.stakes.iter().filter(|(uid, _)| self.share(**uid, row.uid) > 0);
            let stake = percent(weighing.map(|(_, stake)| stake).sum(), self.all_stake());
            text += &format!(" Validators with {stake} of the active stake gave it weight.");
            if own.least_score() > 0 {
                text += " An average below the track's least_score gets none.";
            }
        }
        if let Some((contest, standings)) = self.contest.as_ref().zip(track.standings) {
            text += &contest.with(standings).explain(row);
        }
        text
    }
}
