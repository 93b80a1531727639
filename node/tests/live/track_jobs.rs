//! Jobs and checks in a subnet with two tracks: miners 1 and 2 are on `a`, and 3 and 4 on `b`.

use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Receiver;

use ganglion::config::Worker;
use ganglion::view::View;
use ganglion_consensus::ledger::State;
use ganglion_p2p as p2p;
use ganglion_runtime::driver::{Arrived, Driver};
use ganglion_runtime::rounds::blobs::Blobs;
use ganglion_runtime::rounds::jobs;
use ganglion_runtime::rounds::report::{Round, assign_worker};
use ganglion_runtime::rounds::workers::{Setup, Workers};
use ganglion_subnet::{Caller, Input, Job, JobId, Response};
use ganglion_types::{
    Digest, Hyperparameters, Manifest, ParamValue, Payload, Role, TaskParams, Track, TrackId,
    Tracks, Uid,
};
use ganglion_watchdog::{WATCHDOG_MS, pace_clock};
use serde_json::{Value, json};
use tokio::sync::mpsc;

use crate::support::jobs::{idle_network, is_remark, next_input};
use crate::support::run::Ganglion;
use crate::support::world::{self, hotkey};

const WORKER: &str = include_str!("track_jobs.sh");
const SEED: Digest = Digest::new([5; 32]);
const OWN: JobId = JobId(1);
const FULL: Option<i64> = Some(1_000_000);
const HALF: Option<i64> = Some(500_000);

/// Track `a` overrides the worker's mode, and `b` inherits the subnet's.
fn manifest(mode_of_a: &str) -> Manifest {
    let mode = |mode: &str| TaskParams([("mode".into(), ParamValue::Text(mode.into()))].into());
    let track = |name: &str, params| Track {
        name: name.into(),
        share: 500_000,
        least_score: 0,
        params,
        test_size: 0,
    };

    let mut manifest = world::manifest(&[10], 4, Hyperparameters::default());
    manifest.hyperparameters.extensions.rules = ganglion_types::extensions::Rules::V4;
    manifest.epoch_ms = 60_000;
    manifest.task.batch_size = 1;
    manifest.task.params = Some(mode("half"));
    let genesis = &mut manifest.extensions.tracks;
    genesis.tracks = Tracks(vec![track("a", mode(mode_of_a)), track("b", TaskParams::default())]);
    genesis.miners = [3, 4].map(|miner| (hotkey(miner), TrackId(1))).into();
    manifest
}

struct Node {
    work: mpsc::Sender<Job>,
    inputs: Receiver<Arrived>,
    remarks: Vec<Input>,
    view: View,
    _dir: tempfile::TempDir,
}

impl Node {
    async fn start(manifest: Manifest, uid: u8) -> Self {
        let config = p2p::Config::new(world::hot(uid), manifest.subnet_id());
        let network = idle_network(config).await;

        let dir = tempfile::tempdir().unwrap();
        let worker = Worker::Command(["/bin/sh", "-c", WORKER].map(str::to_owned).into());
        let role = Some(if uid == 0 { Role::Validator } else { Role::Miner });
        let workers = Workers::start(
            &worker,
            &manifest,
            Setup::at_genesis(&manifest, role),
            Path::new(""),
            dir.path(),
        )
        .unwrap();
        let state = State::genesis(Arc::new(manifest)).unwrap();
        assign_worker(workers.running().unwrap(), &state, Some(Uid::new(uid.into())));

        let view = View::new(hotkey(uid), state.clone());
        view.rounds().open(Round::new(&state, role));
        let (driver, inputs) = Driver::channel();
        let (work, queue) = mpsc::channel(8);
        let blobs = Blobs::spooled_in(dir.path());
        tokio::spawn(jobs::run(queue, workers, driver, network, blobs, view.clone()));
        Self { work, inputs, remarks: Vec::new(), view, _dir: dir }
    }

    async fn run(&mut self, job: Job) -> Input {
        self.work.send(job).await.unwrap();
        loop {
            match next_input(&self.inputs).await {
                input if is_remark(&input) => self.remarks.push(input),
                input => return input,
            }
        }
    }

