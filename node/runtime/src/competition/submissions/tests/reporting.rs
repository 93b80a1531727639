//! Tests of reports and their medians under version 1 of the rules. Validator 1 has enough stake to
//! decide trials alone.

use std::assert_matches;

use ganglion_api::EntryId;
use ganglion_consensus::ledger::SubmissionStatus;
use ganglion_types::op::consent_hash;
use ganglion_types::{Coldkey, Uid, WeightCommit, WeightReveal, sign};
use ganglion_worker::{Better, Measure};

use super::*;
use crate::leaderboard::Reports;
use crate::leaderboard::details::Details;

/// The scores of miners 3 to 5. Miner 5 submits a copy of miner 4's model.
const SCORES: [u16; 3] = [10_000, 60_000, 60_000];

struct Contest {
    subnet: Subnet,
    validator: Node,
    dir: TempDir,
    reveal: Option<Item>,
    only_codes: bool,
}

impl Contest {
    async fn new() -> Self {
        let (mut subnet, [dir]) = (Subnet::new(), dirs());
        let validator = subnet.honest(1, &dir).await;
        for number in 3..=5 {
            subnet.record(number, Digest::new([number; 32]), 2_048);
        }
        Self { subnet, validator, dir, reveal: None, only_codes: false }
    }

    fn row(&self, miner: u16) -> &Submission {
        &self.subnet.state.submissions()[&Uid::new(miner - 1)]
    }

    /// Evaluates the contestants, commits to this round's weights and reveals the previous round's
    /// weights.
    fn round(&mut self) {
        let state = Arc::clone(&self.subnet.state);
        let (subnet, signer, epoch) = (*state.subnet(), hotkey(1), state.next_epoch());
        let scored = |uid: &Uid| (uid.get(), SCORES[usize::from(uid.get()) - 2]);
        let mut entries: Vec<_> = state.contestants().iter().map(scored).collect();
        entries.sort_unstable();
        let loss =
            Measure { name: "loss".into(), unit: String::new(), better: Better::Lower, value: 2.0 };
        let round = |score: u16| Round {
            has_gaps: false,
            epoch: epoch.get(),
            score: score.into(),
            problem: Some("it quotes a test input".into()),
            problem_code: Some("unanswered".into()),
            reasons: vec![("too low".into(), 3)],
            metrics: vec![loss.clone()],
        };
        let rounds = entries.iter().map(|(uid, score)| (self.row(uid + 1), round(*score)));
        self.validator.submissions.note_rounds(rounds.collect(), self.only_codes);
        let top = entries.iter().map(|(_, score)| u32::from(*score)).max().unwrap();
        entries
            .iter_mut()
            .for_each(|(_, weight)| *weight = (u32::from(*weight) * 65_535 / top) as u16);
        let reveal = WeightReveal {
            signer,
            mechid: 0,
            epoch,
            seq: epoch.get(),
            committer: signer,
            entries,
            score_root: Digest::new([1; 32]),
            salt: Digest::new([2; 32]),
            task_preimage: fixture::element(1, epoch.get()),
            sheet: Vec::new(),
        };
        let commitment = reveal.commitment(&subnet);
        let commit = WeightCommit { signer, mechid: 0, epoch, seq: epoch.get(), commitment };
        let [commit, reveal] = [Body::WeightCommit(commit), Body::WeightReveal(reveal)]
            .map(|body| Item::sign(subnet, body, &key(1)));
        self.subnet.close(self.reveal.replace(reveal).into_iter().chain([commit]).collect());
        self.update();
    }

    fn update(&self) {
        self.validator.submissions.0.reports.update(&self.subnet.state, &hotkey(1));
    }

    /// Runs rounds until miner 4 has replaced miner 3 as leader, and miner 5's copy has lost.
    fn finish(&mut self) {
        (0..10).for_each(|_| self.round());
        assert_eq!(self.row(5).status, SubmissionStatus::Lost);
    }

    async fn report(&self, miner: u16, asker: u8) -> (proto::SubmissionReport, Details) {
        let row = self.row(miner);
        let asked = peers::request(&row.author, &row.commitment, Wanted::Report(true));
        let answer = self.validator.submissions.answer(hotkey(asker), asked).await;
        let Some(Content::Report(report)) = answer.content else { panic!("{answer:?}") };
        let details = Details::read(&report.details).unwrap_or_default();
        (report, details)
    }
}

