//! Tests of preflight predictions, and of the error message for a conservation failure.

use super::*;

#[test]
fn preflight_predicts_the_outcome_in_the_next_cut() {
    let subnet = Subnet::new(&[30, 20], 1);
    let state = genesis(&subnet);
    assert_eq!(predict(&state, &subnet.stake(0, 0, 5)), Preflight::Succeeds);
    assert_eq!(predict(&state, &subnet.stake(0, 3, 5)), Preflight::Waits { next: 0 });
    // The epoch's payment is credited before the operation runs.
    let emission = subnet.manifest.hyperparameters.emission.get();
    assert_eq!(predict(&state, &subnet.stake(0, 0, BALANCE + emission / 2)), Preflight::Succeeds);
    let register = subnet.register(9, Role::Miner, state.head(), 1);
    assert_eq!(predict(&state, &register), Preflight::Succeeds);
    let too_early = subnet.operation_until(0, 0, 1_003, Operation::Approve { revision: 1 });
    assert!(matches!(
        predict(&state, &too_early),
        Preflight::Inadmissible { from: Some(from), .. } if from == Epoch::new(3)
    ));
    assert!(matches!(
        predict(&state, &subnet.stake(0, 99, 1)),
        Preflight::Inadmissible { from: None, .. }
    ));
}

#[test]
fn preflight_reports_when_unbonding_covers_a_missing_balance() {
    let subnet = Subnet::with(&[30 * UNIT, 20 * UNIT], 0, |m| {
        m.accounts.clear();
        m.hyperparameters.emission = Rao::ZERO;
    });
    let state = done(&genesis(&subnet), &[subnet.unstake(0, 0, 2 * UNIT)]);
    let state = done(&state, &[subnet.unstake(0, 1, 3 * UNIT)]);
    let from = |amount| match predict(&state, &subnet.transfer(0, 2, 1, amount)) {
        Preflight::Fails { failure: Failure::Balance { .. }, from } => from,
        other => panic!("{other:?}"),
    };
    assert_eq!(from(UNIT), Some(Epoch::new(102)));
    assert_eq!(from(3 * UNIT), Some(Epoch::new(103)));
    assert_eq!(from(6 * UNIT), None);
}

#[test]
fn a_conservation_error_shows_all_terms() {
    let subnet = Subnet::new(&[30], 1);
    let supply = genesis(&subnet).supply_parts();
    let terms = Terms {
        before: supply,
        emitted: Rao::new(7),
        burned: Rao::new(2),
        slashed: Rao::new(1),
        after: supply,
    };
    assert_eq!(terms.expected(), supply.total() + 4);
    let text = ExecuteError::Conservation { terms: Box::new(terms) }.to_string();
    for term in
        ["balances", "stakes 30", "entering 0", "unbonding 0", "emitted 7", "burned 2", "slashed 1"]
    {
        assert!(text.contains(term), "{term} in {text}");
    }
    assert_eq!(all_paid(&run(&genesis(&subnet), &[])), 1_000_000_007);
}
