//! Cross-marking in the ledger: its effect on pay, and the cost of a bad sheet.

use std::assert_matches;

use ganglion_consensus::ledger::{
    Assessment, EpochResult, Executed, Inadmissible, MarkingStatus, Measure, State, admissible,
    stages,
};
use ganglion_types::extensions::Rules;
use ganglion_types::marking::{NO_SCORE, SHEET_BYTES, TOP_SCORE, UNMEASURED};
use ganglion_types::{
    Canonical as _, Item, Manifest, Marking, Rao, Role, Sheet, Uid, WeightReveal,
};
use proptest::prelude::*;

use crate::fixture::{coldkey, hotkey};
use crate::ledger::{Random, check};
use crate::sheets::{ENFORCED, Judge, MarkedSubnet, copying, honest};

const STAKES: [u64; 5] = [20; 5];
const HONEST: [Judge; 5] = [honest; 5];
const WITH_COPIER: [Judge; 5] = [honest, honest, honest, honest, copying];
const ONE: u16 = u16::MAX;

fn subnet() -> MarkedSubnet {
    MarkedSubnet::new(&STAKES, 6, |_| ())
}

fn rules(manifest: &mut Manifest) -> &mut Marking {
    manifest.hyperparameters.marking.as_mut().unwrap()
}

fn assessments(executed: &Executed) -> Vec<Assessment> {
    executed.result.rows.iter().filter_map(|row| row.marking).collect()
}

fn factors(executed: &Executed) -> Vec<u16> {
    assessments(executed).iter().map(|assessment| assessment.factor).collect()
}

fn hotkey_nonce(run: &MarkedSubnet, uid: u16) -> u64 {
    run.state.participant(Uid::new(uid)).map_or(0, |participant| participant.nonce)
}

fn paid(executed: &Executed) -> Vec<u64> {
    executed.result.rows.iter().map(|row| row.paid.get()).collect()
}

#[test]
fn a_copier_is_paid_nothing_and_the_other_validators_share_its_dividend() {
    let enforced = subnet().run_to(8, &WITH_COPIER);
    let observed = MarkedSubnet::new(&STAKES, 6, |manifest| rules(manifest).enforce = false)
        .run_to(8, &WITH_COPIER);
    for (executed, status) in
        [(&enforced, MarkingStatus::Enforced), (&observed, MarkingStatus::Observed)]
    {
        assert_eq!(factors(executed), [ONE, ONE, ONE, ONE, 0]);
        assert!(assessments(executed).iter().all(|assessment| assessment.status == status));
    }
    let (with, without) = (paid(&enforced), paid(&observed));
    assert_eq!(with[4], 0);
    assert!(without[4] * 10 > without[0] * 9, "copying pays unless factors apply: {without:?}");
    assert!((0..4).all(|at| with[at] > without[at]));
    assert!((5..11).all(|at| with[at].abs_diff(without[at]) <= 1), "miners are paid the same");
    let dividends = |executed: &Executed| executed.result.rows[4].dividends;
    assert_eq!(dividends(&enforced), dividends(&observed), "Yuma does not change");
}

#[test]
fn nobody_is_penalised_during_the_warm_up() {
    let mut run = subnet();
    let last = run.run_to(ENFORCED - 1, &WITH_COPIER);
    let copier = assessments(&last)[4];
    assert_eq!(
        (copier.status, copier.factor, copier.measured_factor()),
        (MarkingStatus::WarmingUp, ONE, 0)
    );
    assert!(paid(&last)[4] > 0);
    assert_eq!(paid(&run.run_to(ENFORCED, &WITH_COPIER))[4], 0);
}

#[test]
fn a_third_of_the_stake_is_exempt() {
    for (stake, status, factor) in
        [(39, MarkingStatus::Enforced, 0), (40, MarkingStatus::Exempt, ONE)]
    {
        let last = MarkedSubnet::new(&[20, 20, 20, 20, stake], 6, |_| ()).run_to(8, &WITH_COPIER);
        assert_eq!(factors(&last), [ONE, ONE, ONE, ONE, factor]);
        assert_eq!(assessments(&last)[4].status, status);
    }
}

