//! Targets for text: hand-written files, HTTP bodies and worker output.

use std::path::PathBuf;

use arbitrary::Unstructured;
use ganglion::api::dump::Dump;
use ganglion::api::{Explanation, Ledger, about, history, own_weights, types as api};
use ganglion::fuzzing::{self, HistoryFile, Local};
use ganglion::home::Home;
use ganglion::keys::{KeyPair, Password, Phrase, SecretUri};
use ganglion::models::digits::{TaskInput, TaskLabel};
use ganglion::{config, manifest};
use ganglion_runtime::proofs;
use ganglion_storage::{RoundCut, Watermark};
use ganglion_testnet::control::{Line, Order};
use ganglion_testnet::observe::Observation;
use ganglion_testnet::setup::State;
use ganglion_testnet::spec::{Flags, Spec};
use ganglion_types::{Canonical as _, Hotkey, Item, SubnetId, limits};
use ganglion_worker::protocol::{Forward, Hello, RpcError, WorkerInfo};
use ganglion_worker::serve::{Worker, serve};
use serde_json::value::RawValue;

use crate::edit::edited;

fn text(bytes: &[u8]) -> Option<&str> {
    std::str::from_utf8(bytes).ok()
}

/// Writes the input to a per-thread temporary file, for parsers that take a path.
fn file(name: &str, bytes: &[u8]) -> PathBuf {
    thread_local! {
        static DIR: tempfile::TempDir = tempfile::tempdir().expect("a temporary folder");
    }
    let path = DIR.with(|dir| dir.path().join(name));
    std::fs::write(&path, bytes).expect("a temporary file");
    path
}

/// Checks that a parsed manifest renders and parses back to the same subnet id.
pub(super) fn manifest_toml(bytes: &[u8]) {
    let Some(text) = text(bytes) else { return };
    match manifest::parse("subnet.toml", text) {
        Ok(read) => {
            let again = manifest::parse("again", &manifest::render(&read));
            assert_eq!(again.ok().map(|again| again.subnet_id()), Some(read.subnet_id()));
        }
        Err(problems) => assert!(!problems.to_string().is_empty()),
    }
}

pub(super) fn genesis_toml(bytes: &[u8]) {
    if let Some(text) = text(bytes)
        && let Err(problems) = manifest::parse_genesis("genesis.toml", text)
    {
        assert!(!problems.to_string().is_empty());
    }
}

pub(super) fn config_toml(bytes: &[u8]) {
    let path = file("config.toml", bytes);
    let dir = path.parent().expect("the file has a parent").to_owned();
    let args = config::ConfigArgs { data_dir: Some(dir.clone()), ..Default::default() };
    if let Err(error) = config::resolve(&args, &Home::new(Some(dir)), &|_| None) {
        assert!(!error.to_string().is_empty());
    }
}

/// Checks that a project's paths cannot leave its directory.
pub(super) fn package_toml(bytes: &[u8]) {
    let Some(text) = text(bytes) else { return };
    let Ok(project) = ganglion_config::package::Project::parse("ganglion.toml", text) else {
        return;
    };
    for path in project.requirements.iter().chain(&project.runner_paths) {
        let mut parts = std::path::Path::new(path).components();
        assert!(parts.all(|part| matches!(part, std::path::Component::Normal(_))), "{path}");
    }
}

pub(super) fn testnet_toml(bytes: &[u8]) {
    let Some(text) = text(bytes) else { return };
    match Spec::parse("testnet.toml", text, &Flags::default()) {
        Ok(spec) => assert!(spec.nodes.len() <= 1_000, "{} nodes", spec.nodes.len()),
        Err(error) => assert!(!error.to_string().is_empty()),
    }
}

/// Checks that an unencrypted key file yields the key of the address that it states.
pub(super) fn key_file(bytes: &[u8]) {
    let Some(text) = text(bytes) else { return };
    let Ok(file) = fuzzing::key_file(text) else { return };
    if !file.is_encrypted()
        && let Ok(pair) = file.open("key".as_ref(), &Password::none())
    {
        assert_eq!(Some(*pair.hotkey().as_bytes()), file.public());
    }
}

/// Checks that errors are one line long and never quote the secrets used in the seed inputs.
pub(super) fn wallet_file(bytes: &[u8]) {
    if let Err(error) = fuzzing::wallet_file(bytes) {
        let message = error.to_string();
        assert!(
            !["\n", "gauge", "72b7e97e"].iter().any(|part| message.contains(part)),
            "{message}"
        );
    }
}

