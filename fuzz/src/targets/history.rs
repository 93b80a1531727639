//! Targets for eras, milestones and backward proofs.

use std::path::Path;
use std::sync::{Arc, LazyLock};

use ganglion_consensus::ledger::{State, execute};
use ganglion_consensus::proof::Checkpoint;
use ganglion_persist::{
    Milestone, Pruning, Rows, StoreWriter, maintain_log, restart, stored_answer,
};
use ganglion_runtime::history::sources::{Sources, decode_pay};
use ganglion_runtime::proofs::{BackwardProof, Payee};
use ganglion_storage::files::faulty::FaultyDisk;
use ganglion_storage::{Reader, Store};
use ganglion_subnet::Commit;
use ganglion_types::extensions::Rules;
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{Certificate, Cut, Digest, EpochBundle, Rao, Round, proto};
use prost::Message as _;

use super::ledger::fixture::Subnet;
use crate::edit::edited;

const EPOCHS: u64 = 10;

/// A node after two eras of four epochs.
struct Node {
    disk: FaultyDisk,
    reader: Reader,
    state: State,
}

static NODE: LazyLock<Node> = LazyLock::new(|| {
    let subnet = Subnet::with(&[50 * Rao::PER_UNIT; 2], 1, |manifest| {
        manifest.hyperparameters.unbonding_epochs = 2;
        manifest.hyperparameters.extensions.rules = Rules::V3;
        manifest.hyperparameters.extensions.rewards.era_epochs = 4;
    });
    let disk = FaultyDisk::new();
    let id = *subnet.manifest.subnet_id().as_bytes();
    Store::init_on(Arc::new(disk.clone()), dir(), id).expect("an empty disk");
    let (mut store, found) =
        Store::open_on(Arc::new(disk.clone()), dir(), id).expect("a new store");
    let mut state = restart::recover(&mut store, &found, &subnet.manifest).expect("genesis");
    let mut writer = StoreWriter::new(store, true);
    for _ in 0..EPOCHS {
        let commit = close(&state);
        writer.commit(&commit).expect("the disk has no faults");
        state = State::clone(&commit.state);
    }
    let reader = writer.reader().clone();
    let pruning = Pruning { history_epochs: 4, anchored: None };
    maintain_log(&reader, &state, Some(pruning)).expect("the disk has no faults");
    Node { disk, reader, state }
});

fn dir() -> &'static Path {
    Path::new("/d")
}

/// Executes an empty epoch, which nobody signs.
fn close(state: &State) -> Commit {
    let epoch = state.next_epoch();
    let time = state.chain().time + 1;
    let executed = execute(state, time, &[]).expect("an empty cut");
    let cut = Cut {
        subnet: *state.subnet(),
        epoch,
        prev: state.head(),
        lists: Vec::new(),
        items: Vec::new(),
        time,
        registry: Digest::ZERO,
        result_root: executed.roots.result_root,
        state_root: executed.roots.state_root,
        next_committee_root: executed.roots.next_committee_root,
    };
    let id = cut.id();
    let certificate = Certificate { epoch, round: Round::new(0), cut: id, signatures: Vec::new() };
    let result = executed.result.clone();
    let next = Arc::new(executed.into_state(id));
    let bundle = EpochBundle { cut, certificate, items: Vec::new() };
    let rows = next.changed_rows(state);
    Commit { bundle, id, rows, result, receipts: Vec::new(), weights: Vec::new(), state: next }
}

fn proofs() -> Vec<BackwardProof> {
    let member = &NODE.state.manifest().participants[0];
    let hotkey = Payee::Hotkey(member.hotkey);
    let wanted = [(2, hotkey), (9, hotkey), (EPOCHS, hotkey), (2, Payee::Coldkey(member.coldkey))];
    let mut sources = Sources { reader: &NODE.reader, fetcher: None };
    let prove = |(epoch, payee)| sources.prove(&NODE.state, epoch, payee, EPOCHS).expect("stored");
    wanted.map(prove).into()
}

