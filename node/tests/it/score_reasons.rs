//! The reasons for scores: in a validator's jobs, and in `worker check`.

use std::path::Path;
use std::sync::Arc;

use ganglion::config::Worker;
use ganglion::view::View;
use ganglion_consensus::ledger::State;
use ganglion_p2p as p2p;
use ganglion_runtime::driver::Driver;
use ganglion_runtime::rounds::blobs::Blobs;
use ganglion_runtime::rounds::jobs;
use ganglion_runtime::rounds::report::Round;
use ganglion_runtime::rounds::workers::{Setup, Workers};
use ganglion_subnet::{Job, JobId, Response};
use ganglion_types::{Digest, Hyperparameters, Payload, Role, Uid};
use ganglion_watchdog::WATCHDOG_MS;
use tokio::sync::mpsc;

use crate::support::jobs::{idle_network, next_input};
use crate::support::run::Ganglion;
use crate::support::world::{self, hotkey};

const WORKER: &str = include_str!("score_reasons.sh");

/// Returns the worker's reason after sanitising and truncation.
fn shortened() -> String {
    format!("{:0<253}...", "[2J<b>old format</b>")
}

#[tokio::test(flavor = "multi_thread")]
async fn each_miner_gets_its_own_reason_and_none_quotes_the_scorers_error() {
    let mut manifest = world::manifest(&[10], 6, Hyperparameters::default());
    (manifest.epoch_ms, manifest.task.equal_answers_expected) = (600_000, false);
    let config = p2p::Config::new(world::hot(0), manifest.subnet_id());
    let network = idle_network(config).await;
    let dir = tempfile::tempdir().expect("a directory");
    let worker = Worker::Command(["/bin/sh", "-c", WORKER].map(str::to_owned).into());
    let (program, role) = (Path::new(env!("CARGO_BIN_EXE_ganglion")), Some(Role::Validator));
    let workers =
        Workers::start(&worker, &manifest, Setup::at_genesis(&manifest, role), program, dir.path())
            .expect("a known worker");
    let state = State::genesis(Arc::new(manifest)).expect("a valid manifest");
    let view = View::new(hotkey(0), state.clone());
    view.rounds().open(Round::new(&state, role));
    let ((driver, inputs), (work, queue)) = (Driver::channel(), mpsc::channel(8));
    tokio::spawn(jobs::run(queue, workers, driver, network, Blobs::default(), view.clone()));

    let response = |(uid, answer): (u8, &str)| Response {
        hotkey: hotkey(uid),
        uid: Uid::new(uid.into()),
        outputs: vec![Payload::Inline(answer.into())],
        latency_ms: 1,
    };
    let responses = (1..).zip(["1", "1", "0", "7", "", "{"]).map(response).collect();
    for job in [
        Job::MakeTasks { job: JobId(1), seed: Digest::new([5; 32]), round: 0, count: 1 },
        Job::Score { job: JobId(2), made: JobId(1), responses, deadline_ms: WATCHDOG_MS },
    ] {
        work.send(job).await.expect("the job is queued");
        next_input(&inputs).await;
    }

    let round = view.rounds().reports(1).remove(0);
    let reasons = round.miner_reasons.iter().flat_map(|miner| {
        miner.reasons.iter().map(|reason| (miner.uid, reason.text.as_str(), reason.count))
    });
    let shared = "other miners gave the same answer, and its score is split among them";
    let scorer_reason = shortened();
    let expected = [
        (1, shared, 1),
        (2, shared, 1),
        (3, scorer_reason.as_str(), 1),
        (4, "the scorer failed on the answer", 1),
        (5, "no answer: it was late, too large or failed on the miner's node", 1),
        (6, "the output is not JSON", 1),
    ];
    assert_eq!(reasons.collect::<Vec<_>>(), expected);
    assert!(round.problems[0].message.contains("KeyError: hidden"), "{round:?}");
}

#[test]
fn a_check_shows_the_reason_that_a_miner_would_read() {
    let ganglion = Ganglion::new();
    ganglion.file("worker.sh", WORKER, 0o644);
    let mut args = vec!["worker", "check", "--validator", "/bin/sh worker.sh"];
    args.extend("--rounds 2 --validators 1 --batch-size 1 -- /bin/sh worker.sh".split(' '));
    let output = ganglion.run(&args);
    assert_eq!(output.code, 1, "{}", output.err);
    assert!(output.out.contains(&format!("reasons      2x {}\n", shortened())), "{}", output.out);
    assert!(output.err.contains("all 2 answers scored 0: [2J<b>old format"), "{}", output.err);
}

#[test]
fn a_check_ends_at_the_scorers_first_crash() {
    let ganglion = Ganglion::new();
    ganglion.file("worker.sh", &WORKER.replace("scores='' reasons=''", "exit 7"), 0o644);
    let mut args = vec!["worker", "check", "--validator", "/bin/sh worker.sh"];
    args.extend("--rounds 2 --validators 3 --batch-size 1 -- /bin/sh worker.sh".split(' '));
    let output = ganglion.run(&args);
    assert!(output.code == 1 && output.err.contains("the scorer failed 1 of 3"), "{output:?}");
}
