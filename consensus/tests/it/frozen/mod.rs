//! Golden vectors for the bytes that the ledger stores, hashes and proves, and for one complete
//! run. A change to the state machine's rules changes a stage of that run, and the failure names
//! the first epoch and table that differ.

use ganglion_consensus::ledger::{ResultRow, State, Table, execute, stages};
use ganglion_consensus::proof::{self, Checkpoint};
use ganglion_types::{Canonical, CommitteeMembers, Cut, EpochLink, EpochProof, merkle};

use crate::fixture::{Subnet, coldkey, model};
use crate::ledger::decide;
use crate::sheets::{ENFORCED, Judge, MarkedSubnet, copying, honest};
use crate::vectors::{self, Line};

mod scenario;

use scenario::Step;

/// The Merkle leaf of each table's longest row in the run, which is the row that uses the most
/// fields.
fn rows(steps: &[Step]) -> Vec<Line> {
    let longest = |table: Table| {
        let rows = steps.iter().flat_map(|step| step.state.rows());
        let rows = rows.filter(|((number, _), _)| *number == table.number());
        let ((_, key), value) = rows.max_by_key(|(_, value)| value.len()).unwrap();
        let leaf = [&u16::try_from(key.len()).unwrap().to_be_bytes(), &*key, &*value].concat();
        let digest = merkle::leaf(&leaf);
        Line::new(format!("row/{}", table.name()), leaf, digest.as_bytes())
    };
    // The run's subnet has its own registry, so skip the tables from `External` on.
    let tables = Table::ALL.into_iter().filter(|table| *table < Table::External);
    tables.map(longest).collect()
}

/// The header of one epoch's result, its longest row, and that row's Merkle path.
fn result(step: &Step) -> Vec<Line> {
    let (at, row) = longest_row(step);
    let header = step.result.header.to_bytes();
    let path = merkle::prove(leaves(step), at).unwrap();
    vec![
        Line::new("result/header", header.clone(), merkle::leaf(&header).as_bytes()),
        Line::new("result/row", row.to_bytes(), merkle::leaf(&row.to_bytes()).as_bytes()),
        Line::new("result/path", path.to_bytes(), step.cut.result_root.as_bytes()),
    ]
}

/// The leaves under the result root.
fn leaves(step: &Step) -> Vec<Vec<u8>> {
    let rows = step.result.rows.iter().map(ResultRow::to_bytes);
    std::iter::once(step.result.header.to_bytes()).chain(rows).collect()
}

/// The longest row of a result, and its index among the Merkle leaves.
fn longest_row(step: &Step) -> (usize, &ResultRow) {
    let rows = (1..).zip(&step.result.rows);
    rows.max_by_key(|(_, row)| row.to_bytes().len()).unwrap()
}

/// A proof from `checkpoint` for the longest result row of the last of `steps`.
fn epoch_proof(checkpoint: &Cut, steps: &[Step]) -> EpochProof {
    let last = steps.last().unwrap();
    let (at, row) = longest_row(last);
    let link = |step: &Step| {
        let members = step.committee.iter().map(|member| (member.hotkey, member.stake.get()));
        let mut members: Vec<_> = members.collect();
        members.sort_unstable();
        EpochLink {
            cut: step.cut.clone(),
            certificate: Some(step.certificate.clone()),
            committee: Some(CommitteeMembers(members)),
        }
    };
    EpochProof {
        subnet: checkpoint.subnet,
        checkpoint: checkpoint.clone(),
        links: steps.iter().map(link).collect(),
        epoch: last.cut.epoch,
        hotkey: row.hotkey,
        row: row.to_bytes(),
        merkle: merkle::prove(leaves(last), at).unwrap(),
    }
}

/// The cut of each epoch, and the digest of every stage that its roots are derived from.
fn epochs(steps: &[Step]) -> Vec<Line> {
    let epoch = |step: &Step| {
        let name = format!("epoch/{:02}", step.cut.epoch.get());
        let cut = Line::new(format!("{name}/cut"), step.cut.to_bytes(), step.cut.id().as_bytes());
        let digests = stages::digests(&step.stages());
        assert_eq!(stages::roots_of(&digests), Some(stages::roots_in(&step.cut)));
        let digests = digests.into_iter().map(move |stage| {
            let name = format!("{name}/{}", stages::stage_name(stage.number));
            Line::new(name, Vec::new(), stage.digest.as_bytes())
        });
        digests.chain([cut]).collect::<Vec<_>>()
    };
    steps.iter().flat_map(epoch).collect()
}

