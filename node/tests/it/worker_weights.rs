//! A validator's worker that sets its own weights: in a node's jobs, and in `worker check`.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Receiver;

use ganglion::config::Worker;
use ganglion::view::View;
use ganglion_api::rounds::RoundReport;
use ganglion_consensus::ledger::State;
use ganglion_p2p as p2p;
use ganglion_runtime::driver::{Arrived, Driver};
use ganglion_runtime::rounds::blobs::Blobs;
use ganglion_runtime::rounds::jobs;
use ganglion_runtime::rounds::report::Round;
use ganglion_runtime::rounds::workers::{Setup, Workers};
use ganglion_subnet::scoring::Weighing;
use ganglion_subnet::supplied::VALUE_MAX;
use ganglion_subnet::{Caller, Input, Job, JobId, Response};
use ganglion_types::{Digest, Hotkey, Hyperparameters, Marking, Payload, PayoutRules, Role, Uid};
use ganglion_watchdog::WATCHDOG_MS;
use serde_json::{Value, json};
use tokio::sync::mpsc;

use crate::support::jobs::{idle_network, next_input};
use crate::support::run::Ganglion;
use crate::support::world::{self, hotkey};

const WORKER: &str = include_str!("weigh.sh");
const MADE: JobId = JobId(1);
const SCORED: JobId = JobId(2);
const SEED: Digest = Digest::new([5; 32]);

/// Uid 0 of a subnet with the validators 0 and 1, and the miners 2 to 4.
struct Validator {
    work: mpsc::Sender<Job>,
    inputs: Receiver<Arrived>,
    view: View,
    dir: tempfile::TempDir,
}

impl Validator {
    async fn start(features: &str, rules: Hyperparameters) -> Self {
        let mut manifest = world::manifest(&[10, 10], 3, Hyperparameters::default());
        (manifest.hyperparameters, manifest.epoch_ms) = (rules, 600_000);
        let config = p2p::Config::new(world::hot(0), manifest.subnet_id());
        let network = idle_network(config).await;
        let dir = tempfile::tempdir().expect("a directory");
        let [calls, result] = ["calls", "result"].map(|name| dir.path().join(name));
        let [calls, result] = [&calls, &result].map(|path| path.to_str().expect("UTF-8"));
        let command = ["/bin/sh", "-c", WORKER, "sh", calls, features, result].map(str::to_owned);
        let (program, role) = (Path::new(env!("CARGO_BIN_EXE_ganglion")), Some(Role::Validator));
        let worker = Worker::Command(command.into());
        let workers = Workers::start(
            &worker,
            &manifest,
            Setup::at_genesis(&manifest, role),
            program,
            dir.path(),
        )
        .expect("a known worker");
        let state = State::genesis(Arc::new(manifest)).expect("a valid manifest");
        let view = View::new(hotkey(0), state.clone());
        view.rounds().open(Round::new(&state, role));
        let ((driver, inputs), (work, queue)) = (Driver::channel(), mpsc::channel(8));
        tokio::spawn(jobs::run(queue, workers, driver, network, Blobs::default(), view.clone()));
        Self { work, inputs, view, dir }
    }

    async fn next(&self) -> Input {
        next_input(&self.inputs).await
    }

    async fn run(&self, job: Job) -> Input {
        self.work.send(job).await.expect("the job is queued");
        self.next().await
    }

    async fn make(&self) -> usize {
        match self.run(Job::MakeTasks { job: MADE, seed: SEED, round: 0, count: 1 }).await {
            Input::TasksMade { inputs, .. } => inputs.len(),
            other => panic!("{other:?}"),
        }
    }

    /// Runs a round with these answers, in which `weigh` returns `result`. Returns what the
    /// participant learns of that.
    async fn round(&self, answers: &[(u8, &str)], result: &str) -> Option<Weighing> {
        fs::write(self.dir.path().join("result"), result).expect("writes");
        assert_eq!(self.make().await, 1);
        let response = |(uid, answer): &(u8, &str)| Response {
            hotkey: hotkey(*uid),
            uid: Uid::new((*uid).into()),
            outputs: vec![Payload::Inline(answer.as_bytes().to_vec())],
            latency_ms: 1,
        };
        let responses = answers.iter().map(response).collect();
        let job = Job::Score { job: SCORED, made: MADE, responses, deadline_ms: WATCHDOG_MS };
        match self.run(job).await {
            Input::Scored { job: SCORED, result } => result.weighing,
            other => panic!("{other:?}"),
        }
    }

