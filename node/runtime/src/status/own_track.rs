//! A miner's place on its track, and why it earns nothing there.

use ganglion_api::OwnTrack;
use ganglion_base::units::show_millionths;
use ganglion_consensus::ledger::{EpochResult, State, TrackState};
use ganglion_types::Uid;

use super::view::{Snapshot, View};

/// Epochs after which a newcomer's first scores have been revealed and paid.
const FIRST_PAY_EPOCHS: u64 = 4;

/// The reason why a miner on a track, or below the subnet's least score, earns nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unpaid {
    Retired,
    New,
    LowScore,
    NoMajority,
    LowAverage,
    NotLeader,
}

impl Unpaid {
    /// Returns the reason for this node's miner, with a sentence that lacks its full stop.
    pub(crate) fn of(view: &View) -> Option<(Self, String)> {
        view.read(|now| track_of(now).map(drop))?;
        let score = view.rounds().latest_scores().and_then(|latest| latest.median);

        view.read(|now| {
            let track = track_of(now)?;
            let reason = Self::find(now, track, score)?;
            let place = match track.name() {
                Some(name) => format!(" on track {name}"),
                None if reason == Self::LowScore => String::new(),
                // The round report explains the rest, since `status` has no line for a track.
                None => return None,
            };
            Some((reason, format!("this miner earns nothing{place}: {}", reason.text(track))))
        })
    }

    /// `score` is the latest that validators have reported to the miner.
    fn find(now: &Snapshot, track: TrackState<'_>, score: Option<f64>) -> Option<Self> {
        if !track.is_active() {
            return Some(Self::Retired);
        }

        let state = &now.state;
        let uid = now.uid()?;
        let age = state.epoch().get().saturating_sub(state.scored_since(uid).get());
        if age > 0 && !last_result(now)?.row(uid)?.paid.is_zero() {
            return None;
        }

        let rules = state.hyperparameters().extensions;
        let least = track.least_score();
        let is_behind = rules.leader_rule().is_some() && track.leader_uid() != Some(uid);
        if rules.competition.is_some() {
            let is_low = track.leader_score().is_some_and(|score| score < least);
            return if is_behind {
                Some(Self::NotLeader)
            } else {
                is_low.then_some(Self::LowScore)
            };
        }

        if age < FIRST_PAY_EPOCHS {
            Some(Self::New)
        } else if score.is_some_and(|score| score < f64::from(least) / 1e6) {
            Some(Self::LowScore)
        } else if track.lacks_majority() {
            Some(Self::NoMajority)
        } else if least > 0 && last_result(now)?.row(uid)?.consensus == 0 {
            Some(Self::LowAverage)
        } else {
            is_behind.then_some(Self::NotLeader)
        }
    }

    fn text(self, track: TrackState<'_>) -> String {
        let least = format!("the least_score of {}", show_millionths(track.least_score().into()));
        let minority = "at most half of the stake weighs any miner there, so its share is burned";
        match self {
            Self::Retired => "the track is retired. Switch with `ganglion set-track NAME`".into(),
            Self::New => "it has just joined the track, and starts without scores".into(),
            Self::LowScore => format!("its recent score is below {least}"),
            Self::NoMajority if track.least_score() == 0 => minority.into(),
            Self::NoMajority => format!("{minority}. Averages start at 0, and must reach {least}"),
            Self::LowAverage => format!("its average, which starts at 0, must reach {least}"),
            Self::NotLeader => "it is not the leader; see `ganglion leaderboard`".into(),
        }
    }
}

fn track_of(now: &Snapshot) -> Option<TrackState<'_>> {
    let uid = now.uid()?;
    let track = TrackState::of_miner(&now.state, uid);
    (now.state.filters_scores() && track.contains(uid)).then_some(track)
}

fn last_result(now: &Snapshot) -> Option<&EpochResult> {
    now.result.as_deref().filter(|result| result.header.epoch == now.state.epoch())
}

/// Returns the figures by which a miner ranks, higher first. With tracks, pay precedes incentive,
/// and what a miner earned on its previous track does not count.
#[must_use]
pub fn merit(state: &State, result: &EpochResult, uid: Uid) -> (u64, u16) {
    match result.row(uid).filter(|row| state.uid_of(&row.hotkey) == Some(uid)) {
        Some(row) if state.tracks().is_empty() => (0, row.incentive),
        Some(row) if state.scored_since(uid) < state.epoch() => (row.paid.get(), row.incentive),
        _ => (0, 0),
    }
}

/// Describes the track of this node's miner, if it is on one.
#[must_use]
pub fn own_track(view: &View) -> Option<OwnTrack> {
    let unpaid = Unpaid::of(view).map(|(_, text)| text.replacen("this", "This", 1) + ".");
    view.read(|now| {
        let track = track_of(now)?;
        let result = if track.is_active() { last_result(now) } else { None };
        let rank = result.and_then(|result| {
            let own = merit(&now.state, result, now.uid()?);
            let better = track.miners().filter(|uid| merit(&now.state, result, *uid) > own);
            u16::try_from(better.count() + 1).ok()
        });

        let name = track.name()?.into();
        Some(OwnTrack {
            name,
            share_ppm: track.share(),
            rank,
            miners: track.miners().count(),
            unpaid,
        })
    })
}
