//! The ranking of rivals by the members' places (`docs/spec/competitions.md`, "Ranking").

use super::step::View;

/// Sorts `rivals`, which are in the order that breaks ties. `figure` takes a member and a rival.
pub(super) fn ranked(
    view: &View,
    rivals: &[u32],
    figure: impl Fn(u32, u32) -> Option<u64>,
) -> Vec<u32> {
    let has_say = |member: &u32| {
        view.stake(*member) > 0 && rivals.iter().any(|rival| figure(*member, *rival).is_some())
    };
    let members: Vec<u32> = view.participants.keys().copied().filter(has_say).collect();
    let total: u64 = members.iter().map(|uid| view.stake(*uid)).sum();
    let place = |member: u32, at: usize| {
        let Some(own) = figure(member, rivals[at]) else { return rivals.len() - 1 };
        let is_better = |other: &usize| {
            figure(member, rivals[*other]).is_some_and(|it| it > own || (it == own && *other < at))
        };
        (0..rivals.len()).filter(is_better).count()
    };
    let standing = |at: usize| {
        let stake = |limit: usize| -> u64 {
            members.iter().filter(|uid| place(**uid, at) <= limit).map(|uid| view.stake(*uid)).sum()
        };
        let half = (0..rivals.len()).find(|limit| 2 * stake(*limit) >= total);
        let over_half = (0..rivals.len()).find(|limit| 2 * stake(*limit) > total);
        half.unwrap_or(0) + over_half.unwrap_or(0)
    };

    let mut order: Vec<usize> = (0..rivals.len()).collect();
    order.sort_by_key(|at| standing(*at));
    order.into_iter().map(|at| rivals[at]).collect()
}
