//! Joining from a snapshot when peers send invalid data, stall or disconnect.

use std::path::Path;
use std::sync::{Arc, Mutex};

use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::State;
use ganglion_p2p as p2p;
use ganglion_persist::stored_answer;
use ganglion_storage::{Reader, Store};
use ganglion_types::proto::{self, request::Request, response::Response};
use ganglion_types::{
    Canonical as _, Coldkey, CutId, Hotkey, Hyperparameters, Manifest, Rao, Snapshot, limits,
};
use tokio::runtime::Runtime;

use crate::support::epoch_generator::{HistoryOptions, generate_epochs};
use crate::support::process::{Node, free_port, peer_of};
use crate::support::run::Ganglion;
use crate::support::world::{hot, hotkey, manifest, secret};

const LAST: u64 = 4;

/// Returns a subnet whose state takes three chunks, and whose epochs take an hour.
fn subnet() -> Manifest {
    let plain = manifest(&[50], 5, Hyperparameters::default());
    // A manifest accepts only valid public keys.
    let more = (0..48_000_u32).map(|number| {
        let mut seed = [200; 32];
        seed[..4].copy_from_slice(&number.to_be_bytes());
        let key = SigningKey::from_bytes(&seed).verifying_key();
        (Coldkey::new(key.to_bytes()), Rao::new(Rao::PER_UNIT))
    });
    let mut accounts: Vec<(Coldkey, Rao)> = more.chain(plain.accounts.clone()).collect();
    accounts.sort_unstable();
    Manifest { accounts, epoch_ms: 3_600_000, genesis_time: 1_700_000_000_000, ..plain }
}

/// Creates a home with the manifest and two hotkeys: `h0` for the existing node and `h9` for the
/// joiner.
fn home(manifest: &Manifest) -> Ganglion {
    let home = Ganglion::new();
    home.file("s.toml", &ganglion::manifest::render(manifest), 0o644);
    for number in [0, 9] {
        let name = format!("h{number}");
        let import = ["keys", "import", "--role", "hotkey", "--name", &name];
        let args = [&import[..], &["--mnemonic-file", "-", "--no-password"]].concat();
        assert_eq!(home.run_with(&args, &[], &secret(&hot(number))).code, 0);
    }
    home
}

/// Maps a request and its honest response to the response to send. `None` leaves the request
/// unanswered.
type Script = Arc<dyn Fn(&Request, Response) -> Option<Response> + Send + Sync>;

/// An in-process peer whose responses come from a [`Script`].
struct Scripted {
    _runtime: Runtime,
    address: String,
    requested: Arc<Mutex<Vec<Request>>>,
}

impl Scripted {
    fn start(number: u8, manifest: &Manifest, reader: Option<Reader>, script: Script) -> Self {
        let runtime = Runtime::new().unwrap();
        let listen = format!("/ip4/127.0.0.1/tcp/{}", free_port());
        let mut config = p2p::Config::new(hot(number), manifest.subnet_id());
        config.listen = vec![listen.clone()];
        config.discover = false;
        let (network, mut events) = runtime.block_on(p2p::start(config)).unwrap();
        let requested = Arc::new(Mutex::new(Vec::new()));
        let seen = Arc::clone(&requested);
        runtime.spawn(async move {
            // Tokens of requests that are never answered.
            let mut unanswered = Vec::new();
            while let Some(event) = events.recv().await {
                let p2p::Event::Request { token, request, .. } = event else { continue };
                let Some(wanted) = request.request.clone() else { continue };
                seen.lock().unwrap().push(wanted.clone());
                let honest = match &reader {
                    Some(reader) => stored_answer(reader, request),
                    None => Response::Snapshots(proto::Snapshots { snapshots: Vec::new() }),
                };
                match script(&wanted, honest) {
                    Some(answer) => {
                        network.respond(token, proto::Response { response: Some(answer) });
                    }
                    None => unanswered.push(token),
                }
            }
        });
        let peer = p2p::peer_id(&hotkey(number)).unwrap();
        Self { _runtime: runtime, address: format!("{listen}/p2p/{peer}"), requested }
    }

    fn requested_chunks(&self) -> Vec<u32> {
        let requested = self.requested.lock().unwrap();
        let chunk = |request: &Request| match request {
            Request::Chunk(requested) => Some(requested.index),
            _ => None,
        };
        requested.iter().filter_map(chunk).collect()
    }
}

