//! Compares the Python verifier with the Rust one, including genesis derived from a manifest.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use ganglion_consensus::ledger::State;
use ganglion_runtime::proofs::ProofFile;
use ganglion_types::{ConsensusMode, CutId, Hyperparameters, Manifest, Marking, Rao};
use serde_json::Value;

use crate::proof::{LAST, proof, subnet_with_history};
use crate::support::run::Ganglion;
use crate::support::world::{World, coldkey};

fn example(name: &str) -> PathBuf {
    crate::repository::root().join("examples/python").join(name)
}

/// The verifiers that a test asks. The README's test command needs no Python.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Verifiers {
    Rust,
    Both,
}

/// Runs the Python verifier on each file in `dir` with the given trust flags. Returns each file's
/// error code.
pub(crate) fn python_verdicts(
    dir: &Path,
    trust_flags: [&str; 2],
) -> BTreeMap<String, Option<String>> {
    let output = Command::new("python3")
        .arg(example("verify.py"))
        .arg("--json")
        .args(trust_flags)
        .args(std::fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path()))
        .output()
        .unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let verdicts = text.lines().map(|line| {
        let line: Value = serde_json::from_str(line).unwrap();
        let name = Path::new(line["file"].as_str().unwrap()).file_name().unwrap();
        assert_eq!(line["holds"].as_bool(), Some(line["code"].is_null()));
        (name.to_str().unwrap().to_owned(), line["code"].as_str().map(str::to_owned))
    });
    let verdicts: BTreeMap<_, _> = verdicts.collect();
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(error, "", "the verifier prints only verdicts");
    verdicts
}