#[test]
fn scores_that_cannot_be_compared_penalise_nobody() {
    let flawless: Judge = |_, _, _| TOP_SCORE;
    let last = subnet().run_to(8, &[flawless; 5]);
    assert_eq!(factors(&last), [ONE; 5]);
    assert!(assessments(&last).iter().all(|assessment| assessment.agreement.standing().is_none()));

    let unrelated: [Judge; 5] = [
        |seed, task, miner| honest(seed, task + 100, miner),
        |seed, task, miner| honest(seed, task + 200, miner),
        |seed, task, miner| honest(seed, task + 300, miner),
        |seed, task, miner| honest(seed, task + 400, miner),
        honest,
    ];
    let last = subnet().run_to(20, &unrelated);
    assert_eq!(factors(&last), [ONE; 5]);
    assert!(
        assessments(&last).iter().all(|assessment| assessment.status == MarkingStatus::Suspended)
    );
}

#[test]
fn a_copier_gains_nothing_by_avoiding_comparisons() {
    type Evasion = fn(&mut Sheet);
    let evasions: [(&str, Evasion); 5] = [
        ("no marks", |sheet| sheet.marks.clear()),
        ("no lines", |sheet| sheet.own = None),
        ("one line", |sheet| sheet.own.as_mut().unwrap().scores[2..].fill(NO_SCORE)),
        ("other tags", |sheet| sheet.own.as_mut().unwrap().tags.fill([0, 0])),
        // Any two lines of one miner differ only by an offset.
        ("only the best miner", |sheet| {
            let marks = sheet.marks.iter_mut().map(|marks| &mut marks.lines);
            sheet.own.iter_mut().chain(marks).for_each(|lines| lines.tags[1] = [0, 0]);
        }),
    ];
    for (name, evade) in evasions {
        let mut run = MarkedSubnet::new(&STAKES, 2, |_| ());
        let close = |epoch| {
            let (mut reveals, mut sheet) = (run.judged(&HONEST[..4]), run.sheet(4, copying));
            if epoch > 1 {
                evade(&mut sheet);
            }
            reveals.push(run.reveal(4, sheet.to_bytes()));
            run.close(reveals, Vec::new())
        };
        let epochs: Vec<Executed> = (1..=20).map(close).collect();
        assert_eq!(factors(&epochs[19]), [ONE, ONE, ONE, ONE, 0], "{name}");
    }
}

/// Invalid reveals of validator 4, each with a name.
fn bad_reveals(run: &MarkedSubnet) -> Vec<(&'static str, WeightReveal)> {
    let good = run.reveal(4, run.sheet(4, honest).to_bytes());
    let changed = |change: fn(&mut Sheet)| {
        let mut sheet = run.sheet(4, honest);
        change(&mut sheet);
        run.reveal(4, sheet.to_bytes())
    };
    vec![
        ("malformed", run.reveal(4, b"\xff not a sheet".to_vec())),
        ("truncated", run.reveal(4, good.sheet[..100].to_vec())),
        (
            "oversized",
            changed(|sheet| sheet.own.as_mut().unwrap().scores = vec![1; 6 * SHEET_BYTES]),
        ),
        ("too few lines", changed(|sheet| sheet.own.as_mut().unwrap().scores.truncate(12))),
        ("too many marks", changed(|sheet| sheet.marks[0].lines.scores.extend([0; 6]))),
        ("another root", WeightReveal { sheet: Vec::new(), ..good.clone() }),
        ("weights instead", run.subnet.shown(4, good.epoch.get(), good.seq, &[(5, ONE)])),
    ]
}