/// Returns the header and chunks of a different state that claims the real snapshot's cut.
fn forged_state(manifest: &Manifest, header: &Snapshot) -> (proto::Snapshot, Vec<Vec<u8>>) {
    let state = State::genesis(Arc::new(manifest.clone())).unwrap();
    let rows = state.rows();
    let rows = rows.iter().map(|((table, key), value)| (*table, &key[..], &value[..]));
    let (header, chunks) = Snapshot::of(header.subnet, header.epoch, header.cut, rows).unwrap();
    (header.to_proto(), chunks)
}

fn changed_header(answer: Response, change: impl Fn(&mut proto::Snapshot)) -> Response {
    let Response::Snapshots(mut response) = answer else { return answer };
    response.snapshots.iter_mut().for_each(change);
    Response::Snapshots(response)
}

/// Returns one script per kind of faulty peer, in the order of [`REFUSALS`].
fn faulty_scripts(manifest: &Manifest, reader: &Reader) -> Vec<Script> {
    let header = reader.snapshots().part(LAST, 0).unwrap().unwrap();
    let header = Snapshot::from_bytes(&header, limits::RPC_BYTES).unwrap();
    assert_eq!(header.chunks.len(), 3);
    let (forged_header, forged_chunks) = forged_state(manifest, &header);
    // This peer also withholds chunks, because later attempts do not request cuts from it and would
    // otherwise succeed.
    let forged_cut: Script = Arc::new(|_, answer| {
        let mut response = match answer {
            Response::Cuts(response) => response,
            Response::Chunk(_) => {
                return Some(Response::Chunk(proto::Chunk { bytes: Vec::new() }));
            }
            other => return Some(other),
        };
        let last = response.cuts.last_mut().and_then(|cut| cut.certificate.as_mut());
        last.unwrap().signatures[0].signature[7] ^= 1;
        Some(Response::Cuts(response))
    });
    let wrong_chunk: Script = Arc::new(|_, answer| {
        let Response::Chunk(mut chunk) = answer else { return Some(answer) };
        chunk.bytes[5] ^= 1;
        Some(Response::Chunk(chunk))
    });
    let stalled: Script =
        Arc::new(|requested, answer| (!matches!(requested, Request::Chunk(_))).then_some(answer));
    let other_state: Script = Arc::new(move |requested, answer| {
        Some(match requested {
            Request::Snapshots(_) => {
                Response::Snapshots(proto::Snapshots { snapshots: vec![forged_header.clone()] })
            }
            Request::Chunk(requested) => Response::Chunk(proto::Chunk {
                bytes: forged_chunks[usize::try_from(requested.index).unwrap()].clone(),
            }),
            _ => answer,
        })
    });
    let other_cut: Script = Arc::new(|_, answer| {
        Some(changed_header(answer, |header| header.cut = CutId::new([3; 32]).as_bytes().to_vec()))
    });
    let too_many: Script = Arc::new(|_, answer| {
        Some(changed_header(answer, |header| {
            let chunk = header.chunks[0].clone();
            header.chunks.resize(limits::SNAPSHOT_CHUNKS + 1, chunk);
        }))
    });
    let too_large: Script = Arc::new(|_, answer| {
        Some(changed_header(answer, |header| header.chunks[0].bytes = 8 << 20))
    });
    vec![forged_cut, wrong_chunk, stalled, other_state, other_cut, too_many, too_large]
}

const REFUSALS: [&str; 7] = [
    "error=invalid certificate for epoch 4: ",
    "error=chunk 0 does not match the snapshot header",
    "error=no answer: refused with code 4: not answered in time",
    "error=the snapshot rows do not match the state that the cut certifies",
    "error=the snapshot header does not name the certified cut of that epoch",
    // The network layer checks list lengths first.
    "error=no answer: the response is malformed",
    "error=field bytes must be at most 1 MiB",
];

fn create_source_node(home: &Ganglion, manifest: &Manifest) -> (String, String) {
    let (listen, api) = Node::init(home, "h0", "h0", &[]);
    let history = HistoryOptions { epochs: LAST, snapshot_every: 4, archive: true };
    generate_epochs(&home.path("home/nodes/h0"), manifest, 1, history);
    (listen, api)
}

fn store(dir: &Path, manifest: &Manifest) -> Store {
    Store::open(dir, *manifest.subnet_id().as_bytes()).unwrap().0
}

fn copy_data_dir(home: &Ganglion) -> std::path::PathBuf {
    let (from, to) = (home.path("home/nodes/h0"), home.path("copy"));
    let status = std::process::Command::new("cp").arg("-r").args([&from, &to]).status().unwrap();
    assert!(status.success());
    to
}

