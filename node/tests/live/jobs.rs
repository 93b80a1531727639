//! Jobs of a participant with a real worker, and peers on a real network.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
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
use ganglion_types::{Digest, Hyperparameters, Payload, Role, SubnetId, Uid, limits, proto};
use ganglion_watchdog::WATCHDOG;
use tokio::sync::mpsc;
use tokio::time::timeout;

use crate::support::world;

/// The digest of the blob that the slow miner serves one byte at a time. It serves no other blob.
const TRICKLED: [u8; 32] = [1; 32];

/// Starts a network whose only peer is a stalling miner. Also returns a counter of requests for
/// [`TRICKLED`].
async fn connect_slow_miner(subnet: SubnetId) -> (Handle, Arc<AtomicUsize>) {
    let config = |number| p2p::Config::new(world::hot(number), subnet);
    let (miner, mut events) = p2p::start(config(2)).await.expect("the network starts");
    let listen = miner.listen_addresses();
    let address = format!("{}/p2p/{}", listen.first().expect("one"), miner.local_peer_id());
    let bootnodes = vec![address];
    let (network, others) =
        p2p::start(p2p::Config { bootnodes, ..config(0) }).await.expect("the network starts");
    let requests = Arc::new(AtomicUsize::new(0));
    let count = Arc::clone(&requests);
    tokio::spawn(async move {
        let _others = others;
        while let Some(event) = events.recv().await {
            let Event::Request { request, token, .. } = event else { continue };
            let Some(proto::request::Request::Blob(request)) = request.request else { continue };
            if request.digest == TRICKLED {
                count.fetch_add(1, Ordering::SeqCst);
                let part = proto::BlobPart { bytes: vec![b' '], size: 60_000 };
                let response = Some(proto::response::Response::Blob(part));
                miner.respond(token, proto::Response { response });
            }
        }
    });
    let connected = async {
        while !network.peers().iter().any(|peer| peer.connected) {
            network.peers_changed().await;
        }
    };
    timeout(WATCHDOG, connected).await.expect("the peers connect");
    (network, requests)
}

/// Receives the next input for the participant.
fn next_input(inputs: &Receiver<Arrived>) -> Input {
    match tokio::task::block_in_place(|| inputs.recv_timeout(WATCHDOG))
        .map(|arrived| arrived.message)
    {
        Ok(DriverMessage::Input(input)) => input,
        other => panic!("{other:?}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_miner_does_not_affect_other_scores() {
    let manifest = world::manifest(&[10], 2, Hyperparameters::default());
    let (network, trickled) = connect_slow_miner(manifest.subnet_id()).await;
    let dir = tempfile::tempdir().expect("a directory");
    let program = std::path::Path::new(env!("CARGO_BIN_EXE_ganglion"));
    let role = Some(Role::Validator);
    let workers = Workers::start(
        &Worker::Auto,
        &manifest,
        Setup::at_genesis(&manifest, role),
        program,
        dir.path(),
    )
    .expect("a known worker");
    let state = State::genesis(Arc::new(manifest)).expect("a manifest");
    let (driver, inputs) = Driver::channel();
    let (work, queue) = mpsc::channel(4);
    let view = View::new(world::hotkey(0), state);
    tokio::spawn(jobs::run(queue, workers, driver, network, Blobs::default(), view));

    let (job, seed) = (JobId(1), Digest::new([5; 32]));
    work.send(Job::MakeTasks { job, seed, round: 0, count: 1 }).await.expect("the job is queued");
    assert_matches!(next_input(&inputs), Input::TasksMade { inputs, .. } if inputs.len() == 1);

    let blob = |byte, size| Payload::Blob { digest: Digest::new([byte; 32]), size };
    let slow =
        [blob(1, 60_000), blob(2, 60_000), blob(3, 60_000), blob(4, limits::BLOB_BYTES as u64)];
    let slow = slow.map(|output| (2, output));
    let good = (1, Payload::Inline(br#"{"label":1}"#.to_vec()));
    let response = |(number, output): (u8, Payload)| Response {
        hotkey: world::hotkey(number),
        uid: Uid::new(number.into()),
        outputs: vec![output],
        latency_ms: 1,
    };
    let responses: Vec<Response> = slow.into_iter().chain([good]).map(response).collect();
    // The deadline is shorter than two sequential request timeouts.
    let deadline_ms = 8_000;
    let score = Job::Score { job: JobId(2), made: job, responses, deadline_ms };
    work.send(score).await.expect("the job is queued");
    let Input::Scored { result, .. } = next_input(&inputs) else { panic!("no scores") };
    let scores = result.scores();
    let (miner, given) = scores.last().expect("the round counts");
    assert_eq!(*miner, world::hotkey(1));
    assert!(given[0].is_some(), "{scores:?}");
    assert_eq!(trickled.load(Ordering::SeqCst), 1, "a part of one byte is the last");
}