#[test]
fn a_bad_or_missing_sheet_costs_its_author_one_epoch_and_nobody_else_anything() {
    let mut start = subnet();
    start.run_to(8, &HONEST);
    let mut baseline = start.clone();
    let baseline: Vec<_> = (9..=16).map(|epoch| paid(&baseline.run_to(epoch, &HONEST))).collect();
    let missing = ("missing", start.judged(&HONEST).remove(4));
    for (name, bad) in bad_reveals(&start).into_iter().chain([missing]) {
        let mut run = start.clone();
        let mut reveals = run.judged(&HONEST[..4]);
        reveals.push(bad);
        run.close(reveals, Vec::new());
        if name == "missing" {
            run.reveals.pop();
        } else {
            let refusal = admissible(&run.state, &run.reveals[4]);
            assert_matches!(refusal, Err(Inadmissible::Sheet { .. }), "{name}: {refusal:?}");
        }
        let mut unpaid = 0;
        for (epoch, usual) in (10..).zip(&baseline[1..]) {
            let executed = run.run_to(epoch, &HONEST);
            assert_eq!(factors(&executed), [ONE; 5], "{name}");
            let paid = paid(&executed);
            unpaid += usize::from(paid[4] == 0);
            // One validator's averages lack an epoch, which moves the consensus a little.
            let others = paid.iter().zip(usual).enumerate().filter(|(at, _)| *at != 4);
            others.for_each(|(at, (paid, usual))| {
                assert!(paid * 100 > usual * 95, "{name}: uid {at}")
            });
        }
        assert_eq!(unpaid, 1, "{name}");
    }
}

#[test]
fn service_factors_count_only_where_the_manifest_allows_them() {
    let average = |is_allowed| {
        let mut run =
            MarkedSubnet::new(&STAKES, 6, |manifest| rules(manifest).service_factors = is_allowed);
        let sheet = Sheet { service: vec![125; 6], ..run.sheet(0, honest) };
        run.close(vec![run.reveal(0, sheet.to_bytes())], Vec::new());
        run.close(Vec::new(), Vec::new());
        run.state.marking_record(Uid::new(0)).unwrap().averages[&Uid::new(5)]
    };
    assert_eq!(average(false), 2 * average(true));
}

#[test]
fn unmeasured_answers_leave_the_divisor_from_rules_5() {
    // The first miner's average after a perfect round, and one with `byte` in the first
    // `columns` of its last `count` lines.
    let average = |version, byte, count, columns| {
        let mut run = MarkedSubnet::new(&STAKES, 6, |manifest| {
            manifest.hyperparameters.extensions.rules = version;
        });
        for count in [0, count] {
            let mut sheet = run.sheet(0, |_, _, _| TOP_SCORE);
            let lines = sheet.own.as_mut().unwrap().scores.chunks_mut(6);
            lines.rev().take(count).for_each(|line| line[..columns].fill(byte));
            run.close(vec![run.reveal(0, sheet.to_bytes())], Vec::new());
        }
        admissible(&run.state, &run.reveals[0]).ok()?;
        run.close(Vec::new(), Vec::new());
        Some(run.state.marking_record(Uid::new(0)).unwrap().averages[&Uid::new(5)])
    };

    let (perfect, missing) = (average(Rules::V5, 0, 0, 0), average(Rules::V5, NO_SCORE, 3, 6));
    assert_eq!(average(Rules::V5, UNMEASURED, 3, 6), perfect);
    assert!(missing < perfect);
    assert_eq!(average(Rules::V5, UNMEASURED, 3, 1), missing, "the others have scores");

    let waiting = average(Rules::V5, UNMEASURED, usize::MAX, 1);
    assert!(average(Rules::V5, NO_SCORE, usize::MAX, 1) < waiting && waiting < perfect);

    assert_eq!(average(Rules::V4, UNMEASURED, 3, 6), None);
    assert_eq!(average(Rules::V4, NO_SCORE, 3, 6), missing);
}

#[test]
fn an_overloaded_committee_keeps_its_factors_from_rules_6_but_a_copier_does_not() {
    // Each validator gets to only `lines` of its 32 tasks, and the last one may copy.
    let factors_under = |version, lines: usize, judges: &[Judge]| {
        let mut run = MarkedSubnet::new(&STAKES, 6, |manifest| {
            manifest.hyperparameters.extensions.rules = version;
        });
        let epochs = (0..100).map(|_| {
            let reveals = (0..).zip(judges).map(|(number, judge)| {
                let mut sheet = run.sheet(number, *judge);
                sheet.own.as_mut().unwrap().scores[lines * 6..].fill(UNMEASURED);
                run.reveal(number, sheet.to_bytes())
            });
            run.close(reveals.collect(), Vec::new())
        });
        let last = assessments(&Vec::from_iter(epochs)[99]);
        last.iter().map(Assessment::measured_factor).collect::<Vec<_>>()
    };
    assert!(factors_under(Rules::V5, 12, &HONEST).iter().all(|factor| *factor < ONE));
    assert_eq!(factors_under(Rules::V6, 12, &WITH_COPIER), [ONE, ONE, ONE, ONE, 0]);
}