pub(super) fn secret_uri(bytes: &[u8]) {
    let Some(text) = text(bytes) else { return };
    // Key stretching is slow, and longer derivation paths reach no new code.
    if text.len() > 512 {
        return;
    }
    let _ = Phrase::parse(text);
    let _ = SecretUri::parse(text);
}

pub(super) fn proof_file(bytes: &[u8]) {
    if let Ok(file) = proofs::ProofFile::parse(bytes) {
        let text = proofs::ProofFile::to_json(&file.proof);
        let again = proofs::ProofFile::parse(text.as_bytes());
        assert!(again.is_ok_and(|again| again.proof == file.proof));
        let _ = proofs::check(bytes, file.checkpoint);
    }
}

pub(super) fn epoch_dump(bytes: &[u8]) {
    let Ok(dump) = serde_json::from_slice::<Dump>(bytes) else { return };
    if let Ok((cut, stages)) = dump.read() {
        let again = Dump::new(&cut, &stages).read();
        assert!(again.is_ok_and(|again| again.0 == cut && again.1.len() == stages.len()));
    }
}

pub(super) fn yuma_file(bytes: &[u8]) {
    let path = file("vectors.jsonl", bytes);
    match fuzzing::yuma_vectors(path) {
        Ok(cases) => assert!(cases > 0),
        Err(error) => assert!(!error.is_empty()),
    }
}

pub(super) fn digits_data(bytes: &[u8]) {
    let _ = fuzzing::digits(bytes);
    if let Some(text) = text(bytes) {
        let _ = fuzzing::learner(text);
    }
}

pub(super) fn http_body(bytes: &[u8]) {
    if let Ok(body) = serde_json::from_slice::<api::SubmitOp>(bytes)
        && let Ok(item) = hex::decode(body.item.trim_start_matches("0x"))
        && let Ok(item) = Item::from_bytes(&item, limits::ITEM_BYTES)
    {
        let _ = (item.id(), item.verify());
    }
    if let Ok(body) = serde_json::from_slice::<api::TaskCall>(bytes) {
        let _ = body.input.to_string();
    }
    if let Ok(body) = serde_json::from_slice::<own_weights::SetWeights>(bytes) {
        let values: Vec<f64> = body.values.into_iter().flatten().flatten().collect();
        let scaled = own_weights::scale(&values).unwrap_or_default();
        assert!(scaled.iter().all(|value| *value <= ganglion_types::average::ONE));
    }
}

pub(super) fn api_answer(bytes: &[u8]) {
    macro_rules! read {
        ($($name:ident)*) => {$(
            if let Ok(answer) = serde_json::from_slice::<api::$name>(bytes) {
                assert!(!format!("{answer:?}").is_empty());
            }
        )*};
    }
    read!(Status Ready Peer Metagraph EpochSummary EpochDetail Registration OpCheck OpStatus TaskAnswers
        TaskSample Score ErrorBody Stages StageRows ReplayReport SubmittedOp Account InForce Revisions AnchorFound AnchorEntry);
    let _ = serde_json::from_slice::<Explanation>(bytes).map(|explanation| explanation.to_text());
    let _ = serde_json::from_slice::<Ledger>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::rounds::Rounds>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::package::SubnetPackages>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::submissions::Records>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::submissions::SubmissionReports>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::submissions::SubmissionTerms>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::competition::Leaderboard>(bytes);
    assert!(fuzzing::reported_metrics(bytes).len() <= 8);
    assert!(fuzzing::reported_cards(bytes).len() <= 8 * 256);
    fuzzing::prizes_and_media(bytes);
    let _ = serde_json::from_slice::<Observation>(bytes);
    let _ = serde_json::from_slice::<about::NodeInfo>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::invitation::InvitationReport>(bytes);
    let _ = serde_json::from_slice::<about::SubnetInfo>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::links::Links>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::seats::Seats>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::shares::Shares>(bytes);
    let _ = serde_json::from_slice::<own_weights::OwnWeights>(bytes);
    let _ = serde_json::from_slice::<history::ParticipantHistory>(bytes);
    let _ = serde_json::from_slice::<history::RecentHistory>(bytes);
    let _ = serde_json::from_slice::<history::Payouts>(bytes);
    let _ = serde_json::from_slice::<history::Signers>(bytes);
    let _ = serde_json::from_slice::<history::EpochCut>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::account_history::AccountHistory>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::account_history::Earnings>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::StatementPage>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::TracksReport>(bytes);
    let _ = serde_json::from_slice::<ganglion::api::ProposedTracks>(bytes);
}

