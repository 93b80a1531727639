//! The records of scorer failures that released versions have stored.

use ganglion_subnet::triage::Records;

/// Written by release 0.6.0. No field of uid 7, or of the scorer, has its default value, because a
/// key that is no longer recognised would silently get that value.
const RELEASED: &str = include_str!("scorer-records-0.6.0.json");

#[test]
fn records_of_release_0_6_0_are_read_whole_and_written_back_equal() {
    let records: Records = serde_json::from_str(RELEASED).unwrap();
    assert_eq!(serde_json::to_string(&records).unwrap(), RELEASED.trim_end());
}
