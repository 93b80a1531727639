//! Certified scores in the API and the CLI, `submit --give-up-lead` and a prize from submission,
//! over the real ledger.

use std::sync::Arc;

use axum::routing::{get, post};
use axum::{Json, Router};
use ganglion_api::account_history::Earnings;
use ganglion_api::submissions::{Holding, SubmissionDetail, SubmissionReports};
use ganglion_api::{EntryId, Medians, Reported};
use ganglion_consensus::ledger::{RoundScores, Submission};
use ganglion_types::extensions::Rules;
use ganglion_types::{Competition, Digest, Manifest, Operation, PayoutRules, Uid};
use tokio::runtime::Runtime;
use tokio::task::block_in_place;

use crate::leaderboard::{board, sealed, send};
use crate::marking::{assert_shows, screen};
use crate::model_server::listen;
use crate::ranking::ranked;
use crate::support::run::{CommandOutput, Ganglion};
use crate::support::world::{World, coldkey, hot, hotkey, secret};

/// The size of a small file's archive.
const SIZE: u64 = 2_048;

/// Returns a competition under rules 2, in which uids 2 and 3 are queued.
fn queued() -> Arc<World> {
    queued_under(Rules::V2)
}

pub(crate) fn queued_under(version: Rules) -> Arc<World> {
    queued_with(version, |_| ())
}

pub(crate) fn queued_with(version: Rules, change: fn(&mut Manifest)) -> Arc<World> {
    let (mut rules, mut table) = (PayoutRules::LEADER, Competition::DEFAULT);
    (rules.hold, table.trials, table.fetch_epochs, table.work, table.time_limit_ms) =
        (3, 1, 1, 1, 100);
    let world = World::changed(&[50, 50], 2, |manifest| {
        manifest.hyperparameters.commit_reveal_weights_enabled = true;
        let extensions = &mut manifest.hyperparameters.extensions;
        (extensions.payout, extensions.competition) = (Some(rules), Some(table));
        (extensions.rules, extensions.records_per_uid) = (version, 1);
        change(manifest);
    });
    send(&world, 2, Operation::SetRecord { name: "name".into(), value: b"Ada".into() });
    world.close();
    for number in [2, 3] {
        let commitment = Digest::new([number; 32]);
        send(&world, number, Operation::Submit { commitment, size: SIZE, pow_nonce: 0 });
    }
    world.close();
    Arc::new(world.eager())
}

/// Closes epochs until `uid` has a verdict. Uid 2 scores 0.4, and uid 3 each of `rival` in turn.
pub(crate) fn decide(world: &World, uid: u16, rival: &[u32]) {
    play_until(world, rival, uid, |row| row.decided_at.is_some());
}

fn play_until(world: &World, rival: &[u32], uid: u16, is_reached: fn(&Submission) -> bool) {
    let mut reveals = Vec::new();
    for score in rival.iter().cycle().take(30) {
        if is_reached(&world.view.state().submissions()[&Uid::new(uid)]) {
            return;
        }
        reveals.drain(..).for_each(|reveal| world.submit(reveal));
        let means = [(Uid::new(2), 400_000), (Uid::new(3), *score)].into();
        let scores = RoundScores { leaves: Digest::ZERO, means };
        for number in 0..2 {
            let [commit, reveal] = sealed(world, number, scores.weights(2), scores.to_bytes());
            world.submit(commit);
            reveals.push(reveal);
        }
        world.close();
    }
    panic!("no verdict: {:?}", board(world));
}

/// Runs a command against the test subnet's API as the node of uid 2, with a mock submission store.
pub(crate) fn as_miner(world: &Arc<World>, args: &[&str], on_upload: fn(&World)) -> CommandOutput {
    MinerNode::new(world, on_upload).run(args)
}

/// The test subnet's API as the node of uid 2, and a home that has its hotkey under the name `m`.
pub(crate) struct MinerNode {
    pub(crate) home: Ganglion,
    pub(crate) api: String,
    _runtime: Runtime,
}

