//! Tests the API, CLI output and proofs of a subnet with cross-marking.

use ganglion::api::Explanation;
use ganglion::api::history::Payouts;
use ganglion::api::types::{EpochDetail, Metagraph, ReplayReport};
use ganglion_consensus::ledger::State;
use ganglion_persist::snapshots;
use ganglion_runtime::proofs::ProofFile;
use ganglion_types::marking::{Lines, Marks, Sample, Selection};
use ganglion_types::sign::tagged_hash;
use ganglion_types::weights::{CommitScope, salt};
use ganglion_types::{
    Body, Canonical as _, Digest, Epoch, EpochBundle, Item, Marking, Operation, Rao, RegistryOp,
    Sheet, Uid, WeightCommit, WeightReveal, seed,
};
use serde_json::Value;

use crate::support::run::Ganglion;
use crate::support::world::{World, chain, hot, hotkey};
use crate::verifiers::{Verifiers, python_verdicts};

const TASKS: usize = 8;
const MINERS: [u8; 3] = [4, 5, 6];
const WARM_UP: u16 = 6;
/// The validator that fabricates its scores. The test node runs as this validator.
const FABRICATOR: u8 = 0;

/// Four validators with equal stakes that commit to a sheet in every epoch.
struct Subnet {
    world: World,
    /// Each validator's reveal for the next cut.
    reveals: Vec<Item>,
}

impl Subnet {
    fn after(epochs: u64, enforce: bool) -> Self {
        let world = World::changed(&[25; 4], 3, |manifest| {
            manifest.task.batch_size = 8;
            manifest.hyperparameters.commit_reveal_weights_enabled = true;
            manifest.hyperparameters.marking =
                Some(Marking { warm_up: WARM_UP, enforce, ..Marking::for_batch(8) });
        });
        let mut subnet = Self { world, reveals: Vec::new() };
        (0..epochs).for_each(|_| subnet.close());
        subnet
    }

    fn close(&mut self) {
        self.reveals.drain(..).for_each(|reveal| self.world.submit(reveal));
        for number in 0..4 {
            let [commit, reveal] = sealed(&self.world.view.state(), number);
            self.world.submit(commit);
            self.reveals.push(reveal);
        }
        self.world.close();
    }

    fn detail(&self, epoch: u64) -> EpochDetail {
        self.world.client().get(&format!("/v1/epochs/{epoch}")).unwrap()
    }

    fn explanation(&self, epoch: u64) -> Explanation {
        self.world.client().get(&format!("/v1/epochs/{epoch}/explain")).unwrap()
    }

    fn screen(&self, args: &[&str]) -> String {
        screen(&self.world, args)
    }
}

/// Returns a command's output with single spaces, so that neither wrapping nor column widths
/// matter.
pub(crate) fn screen(world: &World, args: &[&str]) -> String {
    let text = Ganglion::new().ok(&[args, &["--api", &world.api()]].concat());
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
pub(crate) fn assert_shows(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} in {text}");
    }
}

fn element(state: &State, number: u8) -> Digest {
    seed::element(&chain(number), state.next_epoch().get()).unwrap()
}

fn task_seed(state: &State, number: u8) -> Digest {
    seed::task_seed(&state.head(), &element(state, number))
}

/// Returns the scores that validator `scorer` gives to some tasks of a seed.
fn lines(scorer: u8, seed: &Digest, tasks: impl IntoIterator<Item = usize>) -> Lines {
    let line = |task: usize| {
        let question = [u8::try_from(task).unwrap(), u8::from(scorer == FABRICATOR)];
        let hash = tagged_hash("scores", &[seed.as_bytes(), &question]);
        MINERS.map(|miner| hash.as_bytes()[usize::from(miner)] % 251)
    };
    Lines { scores: tasks.into_iter().flat_map(line).collect(), tags: vec![[0; 2]; MINERS.len()] }
}

