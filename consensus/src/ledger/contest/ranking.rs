//! Orders rivals by the places that the committee's members give them
//! (`docs/spec/competitions.md`, "Ranking").
//!
//! Places are compared instead of scores, because members draw different tasks and finish different
//! numbers of rounds. Two medians are added, so that a member who could tip one has no sole say.

use std::cmp::Reverse;

use ganglion_types::{Uid, inject};

use super::super::state::State;

/// Sorts `rivals`, best first. Ties keep their order, so the oldest must come first.
///
/// `value` gives a member's figure for a rival. A member without any has no say: if it gave every
/// rival the last place, one stopped validator of four would let a dishonest one choose the winner.
pub(super) fn ranked(
    state: &State,
    rivals: &[Uid],
    value: impl Fn(Uid, Uid) -> Option<u64>,
) -> Vec<Uid> {
    let last = rivals.len().saturating_sub(1);
    // For each rival, the places that it gets, each with the stake of the member that gives it.
    let mut places = vec![Vec::new(); rivals.len()];
    let mut total_stake = 0u128;
    for (member, participant) in state.participants().filter(|(_, it)| it.is_member()) {
        let values = rivals.iter().map(|rival| Reverse(value(member, *rival)));
        let mut order: Vec<_> = values.zip(&mut places).collect();
        let abstains = order.iter().all(|(Reverse(value), _)| value.is_none());
        inject!(Bug::SilentMemberRanks, abstains = false);
        if abstains {
            continue;
        }

        total_stake = total_stake.saturating_add(participant.stake.get().into());
        order.sort_by_key(|(value, _)| *value);
        for (place, (Reverse(value), given)) in order.into_iter().enumerate() {
            given.push((value.map_or(last, |_| place), participant.stake.get()));
        }
    }

    let standings = places.into_iter().map(|given| standing(given, total_stake));
    let mut ranked: Vec<_> = standings.zip(rivals).collect();
    ranked.sort_by_key(|(standing, _)| *standing);
    ranked.into_iter().map(|(_, rival)| *rival).collect()
}

/// Adds the best place that half of the stake gives or betters to the same for over half.
fn standing(mut places: Vec<(usize, u64)>, total_stake: u128) -> usize {
    places.sort_unstable();
    inject!(Bug::BestPlaceRanks, return places.first().map_or(0, |(place, _)| *place));
    let reached = |doubled_stake: u128| {
        let mut stake = 0u128;
        let found = places.iter().find(|(_, more)| {
            stake = stake.saturating_add((*more).into());
            stake.saturating_mul(2) >= doubled_stake
        });
        found.map_or(0, |(place, _)| *place)
    };
    reached(total_stake).saturating_add(reached(total_stake.saturating_add(1)))
}
