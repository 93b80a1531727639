//! The leader rule for live miners (`docs/spec/competitions.md`, section 3).

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ganglion_types::extensions::MILLION;
use ganglion_types::{PayoutRules, TrackId, Uid, inject};

use super::super::state::State;
use super::super::tracks::TrackState;
use super::{Contender, relative};

/// A live miner's run of epochs in which it was ahead of the leader by more than the margin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Streak {
    /// The number of consecutive counted epochs; always above 0.
    pub epochs: u16,
    /// The miner's lead in the last of those epochs, in millionths and at most 1,000,000; 0 without
    /// a leader.
    pub lead: i32,
}

impl State {
    /// The live miners that are ahead of the leader, by uid. With tracks, those of the default one.
    #[must_use]
    pub const fn streaks(&self) -> &BTreeMap<Uid, Streak> {
        &self.default_lead().streaks
    }
}

fn weight(consensus: &[u16], uid: Uid) -> u16 {
    consensus.get(uid.index()).copied().unwrap_or(0)
}

/// The miners other than the leader that have a consensus weight.
fn rivals(track: TrackState<'_>, consensus: &[u16]) -> impl Iterator<Item = Uid> {
    track.miners().filter(move |uid| {
        track.state.may_lead(*uid)
            && Some(*uid) != track.leader_uid()
            && weight(consensus, *uid) > 0
    })
}

fn lead_of(track: TrackState<'_>, consensus: &[u16], uid: Uid) -> i32 {
    track.leader_uid().map_or(0, |leader| {
        let leader = weight(consensus, leader);
        relative(weight(consensus, uid), leader, leader).min(MILLION.cast_signed())
    })
}

/// The tie-breaker between miners with equally long streaks. The greatest value wins: the highest
/// consensus weight, then the earliest registration, then the lowest uid.
fn rank(state: &State, consensus: &[u16], uid: Uid) -> impl Ord + use<> {
    let registered = state.participant(uid).map(|participant| participant.registered_at);
    (weight(consensus, uid), Reverse(registered), Reverse(uid))
}

/// Updates the streaks for a counted epoch, and gives the lead to a miner whose streak reaches
/// `hold`.
pub(super) fn advance(state: &mut State, id: TrackId, rules: &PayoutRules, consensus: &[u16]) {
    let track = state.track(id);
    let leader = track.leader_uid().map_or(0, |uid| weight(consensus, uid));
    let margin = track.margin();
    inject!(Bug::MarginIgnored, margin = 0);
    let threshold = u64::from(leader).saturating_mul(MILLION.saturating_add(margin).into());

    // Rebuilding the map ends the streak of every miner that is not ahead in this epoch.
    let mut streaks = BTreeMap::new();
    for uid in rivals(track, consensus) {
        if u64::from(weight(consensus, uid)).saturating_mul(MILLION.into()) > threshold {
            let epochs = track.streaks().get(&uid).map_or(0, |old| old.epochs).saturating_add(1);
            streaks.insert(uid, Streak { epochs, lead: lead_of(track, consensus, uid) });
        }
    }
    inject!(
        Bug::StreakKept,
        streaks = track.streaks().clone().into_iter().chain(streaks).collect()
    );

    state.lead_mut(id).streaks = streaks;
    let complete = state.lead(id).streaks.iter().filter(|(_, streak)| streak.epochs >= rules.hold);
    if let Some((uid, streak)) = complete.max_by_key(|(uid, _)| rank(state, consensus, **uid)) {
        state.take_lead(*uid, streak.lead);
    }
}

/// The rival with the longest streak, and among those the highest consensus weight.
pub(super) fn top_challenger(track: TrackState<'_>, consensus: &[u16]) -> Option<Contender> {
    let epochs = |uid: &Uid| track.streaks().get(uid).map_or(0, |streak| streak.epochs);
    let uid = rivals(track, consensus)
        .max_by_key(|uid| (epochs(uid), rank(track.state, consensus, *uid)))?;
    Some(Contender { uid, epochs: epochs(&uid).into(), lead: lead_of(track, consensus, uid) })
}