#[test]
fn from_rules_6_a_minority_of_miners_cannot_make_an_honest_validator_disagree() {
    // Two of six miners send validator 0 answers whose scores its markers cannot repeat.
    let framed: Judge = |seed, task, miner| {
        honest(seed, if [7, 8].contains(&miner.get()) { task + 100 } else { task }, miner)
    };
    let factors_under = |version| {
        let mut run = MarkedSubnet::new(&STAKES, 6, |manifest| {
            manifest.hyperparameters.extensions.rules = version;
        });
        let epochs = (0..20).map(|_| {
            let mut reveals = run.judged(&WITH_COPIER);
            let sheet = Sheet { own: run.sheet(0, framed).own, ..run.sheet(0, honest) };
            reveals[0] = run.reveal(0, sheet.to_bytes());
            factors(&run.close(reveals, Vec::new()))
        });
        Vec::from_iter(epochs).split_off(ENFORCED as usize)
    };
    assert!(factors_under(Rules::V5).iter().all(|it| *it == [0, ONE, ONE, ONE, 0]));
    assert!(factors_under(Rules::V6).iter().all(|it| *it == [ONE, ONE, ONE, ONE, 0]));
}

/// `--nocapture` shows the figures of `docs/MEASUREMENTS.md`.
#[test]
fn a_part_time_copier_keeps_less_the_less_it_works() {
    // In the other epochs it withholds its seed, so that nobody can mark it, and gives no marks.
    let percent = |period: u64| {
        let mut run = MarkedSubnet::new(&STAKES, 6, |manifest| {
            manifest.hyperparameters.extensions.rules = Rules::V6;
            manifest.hyperparameters.extensions.excuse_unanswered = true;
            rules(manifest).tolerance = 250_000;
            rules(manifest).slack = 500_000;
        });
        let epochs = (0..200).map(|epoch| {
            let is_working = epoch % period == 0;
            let judges = if is_working { HONEST } else { WITH_COPIER };
            let reveals = (0..).zip(judges).map(|(number, judge)| {
                let mut sheet = run.sheet(number, judge);
                sheet.marks.retain(|it| is_working || (number != 4 && it.author != Uid::new(4)));
                run.reveal(number, sheet.to_bytes())
            });
            let factors = factors(&run.close(reveals.collect(), Vec::new()));
            assert_eq!(factors[..4], [ONE; 4]);
            u64::from(factors[4])
        });
        Vec::from_iter(epochs)[100..].iter().copied().fold(0, u64::saturating_add) / u64::from(ONE)
    };
    let kept = [2, 4, 8].map(percent);
    eprintln!("mean factors in percent, working in every 2nd, 4th and 8th epoch: {kept:?}");
    assert!(kept[0] > kept[1] && kept[1] > kept[2] && kept[2] < 50, "{kept:?}");
}

#[test]
fn a_standard_of_0_gives_the_factor_1() {
    let measure = Measure { as_author: Some(0), as_marker: Some(0), standard: 0, floor: 0 };
    assert_eq!(measure.factor(), ONE);
}

