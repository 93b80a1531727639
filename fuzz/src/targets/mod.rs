//! The fuzz targets, grouped by the source of their input.

mod anchor;
mod calls;
mod canonical;
pub(crate) mod chain;
mod disk;
#[cfg(feature = "full")]
mod evm;
pub(crate) mod history;
mod http;
mod inclusion;
mod ledger;
mod participant;
pub(crate) mod sheet;
mod stored_epochs;
pub(crate) mod submission;
pub(crate) mod subtensor;
mod text;
mod tracks;
mod wire;
mod yuma;

use crate::Target;

/// Returns the valid response that [`wire::certified_cuts`] edits.
pub(crate) fn cuts() -> Vec<u8> {
    wire::CUTS.clone()
}

const KIB: usize = 1 << 10;
const MIB: usize = 1 << 20;
/// The memory limit for decoding one message: enough for the input, the protobuf message, the value
/// and its re-encoding.
const DECODER: usize = 8 * MIB;

macro_rules! target {
    ($name:literal, $source:literal, $run:expr, $memory:expr) => {
        Target { name: $name, source: $source, run: $run, memory: $memory }
    };
}

/// Targets that this build lacks: they need the feature `full`.
pub const LEFT_OUT: &[&str] = if cfg!(feature = "full") { &[] } else { &["evm_answers"] };

