//! A validator's jobs in round format 2, with a real scorer and miners on a real network.

use std::assert_matches;
use std::sync::Arc;
use std::sync::mpsc::Receiver;

use ganglion::config::Worker;
use ganglion::view::View;
use ganglion_consensus::ledger::State;
use ganglion_p2p::{self as p2p, Event, Handle};
use ganglion_runtime::driver::{Arrived, Driver, DriverMessage};
use ganglion_runtime::rounds::blobs::Blobs;
use ganglion_runtime::rounds::jobs;
use ganglion_runtime::rounds::workers::{Setup, Workers};
use ganglion_subnet::{Input, Job, JobId, Response};
use ganglion_types::bundle::{BundleIndex, BundleIndexer};
use ganglion_types::{Digest, Hyperparameters, Payload, Role, SubnetId, Uid, proto};
use ganglion_watchdog::WATCHDOG;
use tokio::sync::mpsc;
use tokio::time::timeout;

use crate::support::world;

const MADE: JobId = JobId(1);

/// Makes two tasks, and scores 1 for each answer that ends in `good`. It crashes on `poison`.
const SCORER: &str = r#"
reply() { printf '{"jsonrpc":"2.0","id":%s,"result":%s}\n' "$id" "$1"; }
id=0
while line=$(head -n 1) && [ -n "$line" ]; do
    id=$((id + 1))
    case $line in
    *'"hello"'*) reply '{"name":"sh","tasks":["t"]}';;
    *'"make_task"'*) reply '{"tasks":[{"input":1,"secret":1},{"input":2,"secret":2}]}';;
    *poison*) exit 1;;
    *) reply "{\"scores\":[$(echo "$line" | grep -o 'good"' | sed 's/.*/1/' | paste -s -d ,)]}";;
    esac
done"#;

#[derive(Clone, Copy, PartialEq)]
enum Serving {
    /// Refuses every other request.
    Flaky,
    /// Changes one byte of the second part.
    Forged,
    /// Never answers.
    Silent,
}

/// Builds a bundle of two 700 KB answers, which spans three parts.
fn answers() -> (BundleIndex, Vec<u8>) {
    let answer = format!("\"{}good\"", "x".repeat(700_000)).into_bytes();
    let mut indexer = BundleIndexer::new(2);
    assert!(indexer.append(1, &answer) && indexer.append(0, &answer));
    (indexer.finish(), answer.repeat(2))
}

/// Starts a miner's network; returns its address.
async fn miner(subnet: SubnetId, number: u8, serving: Serving) -> String {
    let config = p2p::Config::new(world::hot(number), subnet);
    let (miner, mut events) = p2p::start(config).await.expect("the network starts");
    let address = format!("{}/p2p/{}", miner.listen_addresses()[0], miner.local_peer_id());
    let (index, mut body) = answers();
    body[600_000] ^= u8::from(serving == Serving::Forged);
    tokio::spawn(async move {
        let mut refuse = false;
        while let Some(event) = events.recv().await {
            let Event::Request { request, token, .. } = event else { continue };
            let Some(proto::request::Request::Bundle(request)) = request.request else { continue };
            refuse = !refuse && serving == Serving::Flaky;
            let response = if refuse {
                proto::response::Response::Refused(proto::Refused {
                    code: 17,
                    reason: "busy".into(),
                })
            } else {
                let bytes = body[index.part(request.offset as usize).expect("a part")].to_vec();
                proto::response::Response::Bundle(proto::BundlePart {
                    index: index.to_bytes(),
                    bytes,
                })
            };
            if serving != Serving::Silent {
                miner.respond(token, proto::Response { response: Some(response) });
            }
        }
    });
    address
}

struct Validator {
    work: mpsc::Sender<Job>,
    inputs: Receiver<Arrived>,
    _dir: tempfile::TempDir,
}