/// The Python and Rust verifiers derive the same genesis cut from a manifest.
#[test]
#[ignore = "needs Python with cryptography; `.ci/run verifiers` runs it"]
fn both_verifiers_derive_one_genesis_from_a_manifest() {
    let derive = example("genesis.py");
    let ganglion = Ganglion::new();
    let changes: [fn(&mut Manifest); 9] = [
        |_| (),
        |manifest| {
            manifest.hyperparameters.liquid_alpha_consensus_mode = Some(ConsensusMode::Current)
        },
        |manifest| manifest.hyperparameters.liquid_alpha_consensus_mode = Some(ConsensusMode::Auto),
        |manifest| manifest.hyperparameters.marking = Some(Marking::OFF),
        |manifest| {
            let (tolerance, slack, least_agreement) = (10_001, 500_000, 1_000_000);
            let marking = Marking { tolerance, slack, least_agreement, ..Marking::OFF };
            manifest.hyperparameters.commit_reveal_weights_enabled = true;
            manifest.hyperparameters.marking = Some(Marking {
                marks: 3,
                warm_up: 300,
                enforce: true,
                service_factors: true,
                ..marking
            });
        },
        |manifest| manifest.owner = Some(coldkey(1)),
        |manifest| manifest.parent = Some(CutId::new([7; 32])),
        |manifest| {
            manifest.accounts.truncate(1);
            manifest.accounts[0].1 = Rao::new(1_234_567_891);
            manifest.epoch_ms = 61_500;
            manifest.genesis_time += 1;
        },
        |manifest| {
            let rules = &mut manifest.hyperparameters;
            rules.alpha_sigmoid_steepness = 777;
            rules.min_burn = Rao::new(2_000_000_001);
            rules.stake_threshold = Rao::new(1);
            rules.yuma3_enabled = false;
            manifest.participants.swap(0, 3);
        },
    ];
    for (number, change) in changes.into_iter().enumerate() {
        let mut manifest =
            crate::support::world::manifest(&[50, 30, 20], 2, Hyperparameters::default());
        change(&mut manifest);
        let text = ganglion::manifest::render(&manifest);
        let file = ganglion.file(&format!("{number}.toml"), &text, 0o644);
        let output = Command::new("python3").arg(&derive).arg(&file).output().unwrap();
        let head = State::genesis(Arc::new(manifest)).unwrap().head();
        assert_eq!(
            String::from_utf8(output.stdout).unwrap(),
            format!("0:{}\n", head.to_hex()),
            "manifest {number}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
    }
    let file = ganglion.file("none.toml", "name = \"x\"\n", 0o644);
    let output = Command::new("python3").arg(&derive).arg(&file).output().unwrap();
    let error = String::from_utf8(output.stderr).unwrap();
    assert!(!output.status.success() && error.contains("it is no manifest"), "{error}");
}

#[test]
#[ignore = "needs Python with cryptography; `.ci/run verifiers` runs it"]
fn both_verifiers_accept_proof_only_for_its_own_genesis() {
    let world = subnet_with_history();
    let ganglion = Ganglion::new();
    let proof = ProofFile::to_json(&proof(&world, 0, LAST, 3));
    std::fs::create_dir(ganglion.path("proofs")).unwrap();
    let file = ganglion.file("proofs/proof.json", &proof, 0o644);
    let own = ganglion.file("own.toml", &ganglion::manifest::render(&world.manifest), 0o644);
    let other = Manifest { salt: [9; 16], ..Manifest::clone(&world.manifest) };
    let other = ganglion.file("other.toml", &ganglion::manifest::render(&other), 0o644);
    let first = |manifest: &str| {
        let output = ganglion.run(&["verify", &file, "--genesis", manifest, "--json"]);
        let value: Value = serde_json::from_str(&output.out).unwrap();
        assert_eq!(output.code == 0, value["holds"] == true, "{output:?}");
        value["code"].as_str().map(str::to_owned)
    };
    assert_eq!((first(&own), first(&other)), (None, Some("checkpoint".into())));
    for manifest in [&own, &other] {
        let second = python_verdicts(&ganglion.path("proofs"), ["--genesis", manifest]);
        assert_eq!(second["proof.json"], first(manifest));
    }
}

/// The manifest file leaves every field of `[marking]` at its default, which depends on the batch size.
#[test]
#[ignore = "needs Python with cryptography; `.ci/run verifiers` runs it"]
fn python_verifier_applies_marking_defaults() {
    let verify = example("verify.py");
    let ganglion = Ganglion::new();
    for batch_size in [10, 68] {
        let world = World::changed(&[30, 30, 30], 2, |manifest| {
            manifest.task.batch_size = batch_size;
            manifest.hyperparameters.commit_reveal_weights_enabled = true;
            manifest.hyperparameters.marking = Some(Marking::for_batch(batch_size));
        });
        world.close();
        let mut plain = Manifest::clone(&world.manifest);
        plain.hyperparameters.marking = None;
        let text = ganglion::manifest::render(&plain) + "\n[marking]\n";
        let manifest = ganglion.file("subnet.toml", &text, 0o644);
        let verdict = |number: u8| {
            let proof = ProofFile::to_json(&proof(&world, 0, 1, number));
            let file = ganglion.file("proof.json", &proof, 0o644);
            let mut command = Command::new("python3");
            let output =
                command.arg(&verify).args([&file, "--genesis", &manifest]).output().unwrap();
            assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
            String::from_utf8(output.stdout).unwrap()
        };
        let (validator, miner) = (verdict(0), verdict(3));
        assert!(validator.contains("epoch 1, factor 1 (warming_up, not applied);"), "{validator}");
        assert!(miner.contains("epoch 1;"), "{miner}");
    }
}

#[test]
#[ignore = "needs Python with cryptography; `.ci/run verifiers` runs it"]
fn both_verifiers_show_the_same_standings() {
    let (world, ganglion) = (crate::leaderboard::challenged(), Ganglion::new());
    let miner = crate::support::world::hotkey(3).to_string();
    let proof = ganglion.ok(&["epoch", "prove", "5", &miner, "--api", &world.api()]);
    let file = ganglion.file("proof.json", &proof, 0o644);
    let manifest = ganglion.file("m.toml", &ganglion::manifest::render(&world.manifest), 0o644);
    let text = ganglion.ok(&["verify", &file, "--genesis", &manifest]);
    assert!(
        text.contains("leader      uid 2, for 3 epochs\nchallenger  uid 3, lead +25"),
        "{text}"
    );
    let verify = example("verify.py");
    let second = |more: &[&str]| {
        let mut command = Command::new("python3");
        let output = command.arg(&verify).args([&file, "--genesis", &manifest]).args(more).output();
        String::from_utf8(output.unwrap().stdout).unwrap()
    };
    let first = ganglion.json(&["verify", &file, "--genesis", &manifest]);
    assert_eq!(
        serde_json::from_str::<Value>(&second(&["--json"])).unwrap()["header"],
        first["header"]
    );
    assert!(second(&[]).contains("challenger uid 3 (lead +25.00 %, 2 of 3 epochs)"));
}

#[test]
#[ignore = "needs Python with cryptography; `.ci/run verifiers` runs it"]
fn both_verifiers_give_omitted_payout_fields_the_same_defaults() {
    let derive = example("genesis.py");
    let ganglion = Ganglion::new();
    let mut plain = crate::support::world::manifest(&[50, 50], 1, Hyperparameters::default());
    (plain.epoch_ms, plain.hyperparameters) = (120_000, Hyperparameters::default());
    for tables in [
        "[records]",
        "[committee]\nabsence_epochs = 9\napproval = true\n[rewards]\nrestaking = true",
        "[payout]\nburn = 0.25\n[records]\nper_uid = 2",
        "[payout]\nshares = [0.57, \"0.29\"]\nmargin_decay = 300",
        "[payout]\nburn_uid = 0\n[weights]\nexternal = true\n[links]\nenabled = true",
        "[serving]\nleast_stake = 0.02\n[marking]\nmarks = 0\nexcuse_unanswered = true",
        "[rewards]\nleast_score = 0.1",
        "[competition]",
        "[committee]\napproval = true\n[competition]\nlongest_heat = 96\ntest_size = 5000",
        "[competition]\nmax_bytes = 5000\nmemory = \"1.5 GiB\"\nscratch = \"2gb\"\ntime_limit = \"1.5s\"",
    ] {
        let rules = if tables.contains("least_score") || tables.contains("test_size") {
            "rules = 6\n"
        } else {
            ""
        };
        let text = format!("{rules}{}\n{tables}\n", ganglion::manifest::render(&plain));
        let file = ganglion.file("m.toml", &text, 0o644);
        let manifest = ganglion::manifest::parse("m.toml", &text).unwrap();
        let head = State::genesis(Arc::new(manifest)).unwrap().head().to_hex();
        let output = Command::new("python3").arg(&derive).arg(&file).output().unwrap();
        assert_eq!(String::from_utf8(output.stdout).unwrap(), format!("0:{head}\n"), "{tables}");
    }
}

#[test]
#[ignore = "needs Python with cryptography; `.ci/run verifiers` runs it"]
fn both_verifiers_derive_the_same_genesis_with_tracks_and_task_params() {
    let derive = example("genesis.py");
    let ganglion = Ganglion::new();
    let mut plain = crate::support::world::manifest(&[50, 50], 3, Hyperparameters::default());
    plain.hyperparameters = Hyperparameters::default();
    let plain = ganglion::manifest::render(&plain)
        .replacen("\n[[miner]]", "\n[[miner]]\ntrack = \"a\"", 2)
        .replace("\n[task]\n", "\n[task]\nmax_input_bytes = 4096\n");

    for params in ["", "[task.params]", "[task.params]\nmodel = \"m\""] {
        let text = format!(
            "rules = 4\n{plain}\n{params}\n[tracks.old]\nshare = 0\n[tracks.z]\nshare = 0.7\n\
             [tracks.a]\nshare = 0.3\nleast_score = 0.25\n\
             params = {{ n = [0, -3, 300, false, true, '', []], B = {{ empty = {{}} }} }}\n"
        );
        let manifest = ganglion::manifest::parse("m.toml", &text).unwrap();
        assert_eq!(manifest.extensions.tracks.miners.len(), 3);

        let head = State::genesis(Arc::new(manifest)).unwrap().head().to_hex();
        let file = ganglion.file("m.toml", &text, 0o644);
        let output = Command::new("python3").arg(&derive).arg(&file).output().unwrap();
        assert_eq!(String::from_utf8(output.stdout).unwrap(), format!("0:{head}\n"), "{params}");
    }
}

#[test]
fn the_python_verifier_encodes_every_declared_parameter() {
    let derive = example("genesis.py");
    let ganglion = Ganglion::new();
    let mut manifest = crate::support::world::manifest(&[50, 50], 1, Hyperparameters::default());
    manifest.hyperparameters = Hyperparameters::default();
    let mut values = ganglion_types::Parameters::of(&manifest);
    // The second pass sets the parameters that depend on later ones.
    for parameter in ganglion_types::parameters::DECLARATIONS.repeat(2) {
        let mut changed = values;
        let value = (parameter.default_value + 1).max(parameter.range.0);
        if parameter.set(&mut changed, value) && changed.violations(&manifest).is_empty() {
            values = changed;
        }
    }
    manifest.hyperparameters = values.hyperparameters;
    let text = ganglion::manifest::render(&manifest);
    assert!(text.contains("\nrules = 2\n") && text.contains("voting_epochs = 1001"), "{text}");
    assert_eq!(ganglion::manifest::parse("m.toml", &text).as_ref(), Ok(&manifest));
    let head = State::genesis(Arc::new(manifest)).unwrap().head().to_hex();
    let file = ganglion.file("m.toml", &text, 0o644);
    let output = Command::new("python3").arg(&derive).arg(&file).output().unwrap();
    assert_eq!(String::from_utf8(output.stdout).unwrap(), format!("0:{head}\n"));
}