/// Checks that a slashing-protection file is either rejected with a message or round-trips.
pub(super) fn signing_history(bytes: &[u8]) {
    let Some(text) = text(bytes) else { return };
    match HistoryFile::parse(text) {
        Ok(file) => {
            let again = serde_json::to_string(&file).expect("plain data is JSON");
            assert_eq!(HistoryFile::parse(&again).as_ref(), Ok(&file));
            let _ = file.watermark(SubnetId::new([0x51; 32]), Hotkey::new([1; 32]));
            let _ = file.local();
        }
        Err(error) => assert!(!error.to_string().is_empty()),
    }
}

/// Edits a signed slashing-protection file. Importing must fail or give the original watermark.
pub(super) fn signing_history_edited(bytes: &[u8]) {
    let mut u = Unstructured::new(bytes);
    let Ok(given) = watermark(&mut u) else { return };
    let subnet = SubnetId::new([0x51; 32]);
    let key = KeyPair::from_seed(&[1; 32]);
    let file = HistoryFile::new(subnet, &key, &given, &Local::new());
    let written = serde_json::to_vec(&file).expect("plain data is JSON");
    let changed = edited(&written, u.take_rest());
    let Ok(text) = std::str::from_utf8(&changed) else { return };
    match HistoryFile::parse(text).and_then(|file| file.watermark(subnet, key.hotkey())) {
        Ok(read) => assert_eq!(read, given, "an altered watermark was accepted"),
        Err(error) => assert!(changed != written, "an unedited file was rejected: {error}"),
    }
}

fn watermark(u: &mut Unstructured<'_>) -> arbitrary::Result<Watermark> {
    let value = |u: &mut Unstructured<'_>| -> arbitrary::Result<Option<RoundCut>> {
        let held = u.arbitrary::<Option<(u32, [u8; 32])>>()?;
        Ok(held.map(|(round, cut)| RoundCut { round, cut }))
    };
    Ok(Watermark {
        epoch: u.arbitrary()?,
        round: u.arbitrary()?,
        step: u.arbitrary()?,
        locked: value(u)?,
        valid: value(u)?,
        item_seq_reserved: u.arbitrary()?,
        ..Watermark::default()
    })
}

/// Decodes a testnet's state file, and the requests and responses on its control socket.
pub(super) fn testnet_control(bytes: &[u8]) {
    if let Ok(state) = serde_json::from_slice::<State>(bytes) {
        let again = serde_json::to_vec(&state).expect("plain data is JSON");
        assert_eq!(serde_json::from_slice::<State>(&again).ok(), Some(state));
    }
    if let Ok(order) = serde_json::from_slice::<Order>(bytes) {
        let again = serde_json::to_vec(&order).expect("plain data is JSON");
        assert_eq!(serde_json::from_slice::<Order>(&again).ok(), Some(order));
    }
    let _ = serde_json::from_slice::<Line>(bytes);
}

/// Checks that untrusted task inputs and answers reach a worker unchanged and on one line. Also
/// parses them as values of the digits task.
pub(super) fn task_values(bytes: &[u8]) {
    if let Some(line) = fuzzing::payload(bytes.to_vec()) {
        assert!(!line.contains(['\n', '\r']), "the value contains a line break");
        let value = |text: &[u8]| serde_json::from_slice::<serde_json::Value>(text).ok();
        assert_eq!(value(line.as_bytes()), value(bytes), "the value changed");
    }
    if let Ok(input) = serde_json::from_slice::<TaskInput>(bytes) {
        let _ = input.image();
    }
    let _ = serde_json::from_slice::<TaskLabel>(bytes);
}

pub(super) fn worker_answer(bytes: &[u8]) {
    bytes.split(|byte| *byte == b'\n').for_each(fuzzing::worker_line);
}

/// A worker that returns its input.
struct Echo;

impl Worker for Echo {
    fn hello(&mut self, hello: &Hello) -> Result<WorkerInfo, RpcError> {
        let _ = format!("{hello:?}");
        Err(RpcError { code: 1, message: "no".into() })
    }

    fn forward(&mut self, call: &Forward) -> Result<Box<RawValue>, RpcError> {
        Ok(call.input.clone())
    }
}

pub(super) fn worker_call(bytes: &[u8]) {
    let mut out = Vec::new();
    let calls = bytes.split(|byte| *byte == b'\n').count();
    if serve(&mut Echo, bytes, &mut out).is_ok() {
        let answers = out.split(|byte| *byte == b'\n').filter(|line| !line.is_empty());
        let answers: Vec<serde_json::Value> =
            answers.map(|line| serde_json::from_slice(line).expect("answers are JSON")).collect();
        assert!(answers.len() <= calls, "more answers than calls");
    }
}
