//! Tests that the independent Rust and Python verifiers accept valid proofs, and reject tampered
//! ones with the same code.

mod backward;
mod tampering;

use std::collections::BTreeMap;
use std::path::Path;

use ganglion::api::types::Status;
use ganglion_consensus::proof::Checkpoint;
use ganglion_runtime::proofs::{BackwardProof, ProofFile, check};
use ganglion_types::{
    Canonical, Certificate, CommitteeMembers, Cut, Epoch, EpochProof, Operation, Rao, Round,
    VoteType, limits,
};
use serde_json::{Value, json};

use self::tampering::{resign, tampered};
use crate::support::run::Ganglion;
use crate::support::world::{World, hotkey};
use crate::verifiers::{Verifiers, python_verdicts};

pub(crate) const LAST: u64 = 8;

/// Builds a subnet of three equal validators and two miners. A stake operation in epoch 3 changes
/// the committee.
pub(crate) fn subnet_with_history() -> World {
    let world = World::new(&[30, 30, 30], 2);
    for epoch in 1..=LAST {
        for number in 0..3 {
            world.weigh(number, &[(3, u16::MAX), (4, 32_768)]);
        }
        if epoch == 3 {
            let amount = Rao::new(Rao::PER_UNIT);
            let item = world.operation(1, 0, Operation::Stake { hotkey: hotkey(1), amount });
            world.submit(item);
        }
        world.close();
    }
    world
}

pub(crate) fn proof(world: &World, from: u64, epoch: u64, number: u8) -> EpochProof {
    let path = format!("/v1/epochs/{epoch}/proof/{}?from={from}", hotkey(number));
    let text = world.client().get_value(&path).unwrap().to_string();
    ProofFile::parse(text.as_bytes()).unwrap().proof
}

fn cut_at(world: &World, epoch: u64) -> Cut {
    let bytes = world.reader().cut(epoch).unwrap().unwrap();
    Cut::from_bytes(&bytes, limits::AGREEMENT_BYTES).unwrap()
}

fn checkpoint(world: &World, epoch: u64) -> Checkpoint {
    Checkpoint { epoch: Epoch::new(epoch), cut: cut_at(world, epoch).id() }
}

/// Adds every epoch's certificate to a proof.
fn with_all_certificates(world: &World, mut proof: EpochProof) -> EpochProof {
    for link in &mut proof.links {
        let bytes = world.reader().certificate(link.cut.epoch.get()).unwrap().unwrap();
        link.certificate = Some(Certificate::from_bytes(&bytes, limits::AGREEMENT_BYTES).unwrap());
    }
    proof
}

