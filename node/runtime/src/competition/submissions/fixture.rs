//! Nodes of a competition on a loopback network, for tests. Each test closes the ledger's epochs itself.
#![allow(
    missing_docs,
    missing_debug_implementations,
    clippy::new_without_default,
    reason = "only tests use it"
)]

use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use ganglion_consensus::ledger::{RoundScores, State};
use ganglion_p2p::{self as p2p, Event};
use ganglion_types::extensions::Rules;
use ganglion_types::marking::Sheet;
use ganglion_types::op::PowChallenge;
use ganglion_types::proto::submission_response::Content;
use ganglion_types::submission::{PART_BYTES, SubmissionIndex};
use ganglion_types::{
    Body, Change, Coldkey, Competition, Digest, GenesisParticipant, Item, Manifest, Operation,
    Parameter, PayoutRules, Rao, RegistryOp, Role, Track, TrackId, Tracks, Uid, WeightCommit,
    WeightReveal, proto,
};
use ganglion_watchdog::WATCHDOG;
use tempfile::TempDir;
use tokio::task::JoinSet;

use super::*;
use crate::fixture::{self, hotkey, key};

pub const PART: usize = PART_BYTES as usize;

/// A test subnet with validators 1 and 2, and miners 3 to 6.
pub struct Subnet {
    pub state: Arc<State>,
    pub views: Vec<View>,
    pub addresses: Vec<String>,
}

/// How a node answers its peers.
#[derive(Clone, Copy, PartialEq)]
pub enum PeerKind {
    Honest,
    Silent,
    /// Changes one byte of every part.
    Corrupting,
}

pub struct Node {
    pub submissions: Submissions,
    pub parts_served: Arc<AtomicUsize>,
    pub requests: Arc<AtomicUsize>,
    pub tasks: JoinSet<()>,
}

impl Subnet {
    pub fn new() -> Self {
        Self::with(|_| {})
    }

    pub fn with(change: impl FnOnce(&mut Manifest)) -> Self {
        let mut manifest = Manifest::clone(fixture::genesis(true).manifest());
        let miner = manifest.participants[2].clone();
        let more =
            (4..=6).map(|number| GenesisParticipant { hotkey: hotkey(number), ..miner.clone() });
        manifest.participants.extend(more);
        manifest.accounts.push((miner.coldkey, Rao::new(100 * Rao::PER_UNIT)));
        let mut rules = Competition::DEFAULT;
        (rules.trials, rules.fetch_epochs, rules.work, rules.time_limit_ms) = (2, 1, 1, 100);
        manifest.hyperparameters.max_validators = 4;
        manifest.hyperparameters.extensions.payout.insert(PayoutRules::LEADER).hold = 2;
        manifest.hyperparameters.extensions.competition = Some(rules);
        change(&mut manifest);
        let state = Arc::new(State::genesis(Arc::new(manifest)).unwrap());
        Self { state, views: Vec::new(), addresses: Vec::new() }
    }

    pub async fn node(
        &mut self,
        number: u8,
        dir: &TempDir,
        options: Options,
        conduct: PeerKind,
    ) -> Node {
        let config = p2p::Config::new(key(number), *self.state.subnet());
        let config = p2p::Config { bootnodes: self.addresses.clone(), ..config };
        let (network, mut events) = p2p::start(config).await.unwrap();
        self.addresses.push(format!(
            "{}/p2p/{}",
            network.listen_addresses()[0],
            network.local_peer_id()
        ));
        let view = View::new(hotkey(number), State::clone(&self.state));
        self.views.push(view.clone());
        let submissions = Submissions::open(dir.path(), options, view, network.clone());
        let (this, parts_served) = (submissions.clone(), Arc::new(AtomicUsize::new(0)));
        let (served, mut tasks) = (Arc::clone(&parts_served), JoinSet::new());
        let requests = Arc::new(AtomicUsize::new(0));
        let received = Arc::clone(&requests);
        tasks.spawn(submissions.clone().follow_ledger());
        tasks.spawn(async move {
            while let Some(event) = events.recv().await {
                let Event::Request { from, request, token } = event else { continue };
                let Some(proto::request::Request::Extension(proto::ExtensionRequest {
                    submission: Some(asked),
                    ..
                })) = request.request
                else {
                    continue;
                };
                received.fetch_add(1, Ordering::Relaxed);
                let mut answer = this.answer(from, asked).await;
                if let Some(Content::Part(bytes)) = &mut answer.content {
                    bytes[0] ^= u8::from(conduct == PeerKind::Corrupting);
                    served.fetch_add(1, Ordering::Relaxed);
                }
                if conduct != PeerKind::Silent {
                    let response = Some(answer.into());
                    network.respond(token, proto::Response { response });
                }
            }
        });
        Node { submissions, parts_served, requests, tasks }
    }

    pub async fn offering(&mut self, number: u8, dir: &TempDir) -> Node {
        let options = Options { offer_leader: true, ..Options::default() };
        self.node(number, dir, options, PeerKind::Honest).await
    }

