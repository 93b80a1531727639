//! A run without faults, in which the checkers must see a cheat lose its pay.

use ganglion_subnet::Behaviour;

use crate::plan::marking::Cheat;
use crate::plan::{Begin, EPOCHS, Mode, Plan, Trick, Validator, Weather};
use crate::report::Contests;

/// Returns a fault-free plan with four equal validators, of which the first is Byzantine.
fn without_faults(seed: u64) -> Plan {
    let validator = |tricks| Validator { stake: 100, tricks, begins: Begin::After(0) };
    let validators = [vec![Trick::Stale], vec![], vec![], vec![]].map(validator).into();
    let plan = Plan::draw(seed, Mode::Bounded, EPOCHS);
    Plan { validators, faults: [].into(), weather: Weather::FAIR, ..plan }
}

fn has_only_a_copier(plan: &Plan) -> bool {
    let is_plain = plan.bundles.is_none() && !plan.has_optional_rules() && !plan.has_seat_rules();
    if !is_plain || plan.miners != 3 {
        return false;
    }
    plan.marking().is_some_and(|marking| {
        marking.cheats[&0] == Cheat::Scores(Behaviour::Copier)
            && marking.table.is_some_and(|table| table.enforce && table.tolerance < 500_000)
            && (marking.is_switched, marking.gaps, marking.ignored) == (false, 0, None)
    })
}

#[test]
fn a_copier_is_penalised_and_no_honest_validator_is() {
    crate::remember();
    // `.ci/run slow` asks for further seeds.
    let count = if std::env::var_os("GANGLION_TEST_SEEDS").is_some() { 3 } else { 1 };
    for plan in (0..100_000).map(without_faults).filter(has_only_a_copier).take(count) {
        let mut events = Contests::default();
        let outcome = crate::run_counting(plan.clone(), false, &mut events);
        assert!(outcome.violations.is_empty(), "{plan}\n{:?}", outcome.violations);
        for event in
            ["penalties of cheats", "epochs with pay withheld", "honest factors beside cheats"]
        {
            assert!(events.get(event) > 0, "no {event}: {plan}\n{events}");
        }
        assert_eq!(events.get("penalties of honest validators"), 0, "{plan}\n{events}");
    }
}
