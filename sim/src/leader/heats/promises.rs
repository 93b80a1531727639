//! Scripted competitions, one for each promise of rules 6 (`docs/spec/competitions.md`, "Heats").
//!
//! The fault simulator's runs are shorter than most heats, so these find their injected bugs.

mod pay;
mod seats;

use std::time::Duration;

use ganglion_consensus::ledger::ExitReason::{Behind, Cut, Outranked, Unproven, Won};
use ganglion_consensus::ledger::{SubmissionStatus, TrackState};
use ganglion_subnet::{Incident, RoundEnd, Scheduler};
use ganglion_types::{Manifest, TrackId, Uid};

use super::field::{Checked, Field, add_track, launched, require, table};

const STAKES: [u64; 4] = [100; 4];
/// The leader's score.
const HALF: u32 = 500_000;

const PROMISES: &[fn() -> Checked] = &[
    a_latecomer_waits_for_the_next_heat,
    a_crowd_has_time_to_be_fetched,
    only_whole_rounds_count,
    the_best_wins_although_one_validator_lies,
    a_copy_that_passes_does_not_keep_out_a_better_entry,
    a_crowd_plays_for_hold_rounds,
    entries_that_give_up_crowd_out_nobody,
    a_heat_shrinks_and_ends_in_time,
    luck_on_a_fixed_set_does_not_win,
    a_new_test_size_restarts_the_heat_and_admits_nobody,
    a_crowded_track_delays_no_other,
    seats::a_waiting_entry_keeps_its_uid,
    seats::a_loser_pauses_whatever_it_changes,
    seats::losers_make_room_at_once,
    seats::a_newcomer_wins_during_a_lasting_flood,
    pay::waiting_entries_keep_their_back_pay,
    pay::fillers_buy_no_paid_secrecy,
    pay::a_track_keeps_its_weights_between_rounds,
    pay::one_validator_cannot_choose_a_live_leader,
    a_stopped_validator_gives_no_other_the_choice,
    an_entry_that_stops_its_scorer_delays_no_other_track,
];

/// The number of promises.
pub const COUNT: u64 = PROMISES.len() as u64;

/// Checks the promise that `seed` selects.
///
/// # Errors
/// Describes how it was broken.
pub fn check(seed: u64) -> Checked {
    PROMISES[(seed % COUNT) as usize]()
}

fn field(miners: usize, change: impl FnOnce(&mut Manifest)) -> Result<Field, String> {
    let mut manifest = launched(&STAKES, miners);
    change(&mut manifest);
    Field::new(manifest, HALF)
}

/// The scores of a heat in which `entries` always have theirs, in thousandths, and all others a half.
fn steady(entries: &[(Uid, u32)]) -> impl Fn(u64, Uid) -> u32 {
    move |_, uid| entries.iter().find(|entry| entry.0 == uid).map_or(HALF, |entry| 1_000 * entry.1)
}

/// A mean of 0.55, with too much noise to be proven or refuted against a half.
const fn unproven(round: u64) -> u32 {
    [950_000, 150_000][round as usize % 2]
}

fn a_latecomer_waits_for_the_next_heat() -> Checked {
    let mut field = field(3, |_| ())?;
    let [_, original, copy] = field.miners();
    field.enter(&[original])?;
    field.enter(&[copy])?;
    require(field.row(copy).status == SubmissionStatus::Queued, || "a copy joins the heat".into())?;

    field.play(copy, steady(&[(original, 700), (copy, 701)]))?;
    field.expect(original, Won)?;
    field.expect(copy, Behind)
}

fn a_crowd_has_time_to_be_fetched() -> Checked {
    let mut field = field(18, |_| ())?;
    let [leader, entries @ ..] = field.miners::<18>();
    field.subnet.size = table(&mut launched(&STAKES, 1)).max_bytes;
    field.enter(&entries)?;

    let mut epochs = 0;
    while field.state().contestants() == [leader] {
        field.epoch(|_, _| Some(HALF))?;
        epochs += 1;
    }
    require(epochs == 10 + 16 * 10 / 8, || format!("17 large entries get {epochs} epochs"))
}

fn only_whole_rounds_count() -> Checked {
    let mut field = field(3, |_| ())?;
    let [_, listed, omitted] = field.miners();
    field.enter(&[listed, omitted])?;
    for _ in 0..8 {
        field.epoch(|_, uid| (uid != omitted).then_some(HALF))?;
    }
    require(field.row(listed).epochs == 0, || "rounds count that omit an entry".into())
}

fn the_best_wins_although_one_validator_lies() -> Checked {
    let mut field = field(3, |_| ())?;
    let [_, good, best] = field.miners();
    field.enter(&[good, best])?;
    let honest = [(good, 600), (best, 700)];
    while field.row(best).status.is_pending() {
        field.epoch(|validator, uid| match validator {
            0 => Some(if uid == good { 1_000_000 } else { 0 }),
            _ => Some(steady(&honest)(0, uid)),
        })?;
    }
    field.expect(best, Won)?;
    field.expect(good, Outranked)
}

fn a_stopped_validator_gives_no_other_the_choice() -> Checked {
    let mut field = field(5, |_| ())?;
    let [_, best, junk, first_filler, second_filler] = field.miners();
    field.enter(&[best, junk, first_filler, second_filler])?;
    let honest = [(best, 900), (junk, 20), (first_filler, 11), (second_filler, 10)];
    // The best entry passes, but gets the last place.
    let invented = [(best, 900), (junk, 970), (first_filler, 961), (second_filler, 960)];
    while field.row(best).status.is_pending() {
        field.epoch(|validator, uid| match validator {
            0 => None,
            1 => Some(steady(&invented)(0, uid)),
            _ => Some(steady(&honest)(0, uid)),
        })?;
    }
    field.expect(best, Won)
}