fn sheet(state: &State, number: u8) -> Sheet {
    let sample = Sample::new(&state.head(), &element(state, number));
    let marks = |Selection { author, tasks }| {
        let seed = task_seed(state, u8::try_from(author.get()).unwrap());
        Marks { author, seed, lines: lines(number, &seed, tasks) }
    };
    let selections = state.tasks_to_mark(Uid::new(number.into()), &sample);
    Sheet {
        miners: MINERS.map(|miner| Uid::new(miner.into())).into(),
        own: Some(lines(number, &task_seed(state, number), 0..TASKS)),
        marks: selections.into_iter().map(marks).collect(),
        ..Sheet::default()
    }
}

/// Returns a validator's commit for the epoch being closed, and its reveal.
fn sealed(state: &State, number: u8) -> [Item; 2] {
    let (subnet, signer, epoch) = (*state.subnet(), hotkey(number), state.next_epoch());
    let (seq, sheet) = (epoch.get(), sheet(state, number).to_bytes());
    let reveal = WeightReveal {
        signer,
        mechid: 0,
        epoch,
        seq,
        committer: signer,
        entries: Vec::new(),
        score_root: Sheet::root(&sheet),
        salt: salt(&hot(number), &subnet, CommitScope { epoch, mechid: 0 }, seq),
        task_preimage: element(state, number),
        sheet,
    };
    let commitment = reveal.commitment(&subnet);
    let commit = WeightCommit { signer, mechid: 0, epoch, seq, commitment };
    [Body::WeightCommit(commit), Body::WeightReveal(reveal)]
        .map(|body| Item::sign(subnet, body, &hot(number)))
}

#[test]
fn an_applied_factor_is_shown_with_its_reason() {
    let subnet = Subnet::after(12, true);
    let graph: Metagraph = subnet.world.client().get("/v1/metagraph").unwrap();
    let factors = graph.rows.iter().map(|row| row.marking.as_ref().map(|marking| marking.factor));
    let one = Some(u16::MAX);
    assert_eq!(factors.collect::<Vec<_>>(), [Some(0), one, one, one, None, None, None]);
    assert!(graph.rows[0].dividends > 0 && graph.rows[0].paid_rao.0 == 0);
    assert_eq!(subnet.detail(12).rows[0].marking, graph.rows[0].marking);
    assert_eq!(subnet.explanation(12).rows[0].marking, graph.rows[0].marking);

    let reason = &graph.rows[0].marking.as_ref().unwrap().reason;
    assert_shows(
        reason,
        &["Agreement as", "below the floor of 0.850", "gives factor 0; it is app"],
    );
    let note = format!("factors are applied to the dividends. uid 0: {reason}");
    let metagraph = subnet.screen(&["metagraph"]);
    assert_shows(&metagraph, &["DIVIDENDS FACTOR PAID", &note]);
    assert!(!metagraph.contains("uid 1:"), "{metagraph}");
    let honest = "1 enforced 1 1 agreement 1 1 1 0.850 coverage 1 1 1 0.750";
    assert_shows(&subnet.screen(&["epoch", "show"]), &["DIVIDENDS FACTOR PAID", honest, &note]);
    assert_shows(&subnet.screen(&["status"]), &["warning cross-marking of uid 0: Agreement as"]);
}

#[test]
fn a_factor_that_is_only_published_says_so_and_changes_no_payment() {
    let warming = (Subnet::after(WARM_UP.into(), true), "4 warming up", "during the warm-up");
    let observed = (Subnet::after(12, false), "4 because `enforce` is false", "only published,");
    for (subnet, cause, effect) in [warming, observed] {
        let legend = format!("factors are only published, not applied: {cause}. uid 0:");
        assert_shows(&subnet.screen(&["metagraph"]), &[" (0) ", " (1) ", &legend, effect]);
        assert_shows(&subnet.screen(&["status"]), &["warning cross-marking", effect]);
        let explained = subnet.screen(&["epoch", "show", "--explain"]);
        assert_shows(&explained, &["No factor changed a payment", effect]);
        assert!(!explained.contains("After the factors"), "{explained}");
        assert!(!subnet.world.view.now().result.unwrap().rows[0].paid.is_zero());
    }
}