/// Each fault is logged with its own error, a faulty peer's score drops, and the node joins from
/// the honest peer.
#[test]
fn rejects_faulty_snapshot_peers_and_joins_from_honest_one() {
    let manifest = subnet();
    let home = home(&manifest);
    let (listen, api) = create_source_node(&home, &manifest);
    let store = store(&copy_data_dir(&home), &manifest);
    let scripts = faulty_scripts(&manifest, store.reader());
    // Cuts are requested from peers in key order, so the peer that forges them needs the lowest
    // key.
    let mut numbers: Vec<u8> = (20..27).collect();
    numbers.sort_by_key(|number| hotkey(*number));
    let faulty_peers: Vec<Scripted> = numbers
        .iter()
        .zip(scripts)
        .map(|(number, script)| {
            Scripted::start(*number, &manifest, Some(store.reader().clone()), script)
        })
        .collect();
    let boot: Vec<&str> =
        faulty_peers.iter().flat_map(|peer| ["--bootnode", peer.address.as_str()]).collect();
    let (at, joiner) = Node::init(&home, "h9", "h9", &boot);
    let joiner = Node::run(&home, "h9", &joiner, &["--checkpoint", "genesis"]);
    joiner.until("all refusals", |node| {
        let log = node.log();
        REFUSALS.iter().all(|refusal| log.contains(refusal))
    });
    for (number, refusal) in numbers.iter().zip(REFUSALS) {
        let line = format!("peer={} {refusal}", hotkey(*number));
        joiner.until_logged(&line);
    }
    let status = joiner.get("/v1/status").unwrap();
    assert_eq!((&status["phase"], &status["epoch"]), (&"joining".into(), &0.into()), "{status}");
    assert_eq!(status["joining"]["epoch"], LAST, "{status}");
    assert!(joiner.reasons().contains("joining from a snapshot"), "{}", joiner.reasons());
    let score = |node: &Node, of: Hotkey| {
        let peers = node.get("/v1/peers").unwrap();
        let of = of.to_string();
        let peers = peers.as_array().unwrap().iter();
        peers.filter(|peer| peer["hotkey"] == of.as_str()).find_map(|peer| peer["score"].as_f64())
    };
    joiner.until("a faulty peer's lower score", |node| {
        score(node, hotkey(numbers[1])).is_some_and(|score| score < 0.0)
    });
    let boot = format!("{at}/p2p/{}", peer_of(&home, "h9"));
    let honest = Node::run(&home, "h0", &api, &["--bootnode", &boot, "--listen", &listen]);
    joiner.until_epoch(LAST);
    assert_eq!(joiner.cut(LAST), honest.cut(LAST));
    joiner.until_logged("joined by a snapshot");
}

/// Chunks come from several peers, and those downloaded before a restart are not fetched again.
#[test]
fn snapshot_download_resumes_from_several_peers() {
    let manifest = subnet();
    let home = home(&manifest);
    create_source_node(&home, &manifest);
    let store = store(&home.path("home/nodes/h0"), &manifest);
    // This peer serves only the first chunk, and returns the others empty.
    let first: Script = Arc::new(|requested, answer| match requested {
        Request::Chunk(requested) if requested.index > 0 => {
            Some(Response::Chunk(proto::Chunk { bytes: Vec::new() }))
        }
        _ => Some(answer),
    });
    let partial_peer = Scripted::start(20, &manifest, Some(store.reader().clone()), first);
    let (_, api) = Node::init(&home, "h9", "h9", &["--bootnode", &partial_peer.address]);
    let joiner = Node::run(&home, "h9", &api, &["--checkpoint", "genesis"]);
    joiner.until("its first chunk", |node| {
        node.get("/v1/status").is_some_and(|status| status["joining"]["chunks"] == 1)
    });
    let status = home.ok(&["status", "--api", &api]);
    assert!(status.contains("joining    state of epoch 4: 1 of 3 chunks"), "{status}");
    drop(joiner);
    let honest: Script = Arc::new(|_, answer| Some(answer));
    let others: Vec<Scripted> = [21, 22]
        .map(|number| {
            Scripted::start(number, &manifest, Some(store.reader().clone()), Arc::clone(&honest))
        })
        .into();
    let more: Vec<&str> =
        others.iter().flat_map(|peer| ["--bootnode", peer.address.as_str()]).collect();
    drop(partial_peer);
    let joiner = Node::run(&home, "h9", &api, &[&["--checkpoint", "genesis"], &more[..]].concat());
    joiner.until_epoch(LAST);
    joiner.until_logged("resuming the snapshot download");
    let mut requested: Vec<u32> = others.iter().flat_map(Scripted::requested_chunks).collect();
    requested.sort_unstable();
    assert_eq!(requested, [1, 2], "each missing chunk once");
    assert!(!home.path("home/nodes/h9/snapshots/joining").exists());
}