    async fn make(&mut self) -> Vec<Payload> {
        let made = self.run(Job::MakeTasks { job: OWN, seed: SEED, round: 0, count: 1 }).await;
        let Input::TasksMade { inputs, .. } = made else { panic!("{made:?}") };
        inputs
    }

    async fn scores(&mut self, job: Job) -> [Option<i64>; 4] {
        let Input::Scored { result, .. } = self.run(job).await else { panic!("no scores") };
        let scores = result.scores();
        [1, 2, 3, 4].map(|uid| scores.iter().find(|(miner, _)| *miner == hotkey(uid))?.1[0])
    }

    async fn score(&mut self, answers: [&str; 4], deadline_ms: u64) -> [Option<i64>; 4] {
        let responses = responses(answers);
        self.scores(Job::Score { job: JobId(2), made: OWN, responses, deadline_ms }).await
    }

    async fn answer(&mut self, inputs: Vec<Payload>) -> Vec<Payload> {
        let caller = Caller { hotkey: hotkey(0), uid: Uid::new(0), stake: 10, permit: true };
        let done =
            self.run(Job::Forward { job: OWN, caller, inputs, deadline_ms: WATCHDOG_MS }).await;
        let Input::Forwarded { outputs, .. } = done else { panic!("{done:?}") };
        outputs
    }

    fn problems(&self) -> String {
        let problems = self.view.rounds().reports(1).remove(0).problems;
        problems.into_iter().map(|problem| problem.message + "\n").collect()
    }
}

fn responses(answers: [&str; 4]) -> Vec<Response> {
    let response = |(uid, answer): (u8, &str)| Response {
        hotkey: hotkey(uid),
        uid: Uid::new(uid.into()),
        outputs: vec![Payload::Inline(json!(answer).to_string().into())],
        latency_ms: 1,
    };
    (1..).zip(answers).map(response).collect()
}

fn parsed(payloads: &[Payload]) -> Value {
    let [Payload::Inline(bytes)] = payloads else { panic!("{payloads:?}") };
    serde_json::from_slice(bytes).unwrap()
}

#[tokio::test]
async fn each_track_is_drawn_answered_scored_and_marked_with_its_own_params() {
    pace_clock();
    for uses_bundles in [false, true] {
        let mut manifest = manifest("full");
        manifest.task.max_output_bytes = uses_bundles.then_some(1_024);
        let mut validator = Node::start(manifest.clone(), 0).await;
        let published = validator.make().await;
        let task = parsed(&published);
        assert_ne!(task["a"], task["b"], "each track has its own seed");

        for (uid, track, mode) in [(1, "a", "full"), (3, "b", "half")] {
            let mut miner = Node::start(manifest.clone(), uid).await;
            assert_eq!(parsed(&miner.answer(published.clone()).await), json!([task[track], mode]));
        }
        assert_eq!(validator.score(["ok"; 4], WATCHDOG_MS).await, [FULL, FULL, HALF, HALF]);

        let (job, deadline_ms) = (JobId(3), WATCHDOG_MS);
        let redraw =
            Job::Redraw { job, seed: SEED, round: 0, count: 1, as_bundle: false, deadline_ms };
        let Input::Redrawn { inputs, .. } = validator.run(redraw).await else {
            panic!("not drawn")
        };
        assert_eq!(inputs[0].digest(), published[0].digest());
        let responses = responses(["ok"; 4]);
        let mark = Job::Mark { job: JobId(4), made: job, tasks: vec![0], responses, deadline_ms };
        assert_eq!(validator.scores(mark).await, [FULL, FULL, HALF, HALF]);
        assert_eq!((validator.problems().as_str(), validator.remarks.len()), ("", 0));
    }
}

#[tokio::test]
async fn a_track_without_tasks_is_skipped_and_the_other_has_its_round() {
    pace_clock();
    for (mode, reason) in [
        ("fail", "make_task failed"),
        ("hang", "make_task was too slow"),
        ("large", "Raise max_input_bytes"),
        ("dead", "the worker is down"),
        ("weigh", "`weigh` cannot be used with tracks"),
    ] {
        let mut validator = Node::start(manifest(mode), 0).await;
        let published = validator.make().await;
        assert!(parsed(&published).as_object().unwrap().keys().eq(["b"]), "{mode}");
        assert_eq!(validator.score(["ok"; 4], WATCHDOG_MS).await, [None, None, HALF, HALF]);

        let problems = validator.problems();
        assert!(problems.starts_with("track a: ") && problems.contains(reason), "{problems}");
        let [Input::TracksSkipped(tracks)] = &validator.remarks[..] else {
            panic!("{:?}", validator.remarks)
        };
        assert_eq!(*tracks, [TrackId::FIRST]);

        let mut miner = Node::start(manifest("full"), 1).await;
        assert!(miner.answer(published).await.iter().all(Payload::is_empty));
        assert!(miner.problems().contains("made no tasks for this miner's track"));
    }
}