/// Proof files by name, each with its expected error code, or `None` if it is valid.
type Files = BTreeMap<String, (Vec<u8>, Option<&'static str>)>;

fn good_files(world: &World) -> Files {
    let mut files = Files::new();
    let mut add = |name: &str, proof: &EpochProof| {
        files.insert(name.into(), (ProofFile::to_json(proof).into_bytes(), None));
    };
    add("short", &proof(world, 1, LAST, 3));
    add("with every certificate", &with_all_certificates(world, proof(world, 1, LAST, 3)));
    add("a validator", &proof(world, 1, LAST, 0));
    add("the next epoch", &proof(world, 1, 2, 4));
    add("the checkpoint itself", &proof(world, 1, 1, 4));
    files
}

/// Writes the files and their verdicts for the explorer's browser tests.
fn export(dir: &Path, files: &Files, checkpoint: &str) {
    std::fs::create_dir_all(dir).unwrap();
    let entries = files.iter().enumerate().map(|(number, (name, (bytes, code)))| {
        std::fs::write(dir.join(number.to_string()), bytes).unwrap();
        json!({"file": number.to_string(), "name": name, "code": code})
    });
    let index = json!({"checkpoint": checkpoint, "files": entries.collect::<Vec<_>>()});
    std::fs::write(dir.join("index.json"), index.to_string()).unwrap();
}

fn check_payout_files(verifiers: Verifiers) {
    let world = subnet_with_history();
    let checkpoint = checkpoint(&world, 1);
    let (good, tampered) = (good_files(&world), tampered(&world));
    let codes: std::collections::BTreeSet<_> = tampered.values().map(|(_, code)| *code).collect();
    assert!(tampered.len() >= 75 && codes.len() == 23, "{} {codes:?}", tampered.len());
    assert_verdicts(&good.into_iter().chain(tampered).collect(), checkpoint, "", verifiers);
}

fn check_files_with_standings(verifiers: Verifiers) {
    let world = crate::leaderboard::challenged();
    let file = |epoch: u64| {
        world.client().get_value(&format!("/v1/epochs/{epoch}/proof/{}?from=1", hotkey(2))).unwrap()
    };
    let (good, earlier) = (file(5), file(4));
    let changed = |change: &dyn Fn(&mut Value)| {
        let mut value = good.clone();
        change(&mut value);
        value
    };
    let header = |value: Value| changed(&|file| file["header"] = value.clone());
    let part = |key: &str, value: &Value| changed(&|file| file["header"][key] = value.clone());
    let claim = json!({"row": good["claim"]["row"], "merkle": good["claim"]["merkle"]});
    let files = [
        ("a leader and a challenger", good.clone(), None),
        ("no leader", file(2), None),
        ("the checkpoint itself", file(1), None),
        ("no header", changed(&|file| drop(file.as_object_mut().unwrap().remove("header"))), None),
        ("the header of another epoch", header(earlier["header"].clone()), Some("merkle")),
        ("other standings", part("row", &earlier["header"]["row"]), Some("merkle")),
        ("a row as header", header(claim), Some("merkle")),
        ("a null header", header(Value::Null), Some("json")),
        (
            "a list as header",
            header(json!([good["header"]["row"], good["header"]["merkle"]])),
            Some("json"),
        ),
        ("an unknown key", part("leader", &json!(3)), Some("json")),
        ("a header that is not hex", part("row", &json!("0G")), Some("hex")),
        ("an empty path", part("merkle", &json!("")), Some("encoding")),
    ];
    let files =
        files.map(|(name, value, code)| (name.to_owned(), (value.to_string().into_bytes(), code)));
    assert_verdicts(&files.into(), checkpoint(&world, 1), "leader", verifiers);
}

fn check_files_with_tracks(verifiers: Verifiers) {
    let worlds = [
        ("tracks", crate::track_display::with_leaders()),
        ("eight-tracks", crate::track_display::largest()),
    ];
    for (directory, world) in worlds {
        let file = |epoch: u64, query: &str| {
            let path = format!("/v1/epochs/{epoch}/proof/{}?{query}", hotkey(5));
            world.client().get_value(&path).unwrap()
        };
        let mut tampered = file(5, "from=4");
        tampered["header"]["row"] = file(4, "from=4")["header"]["row"].clone();

        let files = [
            ("a leader on each track", file(5, "from=4"), None),
            ("backwards", file(3, "at=4"), None),
            ("other tracks", tampered, Some("merkle")),
        ];
        let files = files
            .map(|(name, value, code)| (name.to_owned(), (value.to_string().into_bytes(), code)));
        assert_verdicts(&files.into(), checkpoint(&world, 4), directory, verifiers);
    }
}

const CHECKS: [fn(Verifiers); 4] = [
    check_payout_files,
    check_files_with_standings,
    check_files_with_tracks,
    backward::check_files,
];

#[test]
fn the_verifier_takes_good_files_and_refuses_tampered_ones() {
    CHECKS.into_iter().for_each(|check| check(Verifiers::Rust));
}

#[test]
#[ignore = "needs Python with cryptography; `.ci/run verifiers` runs it"]
fn both_verifiers_refuse_tampered_files_for_the_same_reason() {
    CHECKS.into_iter().for_each(|check| check(Verifiers::Both));
}

/// Checks the files, and exports them to a subdirectory.
fn assert_verdicts(
    files: &Files,
    checkpoint: Checkpoint,
    subdirectory: &str,
    verifiers: Verifiers,
) {
    let dir = tempfile::tempdir().unwrap();
    let (mut numbers, mut wrong) = (BTreeMap::new(), Vec::new());
    for (number, (name, (bytes, code))) in files.iter().enumerate() {
        let found = if BackwardProof::is_in(bytes) {
            BackwardProof::parse(bytes).and_then(|proof| proof.verify(checkpoint)).map(drop)
        } else {
            check(bytes, checkpoint).map(drop)
        };
        let found = found.as_ref().err().map(ganglion_runtime::proofs::Refusal::code);
        if found != *code {
            wrong.push((name, found, *code));
        }
        std::fs::write(dir.path().join(number.to_string()), bytes).unwrap();
        numbers.insert(number.to_string(), (name, *code));
    }
    assert_eq!(wrong, [], "name, code given, code expected");
    let trusted = format!("{}:{}", checkpoint.epoch, checkpoint.cut.to_hex());
    if let Some(dir) = std::env::var_os("GANGLION_TEST_PROOFS") {
        export(&Path::new(&dir).join(subdirectory), files, &trusted);
    }
    if verifiers == Verifiers::Rust {
        return;
    }
    let verdicts = python_verdicts(dir.path(), ["--checkpoint", &trusted]);
    assert_eq!(verdicts.len(), files.len());
    let wrong: Vec<_> = verdicts
        .iter()
        .map(|(number, verdict)| (numbers[number].0, verdict.as_deref(), numbers[number].1))
        .filter(|(_, given, expected)| given != expected)
        .collect();
    assert_eq!(wrong, [], "Python verifier: name, code given, code expected");
}

#[test]
fn proof_omits_redundant_certificates_and_committees() {
    let world = subnet_with_history();
    let proof = proof(&world, 0, LAST, 3);
    assert_eq!(proof.links.len(), 8);
    let with = |predicate: fn(&ganglion_types::EpochLink) -> bool| {
        proof.links.iter().filter(|link| predicate(link)).count()
    };
    // The proof needs one certificate before each committee change, and one for the last cut.
    let committees = with(|link| link.committee.is_some());
    assert_eq!((committees, with(|link| link.certificate.is_some())), (2, 2));
    let start = checkpoint(&world, 0);
    let short = ganglion_consensus::proof::verify(&proof, start).unwrap();
    assert_eq!((short.cuts, short.certificates, short.signatures), (8, 2, 6));
    let long =
        ganglion_consensus::proof::verify(&with_all_certificates(&world, proof), start).unwrap();
    assert_eq!((long.cuts, long.certificates, long.signatures), (8, 8, 24));
}

#[test]
fn a_committee_cannot_be_replaced_by_a_run_of_cuts_without_certificates() {
    // An attacker without committee keys forges a chain of cuts, and signs the last with its own
    // committee. Every variant of that proof must be rejected.
    let world = subnet_with_history();
    let start = checkpoint(&world, 1);
    let mut forged = proof(&world, 1, LAST, 3);
    let (own, stake) = (hotkey(9), 1_000);
    let members = CommitteeMembers(vec![(own, stake)]);
    let root = ganglion_consensus::proof::committee_of(&members).unwrap().digest();
    forged.links.truncate(3);
    let mut prev = start.cut;
    for link in &mut forged.links {
        link.cut.prev = prev;
        link.cut.next_committee_root = root;
        link.certificate = None;
        prev = link.cut.id();
    }
    let last = forged.links.last_mut().unwrap();
    let mut certificate = Certificate {
        epoch: last.cut.epoch,
        round: Round::new(0),
        cut: last.cut.id(),
        signatures: Vec::new(),
    };
    resign(&mut certificate, VoteType::Precommit, forged.subnet, &[9]);
    last.certificate = Some(certificate);
    forged.epoch = last.cut.epoch;
    let code =
        |proof: &EpochProof| ganglion_consensus::proof::verify(proof, start).unwrap_err().code();
    assert_eq!(code(&forged), "certificate_missing");
    forged.links[1].committee = Some(members.clone());
    assert_eq!(code(&forged), "certificate_missing");
    forged.links[0].committee = Some(members);
    assert_eq!(code(&forged), "committee");
}

#[test]
fn python_verifier_has_the_same_limits() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples/python/verify.py");
    let text = std::fs::read_to_string(path).unwrap();
    for (name, value) in [
        ("CUT_ITEMS_MAX", limits::CUT_ITEMS),
        ("COMMITTEE_MAX", limits::COMMITTEE),
        ("LINKS_MAX", ganglion_types::proof::LINKS_MAX),
        ("ROW_BYTES_MAX", ganglion_types::proof::ROW_BYTES_MAX),
        ("PROOF_NODES_MAX", ganglion_types::merkle::PROOF_NODES_MAX),
    ] {
        assert!(text.contains(&format!("\n{name} = {value}\n")), "{name} = {value}");
    }
}

