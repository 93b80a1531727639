//! Tests of submission transfer and storage.

use std::sync::atomic::Ordering;
use std::{assert_matches, fs};

use ganglion_consensus::ledger::State;
use ganglion_types::proto::submission_request::Wanted;
use ganglion_types::proto::submission_response::Content;
use ganglion_types::submission::{PART_BYTES, commitment};
use ganglion_types::{Body, Digest, Item, Operation, Rao, RegistryOp, proto};
use ganglion_watchdog::WATCHDOG;
use tempfile::TempDir;

use super::UploadError;
use super::fixture::*;
use super::*;
use crate::fixture::{self, hotkey, key};

pub(crate) mod heats;
mod privacy;
mod reporting;
mod tracks;

#[tokio::test]
async fn bytes_are_served_once_certified_and_pass_between_validators() {
    let (mut subnet, [a, b, c]) = (Subnet::new(), dirs());
    let (miner, bytes) = (subnet.honest(3, &a).await, archive(7));
    let commitment = miner.upload(&bytes).await;
    let mut asked = proto::SubmissionRequest::default();
    (asked.author, asked.commitment) =
        (hotkey(3).as_bytes().to_vec(), commitment.as_bytes().to_vec());
    for wanted in [Wanted::Index(true), Wanted::Part(0)] {
        asked.wanted = Some(wanted);
        assert_eq!(miner.submissions.answer(hotkey(1), asked.clone()).await, Default::default());
    }
    let first = subnet.honest(1, &b).await;
    let row = subnet.record(3, commitment, bytes.len());
    first.until_held(&row).await;
    miner.stop().await;
    let second = subnet.honest(2, &c).await;
    second.until_held(&row).await;
    let files = second.submissions.unpacked(&row).await.unwrap();
    assert_eq!(fs::read(files.path().join("model")).unwrap(), vec![7; 2 * PART + 100]);
    let reports = second.submissions.reports(&row).await;
    assert!(
        reports.len() == 2 && reports.iter().all(|report| report.held_bytes == row.size),
        "{reports:?}"
    );
}

#[tokio::test]
async fn withheld_corrupt_and_invalid_archives_do_not_affect_other_submissions() {
    let (mut subnet, [a, b, c, d, e]) = (Subnet::new(), dirs());
    let silent = subnet.node(3, &a, Options::default(), PeerKind::Silent).await;
    let corrupting = subnet.node(4, &b, Options::default(), PeerKind::Corrupting).await;
    let (careless, honest) = (subnet.honest(5, &c).await, subnet.honest(6, &d).await);
    let validator = subnet.honest(1, &e).await;
    let withheld = subnet.submit(3, &silent, &archive(1)).await;
    let forged = subnet.submit(4, &corrupting, &archive(2)).await;
    let junk = subnet.submit(5, &careless, &[0xff; 2_048]).await;
    let good = subnet.submit(6, &honest, &archive(3)).await;
    validator.until_held(&good).await;
    validator.until_held(&junk).await;
    validator.until_problem(&forged, "do not match").await;
    let unpacked = async |row| validator.submissions.unpacked(row).await;
    assert!(unpacked(&good).await.is_ok());
    assert_matches!(unpacked(&withheld).await, Err(Unavailable::Missing(_)));
    assert!(
        matches!(unpacked(&forged).await, Err(Unavailable::Missing(why)) if why.contains("(0 B of"))
    );
    let Err(Unavailable::Invalid(why)) = unpacked(&junk).await else { panic!("junk was accepted") };
    assert_eq!(validator.submissions.0.reports.of(&junk, false).transfer_problem, why);
}