impl Validator {
    /// Starts a validator, connects it to the given miners (numbered from 1), and generates its
    /// tasks.
    async fn connected_to(miners: &[Serving]) -> Self {
        let mut manifest = world::manifest(&[10], 3, Hyperparameters::default());
        manifest.epoch_ms = 600_000;
        manifest.task.task_type = "t".into();
        manifest.task.batch_size = 2;
        manifest.task.max_output_bytes = Some(1 << 20);
        let network = connect(manifest.subnet_id(), miners).await;
        let dir = tempfile::tempdir().expect("a directory");
        let worker = Worker::Command(["/bin/sh", "-c", SCORER].map(str::to_owned).into());
        let workers = Workers::start(
            &worker,
            &manifest,
            Setup::at_genesis(&manifest, Some(Role::Validator)),
            dir.path(),
            dir.path(),
        );
        let view = View::new(
            world::hotkey(0),
            State::genesis(Arc::new(manifest)).expect("a valid manifest"),
        );
        let ((driver, inputs), (work, queue)) = (Driver::channel(), mpsc::channel(8));
        let blobs = Blobs::spooled_in(dir.path());
        tokio::spawn(jobs::run(queue, workers.expect("a command"), driver, network, blobs, view));
        let validator = Self { work, inputs, _dir: dir };
        let seed = Digest::new([5; 32]);
        let made = validator.run(Job::MakeTasks { job: MADE, seed, round: 0, count: 2 }).await;
        assert_matches!(made, Input::TasksMade { inputs, .. } if inputs.len() == 2);
        validator
    }

    async fn run(&self, job: Job) -> Input {
        self.work.send(job).await.expect("the job is queued");
        match tokio::task::block_in_place(|| self.inputs.recv_timeout(WATCHDOG))
            .map(|arrived| arrived.message)
        {
            Ok(DriverMessage::Input(input)) => input,
            other => panic!("{other:?}"),
        }
    }

    async fn score(&self, outputs: Vec<Vec<Payload>>) -> Vec<Vec<Option<i64>>> {
        let response = |(number, outputs): (u8, _)| Response {
            hotkey: world::hotkey(number),
            uid: Uid::new(number.into()),
            outputs,
            latency_ms: 1,
        };
        let responses = (1..).zip(outputs).map(response).collect();
        let job = Job::Score { job: JobId(9), made: MADE, responses, deadline_ms: 50_000 };
        let Input::Scored { result, .. } = self.run(job).await else { panic!("no scores") };
        let scores = result.scores();
        scores.into_iter().map(|(_, scores)| scores).collect()
    }
}

async fn connect(subnet: SubnetId, miners: &[Serving]) -> Handle {
    let mut bootnodes = Vec::new();
    for (number, serving) in (1..).zip(miners) {
        bootnodes.push(miner(subnet, number, *serving).await);
    }
    let config = p2p::Config { bootnodes, ..p2p::Config::new(world::hot(0), subnet) };
    let (network, mut events) = p2p::start(config).await.expect("the network starts");
    tokio::spawn(async move { while events.recv().await.is_some() {} });
    let connected = async {
        while network.peers().iter().filter(|peer| peer.connected).count() < miners.len() {
            network.peers_changed().await;
        }
    };
    timeout(WATCHDOG, connected).await.expect("the peers connect");
    network
}

fn fetch(number: u8) -> Job {
    let (index, _) = answers();
    let (digest, size) = (index.digest(), index.size() as u64);
    let (job, miner) = (JobId(u64::from(number) + 1), world::hotkey(number));
    Job::Fetch { job, made: MADE, miner, digest, size, deadline_ms: 600_000 }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_part_is_retried_and_a_forged_or_withheld_bundle_costs_only_its_miner() {
    let validator =
        Validator::connected_to(&[Serving::Flaky, Serving::Forged, Serving::Silent]).await;
    validator.work.send(fetch(3)).await.expect("the job is queued");
    let forged = validator.run(fetch(2)).await;
    assert_matches!(&forged, Input::Fetched { job: JobId(3), outputs } if outputs.is_empty());
    let Input::Fetched { outputs, .. } = validator.run(fetch(1)).await else { panic!("no fetch") };
    let (index, body) = answers();
    let digest =
        Payload::Inline(body[index.entry(0).expect("the value is present")].to_vec()).digest();
    assert_eq!(outputs, vec![Payload::Blob { digest, size: 700_006 }; 2]);
    assert_eq!(validator.score(vec![outputs]).await, [[Some(1_000_000); 2]]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_answer_that_crashes_the_scorer_costs_no_other_miner_a_score() {
    let validator = Validator::connected_to(&[]).await;
    let both = |text: &str| vec![Payload::Inline(text.into()); 2];
    let scores = validator.score(["\"good\"", "\"poison\"", "\"good\""].map(both).into()).await;
    assert_eq!(scores, [[Some(1_000_000); 2], [None; 2], [Some(1_000_000); 2]]);
}