#[test]
fn a_subnet_without_marking_shows_nothing_of_it() {
    let world = crate::proof::subnet_with_history();
    for args in [&["metagraph"][..], &["epoch", "show"], &["epoch", "show", "--explain"]] {
        for args in [args, &[args, &["--json"]].concat()] {
            let text = screen(&world, args).to_lowercase();
            assert!(!text.contains("factor") && !text.contains("marking"), "{text}");
        }
    }
}

#[test]
fn the_explanation_adds_up_when_dividends_are_withheld() {
    let subnet = Subnet::after(12, true);
    let (detail, explanation) = (subnet.detail(12), subnet.explanation(12));
    let dividends = |uid: usize| f64::from(detail.rows[uid].dividends);
    let left: f64 = (1..4).map(dividends).sum();
    let share = 100.0 * left / (left + dividends(0));
    let summary =
        format!("The factor was below 1 for uid 0, which left {share:.1} % of all dividends");
    assert_shows(&explanation.summary.join(" "), &["Weights of 4 of 4 active", &summary]);
    assert_shows(&explanation.rows[0].text, &["earned nothing", "it received 0.0 % of the"]);
    for (uid, row) in (1..).zip(&explanation.rows[1..4]) {
        let received = format!("it received {:.1} % of the", 100.0 * dividends(uid) / left);
        let measures = "agreement 1 as author and 1 as marker (standard 1, floor 0.850)";
        assert_shows(&row.text, &["from its sheets", measures, &received]);
    }
    let payouts: Payouts = subnet.world.client().get("/v1/epochs/12/payouts").unwrap();
    let (miners, validators) = (payouts.miners_rao.0, payouts.validators_rao.0);
    assert_eq!(miners + validators, 100 * Rao::PER_UNIT);
    assert!(miners.abs_diff(validators) < 1_000, "{payouts:?}");
}

#[test]
fn a_missing_sheet_is_explained_as_a_forfeit() {
    let mut subnet = Subnet::after(12, true);
    subnet.reveals.remove(2);
    subnet.close();
    assert_shows(&subnet.explanation(13).summary.join(" "), &["uid 2 revealed no sheet"]);
    let expiry = 13 + u64::from(subnet.world.view.state().hyperparameters().reveal_grace);
    (13..expiry).for_each(|_| subnet.close());
    let forfeits = |epoch: &u64| subnet.explanation(*epoch).rows[2].text.contains("It forfeited");
    let unpaid = |epoch: &u64| subnet.detail(*epoch).rows[2].paid_rao.0 == 0;
    let forfeited: Vec<u64> = (12..=expiry).filter(forfeits).collect();
    assert_eq!(forfeited, (12..=expiry).filter(unpaid).collect::<Vec<_>>());
    assert_eq!(forfeited.len(), 1);
}

#[test]
fn a_past_epoch_shows_the_weights_that_its_sheets_gave() {
    let mut subnet = Subnet::after(3, true);
    let state = subnet.world.view.state();
    // A miner leaves after Yuma has run, which removes its weights from the state of epoch 4.
    let signer = hot(6).verifying_key().to_bytes();
    let op = RegistryOp {
        signer,
        nonce: 0,
        valid_until: Epoch::new(9),
        operation: Operation::Deregister,
    };
    subnet.world.submit(Item::sign(*state.subnet(), Body::RegistryOp(op), &hot(6)));
    (0..5).for_each(|_| subnet.close());
    let weights = |epoch| subnet.detail(epoch).weights.into_iter().map(|row| row.weights);
    let expected = (0..4).map(|uid| state.weights(Uid::new(uid)).to_vec());
    assert_eq!(weights(3).collect::<Vec<_>>(), expected.collect::<Vec<_>>());
    for (epoch, miners) in [(3, 3), (4, 3), (5, 2)] {
        let counts: Vec<usize> = weights(epoch).map(|entries| entries.len()).collect();
        assert_eq!(counts, [miners; 4], "epoch {epoch}");
    }
    assert_shows(&subnet.explanation(4).rows[6].text, &["of the active stake gave it 0."]);
}

