//! Tests of private submissions. Validator 1 has enough stake to decide trials alone.

use ganglion_api::{Privacy, reads_all};
use ganglion_consensus::ledger::SubmissionStatus;
use ganglion_types::op::consent_hash;
use ganglion_types::{Role, Uid, sign};

use super::*;

impl Node {
    async fn answer_to(&self, peer: u8, row: &Submission, wanted: Wanted) -> Option<Content> {
        let asked = peers::request(&row.author, &row.commitment, wanted);
        self.submissions.answer(hotkey(peer), asked).await.content
    }

    /// Returns the peers among 1 to 9 that can download the archive of `row`. Peer 9 is an
    /// observer.
    async fn readers(&self, row: &Submission) -> Vec<u8> {
        let mut readers = Vec::new();
        for peer in 1..=9 {
            let index = self.answer_to(peer, row, Wanted::Index(true)).await;
            let part = self.answer_to(peer, row, Wanted::Part(0)).await;
            assert_eq!(index.is_some(), part.is_some(), "{peer}");
            readers.extend(part.map(|_| peer));
        }
        readers
    }
}

#[tokio::test]
async fn only_the_author_and_staked_members_can_download_a_private_submission() {
    let (mut subnet, [a, b]) = (private_subnet(), dirs());
    let (miner, validator) = (subnet.honest(3, &a).await, subnet.honest(1, &b).await);
    let bytes = archive(7);
    let row = subnet.submit(3, &miner, &bytes).await;
    let repeated = subnet.record(4, row.commitment, bytes.len());
    let equal = subnet.record(5, commitment(&hotkey(5), &index_of(&bytes).digest()), bytes.len());
    validator.until_held(&row).await;
    assert!(subnet.state.committee().iter().any(|member| member.hotkey == hotkey(8)));
    for node in [&miner, &validator] {
        assert_eq!(node.readers(&row).await, [1, 2, 3]);
        assert!(node.readers(&repeated).await.is_empty() && node.readers(&equal).await.is_empty());
    }
    // After a rotation, the former hotkey registers again and submits the same commitment.
    let id = *subnet.state.subnet();
    let consent = |cold, hot| {
        sign::sign(&key(hot), consent_hash(&id, &coldkey(cold), &hotkey(hot)).as_bytes())
    };
    let (from, to) = (hotkey(3), hotkey(9));
    subnet.operate(103, 0, Operation::RotateHotkey { from, to, consent: consent(103, 9) });
    (0..5).for_each(|_| subnet.close(Vec::new()));
    let (role, max_price, consent) = (Role::Miner, Rao::new(100 * UNIT), consent(107, 3));
    let register =
        Operation::BurnRegister { hotkey: from, role, seed_tail: None, max_price, consent };
    subnet.operate(107, 0, register);
    let twin = subnet.record(3, row.commitment, bytes.len());
    assert_eq!(validator.readers(&twin).await, [1, 2, 9]);
}

#[tokio::test]
async fn winners_become_public_after_the_private_period_or_replacement_but_losers_never() {
    let (mut subnet, [a, b, c, d]) = (private_subnet(), dirs());
    let miners =
        [subnet.honest(3, &a).await, subnet.honest(4, &b).await, subnet.honest(5, &c).await];
    let options = Options { host_leader: true, ..Options::default() };
    let host = subnet.node(9, &d, options, PeerKind::Honest).await;
    let first = subnet.submit(3, &miners[0], &archive(1)).await;
    subnet.decide(3);
    let release = |state: &State| state.leader().unwrap().since.get() + u64::from(PRIVATE_EPOCHS);
    let epoch = release(&subnet.state);
    assert!(
        host.submissions
            .hosted(&subnet.state)
            .unwrap_err()
            .contains(&format!("until epoch {epoch} "))
    );
    host.submissions.demand(&first);
    assert!(host.submissions.plan().is_empty(), "a private submission must not be requested");
    for wanted in [Wanted::Index(true), Wanted::Part(0)] {
        let answer = host.submissions.ask(hotkey(3), &first, wanted, WATCHDOG).await;
        assert_eq!(answer.unwrap().content, None);
    }
    lock(&host.submissions.0.demands).clear();

    let second = subnet.submit(4, &miners[1], &archive(2)).await;
    subnet.decide(4);
    assert!(subnet.state.next_epoch().get() < epoch);
    host.until_held(&first).await;
    subnet.close_until(|state| state.next_epoch().get() + 1 == release(state));
    assert_eq!(miners[1].readers(&second).await, [1, 2, 4]);
    assert_eq!(host.submissions.hosted(&subnet.state).unwrap().1.commitment, first.commitment);
    subnet.close(Vec::new());
    assert_eq!(host.submissions.hosted(&subnet.state).unwrap().1.commitment, second.commitment);
    host.until_held(&second).await;

    let lost = subnet.submit(5, &miners[2], &archive(3)).await;
    subnet.decide(4);
    (0..PRIVATE_EPOCHS).for_each(|_| subnet.close(Vec::new()));
    assert_eq!(subnet.state.submissions()[&Uid::new(4)].status, SubmissionStatus::Lost);
    assert_eq!(miners[2].readers(&lost).await, [1, 2, 5]);
}