#[test]
fn the_commands_prove_and_verify_and_say_what_they_did_not_check() {
    let world = subnet_with_history();
    let ganglion = Ganglion::new();
    let api = world.api();
    let key = hotkey(3).to_string();
    let epoch = LAST.to_string();
    let proof = ganglion.ok(&["epoch", "prove", &epoch, &key, "--api", &api]);
    let file = ganglion.file("proof.json", &proof, 0o644);
    let genesis = checkpoint(&world, 0).cut.to_hex();
    let good = ["verify", &file, "--checkpoint", &format!("0:{genesis}")];
    let text = ganglion.ok(&good);
    for expected in [&key[..], "NOT checked", "2 certificates", "the checkpoint is right"] {
        assert!(text.contains(expected), "{expected} in {text}");
    }
    let value = ganglion.json(&good);
    let status: Status = world.client().get("/v1/status").unwrap();
    assert_eq!((value["holds"].as_bool(), value["uid"].as_u64()), (Some(true), Some(3)));
    assert_eq!(value["cut"].as_str(), Some(&status.cut[..]));

    let refused =
        ganglion.run(&["verify", &file, "--checkpoint", &format!("1:{genesis}"), "--json"]);
    assert_eq!(refused.code, 1, "{refused:?}");
    let value: Value = serde_json::from_str(&refused.out).unwrap();
    assert_eq!(value["code"].as_str(), Some("checkpoint"));
    let found: Value = serde_json::from_str(&refused.err).unwrap();
    assert_eq!(found["errors"][0]["code"].as_str(), Some("proof-refused"), "{found}");
    let message = found["errors"][0]["message"].as_str().unwrap();
    assert!(message.starts_with("proof verification failed (checkpoint): "), "{found}");
    ganglion.refused(
        &["verify", &file, "--checkpoint", "12"],
        2,
        "invalid checkpoint \"12\"",
        "Give the epoch, a colon and the 64 hex characters of its cut id.",
    );
    let later =
        ganglion.ok(&["epoch", "prove", &epoch, &key, "--from-checkpoint", "7", "--api", &api]);
    let later = ganglion.file("later.json", &later, 0o644);
    let start = format!("7:{}", checkpoint(&world, 7).cut.to_hex());
    assert!(
        ganglion
            .ok(&["verify", &later, "--checkpoint", &start])
            .contains("1 cuts form an unbroken chain")
    );
    for (path, status) in [
        (format!("/v1/epochs/{LAST}/proof/{}", hotkey(50)), 404),
        (format!("/v1/epochs/99/proof/{key}"), 404),
        (format!("/v1/epochs/2/proof/{key}?from=3"), 404),
        ("/v1/epochs/2/proof/nobody".into(), 400),
    ] {
        let error = world.client().get_value(&path).unwrap_err();
        assert_eq!(error.status(), Some(status), "{path}");
    }
}
