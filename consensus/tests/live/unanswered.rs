//! Cross-marking when miners do not answer one validator (`excuse_unanswered`).

use ganglion_consensus::ledger::ResultRow;
use ganglion_types::marking::{Lines, NO_SCORE, Sample};
use ganglion_types::{Canonical as _, Digest, Sheet, Uid};

use crate::fixture::element;
use crate::sheets::{Judge, MarkedSubnet, copying, honest};

const VALIDATORS: u16 = 5;
const VICTIM: u16 = 4;
const EPOCHS: u64 = 60;
const ONE: u16 = u16::MAX;
/// The columns of the miners, which solve 90, 40 and 0 % of the tasks.
const BEST: usize = 0;
const WEAK: usize = 1;
const PUPPET: usize = 2;

/// Whether the miner of a column leaves a task of the victim unanswered in an epoch.
type Ignores = fn(u64, usize, usize) -> bool;
/// A change to the victim's sheet.
type Edit = fn(&mut Sheet);

fn judge(seed: &Digest, task: usize, miner: Uid) -> u8 {
    if miner.get() == 7 { 0 } else { honest(seed, task, miner) }
}

fn blank(lines: &mut Lines, tasks: &[usize], is_blank: impl Fn(usize, usize) -> bool) {
    for (line, task) in lines.scores.chunks_mut(3).zip(tasks) {
        let cells = line.iter_mut().enumerate().filter(|(column, _)| is_blank(*task, *column));
        cells.for_each(|(_, score)| *score = NO_SCORE);
    }
}

/// Returns the validators' result rows of each epoch after the tenth. `edit` is applied to the
/// victim's sheet last.
fn run(is_excused: bool, ignores: Ignores, victim: Judge, edit: Edit) -> Vec<Vec<ResultRow>> {
    let mut run = MarkedSubnet::new(&[20; 5], 3, |manifest| {
        manifest.hyperparameters.extensions.excuse_unanswered = is_excused;
    });
    let close = |epoch: u64| {
        let reveal = |number: u16| {
            let mut sheet = run.sheet(number, if number == VICTIM { victim } else { judge });
            let ignores = |task, column| epoch > 10 && ignores(epoch, task, column);
            let sample = Sample::new(&run.state.head(), &element(number, epoch));
            let selections = run.state.tasks_to_mark(Uid::new(number), &sample);
            for (marks, selection) in sheet.marks.iter_mut().zip(selections) {
                if marks.author.get() == VICTIM {
                    blank(&mut marks.lines, &selection.tasks, ignores);
                }
            }
            if number == VICTIM {
                blank(sheet.own.as_mut().unwrap(), &Vec::from_iter(0..32), ignores);
                if epoch > 10 {
                    edit(&mut sheet);
                }
            }
            run.reveal(number, sheet.to_bytes())
        };
        let reveals = (0..VALIDATORS).map(reveal).collect();
        run.close(reveals, Vec::new()).result.rows[..VALIDATORS.into()].to_vec()
    };
    let mut all: Vec<_> = (1..=EPOCHS).map(close).collect();
    all.split_off(10)
}

fn lowest_factor(epochs: &[Vec<ResultRow>]) -> u16 {
    epochs.iter().flatten().map(|row| row.marking.unwrap().factor).min().unwrap()
}

/// Removes the best miner's scores from the victim's sheet, both from its own lines and from its
/// marks.
fn withheld(sheet: &mut Sheet) {
    let marks = sheet.marks.iter_mut().map(|marks| &mut marks.lines);
    let all = sheet.own.iter_mut().chain(marks);
    all.for_each(|lines| blank(lines, &[0; 32], |_, column| column == BEST));
}

#[test]
fn a_miner_that_ignores_a_validator_lowers_no_factor() {
    let ways: [(&str, Ignores, Edit); 3] = [
        ("no answer", |_, _, column| column == BEST, |_| ()),
        ("every other task", |_, task, column| column == BEST && task % 2 == 0, |_| ()),
        ("no bundles", |_, _, _| false, withheld),
    ];
    for (name, ignores, edit) in ways {
        assert!(lowest_factor(&run(false, ignores, judge, edit)) < ONE / 2, "{name}");
        assert_eq!(lowest_factor(&run(true, ignores, judge, edit)), ONE, "{name}");
    }
}

#[test]
fn a_miner_that_sometimes_ignores_a_validator_lowers_no_factor() {
    let ways: [Ignores; 3] = [
        |epoch, _, column| column == BEST && epoch % 2 == 0,
        |epoch, _, column| column == BEST && epoch % 4 != 0,
        |epoch, _, column| column == BEST && epoch % 20 >= 10,
    ];
    for (at, ignores) in ways.into_iter().enumerate() {
        assert_eq!(lowest_factor(&run(true, ignores, judge, |_| ())), ONE, "{at}");
    }
}

/// The victim's pay in the last ten epochs, in percent of another validator's.
fn pay(epochs: &[Vec<ResultRow>]) -> u64 {
    let last = &epochs[epochs.len() - 10..];
    let paid = |uid: usize| last.iter().fold(0, |sum, rows| sum + rows[uid].paid.get());
    paid(VICTIM.into()) * 100 / paid(0)
}

#[test]
fn a_validator_that_rarely_asks_is_not_excused() {
    let pay_if = |ignores: Ignores| pay(&run(true, ignores, judge, |_| ()));
    // If no miner answers, the victim is penalised through its completion, which falls more slowly.
    assert!(pay_if(|epoch, _, _| epoch % 10 != 0) < 20);
    assert_eq!(pay_if(|epoch, _, column| column != PUPPET && epoch % 10 != 0), 0);
}

#[test]
fn a_copier_is_not_excused_for_miners_that_it_weighs() {
    let hide: Edit = |sheet| {
        let marks = sheet.marks.iter_mut().map(|marks| &mut marks.lines);
        marks.for_each(|lines| blank(lines, &[0; 32], |_, column| column != PUPPET));
        let own = sheet.own.as_mut().unwrap();
        blank(own, &Vec::from_iter(0..32), |task, column| task > 3 && column != PUPPET);
        own.tags[BEST..=WEAK].fill([0, 0]);
    };
    assert_eq!(pay(&run(true, |_, _, _| false, copying, hide)), 0);
}