/// The rows of a subnet with task params, and its state root in each epoch of their revision.
fn task_params() -> Vec<Line> {
    let subnet = Subnet::with(&[30], 1, |manifest| {
        manifest.owner = Some(coldkey(1));
        manifest.hyperparameters.revision_delay = 2;
        manifest.task.params = Some(model("first"));
    });
    let genesis = State::genesis(subnet.manifest.clone()).unwrap();
    let items = [subnet.revise_model(1, 0, 3, "second")];
    let proposed = decide(execute(&genesis, genesis.chain().time + 1, &items).unwrap());
    let applied = decide(execute(&proposed, proposed.chain().time + 1, &[]).unwrap());
    assert_eq!(applied.task_params(), Some(&model("second")));
    let line = |name: &str, state: &State, table: Table, key: &[u8]| {
        let value = state.rows()[&(table.number(), key.to_vec())].clone();
        Line::new(format!("task_params/{name}"), value, state.root().as_bytes())
    };
    vec![
        line("genesis", &genesis, Table::Parameters, &[1]),
        line("proposed", &proposed, Table::Revisions, &1_u64.to_be_bytes()),
        line("applied", &applied, Table::Parameters, &[1]),
    ]
}

/// The rows of a subnet with cross-marking and a copier, and its roots in each epoch.
fn marking() -> Vec<Line> {
    let mut run = MarkedSubnet::new(&[24, 22, 20, 18, 16], 9, |_| ());
    // A stricter judge that disagrees a little, so that offset and trimming matter.
    let strict: Judge = |seed, task, miner| {
        honest(seed, task, miner).saturating_sub(30 + honest(seed, task + 99, miner) / 50)
    };
    let mut lines = Vec::new();
    for epoch in 1..=ENFORCED + 1 {
        let executed = run.run_to(epoch, &[honest, honest, honest, strict, copying]);
        let (row, roots) = (executed.result.rows[3].to_bytes(), executed.roots);
        let name = |part| format!("marking/{epoch}/{part}");
        lines.push(Line::new(name("result"), row, roots.result_root.as_bytes()));
        lines.push(Line::new(name("state"), Vec::new(), roots.state_root.as_bytes()));
    }
    for table in [Table::Commits, Table::Marking] {
        let mut rows = run.state.rows().into_iter();
        let (_, value) = rows.find(|((number, _), _)| *number == table.number()).unwrap();
        lines.push(Line::new(format!("marking/row/{}", table.name()), value, &[]));
    }
    lines
}

fn lines() -> Vec<Line> {
    let (genesis, steps) = scenario::run();
    let mut lines = rows(&steps);
    lines.extend(result(&steps[2]));
    let proof = epoch_proof(&genesis, &steps[..3]);
    lines.push(Line::new("proof/epoch", proof.to_bytes(), steps[2].cut.id().as_bytes()));
    lines.push(Line::new("genesis/cut", genesis.to_bytes(), genesis.id().as_bytes()));
    lines.extend(epochs(&steps));
    lines.extend(task_params());
    lines.extend(marking());
    lines.extend(crate::contest::frozen::lines());
    lines.extend(crate::links::frozen());
    lines.extend(crate::seats::frozen());
    lines
}

#[test]
fn rows_trees_proofs_and_a_whole_run_are_as_they_were_frozen() {
    vectors::compare(env!("CARGO_MANIFEST_DIR"), &lines());
}

#[test]
fn a_changed_byte_is_reported_with_the_name_of_its_format() {
    vectors::every_change_is_named(&lines());
}

#[test]
fn the_frozen_proof_is_valid_and_any_changed_byte_invalidates_it() {
    let (genesis, steps) = scenario::run();
    let proof = epoch_proof(&genesis, &steps[..3]);
    let checkpoint = Checkpoint { epoch: genesis.epoch, cut: genesis.id() };
    let proven = proof::verify(&proof, checkpoint).unwrap();
    assert_eq!((proven.cuts, proven.cut), (3, steps[2].cut.id()));
    let bytes = proof.to_bytes();
    for at in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[at] ^= 1;
        let read = EpochProof::from_bytes(&changed, changed.len());
        assert!(read.is_err() || proof::verify(&read.unwrap(), checkpoint).is_err(), "byte {at}");
    }
}
