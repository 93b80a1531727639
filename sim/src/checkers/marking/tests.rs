//! Tests against values derived from the specification. Injected bugs test that each checker
//! detects violations.

use ganglion_types::proto::{self, Measure};
use prost::Message as _;

use super::comparisons::distance;
use super::factors::{factor, median};
use super::marks::Seeds;
use super::sheets::weights;
use super::view::ByUid;

#[test]
fn distance_ignores_a_bounded_offset_and_the_worst_eighth() {
    assert_eq!(distance(vec![20, 20, 23]), 3);
    assert_eq!(distance(vec![40, 40]), 30);
    assert_eq!(distance(vec![0, 0, 0, 0, 0, 0, 9, 250]), 9);
}

#[test]
fn median_is_stake_weighted_and_factor_drops_below_the_floor() {
    assert_eq!(median(&[(1, 5), (9, 5)]), Some(9));
    assert_eq!(median(&[(1, 7), (8, 3), (9, 3)]), Some(1));
    let at = |value| Measure { as_author: Some(value), as_marker: None, standard: 500, floor: 400 };
    assert_eq!([400, 380, 300, 0].map(|value| factor(&at(value))), [65_535, 52_428, 0, 0]);
}

#[test]
fn weights_are_raised_and_scaled_and_equal_if_the_limit_cannot_be_met() {
    let averages = ByUid::from([(4, 1_000_000_000), (5, 500_000_000)]);
    assert_eq!(weights(&averages, 2, 65_535), ByUid::from([(4, 65_535), (5, 16_384)]));
    assert_eq!(weights(&averages, 1, 30_000), ByUid::from([(4, 65_535), (5, 65_535)]));
}

#[test]
fn a_seed_before_the_commit_deadline_is_reported_unless_it_is_forwarded() {
    let item = |epoch| {
        let body = proto::TaskSeed { signer: vec![1; 32], epoch, seed: vec![2; 32] };
        proto::Item { kind: 24, body: body.encode_to_vec(), ..Default::default() }.encode_to_vec()
    };
    let mut seeds = Seeds::default();
    seeds.opened(0, 1_000);
    assert!(seeds.sent((0, [1; 32]), 5_000, &item(1)).is_ok());
    assert!(seeds.sent((0, [1; 32]), 1_100, &item(1)).is_ok());
    assert!(seeds.sent((0, [1; 32]), 1_100, &item(2)).is_err());
}
