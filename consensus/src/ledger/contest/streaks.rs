//! The leader rule for live miners (`docs/spec/competitions.md`, section 3).

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ganglion_types::extensions::{MILLION, Rules};
use ganglion_types::{PayoutRules, TrackId, Uid, inject};

use super::super::state::State;
use super::super::tracks::TrackState;
use super::ranking::ranked;
use super::trials::median;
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

/// A member's own weight for a miner, or 0 if its weights are out of date.
fn own_weight(state: &State, member: Uid, miner: Uid) -> u16 {
    let row = if state.is_active(member) { state.weights(member) } else { &[] };
    let at = row.binary_search_by_key(&miner.get(), |(uid, _)| *uid);
    at.ok().and_then(|at| row.get(at)).map_or(0, |(_, weight)| *weight)
}

/// Whether each member's weights are compared among themselves. Consensus weights are medians that
/// come from different members, so one dishonest member can shift their ratio.
fn compares_own_weights(state: &State) -> bool {
    inject!(Bug::StreakByMedians, return false);
    state.rules() >= Rules::V6
}

/// The highest value of `figure` that over half of the stake reaches. It is given the weights of
/// `uid` and of the leader.
fn by_majority<T: Ord>(
    track: TrackState<'_>,
    consensus: &[u16],
    uid: Uid,
    figure: impl Fn(u16, u16) -> T,
) -> Option<T> {
    let state = track.state;
    let of =
        |weight: &dyn Fn(Uid) -> u16| figure(weight(uid), track.leader_uid().map_or(0, weight));
    if !compares_own_weights(state) {
        return Some(of(&|miner| weight(consensus, miner)));
    }
    let members = state.participants().filter(|(_, participant)| participant.is_member());
    median(
        state,
        members.map(|(member, _)| (member, of(&|miner| own_weight(state, member, miner)))),
    )
}

fn is_ahead(track: TrackState<'_>, consensus: &[u16], uid: Uid) -> bool {
    let margin = track.margin();
    inject!(Bug::MarginIgnored, margin = 0);
    let exceeds = |own: u16, leader: u16| {
        let threshold = u64::from(leader).saturating_mul(MILLION.saturating_add(margin).into());
        u64::from(own).saturating_mul(MILLION.into()) > threshold
    };
    by_majority(track, consensus, uid, exceeds) == Some(true)
}

fn lead_of(track: TrackState<'_>, consensus: &[u16], uid: Uid) -> i32 {
    if track.leader().is_none() {
        return 0;
    }
    // A member that weighs neither of them finds no lead.
    let lead = |own, leader| if own == leader { 0 } else { relative(own, leader, leader) };
    by_majority(track, consensus, uid, lead).unwrap_or(0).min(MILLION.cast_signed())
}

/// The best of `uids`. Ties go to the earliest registration, and then to the lowest uid.
fn best(state: &State, consensus: &[u16], uids: impl Iterator<Item = Uid>) -> Option<Uid> {
    let mut uids: Vec<Uid> = uids.collect();
    uids.sort_by_key(|uid| (state.participant(*uid).map(|it| it.registered_at), *uid));
    if !compares_own_weights(state) {
        return uids.into_iter().min_by_key(|uid| Reverse(weight(consensus, *uid)));
    }
    let value = |member, miner| {
        let has_weights = state.is_active(member) && state.has_weights(member);
        has_weights.then(|| own_weight(state, member, miner).into())
    };
    ranked(state, &uids, value).into_iter().next()
}

/// Updates the streaks for a counted epoch, and gives the lead to a miner whose streak reaches
/// `hold`.
pub(super) fn advance(state: &mut State, id: TrackId, rules: &PayoutRules, consensus: &[u16]) {
    let track = state.track(id);

    // Rebuilding the map ends the streak of every miner that is not ahead in this epoch.
    let mut streaks = BTreeMap::new();
    for uid in rivals(track, consensus).filter(|uid| is_ahead(track, consensus, *uid)) {
        let epochs = track.streaks().get(&uid).map_or(0, |old| old.epochs).saturating_add(1);
        streaks.insert(uid, Streak { epochs, lead: lead_of(track, consensus, uid) });
    }
    inject!(
        Bug::StreakKept,
        streaks = track.streaks().clone().into_iter().chain(streaks).collect()
    );

    let complete = streaks.iter().filter(|(_, streak)| streak.epochs >= rules.hold);
    let winner = best(state, consensus, complete.map(|(uid, _)| *uid));
    let winner = winner.and_then(|uid| Some((uid, streaks.get(&uid)?.lead)));
    state.lead_mut(id).streaks = streaks;
    if let Some((uid, lead)) = winner {
        state.take_lead(uid, lead);
    }
}

/// The best of the rivals with the longest streak.
pub(super) fn top_challenger(track: TrackState<'_>, consensus: &[u16]) -> Option<Contender> {
    let epochs = |uid: &Uid| track.streaks().get(uid).map_or(0, |streak| streak.epochs);
    let longest = rivals(track, consensus).map(|uid| epochs(&uid)).max()?;
    let foremost = rivals(track, consensus).filter(|uid| epochs(uid) == longest);
    let uid = best(track.state, consensus, foremost)?;
    Some(Contender { uid, epochs: longest.into(), lead: lead_of(track, consensus, uid) })
}