/// All fuzz targets in this build.
pub const TARGETS: &[Target] = &[
    // Gossip, requests and the store: the canonical messages.
    target!("item", "gossip, requests, store", canonical::item, DECODER),
    target!("item_body", "the body of an item, by kind", canonical::item_body, DECODER),
    target!("history_message", "milestones and old rows", history::history_message, 32 * MIB),
    target!("evidence", "gossip, cuts", canonical::evidence, DECODER),
    target!("registry_op", "gossip, HTTP", canonical::registry_op, DECODER),
    target!("list_body", "requests", canonical::list_body, DECODER),
    target!("cut", "requests, store", canonical::cut, DECODER),
    target!("certificate", "requests, store", canonical::certificate, DECODER),
    target!("epoch_bundle", "requests, certificate log", canonical::epoch_bundle, DECODER),
    target!("agreement_message", "gossip, agreement log", canonical::agreement_message, DECODER),
    target!("agreement_part", "gossip, agreement log", canonical::agreement_part, DECODER),
    target!("manifest", "the store", canonical::manifest, DECODER),
    target!("task_params", "manifests, operations, state rows", canonical::task_params, DECODER),
    target!("bundle_index", "transfers of bundles", canonical::bundle_index, DECODER),
    target!("submission_index", "transfers of submissions", canonical::submission_index, DECODER),
    target!("merkle_proof", "proof files", canonical::merkle_proof, DECODER),
    target!("external_registry", "a chain's registry", canonical::external_registry, DECODER),
    target!("committee_members", "requests, store", canonical::committee_members, DECODER),
    target!("epoch_link", "proof files", canonical::epoch_link, DECODER),
    target!("epoch_proof", "proof files", canonical::epoch_proof, DECODER),
    target!("fork", "requests, fork files", canonical::fork, DECODER),
    target!("snapshot_header", "requests, snapshot files", canonical::snapshot_header, DECODER),
    target!("snapshot_chunk", "requests, snapshot files", canonical::snapshot_chunk, DECODER),
    target!("result_rows", "requests, store, proof files", canonical::result_rows, DECODER),
    target!("address", "SS58 of every command and file", canonical::address, 256 * KIB),
    // Connections.
    target!("request", "a stream of a peer", wire::request, DECODER),
    target!("response", "a stream of a peer", wire::response, 16 * MIB),
    target!("peer_record", "gossip, requests, store", wire::peer_record, DECODER),
    target!("multiaddress", "peer records, settings", wire::multiaddress, MIB),
    target!("gossip", "every topic, as a participant receives it", wire::gossip, DECODER),
    target!("certified_cuts", "responses to a joining node", wire::certified_cuts, 16 * MIB),
    target!(
        "participant",
        "a peer's messages, answers and silence",
        participant::participant,
        64 * MIB
    ),
    // Files.
    target!("agreement_log", "agreement-*.log", disk::agreement_log, DECODER),
    target!("agreement_log_edited", "agreement-*.log", disk::agreement_log_edited, DECODER),
    target!("agreement_records", "agreement-*.log", participant::agreement_records, 64 * MIB),
    target!("certificate_log", "certificates.log", disk::certificate_log, DECODER),
    target!("certificate_log_edited", "certificates.log", disk::certificate_log_edited, DECODER),
    target!("watermark", "watermark", disk::watermark, DECODER),
    target!("fork_file", "fork-*", disk::fork_file, 16 * MIB),
    target!("record_file_edited", "milestones, eras", history::record_file_edited, 16 * MIB),
    target!("era_row", "the eras in a snapshot", history::era_row, 16 * MIB),
    target!("snapshot_file", "*.snapshot", disk::snapshot_file, DECODER),
    target!("joining_file", "snapshots/joining", disk::joining_file, 24 * MIB),
    target!("snapshot_edited", "*.snapshot of a state", disk::snapshot_edited, 16 * MIB),
    target!("state_rows", "the rows of a state", disk::state_rows, 16 * MIB),
    target!(
        "directory_edited",
        "every file of a data directory",
        stored_epochs::directory_edited,
        64 * MIB
    ),
    target!("old_directory", "a data directory of format 1", disk::old_directory, 16 * MIB),
    target!("archive", "files of `ganglion db export`", stored_epochs::archive, 64 * MIB),
    target!(
        "archive_edited",
        "files of `ganglion db export`",
        stored_epochs::archive_edited,
        64 * MIB
    ),
    target!("signing_history", "`ganglion keys history import`", text::signing_history, DECODER),
    target!(
        "signing_history_edited",
        "`ganglion keys history import`",
        text::signing_history_edited,
        DECODER
    ),
    target!("local_values", "scores and sealed rows", disk::local_values, DECODER),
    target!("manifest_toml", "subnet.toml", text::manifest_toml, 32 * MIB),
    target!("genesis_toml", "participants of a new subnet", text::genesis_toml, 32 * MIB),
    target!("package_toml", "ganglion.toml", text::package_toml, 32 * MIB),
    target!("config_toml", "config.toml", text::config_toml, 32 * MIB),
    target!("testnet_toml", "the file of a testnet", text::testnet_toml, 32 * MIB),
    target!("testnet_control", "testnet.json, its socket", text::testnet_control, 16 * MIB),
    target!("extrinsic", "clients of the subtensor endpoint", subtensor::extrinsic, DECODER),
    target!("subtensor_request", "the same clients", subtensor::request, 16 * MIB),
    target!("subtensor_record", "the records `axon` and `commitment`", subtensor::record, DECODER),
    target!("key_file", "keys/*.json", text::key_file, DECODER),
    target!("wallet_file", "Bittensor hotkey files", text::wallet_file, DECODER),
    target!("secret_uri", "the phrase or URI of a key", text::secret_uri, DECODER),
    target!("backward_proof", "proofs for `ganglion verify`", history::backward_proof, 16 * MIB),
    target!("proof_file", "proofs for `ganglion verify`", text::proof_file, 16 * MIB),
    target!("epoch_dump", "dumps for `ganglion epoch diff`", text::epoch_dump, 16 * MIB),
    target!("yuma_file", "vectors for `ganglion yuma`", text::yuma_file, 64 * MIB),
    target!("digits_data", "gzipped rows, saved lessons", text::digits_data, 128 * MIB),
    target!("submission_archive", "a miner's submission", submission::submission_archive, DECODER),
    // Anchors.
    target!("anchor_payload", "data stored on a chain", anchor::anchor_payload, MIB),
    target!("anchor_entry", "logs of witnesses", anchor::anchor_entry, MIB),
    target!("anchor_outbox", "the file of pending anchors", anchor::anchor_outbox, 16 * MIB),
    #[cfg(feature = "full")]
    target!("evm_answers", "the node of an EVM chain", evm::evm_answers, 64 * MIB),
    // HTTP and workers.
    target!("http_request", "paths, queries, headers, bodies", http::http_request, 64 * MIB),
    target!("http_body", "POST bodies", text::http_body, 16 * MIB),
    target!("api_answer", "a node's responses to the CLI", text::api_answer, 16 * MIB),
    target!("worker_answer", "a worker's stdout", text::worker_answer, 16 * MIB),
    target!("task_values", "inputs of tasks, answers of miners", text::task_values, 16 * MIB),
    target!("worker_call", "a worker's stdin", text::worker_call, 16 * MIB),
    // Calls.
    target!("call_channel", "a call stream of a peer", calls::call_channel, DECODER),
    target!("call_message", "a call of a gateway or a miner", calls::call_message, DECODER),
    target!("openai_request", "the OpenAI routes, and calls", calls::openai_request, 16 * MIB),
    target!("model_reply", "a model server, a worker's output", calls::model_reply, 16 * MIB),
    target!("gateway_response", "a saved response", calls::gateway_response, 16 * MIB),
    target!("audit", "an audit gateway, service-factors.json", calls::audit, 16 * MIB),
    target!("api_keys", "api-keys.json, api-key-usage.json", calls::api_keys, DECODER),
    // Computations on decoded values.
    target!("yuma", "any state of a subnet, two implementations", yuma::agrees, 16 * MIB),
    target!("execute", "any items in a cut", ledger::execute, 64 * MIB),
    target!("sheet", "the sheet in a reveal, through the ledger", sheet::sheet, DECODER),
    target!("inclusion", "any lists and cuts, two implementations", inclusion::inclusion, 16 * MIB),
];