#[tokio::test]
async fn only_the_authors_current_hotkey_reads_reasons_and_only_after_the_reveal() {
    let mut contest = Contest::new().await;
    contest.round();
    let (report, details) = contest.report(3, 3).await;
    assert!(report.rounds == 0 && details.reasons.is_none() && details.metrics.is_empty());
    contest.round();
    for asker in [1, 2, 3, 4, 9] {
        assert_eq!(contest.report(3, asker).await.1.reasons.is_some(), asker == 3, "{asker}");
    }
    let (subnet, signer) = (*contest.subnet.state.subnet(), *hotkey(103).as_bytes());
    let hash = consent_hash(&subnet, &Coldkey::new(signer), &hotkey(9));
    let consent = sign::sign(&key(9), hash.as_bytes());
    let operation = Operation::RotateHotkey { from: hotkey(3), to: hotkey(9), consent };
    let op =
        RegistryOp { signer, nonce: 0, valid_until: contest.subnet.state.next_epoch(), operation };
    contest.subnet.close(vec![Item::sign(subnet, Body::RegistryOp(op), &key(103))]);
    for asker in [3, 9] {
        assert_eq!(contest.report(3, asker).await.1.reasons.is_some(), asker == 9, "{asker}");
    }
    contest.update();
    assert_eq!(contest.report(3, 9).await.0.rounds, 1, "the second reveal is late");
}

#[tokio::test]
async fn a_copy_is_compared_with_one_leader_and_codes_replace_earlier_texts() {
    let mut contest = Contest::new().await;
    contest.finish();
    let (copy, _) = contest.report(5, 9).await;
    assert_eq!((copy.rounds, copy.score, copy.leader_score), (2, 60_000, Some(60_000)));
    assert_eq!(copy.problem, "it quotes a test input");
    contest.only_codes = true;
    contest.round();
    for miner in 3..=5 {
        assert_eq!(contest.report(miner.into(), miner).await.0.problem, "unanswered");
    }
}

#[tokio::test]
async fn many_readers_share_a_survey_that_includes_former_leaders() {
    let mut contest = Contest::new().await;
    contest.finish();
    let [first, second] = [3, 4].map(|miner| contest.row(miner).decided_at.unwrap());
    let [old, new] = [3, 4].map(|miner| contest.row(miner).commitment);
    contest.subnet.record(3, Digest::new([9; 32]), 2_048);
    contest.update();
    let file = contest.dir.path().join("submissions/reports.json");
    until("the saved reports", || {
        EntryReports::open(file.clone()).of_winner(first.get(), old.as_bytes()).is_some()
    })
    .await;
    assert!(EntryReports::open(file).of_winner(first.get(), new.as_bytes()).is_none());
    let ([dir], started) = (dirs(), Instant::now());
    let observer = contest.subnet.honest(9, &dir).await;
    let Shared { view, network, .. } = &*observer.submissions.0;
    let reports = Reports::open(
        dir.path(),
        view.clone(),
        network.clone(),
        Some(observer.submissions.clone()),
    );
    let read = || reports.medians();
    while futures::future::join_all((0..100).map(|_| read())).await[0].entries.len() < 3 {
        assert!(started.elapsed() < WATCHDOG);
    }
    let reported = &read().await.entries;
    assert_eq!(reported[&EntryId::Won(first, old)].trial, (10_000, 0));
    let leader = &reported[&EntryId::Won(second, new)];
    assert_eq!((leader.trial, leader.recent), ((60_000, 10_000), 60_000));
    assert_eq!(leader.metrics[0].name, "loss");
    let requests = contest.validator.requests.load(Ordering::Relaxed) as u64;
    assert!(requests <= 3 * (1 + started.elapsed().as_secs()), "{requests}");
}

#[tokio::test]
async fn a_validator_that_has_not_certified_a_win_still_reports_on_the_winner() {
    let mut contest = Contest::new().await;
    (0..2).for_each(|_| contest.round());
    let row = contest.row(3);
    let mut asked = peers::request(&row.author, &row.commitment, Wanted::Report(true));
    asked.won_at = contest.subnet.state.next_epoch().get();
    let answer = contest.validator.submissions.answer(hotkey(9), asked).await;
    assert_matches!(answer.content, Some(Content::Report(report)) if report.rounds == 1);
}

#[test]
fn reports_that_0_2_0_stored_still_open() {
    let (row, [dir]) = (Subnet::new().record(3, Digest::new([3; 32]), 2_048), dirs());
    let stored = serde_json::json!({entries::key(&row): {
        "transfer_problem": null, "score": {"count": 2, "sum": 10}, "last_epoch": 4,
        "leader_score": {"count": 2, "sum": 12}, "problem": [3, "it crashed"],
        "unrevealed": [{"epoch": 5, "score": 5, "leader_score": 6, "problem": null}],
    }});
    let file = dir.path().join("reports.json");
    fs::write(&file, stored.to_string()).unwrap();
    let report = EntryReports::open(file).of(&row, false);
    assert_eq!((report.score, report.leader_score, &*report.problem), (5, Some(6), "it crashed"));
}