    /// Submits `bytes` as miner `number`, and makes them lead.
    pub async fn win(&mut self, number: u8, miner: &Node, bytes: &[u8]) -> Submission {
        let row = self.submit(number, miner, bytes).await;
        self.decide(number);
        row
    }

    pub fn release_leader(&mut self) {
        let since = self.state.leader().unwrap().since.get();
        let release = since + u64::from(ganglion_api::private_epochs(&self.state));
        self.close_until(|state| state.next_epoch().get() >= release);
    }

    pub async fn honest(&mut self, number: u8, dir: &TempDir) -> Node {
        self.node(number, dir, Options::default(), PeerKind::Honest).await
    }

    pub fn close(&mut self, items: Vec<Item>) {
        self.state = fixture::close(&self.state, items).state;
        for view in &self.views {
            view.update(|now| {
                now.state = Arc::clone(&self.state);
                now.latencies.insert(self.state.epoch(), 1);
            });
        }
    }

    /// Certifies an epoch that contains only miner `number`'s submit operation, and returns the
    /// resulting ledger row.
    pub fn record(&mut self, number: u8, commitment: Digest, size: usize) -> Submission {
        let (subnet, author, size) = (*self.state.subnet(), hotkey(number), size as u64);
        let uid = self.state.uid_of(&author).unwrap();
        let nonce = self.state.participant(uid).unwrap().nonce;
        let challenge = PowChallenge::for_submission(&subnet, &author, nonce, &commitment, size);
        let difficulty = self.state.submission_difficulty().unwrap();
        let pow_nonce = (0..).find(|tried| challenge.is_solved_by(*tried, difficulty)).unwrap();
        let operation = Operation::Submit { commitment, size, pow_nonce };
        let (signer, valid_until) = (*author.as_bytes(), self.state.next_epoch());
        let op = RegistryOp { signer, nonce, valid_until, operation };
        self.close(vec![Item::sign(subnet, Body::RegistryOp(op), &key(number))]);
        self.state.submissions()[&uid].clone()
    }

    pub async fn submit(&mut self, number: u8, miner: &Node, bytes: &[u8]) -> Submission {
        let commitment = miner.upload(bytes).await;
        self.record(number, commitment, bytes.len())
    }
}

impl Node {
    pub fn shared(&self) -> (&View, &p2p::Handle) {
        (&self.submissions.0.view, &self.submissions.0.network)
    }

    /// Decides what to fetch, and returns whether that is nothing.
    pub fn plans_nothing(&self) -> bool {
        self.submissions.plan().is_empty()
    }

    pub fn is_unpacked(&self, row: &Submission) -> bool {
        self.submissions.0.store.of(row).unwrap().is_unpacked()
    }

    pub async fn upload(&self, bytes: &[u8]) -> Digest {
        let begun = self.submissions.begin_upload(index_of(bytes)).await.unwrap();
        let commitment = Digest::from_hex(&begun.commitment).unwrap();
        for (number, part) in (0..).zip(bytes.chunks(PART)) {
            self.submissions.upload_part(commitment, number, part.into()).await.unwrap();
        }
        commitment
    }

    pub async fn until_held(&self, row: &Submission) {
        until("the bytes", || self.submissions.0.store.held(row) == row.size).await;
    }

    pub async fn until_problem(&self, row: &Submission, words: &str) {
        until(words, || self.submissions.0.reports.of(row, false).transfer_problem.contains(words))
            .await;
    }

    pub async fn stop(mut self) {
        self.tasks.shutdown().await;
        self.submissions.0.network.shutdown();
        self.submissions.0.network.stopped().await;
    }
}

pub async fn until(what: &str, condition: impl Fn() -> bool) {
    let (end, mut ticks) =
        (Instant::now() + WATCHDOG, tokio::time::interval(Duration::from_millis(10)));
    while !condition() {
        assert!(Instant::now() < end, "timed out waiting for {what}");
        ticks.tick().await;
    }
}

pub fn dirs<const N: usize>() -> [TempDir; N] {
    std::array::from_fn(|_| TempDir::new().unwrap())
}

pub fn index_of(bytes: &[u8]) -> SubmissionIndex {
    let hashes = bytes.chunks(PART).map(SubmissionIndex::hash_part).collect();
    SubmissionIndex::new(bytes.len() as u64, hashes).unwrap()
}

/// Builds an archive of three parts with one file, `model`, whose bytes are all `fill`.
pub fn archive(fill: u8) -> Vec<u8> {
    let ([dir], mut bytes) = (dirs(), Vec::new());
    fs::write(dir.path().join("model"), vec![fill; 2 * PART + 100]).unwrap();
    ganglion_sandbox::archive::pack(dir.path(), &mut bytes, u64::MAX).unwrap();
    bytes
}

pub fn stored(dir: &TempDir, commitment: &Digest) -> std::path::PathBuf {
    dir.path().join("submissions").join(commitment.to_hex())
}

pub const PRIVATE_EPOCHS: u32 = 8;
pub const UNIT: u64 = Rao::PER_UNIT;