#[test]
fn a_rotation_keeps_a_copiers_record_and_a_departure_deletes_it() {
    let mut run = subnet();
    run.run_to(8, &WITH_COPIER);
    let rotation = run.subnet.rotate(4, 0, 4, 40);
    run.close(run.judged(&WITH_COPIER), vec![rotation]);
    let rotated = run.run_to(11, &HONEST[..4]);
    assert_eq!(rotated.result.rows[4].hotkey, hotkey(40));
    assert_eq!(factors(&rotated)[4], 0);

    let departures = vec![
        run.subnet.deregister(40, hotkey_nonce(&run, 4)),
        run.subnet.deregister(5, hotkey_nonce(&run, 5)),
    ];
    run.close(run.judged(&HONEST[..4]), departures);
    assert_eq!(factors(&run.run_to(15, &HONEST[..4])), [ONE; 4]);
    assert_eq!(run.state.marking_record(Uid::new(4)), None);
    let record = run.state.marking_record(Uid::new(0)).unwrap();
    assert!(
        !record.pairs.contains_key(&Uid::new(4)) && !record.averages.contains_key(&Uid::new(5))
    );
}

#[test]
fn the_table_is_in_the_root_only_while_it_has_rows() {
    let mut run = subnet();
    let stages = |state: &State| stages::stages(state, &EpochResult::default());
    let has_table = |state: &State| stages(state).iter().any(|stage| stage.number == 15);
    assert!(!has_table(&run.state));
    run.run_to(2, &HONEST);
    assert!(has_table(&run.state));
}

/// Random items for one epoch: sheets that may be altered, corrupted or missing, and operations
/// that change the membership.
fn random_epoch(run: &mut MarkedSubnet, random: &mut Random) -> Vec<Item> {
    let mut below = |bound: usize| random.below(bound as u64) as usize;
    let mut reveals = Vec::new();
    for number in 0..5 {
        let mut sheet = run.sheet(number, [honest, honest, copying][below(3)]);
        match below(12) {
            0 => sheet.own = None,
            1 => sheet.marks.iter_mut().for_each(|marks| marks.lines.scores.fill(NO_SCORE)),
            2 => (sheet.reset, sheet.service) = (true, vec![below(251) as u8; sheet.miners.len()]),
            3 => sheet.miners = (0..sheet.miners.len() as u16).map(|at| Uid::new(at * 3)).collect(),
            4 => sheet.marks.iter_mut().take(1).for_each(|marks| marks.author = Uid::new(0)),
            _ => {}
        }
        let mut bytes = sheet.to_bytes();
        for _ in 0..below(8).saturating_sub(4).min(bytes.len()) {
            let at = below(bytes.len());
            bytes[at] = below(256) as u8;
        }
        reveals.extend((below(10) > 0).then(|| run.reveal(number, bytes)));
    }
    // Some reveals come an epoch late.
    let late = (below(4) == 0).then(|| run.reveals.pop()).flatten();
    let (number, epoch) = (below(8) as u16, run.state.next_epoch().get());
    let nonce = run.state.account(&coldkey(number)).nonce;
    let other = match below(12) {
        0 => Some(run.subnet.unstake(number, nonce, below(25) as u64 * Rao::PER_UNIT)),
        1 => Some(run.subnet.deregister(number, hotkey_nonce(run, number))),
        2 => Some(run.subnet.rotate(number, nonce, number, 40 + number)),
        3 => Some(run.subnet.burn(number, nonce, 60 + epoch as u16, u64::MAX)),
        4 => Some(run.subnet.serve(number, hotkey_nonce(run, number), Role::Miner)),
        5 => Some(run.subnet.double_vote(number, epoch)),
        _ => None,
    };
    let items = run.items(reveals, other.into_iter().collect());
    run.reveals.extend(late);
    items
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn any_sheets_conserve_the_supply_in_any_order(seed: u64) {
        let mut run = MarkedSubnet::new(&[30, 25, 20, 15, 10], 3, |manifest| rules(manifest).warm_up = 1);
        let mut random = Random(seed);
        for _ in 0..10 {
            let mut items = random_epoch(&mut run, &mut random);
            let executed = run.execute(&items);
            check(&run.state, &executed, &items);
            items.extend(items.first().cloned());
            random.shuffle(&mut items);
            prop_assert_eq!(&run.execute(&items), &executed);
            run.decide(executed);
            let stored = State::from_rows(run.subnet.manifest.clone(), run.state.head(), &run.state.rows());
            prop_assert_eq!(stored.as_ref(), Ok(&run.state));
        }
    }
}