impl MinerNode {
    pub(crate) fn new(world: &Arc<World>, on_upload: fn(&World)) -> Self {
        Self::numbered(world, 2, on_upload)
    }

    /// Like [`Self::new`], for the hotkey `number`, which need not be registered.
    pub(crate) fn numbered(world: &Arc<World>, number: u8, on_upload: fn(&World)) -> Self {
        let holding = || Holding::new(&Digest::ZERO, SIZE, SIZE, None);
        let [for_status, for_upload, for_reports] = [world; 3].map(Arc::clone);
        let status = move || async move {
            let mut status =
                block_in_place(|| for_status.client().get_value("/v1/status").unwrap());
            status["uid"] = for_status.view.state().uid_of(&hotkey(number)).map(Uid::get).into();
            status["role"] = "miner".into();
            status["hotkey"] = hotkey(number).to_string().into();
            Json(status)
        };
        let upload = move |_: axum::body::Bytes| async move {
            block_in_place(|| on_upload(&for_upload));
            Json(holding())
        };
        let reports = move |uri: axum::http::Uri| async move {
            let route = uri.path().trim_end_matches("/reports");
            let row = block_in_place(|| for_reports.client().get(route).unwrap());
            Json(SubmissionReports::new(row, holding(), Vec::new()))
        };
        let router = Router::new()
            .route("/v1/status", get(status))
            .route("/v1/uploads", post(upload))
            .route("/v1/submissions/{uid}/reports", get(reports));
        let (home, runtime) = (Ganglion::new(), Runtime::new().unwrap());
        let api = runtime.block_on(async {
            listen(router.fallback_service(ganglion::http::router(world.context()))).await
        });
        let seed = home.file("seed", &secret(&hot(number)), 0o600);
        home.ok(&["keys", "import", "--mnemonic-file", &seed, "--name", "m", "--no-password"]);
        home.file("new.py", "pass", 0o600);
        Self { home, api, _runtime: runtime }
    }

    pub(crate) fn run(&self, args: &[&str]) -> CommandOutput {
        self.home.run(&[args, &["--api", &self.api]].concat())
    }
}

#[test]
fn scores_are_certified_without_any_report() {
    let world = queued();
    decide(&world, 3, &[800_000]);
    let board = board(&world);
    let scores = board.leader.unwrap().scores.unwrap();
    assert_eq!(
        (scores.score_ppm, scores.leader_score_ppm, scores.lead_ppm, scores.certified),
        (800_000, Some(400_000), Some(1_000_000), true)
    );
    let detail: SubmissionDetail = world.client().get("/v1/submissions/leader").unwrap();
    assert_eq!((detail.lead_ppm, detail.scores), (250_000, Some(scores)));
    let target = board.score_to_beat.unwrap();
    assert_eq!((target.score_ppm, target.certified), (807_960, true));
    let best: Vec<_> =
        board.best_scores.iter().map(|entry| (entry.score_ppm, entry.certified)).collect();
    assert_eq!(best, [(400_000, true), (800_000, true)]);
    assert_shows(
        &screen(&world, &["leaderboard"]),
        &["Score to beat: 0.8080,", "Margin: 1.00 % in score", "leading 0.8000 - ", "KiB won"],
    );
}

#[test]
fn every_screen_says_when_the_verdict_is_due() {
    let world = queued_under(Rules::V5);
    let status = |args: &[&str]| as_miner(&world, args, |_| ()).out;
    assert_shows(
        &status(&["status"]),
        &["entry      It is number 1 in the queue. Its trial begins in"],
    );
    assert_shows(
        &status(&["submission", "status", "3"]),
        &[
            "likely to begin in about 1 minute (6 epochs), and at worst in about 2 hours (771 epochs)",
        ],
    );
    assert_shows(&screen(&world, &["leaderboard"]), &["about 1 minute about 2 hours", "estimates"]);

    play_until(&world, &[544_000], 3, |row| row.epochs == 3);
    let due = "Ahead by 36 %. Earliest verdict in about 2 minutes (13 epochs).";
    for text in [status(&["submission", "status", "3"]), screen(&world, &["leaderboard"])] {
        assert_shows(&text, &[due, "Times are estimates."]);
        assert!(!text.contains("of 768") && !text.contains("score_power"), "{text}");
    }
    for command in [&["metagraph"][..], &["epoch", "show", "--explain"]] {
        assert_shows(&screen(&world, command), &["(needs over 1 %), after 3 epochs"]);
    }
}

