//! Tests of the distribution of plans.

use super::*;

#[test]
fn bounded_plans_stay_below_a_third_and_mix_faults() {
    let mut enough = 0;
    for seed in 0..2_000 {
        let plan = Plan::draw(seed, Mode::Bounded, EPOCHS);
        let dishonest: u64 = plan
            .validators
            .iter()
            .filter(|validator| !validator.is_honest())
            .map(|validator| validator.stake)
            .sum();
        assert!(dishonest * 3 < total(&plan.validators), "{plan}");
        assert!((4..=13).contains(&plan.validators.len()));
        enough += usize::from(plan.troubles() >= 3);
    }
    assert!(enough > 1_800, "{enough}");
}

#[test]
fn equivocator_plans_exceed_a_third_but_keep_an_honest_validator() {
    for seed in 0..500 {
        let plan = Plan::draw(seed, Mode::Equivocators, EPOCHS);
        let dishonest: u64 = plan
            .validators
            .iter()
            .filter(|validator| !validator.is_honest())
            .map(|validator| validator.stake)
            .sum();
        assert!(dishonest * 3 > total(&plan.validators), "{plan}");
        assert!(plan.validators.iter().any(Validator::is_honest));
    }
}

#[test]
fn every_fault_and_every_trick_is_drawn() {
    let plans: Vec<Plan> = (0..1_000).map(|seed| Plan::draw(seed, Mode::Bounded, EPOCHS)).collect();
    for fault in Fault::ALL {
        assert!(plans.iter().any(|plan| plan.faults.contains(&fault)), "{}", fault.name());
    }
    for trick in Trick::ALL.into_iter().chain([Trick::Early]) {
        assert!(plans.iter().any(|plan| plan.tricks().contains(&trick)), "{}", trick.name());
    }
}