#[tokio::test]
async fn a_copied_commitment_gets_no_archive_and_a_separate_report() {
    let (mut subnet, [a, b]) = (Subnet::new(), dirs());
    let (miner, validator) = (subnet.honest(3, &a).await, subnet.honest(1, &b).await);
    let original = subnet.submit(3, &miner, &archive(7)).await;
    let copy = subnet.record(4, original.commitment, original.size as usize);
    validator.until_held(&original).await;
    (0..2).for_each(|_| subnet.close(Vec::new()));
    assert_eq!(subnet.state.contestants().len(), 2);
    let Err(Unavailable::Missing(why)) = validator.submissions.unpacked(&copy).await else {
        panic!("the copy has bytes")
    };
    let (this, epoch) = (&validator.submissions, subnet.state.next_epoch());
    let round = |score, problem| Round { epoch: epoch.get(), score, problem, ..Round::default() };
    this.note_rounds(
        vec![(&copy, round(0, Some(why.clone()))), (&original, round(900_000, None))],
        false,
    );
    subnet.close(Vec::new());
    this.0.reports.update(&subnet.state, &hotkey(1));
    assert_eq!(this.0.reports.of(&original, false).rounds, 0, "its weights are not revealed yet");
    subnet.close(Vec::new());
    let file = b.path().join("submissions/reports.json");
    until("the saved reports", || EntryReports::open(file.clone()).of(&copy, false).rounds == 1)
        .await;
    let [original, copy] =
        [original, copy].map(|row| EntryReports::open(file.clone()).of(&row, false));
    assert_eq!((original.score, original.leader_score, &*original.problem), (900_000, None, ""));
    assert_eq!((copy.score, copy.problem, copy.problem_epoch), (0, why, epoch.get()));
}

#[tokio::test]
async fn a_restarted_validator_fetches_only_what_is_missing_or_damaged() {
    let (mut subnet, [a, b]) = (Subnet::new(), dirs());
    let (miner, bytes) = (subnet.honest(3, &a).await, archive(7));
    let row = subnet.submit(3, &miner, &bytes).await;
    // Simulate a crash: one intact part, one that did not reach the disk, and leftover files.
    let (entry, leftover) = (stored(&b, &row.commitment), b.path().join("submissions/unpacked/1"));
    [&entry, &leftover].iter().for_each(|dir| fs::create_dir_all(dir).unwrap());
    fs::write(entry.join("index"), index_of(&bytes).to_bytes()).unwrap();
    fs::write(entry.join("archive.tar"), [&bytes[..PART], &vec![0; PART + 9]].concat()).unwrap();
    let validator = subnet.honest(1, &b).await;
    validator.until_held(&row).await;
    assert_eq!(miner.parts_served.load(Ordering::Relaxed), 2);
    assert!(fs::read(entry.join("archive.tar")).unwrap() == bytes && !leftover.exists());
    // Damage that appears later is never served, and is repaired.
    validator.submissions.unpacked(&row).await.unwrap();
    fs::write(entry.join("archive.tar"), &bytes[..2 * PART]).unwrap();
    assert_eq!(validator.submissions.part(&row, 2).await, None);
    subnet.close(Vec::new());
    validator.until_held(&row).await;
    assert_eq!(miner.parts_served.load(Ordering::Relaxed), 3);
}

#[tokio::test]
async fn the_quota_goes_to_the_head_of_the_queue_even_if_its_bytes_come_last() {
    let (mut subnet, [a, b, c]) = (Subnet::new(), dirs());
    let (early, late) = (subnet.honest(3, &a).await, subnet.honest(4, &b).await);
    let bytes = archive(1);
    let options = Options { quota: Some(3 * bytes.len() as u64), ..Options::default() };
    let validator = subnet.node(1, &c, options, PeerKind::Honest).await;
    let first = subnet.record(3, commitment(&hotkey(3), &index_of(&bytes).digest()), bytes.len());
    let second = subnet.submit(4, &late, &archive(2)).await;
    validator.until_problem(&second, "submission_quota").await;
    validator.until_problem(&first, "does not have the bytes").await;
    early.upload(&bytes).await;
    validator.until_held(&first).await;
    assert_matches!(validator.submissions.unpacked(&second).await, Err(Unavailable::Machine(_)));
    assert!(!stored(&c, &second.commitment).exists());
}