    async fn weighed(&self, answers: &[(u8, &str)], result: &Value) -> Option<Vec<(Hotkey, u64)>> {
        match self.round(answers, &result.to_string()).await {
            Some(Weighing::New(values)) => Some(values),
            Some(Weighing::Renewed) => None,
            other => panic!("{other:?}"),
        }
    }

    /// Returns the parameters of each call of a method.
    fn calls(&self, method: &str) -> Vec<Value> {
        let lines = fs::read_to_string(self.dir.path().join("calls")).expect("reads");
        let calls = lines.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
        calls.filter(|call| call["method"] == method).map(|call| call["params"].clone()).collect()
    }

    fn report(&self) -> RoundReport {
        self.view.rounds().reports(1).remove(0)
    }

    fn assert_scorer_failed(&self, cause: &str) {
        let problems = self.report().problems;
        let [problem] = &problems[..] else { panic!("{problems:?}") };
        assert!(problem.cause == "scorer_failed" && problem.message.contains(cause), "{problem:?}");
    }
}

fn address(uid: u8) -> String {
    hotkey(uid).to_string()
}

fn marking() -> Hyperparameters {
    Hyperparameters { marking: Some(Marking::for_batch(64)), ..Hyperparameters::default() }
}

#[tokio::test(flavor = "multi_thread")]
async fn weigh_gets_every_miner_and_its_scaled_result_comes_with_the_scores() {
    let (mut rules, mut payout) = (Hyperparameters::default(), PayoutRules::OFF);
    payout.burn_uid = Some(Uid::new(1));
    rules.extensions.payout = Some(payout);
    let validator = Validator::start(r#"["weigh"]"#, rules).await;
    let result = json!({"weights": {address(1): 1, address(3): 4}});
    let mut values = validator.weighed(&[(2, "0.5"), (3, "7")], &result).await.expect("a table");
    values.sort_by_key(|(_, value)| *value);
    assert_eq!(values, [(hotkey(1), VALUE_MAX / 4), (hotkey(3), VALUE_MAX)]);

    let miner = |uid: u8, score: Option<f64>| json!({"uid": uid, "hotkey": address(uid), "registered_at": 0, "score": score});
    let miners = [miner(2, Some(0.5)), miner(3, None), miner(4, None)];
    let call = json!({"epoch": 1, "miners": miners, "burn_hotkey": address(1), "min_weights": 1});
    assert_eq!(validator.calls("weigh"), [call]);
    let report = validator.report();
    assert!(report.problems.is_empty(), "{report:?}");
    let scores = report.validator.expect("a validator").miners.into_iter().map(|miner| miner.score);
    assert_eq!(scores.collect::<Vec<_>>(), [Some(0.5), None, None]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_worker_that_fails_on_every_answer_does_not_renew_its_weights() {
    let validator = Validator::start(r#"["weigh"]"#, Hyperparameters::default()).await;
    let kept = json!({"weights": null});
    assert_eq!(validator.weighed(&[(2, "7")], &kept).await, None, "a deferred score");
    let weighing = validator.round(&[(2, r#""raise""#)], &kept.to_string()).await;
    assert_eq!(weighing, Some(Weighing::Failed));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_round_without_answers_is_weighed_too() {
    let validator = Validator::start(r#"["weigh"]"#, Hyperparameters::default()).await;
    assert_eq!(validator.weighed(&[], &json!({"weights": null})).await, None);
    assert_eq!(validator.weighed(&[], &json!({"weights": {}})).await, Some(Vec::new()));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_result_sets_no_weights_and_the_report_names_the_cause() {
    let rules = Hyperparameters { min_allowed_weights: 2, ..Hyperparameters::default() };
    let (good, other, not_a_miner) = (address(2), address(3), address(1));
    for (entry, cause) in [
        (format!(r#","{not_a_miner}":1"#), "unknown hotkey"),
        (format!(r#","{other}":NaN"#), "null, NaN or infinite"),
        (format!(r#","{other}":-1"#), "is -1"),
        (String::new(), "too few entries: 1, and min_allowed_weights requires 2"),
    ] {
        let validator = Validator::start(r#"["weigh"]"#, rules).await;
        let weighing =
            validator.round(&[], &format!(r#"{{"weights":{{"{good}":1{entry}}}}}"#)).await;
        assert_eq!(weighing, Some(Weighing::Failed));
        validator.assert_scorer_failed(cause);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_call_of_a_round_has_its_epoch_and_weigh_needs_the_feature() {
    let validator = Validator::start("[]", marking()).await;
    assert_eq!(validator.round(&[(2, "0.5")], "").await, None);
    let (job, deadline_ms) = (JobId(3), WATCHDOG_MS);
    let redraw = Job::Redraw { job, seed: SEED, round: 0, count: 1, as_bundle: false, deadline_ms };
    validator.run(redraw).await;
    let caller = Caller { hotkey: hotkey(1), uid: Uid::new(1), stake: 1, permit: true };
    let inputs = vec![Payload::Inline(b"1".to_vec())];
    validator.run(Job::Forward { job, caller, inputs, deadline_ms }).await;
    for (method, calls) in [("make_task", 2), ("score", 1), ("forward", 1), ("weigh", 0)] {
        let epochs = validator.calls(method).into_iter().map(|params| params["epoch"].as_u64());
        assert_eq!(epochs.collect::<Vec<_>>(), vec![Some(1); calls], "{method}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn with_cross_marking_a_worker_that_weighs_or_reads_live_data_makes_no_tasks() {
    for feature in ["weigh", "live_data"] {
        let validator = Validator::start(&json!([feature]).to_string(), marking()).await;
        assert_eq!(validator.make().await, 0);
        validator.assert_scorer_failed(&format!("`{feature}` cannot be used with cross-marking"));
    }
}

/// Runs `worker check` with the script as validator and miner. Returns the exit code, JSON report
/// and standard error.
fn check(features: &[&str], result: &str, subnet: &str) -> (i32, Value, String) {
    let ganglion = Ganglion::new();
    ganglion.file("weigh.sh", WORKER, 0o644);
    ganglion.file("result", result, 0o644);
    let times = "[testnet]\nanswer_time = '10m'\nscoring_time = '10m'\n";
    ganglion.file("t.toml", &format!("{times}{subnet}"), 0o644);
    let validator = format!("/bin/sh weigh.sh calls '{}' result", json!(features));
    let mut args = vec!["worker", "check", "--json", "--validator", &validator];
    let rest = "--testnet t.toml --validators 1 --batch-size 1 -- /bin/sh weigh.sh /dev/null []";
    args.extend(rest.split(' '));
    let output = ganglion.run(&args);
    (output.code, serde_json::from_str(&output.out).unwrap_or_default(), output.err)
}

#[test]
fn a_check_accepts_live_data_and_pending_scores_and_reports_on_weigh() {
    // `worker check` derives its miner's key from seed 2.
    let result = json!({"weights": {address(2): 3, address(3): 1}}).to_string();
    let (code, report, err) = check(&["weigh", "live_data"], &result, "");
    assert_eq!(code, 0, "{report} {err}");
    assert_eq!((&report["deterministic"], &report["live_data"]), (&json!(false), &json!(true)));
    let figures = ["calls", "pending_answers", "miner_share"].map(|key| &report["weigh"][key]);
    assert_eq!(json!(figures), json!([3, 3, 0.75]));
}

#[test]
fn a_failed_check_names_the_feature_or_the_weight() {
    let (keep, unknown) = (r#"{"weights":null}"#, r#"{"weights":{"nobody":1}}"#);
    for (features, result, subnet, cause) in [
        (&["weigh"][..], keep, "", "declare the feature `live_data`"),
        (&["weigh", "live_data"], unknown, "", "unknown hotkey \\\"nobody\\\""),
        (&["weigh"], keep, "[marking]\nmarks = 4", "`weigh` cannot be used with cross-marking"),
        (
            &["live_data"],
            keep,
            "[marking]\nmarks = 4",
            "`live_data` cannot be used with cross-marking",
        ),
    ] {
        let (code, report, err) = check(features, result, subnet);
        let output = format!("{report} {err}");
        assert!(code == 1 && output.contains(cause), "{cause}: exit code {code}: {output}");
    }
}