#[tokio::test]
async fn a_culprit_is_found_on_its_own_track() {
    pace_clock();
    let mut validator = Node::start(manifest("full"), 0).await;
    // It is suspended once the scorer has worked for another miner again.
    for _ in 0..2 {
        validator.make().await;
        let scores = validator.score(["ok", "ok", "ok", "crash"], WATCHDOG_MS).await;
        assert_eq!(scores, [FULL, FULL, HALF, None]);
    }
    assert!(validator.problems().starts_with("track b: uid 4 is not scored before"));
}

#[tokio::test]
async fn a_scorer_that_fails_on_a_whole_track_voids_only_that_and_bars_nobody() {
    pace_clock();
    for bad in ["crash", "hang"] {
        let mut validator = Node::start(manifest("full"), 0).await;
        validator.make().await;
        assert_eq!(validator.score([bad, bad, "ok", "ok"], 8_000).await, [None, None, HALF, HALF]);
        let problems = validator.problems();
        assert!(problems.starts_with("track a: the scorer"), "{problems}");

        assert!(parsed(&validator.make().await)["b"].is_string());
        assert_eq!(validator.score([bad, bad, "ok", "ok"], 8_000).await, [None, None, HALF, HALF]);
        assert!(!validator.remarks.iter().any(|sent| matches!(sent, Input::RoundExcused)));
    }
}

#[tokio::test]
async fn a_track_has_service_factors_while_the_default_tracks_scorer_is_down() {
    pace_clock();
    let mut manifest = manifest("dead");
    let params = &mut manifest.extensions.tracks.tracks.0[1].params;
    params.0.insert("mode".into(), ParamValue::Text("probes".into()));

    let mut validator = Node::start(manifest, 0).await;
    validator.make().await;
    validator.score(["ok"; 4], WATCHDOG_MS).await;
    let report = json!(validator.view.rounds().reports(1));
    let miners = report[0]["validator"]["miners"].as_array().unwrap();
    let miner = miners.iter().find(|miner| miner["uid"] == 3).unwrap();
    assert!(miner["service"].is_number(), "{report}");
}

#[test]
fn a_check_plays_one_track_without_warnings() {
    let ganglion = Ganglion::new();
    ganglion.file("worker.sh", WORKER, 0o644);
    // The check fails a worker that is too slow for the epoch.
    let patient = Manifest { epoch_ms: 3_600_000, ..manifest("weigh") };
    ganglion.file("subnet.toml", &ganglion::manifest::render(&patient), 0o644);
    let check = |flags: &str| {
        let mut args = vec!["worker", "check", "--validator", "/bin/sh worker.sh"];
        args.extend(flags.split_whitespace());
        args.extend("--manifest subnet.toml -- /bin/sh worker.sh".split(' '));
        ganglion.run(&args)
    };

    let passed = check("--track b");
    assert_eq!(passed.code, 0, "{}", passed.err);
    assert!(passed.out.contains("track        b\n") && passed.out.contains("mean score   0.500"));
    assert!(!passed.err.contains("arning"), "{}", passed.err);
    assert!(!passed.out.contains("least_score"), "{}", passed.out);

    let mut strict = patient;
    strict.extensions.tracks.tracks.0[1].least_score = 600_000;
    ganglion.file("subnet.toml", &ganglion::manifest::render(&strict), 0o644);
    assert!(check("--track b").out.contains("below the track's least_score of 0.6"));

    let first = check("");
    assert_eq!(first.code, 1);
    assert!(
        first.err.contains("Checking track a") && first.err.contains("with tracks"),
        "{}",
        first.err
    );
    assert!(check("--track c").err.contains("rule-no-track"));
}
