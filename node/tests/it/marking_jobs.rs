//! A validator's jobs in cross-marking, with a real scorer.

use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Receiver;

use ganglion::config::Worker;
use ganglion::view::View;
use ganglion_consensus::ledger::State;
use ganglion_p2p as p2p;
use ganglion_runtime::driver::clock::Clock;
use ganglion_runtime::driver::{Arrived, Driver};
use ganglion_runtime::rounds::blobs::Blobs;
use ganglion_runtime::rounds::jobs;
use ganglion_runtime::rounds::report::Round;
use ganglion_runtime::rounds::report::events::on_event;
use ganglion_runtime::rounds::workers::{Setup, Workers};
use ganglion_subnet::{Input, Job, JobId, Response, RoundEvent, VoidReason};
use ganglion_types::{Digest, Hyperparameters, Marking, Payload, Role, Uid};
use ganglion_watchdog::{WATCHDOG_MS, pace_clock};
use tokio::sync::mpsc;

use crate::support::jobs::{idle_network, next_input};
use crate::support::world;

const OWN: JobId = JobId(1);
const REDRAWN: JobId = JobId(2);
const SEED: Digest = Digest::new([5; 32]);

/// Makes one task, and declares every round void. Its argument is its list of features.
const VOIDING_SCORER: &str = r#"
reply() { printf '{"jsonrpc":"2.0","id":%s,"result":%s}\n' "$id" "$1"; }
id=0
while read -r line; do
    id=$((id + 1))
    case $line in
    *'"hello"'*) reply "{\"name\":\"sh\",\"tasks\":[\"digits\"],\"features\":$0}";;
    *'"make_task"'*) reply '{"tasks":[{"input":1,"secret":1}]}';;
    *) reply '{"scores":[0],"void":"no reference"}';;
    esac
done"#;

/// Makes two tasks and gives every answer 1, but never returns from an answer with the label 3.
const STALLING_SCORER: &str = r#"
reply() { printf '{"jsonrpc":"2.0","id":%s,"result":%s}\n' "$id" "$1"; }
while read -r line; do
    id=${line#*\"id\":}
    id=${id%%,*}
    case $line in
    *'"hello"'*) reply '{"name":"sh","tasks":["digits"]}';;
    *'"make_task"'*) reply '{"tasks":[{"input":1,"secret":1},{"input":2,"secret":2}]}';;
    *'"label":3'*) while read -r line; do :; done; exit;;
    *'"label":'*'"label":'*) reply '{"scores":[1,1]}';;
    *'"label":'*) reply '{"scores":[1]}';;
    esac
done"#;

struct Validator {
    work: mpsc::Sender<Job>,
    inputs: Receiver<Arrived>,
    view: View,
    _dir: tempfile::TempDir,
}

impl Validator {
    async fn start(worker: Worker, uses_bundles: bool) -> Self {
        let mut manifest = world::manifest(&[10], 10, Hyperparameters::default());
        manifest.hyperparameters =
            Hyperparameters { marking: Some(Marking::for_batch(64)), ..Hyperparameters::default() };
        manifest.epoch_ms = 600_000;
        // A call has stalled after 1.2 s, unless its job has more time.
        manifest.phases.weights = manifest.phases.commit_deadline + manifest.phases.margin + 2;
        manifest.task.max_output_bytes = uses_bundles.then_some(1_024);
        let config = p2p::Config::new(world::hot(0), manifest.subnet_id());
        let network = idle_network(config).await;
        let dir = tempfile::tempdir().expect("a directory");
        let (program, role) = (Path::new(env!("CARGO_BIN_EXE_ganglion")), Some(Role::Validator));
        let workers = Workers::start(
            &worker,
            &manifest,
            Setup::at_genesis(&manifest, role),
            program,
            dir.path(),
        )
        .expect("a known worker");
        let state = State::genesis(Arc::new(manifest)).expect("a valid manifest");
        let view = View::new(world::hotkey(0), state.clone());
        view.rounds().open(Round::new(&state, role));
        let ((driver, inputs), (work, queue)) = (Driver::channel(), mpsc::channel(8));
        let blobs = Blobs::spooled_in(dir.path());
        tokio::spawn(jobs::run(queue, workers, driver, network, blobs, view.clone()));
        Self { work, inputs, view, _dir: dir }
    }