/// Returns valid inputs, each with its target.
pub(crate) fn seeds() -> Vec<(&'static str, Vec<u8>)> {
    let milestones = proto::ExtensionRequest {
        milestones: Some(Box::new(proto::CutsRequest { from: 0, max: 2 })),
        ..proto::ExtensionRequest::default()
    };
    let rows = [Rows::Pay(1), Rows::Result(2), Rows::Epochs { first: 1, end: 5 }];
    let mut seeds = vec![("record_file_edited", (0..20).collect())];
    for request in rows.into_iter().flat_map(Rows::requests).chain([Request::Extension(milestones)])
    {
        let request = proto::Request { request: Some(request) };
        seeds.push(("history_message", request.encode_to_vec()));
        let response = Some(stored_answer(&NODE.reader, request));
        seeds.push(("history_message", proto::Response { response }.encode_to_vec()));
    }
    seeds.extend(
        proofs().iter().map(|proof| ("backward_proof", proof.to_value().to_string().into_bytes())),
    );
    seeds.extend(
        NODE.state
            .rows()
            .range((1, vec![8])..(1, vec![10]))
            .map(|(_, row)| ("era_row", row.clone())),
    );
    seeds
}

/// Reads the input as a request for old history, and as a response to one.
pub(super) fn history_message(bytes: &[u8]) {
    if let Ok(request @ proto::Request { request: Some(Request::Extension(_)) }) =
        proto::Request::decode(bytes)
    {
        assert!(stored_answer(&NODE.reader, request).encoded_len() < 16_384);
    }
    match proto::Response::decode(bytes) {
        Ok(proto::Response { response: Some(Response::Cuts(cuts)) }) => {
            for milestone in Milestone::decode_all(cuts) {
                assert!(!milestone.is_certified(), "nobody signed");
                assert!(Milestone::decode_all(milestone.to_proto()).eq([milestone]));
            }
        }
        Ok(response) => {
            let rows = Rows::Pay(1).in_response(response).unwrap_or_default();
            assert!(decode_pay(&rows).count() <= bytes.len() / 34);
        }
        Err(_) => {}
    }
}

/// No changed file may verify against the true cut.
pub(super) fn backward_proof(bytes: &[u8]) {
    let Some(Ok(proof)) = BackwardProof::is_in(bytes).then(|| BackwardProof::parse(bytes)) else {
        return;
    };
    assert_eq!(BackwardProof::parse(proof.to_value().to_string().as_bytes()).as_ref(), Ok(&proof));
    if proof.verify(Checkpoint { epoch: NODE.state.epoch(), cut: NODE.state.head() }).is_ok() {
        assert!(proofs().contains(&proof));
    }
}

/// Puts the input in place of the open era and of a closed one. A state that loads must go on.
pub(super) fn era_row(bytes: &[u8]) {
    for key in [vec![8], vec![9, 0, 0, 0, 0, 0, 0, 0, 1]] {
        let mut rows = NODE.state.rows();
        rows.insert((1, key), bytes.to_vec());
        if let Ok(state) = State::from_rows(NODE.state.manifest().clone(), NODE.state.head(), &rows)
        {
            assert_eq!(state.rows(), rows);
            close(&close(&close(&state).state).state);
        }
    }
}

/// Edits the file of milestones. No changed record may be read back.
pub(super) fn record_file_edited(bytes: &[u8]) {
    let disk = NODE.disk.copy();
    let path = dir().join("milestones");
    disk.plant(&path, &edited(&disk.content(&path).expect("the file exists"), bytes));
    let opened = Store::open_on(Arc::new(disk), dir(), *NODE.state.subnet().as_bytes());
    let (store, _) = opened.expect("opening does not read the file");
    let [file, original] = [store.reader(), &NODE.reader].map(Reader::milestone_file);
    for key in file.keys().expect("the disk has no faults") {
        let [read, written] = [file, original].map(|file| file.get(key).expect("no faults"));
        assert!(read.is_none() || read == written);
    }
}