#[test]
fn a_proof_covers_the_factor_for_both_verifiers() {
    check_proven_factor(Verifiers::Rust);
}

#[test]
#[ignore = "needs Python with cryptography; `.ci/run verifiers` runs it"]
fn both_verifiers_accept_a_proven_factor() {
    check_proven_factor(Verifiers::Both);
}

fn check_proven_factor(verifiers: Verifiers) {
    let subnet = Subnet::after(12, true);
    let proof = crate::proof::proof(&subnet.world, 0, 12, FABRICATOR);
    let genesis = State::genesis(subnet.world.manifest.clone()).unwrap().head();
    let checkpoint = format!("0:{}", genesis.to_hex());
    let (ganglion, dir) = (Ganglion::new(), tempfile::tempdir().unwrap());
    let path = dir.path().join("proof");
    std::fs::write(&path, ProofFile::to_json(&proof)).unwrap();
    let verify = ["verify", path.to_str().unwrap(), "--checkpoint", &checkpoint];
    let proven = ganglion.json(&verify);
    assert_eq!(proven["row"]["marking"], serde_json::json!(subnet.detail(12).rows[0].marking));
    assert_eq!(proven["row"]["marking"]["factor"], 0);
    assert_shows(&ganglion.ok(&verify), &["gives factor 0"]);
    if verifiers == Verifiers::Both {
        let verdicts = python_verdicts(dir.path(), ["--checkpoint", &checkpoint]);
        assert_eq!(verdicts, [("proof".to_owned(), None)].into());
    }
}

#[test]
fn a_replay_and_an_export_include_the_marking_table() {
    let subnet = Subnet::after(12, true);
    let client = subnet.world.client();
    for epoch in 1..=12 {
        let report: ReplayReport = client.get(&format!("/v1/epochs/{epoch}/replay")).unwrap();
        assert!(report.holds && report.difference.is_none(), "{report:?}");
        assert!(report.stages.iter().all(|stage| stage.stored.is_some()), "{report:?}");
        // The marking table is empty until the first sheets are revealed, in epoch 2.
        assert_eq!(report.stages.iter().any(|stage| stage.name == "marking"), epoch > 1);
    }
    assert_eq!(client.get_value("/v1/ledger").unwrap()["tables"]["marking"], 4);

    let (ganglion, api) = (Ganglion::new(), subnet.world.api());
    let mut dump: Value = ganglion.json(&["epoch", "export", "9", "--api", &api]);
    let diff = |dump: &Value| {
        let file = ganglion.file("epoch.json", &dump.to_string(), 0o644);
        ganglion.run(&["epoch", "diff", "9", "--with", &file, "--api", &api])
    };
    assert_eq!(diff(&dump).code, 0);
    let stages = dump["stages"].as_array_mut().unwrap();
    let marking = stages.iter_mut().find(|stage| stage["name"] == "marking").unwrap();
    marking["rows"][2][1] = "00".into();
    assert_shows(&diff(&dump).out, &["marking, uid 2"]);
}

#[test]
fn a_snapshot_restores_the_marking_table() {
    let world = Subnet::after(12, true).world;
    let bundle = world.reader().bundle(12).unwrap().unwrap();
    let EpochBundle { cut, certificate, .. } =
        EpochBundle::from_bytes(&bundle, usize::MAX).unwrap();
    let state = world.view.state();
    let parts = snapshots::make(&state, &cut, &certificate).unwrap();
    let restored = snapshots::load(&parts, &world.manifest).unwrap().state;
    assert_eq!(restored.marking_record(Uid::new(1)).unwrap().pairs.len(), 3);
    assert_eq!(restored, *state);
}