#[tokio::test]
async fn a_new_member_has_a_bounded_time_to_fetch_and_loses_access_with_its_seat() {
    let (mut subnet, [a, b, c]) = (private_subnet(), dirs());
    let (miner, old) = (subnet.honest(3, &a).await, subnet.honest(1, &b).await);
    let new = subnet.honest(7, &c).await;
    let row = subnet.submit(3, &miner, &archive(1)).await;
    let withheld = subnet.record(4, Digest::new([4; 32]), 2_048);
    old.until_held(&row).await;
    miner.stop().await;
    assert!(new.submissions.plan().is_empty());
    let (hotkey, amount) = (hotkey(7), Rao::new(UNIT));
    subnet.operate(107, 0, Operation::Stake { hotkey, amount });
    subnet.close_until(|state| reads_all(state, &hotkey));
    assert!(new.submissions.excuse_for(&subnet.state, &withheld).is_some());
    assert!(old.submissions.excuse_for(&subnet.state, &withheld).is_none());
    new.until_held(&row).await;
    (0..8).for_each(|_| subnet.close(Vec::new()));
    assert!(new.submissions.excuse_for(&subnet.state, &withheld).is_none());
    subnet.revise(0, "stake_threshold", 10 * UNIT);
    assert_eq!(old.readers(&row).await, [1, 2, 3]);
    assert_eq!(new.submissions.plan().len(), 1, "only the stored submission keeps a job");
}

#[test]
fn a_revision_opens_submissions_only_by_ending_the_option() {
    let mut subnet = private_subnet();
    let row = subnet.record(3, Digest::new([3; 32]), 2_048);
    subnet.revise(0, "stake_threshold", 1);
    subnet.close_until(|state| state.committee().len() == 4);
    assert!(!Privacy::of(&subnet.state, &row).admits(&hotkey(7)));
    subnet.revise(1, "competition.private_epochs", 0);
    assert!(Privacy::of(&subnet.state, &row).admits(&hotkey(9)));
}

#[tokio::test]
async fn reports_quote_a_private_submission_only_to_its_readers() {
    let (mut subnet, [a, b]) = (private_subnet(), dirs());
    let (miner, validator) = (subnet.honest(3, &a).await, subnet.honest(1, &b).await);
    let (this, row) = (&validator.submissions, subnet.submit(3, &miner, &[0xff; 2_048]).await);
    let (problem, problem_code) = (Some("its source".into()), Some("crashed".into()));
    this.note_rounds(vec![(&row, Round { problem, problem_code, ..Round::default() })], false);
    subnet.decide(3);
    validator.until_problem(&row, "the submission ").await;
    this.0.reports.update(&subnet.state, &hotkey(1));
    let won_at = subnet.state.leader().unwrap().since.get();
    for (peer, won_at, may_read) in [(3, 0, true), (4, 0, false), (7, 0, false), (9, won_at, false)]
    {
        let mut asked = peers::request(&row.author, &row.commitment, Wanted::Report(true));
        asked.won_at = won_at;
        let answer = this.answer(hotkey(peer), asked).await;
        let Some(Content::Report(report)) = answer.content else { panic!("{answer:?}") };
        assert_eq!(report.problem, if may_read { "its source" } else { "crashed" });
        assert_eq!(report.transfer_problem.is_empty(), !may_read);
    }
}

#[tokio::test]
async fn under_rules_3_a_leader_that_gives_up_is_released_and_its_next_entry_is_not() {
    let mut subnet = private_subnet();
    subnet.revise(0, "rules", 3);
    let [a, b, c] = dirs();
    let miner = subnet.honest(3, &a).await;
    let validator = subnet.honest(1, &b).await;
    let observer = subnet.honest(9, &c).await;
    let won = subnet.submit(3, &miner, &archive(1)).await;
    validator.until_held(&won).await;
    subnet.decide(3);
    assert_eq!(validator.readers(&won).await, [1, 2, 3]);

    // The same commitment with another size must not hide the archive.
    subnet.record(3, won.commitment, 7);
    validator.submissions.plan();
    assert_eq!(validator.readers(&won).await.len(), 9);
    let next = subnet.submit(3, &miner, &archive(2)).await;
    assert_eq!(miner.readers(&next).await, [1, 2, 3]);
    miner.stop().await;
    observer.submissions.demand(&won);
    observer.until_held(&won).await;
}