    async fn voiding(features: &str) -> Self {
        let command = ["/bin/sh", "-c", VOIDING_SCORER, features].map(str::to_owned);
        let validator = Self::start(Worker::Command(command.into()), false).await;
        validator.make(1).await;
        validator
    }

    async fn run(&self, job: Job) -> Input {
        self.work.send(job).await.expect("the job is queued");
        next_input(&self.inputs).await
    }

    async fn make(&self, count: u32) -> Vec<Payload> {
        match self.run(Job::MakeTasks { job: OWN, seed: SEED, round: 0, count }).await {
            Input::TasksMade { inputs, .. } if !inputs.is_empty() => inputs,
            other => panic!("{other:?}"),
        }
    }

    async fn redraw(&self, seed: Digest, count: u32, as_bundle: bool) -> Vec<Digest> {
        let (job, deadline_ms) = (REDRAWN, WATCHDOG_MS);
        match self.run(Job::Redraw { job, seed, round: 0, count, as_bundle, deadline_ms }).await {
            Input::Redrawn { inputs, .. } => digests(&inputs),
            other => panic!("{other:?}"),
        }
    }

    async fn scores(&self, job: Job) -> Vec<Vec<Option<i64>>> {
        let input = self.run(job).await;
        let Input::Scored { result, .. } = input else { panic!("no scores: {input:?}") };
        let scores = result.scores();
        scores.into_iter().map(|(_, scores)| scores).collect()
    }

    async fn mark(&self, tasks: &[usize], responses: Vec<Response>) -> Vec<Vec<Option<i64>>> {
        let (job, tasks, deadline_ms) = (JobId(3), tasks.to_vec(), WATCHDOG_MS);
        self.scores(Job::Mark { job, made: REDRAWN, tasks, responses, deadline_ms }).await
    }

    fn causes(&self) -> Vec<String> {
        let report = self.view.rounds().reports(1).remove(0);
        report.problems.into_iter().map(|problem| problem.cause).collect()
    }
}

fn digests(payloads: &[Payload]) -> Vec<Digest> {
    payloads.iter().map(Payload::digest).collect()
}