/// Creates a subnet with private submissions and two more validators, 7 and 8, whose stake is below
/// the threshold. Only 8 stays in the committee, because it belongs to the subnet's owner.
pub fn private_subnet() -> Subnet {
    let mut subnet = Subnet::with(|manifest| {
        for number in [7, 8] {
            manifest.participants.push(GenesisParticipant {
                hotkey: hotkey(number),
                coldkey: coldkey(100 + number),
                role: Role::Validator,
                stake: Rao::new(UNIT / 2),
                seed_tail: Some(fixture::element(number, 0)),
            });
        }
        manifest.owner = Some(coldkey(108));
        manifest.accounts.push((coldkey(107), Rao::new(100 * UNIT)));
        let rules = &mut manifest.hyperparameters;
        rules.unbonding_epochs = 4;
        (rules.stake_threshold, rules.revision_delay) = (Rao::new(UNIT), 2);
        rules.extensions.rules = Rules::V2;
        rules.extensions.competition.as_mut().unwrap().private_epochs = PRIVATE_EPOCHS;
    });
    subnet.close(Vec::new());
    subnet
}

pub fn coldkey(number: u8) -> Coldkey {
    Coldkey::new(*hotkey(number).as_bytes())
}

impl Subnet {
    pub fn revise_tracks(&mut self, change: impl FnOnce(&mut [Track])) {
        let mut table = self.state.tracks().clone();
        change(&mut table.0);
        let effective = self.state.next_epoch().next().next();
        self.operate(101, 0, Operation::ReviseTracks { effective, tracks: table.clone() });
        let revision = *self.state.revisions().keys().next().unwrap();
        self.operate(102, 0, Operation::Approve { revision });
        self.close_until(|state| *state.tracks() == table);
    }

    pub fn operate(&mut self, number: u8, nonce: u64, operation: Operation) {
        let (signer, valid_until) = (*hotkey(number).as_bytes(), self.state.next_epoch());
        let op = Body::RegistryOp(RegistryOp { signer, nonce, valid_until, operation });
        self.close(vec![Item::sign(*self.state.subnet(), op, &key(number))]);
    }

    /// Closes empty epochs until the condition is met.
    pub fn close_until(&mut self, condition: impl Fn(&State) -> bool) {
        while !condition(&self.state) {
            assert!(self.state.epoch().get() < 100);
            self.close(Vec::new());
        }
    }

    pub fn revise(&mut self, nonce: u64, name: &str, value: u64) {
        let changes = vec![Change { parameter: Parameter::named(name).unwrap().number, value }];
        let before = *self.state.hyperparameters();
        let effective = self.state.next_epoch().next().next();
        self.operate(101, nonce, Operation::Revise { effective, changes });
        let revision = *self.state.revisions().keys().next().unwrap();
        self.operate(102, nonce, Operation::Approve { revision });
        self.close_until(|state| *state.hyperparameters() != before);
    }

    /// Runs rounds in which miner `best` has the highest score, until the queue is empty.
    pub fn decide(&mut self, best: u8) {
        self.close_until(|state| state.contestants().contains(&state.queue()[0]));
        while !self.state.queue().is_empty() {
            let best = self.state.uid_of(&hotkey(best));
            self.play(|uid| if Some(uid) == best { 900_000 } else { 500_000 });
        }
    }

    /// Commits to one round's scores, and reveals them.
    pub fn play(&mut self, score: impl Fn(Uid) -> u32) {
        let (subnet, signer, epoch) = (*self.state.subnet(), hotkey(1), self.state.next_epoch());
        assert!(epoch.get() < 100);
        let means = self.state.contestants().into_iter().map(|uid| (uid, score(uid))).collect();
        let scores = RoundScores { leaves: Digest::new([1; 32]), means };
        let reveal = WeightReveal {
            signer,
            mechid: 0,
            epoch,
            seq: epoch.get(),
            committer: signer,
            entries: scores.weights(self.state.manifest().task.score_power),
            score_root: Sheet::root(&scores.to_bytes()),
            salt: Digest::new([2; 32]),
            task_preimage: fixture::element(1, epoch.get()),
            sheet: scores.to_bytes(),
        };
        let commitment = reveal.commitment(&subnet);
        let commit = WeightCommit { signer, mechid: 0, epoch, seq: epoch.get(), commitment };
        for body in [Body::WeightCommit(commit), Body::WeightReveal(reveal)] {
            self.close(vec![Item::sign(subnet, body, &key(1))]);
        }
    }
}

pub const A: TrackId = TrackId(0);
pub const B: TrackId = TrackId(1);

pub fn two_tracks(private_epochs: u32) -> Subnet {
    Subnet::with(|manifest| {
        let track = |name: &str| Track { name: name.into(), share: 500_000, ..Track::default() };
        manifest.extensions.tracks.tracks = Tracks(vec![track("a"), track("b")]);
        manifest.extensions.tracks.miners = [(hotkey(5), B), (hotkey(6), B)].into();
        let rules = &mut manifest.hyperparameters;
        rules.revision_delay = 2;
        rules.extensions.rules = Rules::V4;
        rules.extensions.committee.approval = true;
        rules.extensions.competition.as_mut().unwrap().private_epochs = private_epochs;
    })
}