#[tokio::test]
async fn a_replaced_submission_is_deleted_but_its_files_stay_while_in_use() {
    let (mut subnet, [a, b]) = (Subnet::new(), dirs());
    let (miner, validator) = (subnet.honest(3, &a).await, subnet.honest(1, &b).await);
    let old = subnet.submit(3, &miner, &archive(1)).await;
    validator.until_held(&old).await;
    let files = validator.submissions.unpacked(&old).await.unwrap();
    let new = subnet.submit(3, &miner, &archive(2)).await;
    validator.until_held(&new).await;
    let model = files.path().join("model");
    assert!(!stored(&b, &old.commitment).exists() && model.exists());
    drop(files);
    until("the deletion", || !model.exists()).await;
}

#[tokio::test]
async fn neither_a_new_key_nor_lack_of_space_nor_an_old_state_deletes_a_pending_entry() {
    let (mut subnet, [a, b]) = (Subnet::new(), dirs());
    let genesis = Arc::clone(&subnet.state);
    let (miner, validator) = (subnet.honest(3, &a).await, subnet.honest(1, &b).await);
    let row = subnet.submit(3, &miner, &archive(1)).await;
    validator.until_held(&row).await;
    miner.stop().await;
    validator.stop().await;

    let full = || Options { quota: Some(1), ..Options::default() };
    for (key, options, is_behind) in
        [(20, Options::default(), false), (1, full(), false), (1, full(), true)]
    {
        subnet.state = if is_behind { Arc::clone(&genesis) } else { subnet.state };
        let node = subnet.node(key, &b, options, PeerKind::Honest).await;
        if !is_behind {
            subnet.close(Vec::new());
        }
        node.submissions.plan();
        assert!(stored(&b, &row.commitment).join("archive.tar").exists(), "{key} {is_behind}");
        node.stop().await;
    }
}

#[tokio::test]
async fn other_nodes_fetch_only_to_host_or_on_demand() {
    let (mut subnet, [a, b, c]) = (Subnet::new(), dirs());
    let (miner, observer) = (subnet.honest(3, &a).await, subnet.honest(20, &b).await);
    let options = Options { host_leader: true, ..Options::default() };
    let host = subnet.node(21, &c, options, PeerKind::Honest).await;
    let row = subnet.submit(3, &miner, &archive(1)).await;
    host.until_held(&row).await;
    assert!(!stored(&b, &row.commitment).exists());
    observer.submissions.demand(&row);
    observer.until_held(&row).await;
}

#[tokio::test]
async fn uploads_take_only_the_next_matching_part_and_few_are_kept_without_a_record() {
    let (mut subnet, [dir]) = (Subnet::new(), dirs());
    let (miner, bytes) = (subnet.honest(3, &dir).await, archive(7));
    let (this, name) = (&miner.submissions, commitment(&hotkey(3), &index_of(&bytes).digest()));
    let send = async |number: u32, at: usize| {
        this.upload_part(name, number, bytes[at..at + PART].into()).await
    };
    assert_eq!(send(0, 0).await, Err(UploadError::Unknown));
    this.begin_upload(index_of(&bytes)).await.unwrap();
    assert_matches!(send(0, PART).await, Err(UploadError::Part(_)));
    assert_matches!(send(1, PART).await, Err(UploadError::Part(_)));
    assert_eq!(send(0, 0).await, send(0, 0).await);
    assert_eq!(this.begin_upload(index_of(&bytes)).await.unwrap().held_bytes, PART_BYTES);
    subnet.record(3, name, bytes.len());
    for fill in 0..4 {
        miner.upload(&[fill; 1_024]).await;
    }
    subnet.close(Vec::new());
    until("the deletion", || this.0.store.all().len() == 3).await;
    assert!(stored(&dir, &name).exists());
}