#[test]
fn a_score_to_beat_above_1_is_capped_only_on_screen() {
    let world = queued();
    decide(&world, 3, &[1_000_000]);
    assert!(board(&world).score_to_beat.unwrap().score_ppm > 1_000_000);
    let text = screen(&world, &["leaderboard"]);
    assert_shows(&text, &["Score to beat: 1.0000", "it cannot be beaten"]);
}

#[test]
fn a_leaders_earnings_per_day_are_measured_from_its_win() {
    let world = queued();
    decide(&world, 3, &[800_000]);
    world.close();
    let source = |number| {
        let path = format!("/v1/accounts/{}/earnings", coldkey(number));
        world.client().get::<Earnings>(&path).unwrap().sources.remove(0)
    };

    let won = board(&world).leader.unwrap().since;
    let leader = source(3);
    assert_eq!((leader.from, leader.span_ms), (won, 20_000));
    assert!(leader.paid_rao.0 > 0 && leader.per_day_rao.0 == leader.paid_rao.0 * 4_320);
    assert_eq!(source(2).from, 1, "a replaced leader is measured from its registration");
}

#[test]
fn an_epoch_with_nobody_to_evaluate_is_not_reported_as_uncounted() {
    let world = queued();
    let mentions = || {
        assert_eq!(board(&world).counted, Some(false));
        [&["leaderboard"][..], &["metagraph"], &["epoch", "show", "--explain"]]
            .map(|command| screen(&world, command).contains("no new evaluation"))
    };
    assert_eq!(mentions(), [false; 3]);

    decide(&world, 2, &[0]);
    world.close();
    assert_eq!(mentions(), [true; 3]);
}

#[test]
fn the_leaders_row_has_its_recent_score() {
    let world = queued();
    decide(&world, 3, &[800_000]);

    // The leader scores 0.1 in two further rounds.
    let scores = RoundScores { leaves: Digest::ZERO, means: [(Uid::new(3), 100_000)].into() };
    let mut reveals = Vec::new();
    for _ in 0..3 {
        reveals.drain(..).for_each(|reveal| world.submit(reveal));
        for number in 0..2 {
            let [commit, reveal] = sealed(&world, number, scores.weights(2), scores.to_bytes());
            world.submit(commit);
            reveals.push(reveal);
        }
        world.close();
    }

    let recent = board(&world).score_to_beat.unwrap().leader_score_ppm;
    assert!(recent < 750_000, "{recent}");
    let row = format!("leading {:.4} - ", f64::from(recent) / 1e6);
    assert_shows(&screen(&world, &["leaderboard"]), &[&row]);
}

#[test]
fn neither_a_short_trial_nor_the_first_point_after_a_revision_is_the_record() {
    let world = queued();
    decide(&world, 3, &[800_000]);
    let state = world.view.state();
    assert_eq!(ranked(&state, Reported::default(), &[]).best, None, "trials have three rounds");

    let reign = state.leader().unwrap();
    let id = EntryId::Won(reign.since, reign.submission.unwrap());
    let entries = [(id, Medians { rounds: 20, ..Medians::default() })].into();
    let stored = [(5, 500_000, "old"), (6, 990_000, "new")];
    let found = ranked(&state, Reported { entries, ..Reported::default() }, &stored);
    assert_eq!(found.best.unwrap().score_ppm, 500_000);
}

#[test]
fn explains_loss_despite_lead_in_weight() {
    let world = queued();
    decide(&world, 3, &[500_000, 500_000, 0]);
    let status = as_miner(&world, &["submission", "status", "3"], |_| ());
    assert_eq!(status.code, 0, "{status:?}");
    assert_shows(&status.out, &["It lost", "+8.33 %", "mean score must also lead", "-16.67 %"]);
    assert_shows(&board(&world).rule.concat(), &["mean score must also lead"]);
}

