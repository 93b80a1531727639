//! Files that the release wrote give the recorded ids, roots and keys.

use super::replay;

#[test]
fn key_files_and_the_manifest_open() {
    replay("keys");
}

#[test]
fn data_directories_verify_and_replay_to_the_recorded_roots() {
    replay("data");
}

#[test]
fn the_proof_archive_snapshot_and_signing_history_are_accepted() {
    replay("exports");
}