fn a_copy_that_passes_does_not_keep_out_a_better_entry() -> Checked {
    let mut field = field(3, |_| ())?;
    let [leader, copy, better] = field.miners();
    field.enter(&[copy, better])?;
    field.play(better, |round, uid| match uid {
        _ if uid == leader => HALF - 100_000,
        _ if uid == copy => HALF,
        _ => unproven(round),
    })?;
    field.expect(better, Won)
}

fn a_crowd_plays_for_hold_rounds() -> Checked {
    let mut field = Field::without_leader(launched(&STAKES, 2))?;
    let [steady, slow_start] = field.miners();
    field.enter(&[steady, slow_start])?;
    field.play(slow_start, |round, uid| match round {
        _ if uid == steady => HALF,
        ..20 => 400_000,
        _ => 900_000,
    })?;
    field.expect(slow_start, Won)?;
    require(field.row(steady).lead == 0, || "a loser has a lead over nobody".into())
}

fn entries_that_give_up_crowd_out_nobody() -> Checked {
    let mut field = field(18, |manifest| table(manifest).longest_heat = 96)?;
    let [leader, entries @ .., honest] = field.miners::<18>();
    field.enter(&[&entries[..], &[honest]].concat())?;
    field.play(honest, |round, uid| match round {
        _ if uid == leader => HALF,
        _ if uid == honest => 700_000,
        ..30 => 900_000,
        _ => 0,
    })?;
    field.expect(honest, Won)
}

fn a_heat_shrinks_and_ends_in_time() -> Checked {
    let mut field = field(7, |manifest| table(manifest).longest_heat = 192)?;
    let [leader, entries @ ..] = field.miners::<7>();
    field.enter(&entries)?;
    field.play(entries[0], |round, uid| if uid == leader { HALF } else { unproven(round) })?;

    let exits =
        entries.map(|uid| (field.row(uid).exit.map(|exit| exit.reason), field.row(uid).epochs));
    let expected = [(Unproven, 192), (Unproven, 192), (Cut, 65), (Cut, 49), (Cut, 48), (Cut, 48)];
    require(exits == expected.map(|(reason, round)| (Some(reason), round)), || {
        format!("the heat ends with {exits:?}")
    })
}

fn luck_on_a_fixed_set_does_not_win() -> Checked {
    let mut field = field(3, |manifest| {
        table(manifest).test_size = 1_000;
        table(manifest).longest_heat = 96;
    })?;
    let [_, lucky, better] = field.miners();
    for (uid, score, reason) in [(lucky, 560, Unproven), (better, 570, Won)] {
        field.enter(&[uid])?;
        field.play(uid, steady(&[(uid, score)]))?;
        field.expect(uid, reason)?;
    }
    Ok(())
}

fn a_new_test_size_restarts_the_heat_and_admits_nobody() -> Checked {
    let mut field = field(3, |_| ())?;
    let [_, playing, waiting] = field.miners();
    field.enter(&[playing])?;
    field.enter(&[waiting])?;
    let effective = field.subnet.revise(&[("competition.test_size", 1_000)])?;
    while field.state().next_epoch() <= effective {
        field.epoch(|_, _| Some(HALF))?;
    }
    let heat = field.track().on_trial();
    let rounds = field.row(playing).epochs;
    require(heat == [playing] && rounds == 0, || format!("{heat:?} go on after {rounds} rounds"))
}

/// Each epoch has time for six turns. The lone entry of one track must play in every epoch, and the
/// crowd of the other must still get the rest.
fn a_crowded_track_delays_no_other() -> Checked {
    let mut field = field(14, |manifest| add_track(manifest, 2))?;
    let [_, crowd @ .., _, lone] = field.miners::<14>();
    field.enter(&[&crowd[..], &[lone]].concat())?;
    while field.state().contestants().len() < 14 {
        field.epoch(|_, _| Some(HALF))?;
    }

    let mut scheduler = Scheduler::default();
    let mut rounds = [0, 0];
    for _ in 0..6 {
        scheduler.begin(field.state(), String::new());
        for uid in scheduler.waiting(&[]).into_iter().take(6) {
            scheduler.start(uid, Duration::ZERO, Duration::ZERO);
            scheduler.finish(uid, HALF, false);
        }
        if let RoundEnd::Scores(scores) = scheduler.close(field.state()) {
            for (id, count) in (0..).zip(&mut rounds) {
                let track = TrackState::of(field.state(), TrackId(id));
                *count += usize::from(scores.keys().any(|uid| track.contains(*uid)));
            }
        }
        field.subnet.close(Vec::new())?;
    }
    require(rounds == [2, 6], || format!("the tracks finish {rounds:?} rounds in six epochs"))
}

fn an_entry_that_stops_its_scorer_delays_no_other_track() -> Checked {
    let mut field = field(4, |manifest| add_track(manifest, 2))?;
    let [leader, staller, other_leader, other] = field.miners();
    field.enter(&[staller, other])?;
    while field.state().contestants().len() < 4 {
        field.epoch(|_, _| Some(HALF))?;
    }

    let mut scheduler = Scheduler::default();
    scheduler.begin(field.state(), String::new());
    for uid in scheduler.waiting(&[]) {
        scheduler.start(uid, Duration::ZERO, Duration::ZERO);
        if uid == staller {
            scheduler.repeats(uid, Incident::ScorerStopped);
        }
        scheduler.finish(uid, HALF, uid == staller);
    }
    scheduler.close(field.state());

    field.subnet.close(Vec::new())?;
    scheduler.begin(field.state(), String::new());
    let order = scheduler.waiting(&[]);
    require(order == [other_leader, other, leader, staller], || format!("the order is {order:?}"))
}