/// Builds the response of miner `digit + 1`, which answers every task with `digit`.
fn response(digit: u8, tasks: usize) -> Response {
    let output = Payload::Inline(format!(r#"{{"label":{digit}}}"#).into_bytes());
    let (hotkey, uid) = (world::hotkey(digit + 1), Uid::new(u16::from(digit) + 1));
    Response { hotkey, uid, outputs: vec![output; tasks], latency_ms: 1 }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_seed_gives_the_published_tasks_again_in_every_round_format() {
    for (uses_bundles, count, is_bundle) in [(false, 64, false), (true, 4, false), (true, 64, true)]
    {
        let validator = Validator::start(Worker::Auto, uses_bundles).await;
        let published = validator.make(count).await;
        assert_eq!(Payload::bundle_of(&published).is_some(), is_bundle);
        assert_eq!(validator.redraw(SEED, count, is_bundle).await, digests(&published));
        let other = Digest::new([6; 32]);
        assert_ne!(validator.redraw(other, count, is_bundle).await, digests(&published));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn marks_equal_the_scores_of_the_selected_tasks_only() {
    let validator = Validator::start(Worker::Auto, false).await;
    validator.make(8).await;
    validator.redraw(SEED, 8, false).await;
    let responses = || (0..10).map(|digit| response(digit, 8)).collect();
    let own =
        Job::Score { job: JobId(4), made: OWN, responses: responses(), deadline_ms: WATCHDOG_MS };
    let mut expected = validator.scores(own).await;
    for row in &mut expected {
        (0..8).filter(|task| ![2, 5].contains(task)).for_each(|task| row[task] = None);
    }
    let marks = validator.mark(&[2, 5], responses()).await;
    assert_eq!(marks, expected);
    assert_eq!(marks.iter().flatten().flatten().sum::<i64>(), 2_000_000, "one right digit each");
}

#[tokio::test]
async fn an_answer_that_cannot_be_fetched_gets_no_mark() {
    pace_clock();
    let validator = Validator::start(Worker::Auto, false).await;
    validator.make(1).await;
    validator.redraw(SEED, 1, false).await;
    // This blob exceeds the size limit, so it is never requested.
    let blob = Payload::Blob { digest: Digest::new([1; 32]), size: 1 << 30 };
    let withheld = Response { outputs: vec![blob], ..response(0, 1) };
    let marks = validator.mark(&[0], vec![withheld, response(1, 1)]).await;
    assert!(marks[0] == [None] && marks[1][0].is_some(), "{marks:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sampling_scorer_gives_no_marks_and_reports_it() {
    let validator = Validator::voiding(r#"["sampling"]"#).await;
    assert_eq!(validator.redraw(SEED, 1, false).await, []);
    assert_eq!(validator.causes(), ["not_marked"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn void_marks_are_not_reported_as_a_void_round() {
    let validator = Validator::voiding(r#"["probes"]"#).await;
    assert_eq!(validator.redraw(SEED, 1, false).await.len(), 1);
    assert!(validator.mark(&[0], vec![response(0, 1)]).await.is_empty());
    assert_eq!(validator.causes(), ["not_marked"]);
}

#[tokio::test]
async fn an_answer_that_stalls_the_scorer_is_found_after_its_round() {
    pace_clock();
    let command = ["/bin/sh", "-c", STALLING_SCORER].map(str::to_owned);
    let validator = Validator::start(Worker::Command(command.into()), false).await;
    validator.make(2).await;
    let score = |deadline_ms| {
        let responses = (1..=3).map(|digit| response(digit, 2)).collect();
        validator.scores(Job::Score { job: JobId(4), made: OWN, responses, deadline_ms })
    };
    // Scoring ends a hundredth of an epoch before the job's deadline.
    assert_eq!(score(7_000).await, [[None; 2]; 3]);
    let full = [Some(1_000_000); 2];
    // A round that starts before the search has a suspect stalls too.
    score(12_000).await;
    assert_eq!(score(WATCHDOG_MS).await, [full, full, [None; 2]]);
    assert_eq!(validator.causes(), ["scorer_slow"]);
}

#[tokio::test]
async fn an_answer_that_crashes_the_marker_bars_its_miner_from_the_markers_own_tasks() {
    pace_clock();
    let scorer = STALLING_SCORER.replace("while read -r line; do :; done; ", "");
    let command = ["/bin/sh", "-c", &scorer].map(str::to_owned);
    let validator = Validator::start(Worker::Command(command.into()), false).await;
    validator.make(2).await;
    validator.redraw(SEED, 2, false).await;
    let mut responses: Vec<_> = (1..=3).map(|digit| response(digit, 2)).collect();
    let full = [Some(1_000_000); 2];
    assert_eq!(validator.mark(&[0, 1], responses.clone()).await, [full, full, [None; 2]]);

    responses[2].outputs = response(1, 2).outputs;
    let own = Job::Score { job: JobId(4), made: OWN, responses, deadline_ms: WATCHDOG_MS };
    assert_eq!(validator.scores(own).await, [full, full, [None; 2]]);
    let problem = validator.view.rounds().reports(1).remove(0).problems.remove(0).message;
    assert!(problem.starts_with("uid 4 is not scored before epoch 5"), "{problem}");

    // A round that only the suspended miner answers is no failure of the scorer.
    let view = &validator.view;
    view.rounds().open(Round::new(&view.state(), Some(Role::Validator)));
    let responses = vec![response(3, 2)];
    let alone = Job::Score { job: JobId(5), made: OWN, responses, deadline_ms: WATCHDOG_MS };
    assert_eq!(validator.scores(alone).await, [[None; 2]]);
    on_event(view, Clock::start(), RoundEvent::Void(VoidReason::NoScores));
    assert_eq!(validator.causes(), ["no_answers"]);
}
