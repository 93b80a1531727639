//! Files that a release wrote give the recorded ids, roots and keys.

use crate::support::release::{Release, assert_none, test_since};

test_since!(FIRST:
    key_files_and_the_manifest_open,
    data_directories_verify_and_replay_to_the_recorded_roots,
    the_proof_archive_snapshot_and_signing_history_are_accepted,
);

fn key_files_and_the_manifest_open(release: Release) {
    assert_none(&release.replay("keys"));
}

fn data_directories_verify_and_replay_to_the_recorded_roots(release: Release) {
    assert_none(&release.replay("data"));
}

fn the_proof_archive_snapshot_and_signing_history_are_accepted(release: Release) {
    assert_none(&release.replay("exports"));
}