#[test]
fn the_reminder_of_a_prize_is_the_last_line_of_submit() {
    let world = queued();
    let account = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8";
    // The prize ends in the year 2286.
    let prize = format!("1 {account} {account},{account},7200,0,1,9999999998,9999999999,600,1");
    send(&world, 0, Operation::SetRecord { name: "referee".into(), value: prize.into() });
    decide(&world, 3, &[800_000]);

    let output = as_miner(&world, &["submit", "new.py", "--no-wait"], |_| ());
    let last = output.err.lines().last().unwrap();
    assert!(output.code == 0 && last.starts_with("The prize cannot reach you yet"), "{output:?}");
}

#[test]
fn only_the_flag_gives_up_a_lead() {
    let world = queued();
    // The first command finds the earlier submission queued, and the second finds it leading.
    for _ in 0..2 {
        let output =
            as_miner(&world, &["submit", "new.py", "--no-wait"], |world| decide(world, 2, &[0]));
        assert_shows(&output.err, &["error[rule-frozen]", "--give-up-lead"]);
    }
    for mode in ["--dry-run", "--no-wait"] {
        assert_eq!(board(&world).leader.unwrap().uid, Some(2));
        let output =
            as_miner(&world, &["submit", "new.py", "--give-up-lead", "--yes", mode], |_| ());
        assert!(output.code == 0 && output.err.contains("This ends your lead"), "{output:?}");
    }
    let board = board(&world);
    assert_eq!((board.leader, board.queue[0].uid, board.queue[0].place), (None, 2, 2));
    assert_eq!(board.former_leaders[0].name.as_deref(), Some("Ada"));
    assert_shows(&screen(&world, &["leaderboard"]), &["The lead is vacant"]);
}

#[test]
fn a_prize_from_submission_is_held_while_an_entry_waits_and_then_goes_to_the_winner() {
    let world = queued_under(Rules::V5);
    let warning = |flags: &[&str]| {
        as_miner(&world, &[&["submit", "new.py", "--dry-run"], flags].concat(), |_| ()).err
    };
    assert_shows(&warning(&[]), &["prize counts from submission", "not from epoch 2"]);
    decide(&world, 2, &[0]);
    assert_shows(&warning(&["--give-up-lead"]), &["without having to beat yours"]);
    // The wait spans two pages.
    while world.close().get() < 260 {}

    // Each epoch has a prize of 1.
    let earnings = |world: &World, flags: &[&str]| {
        let (pool, api) = (world.view.state().epoch().to_string(), world.api());
        let args = ["earnings", "--from", "genesis", "--pool", &pool, "--api", &api];
        Ganglion::new().run(&[&args, ["--from-submission"].as_slice(), flags].concat())
    };
    let json = || serde_json::from_str::<serde_json::Value>(&earnings(&world, &["--json"]).out);
    let waited = world.view.state().epoch().get();
    let held = format!("unsettled  {} for epochs 2 to {waited}", waited - 1);
    assert_shows(&earnings(&world, &[]).out, &["of which 0 to miners", &held, "left over  1:"]);
    assert_shows(&earnings(&world, &[]).err, &["Ask again later with --from 20"]);
    assert_eq!(json().unwrap()["pool"]["unsettled_rao"], (waited - 1) * 1_000_000_000);

    decide(&world, 3, &[800_000]);
    let settled = json().unwrap();
    assert_eq!(settled["unsettled"], serde_json::json!([]));
    assert_eq!(settled["rows"][0]["coldkey"], coldkey(3).to_string());
    let epochs = world.view.state().epoch().get();
    assert_eq!(settled["rows"][0]["pool_rao"], (epochs - 1) * 1_000_000_000);

    assert_eq!(earnings(&world, &["--eras"]).code, 2);
    let refused = earnings(&queued(), &[]);
    assert!(refused.code == 2 && refused.err.contains("under rules 5"), "{refused:?}");
}
