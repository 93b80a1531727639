//! Random operations and absences keep the invariants, in any order. Execution checks conservation.

use ganglion_consensus::ledger::{admissible, execute};
use ganglion_types::{Item, Operation, Rao, Role, Uid, splitmix};

use super::{Net, UNIT};
use crate::fixture::hotkey;

fn random_items(net: &Net, seed: &mut u64) -> Vec<Item> {
    let mut below = |bound: u64| u16::try_from(splitmix::next(seed) % bound).unwrap();
    let mut items = Vec::new();
    for _ in 0..5 {
        let (signer, key, rao) = (below(7), below(7), u64::from(below(30) + 1) * UNIT);
        let unstake = Operation::Unstake { hotkey: hotkey(signer), amount: Rao::new(rao / 8) };
        items.push(match below(12) {
            0 => net.restake(signer, below(3) > 0),
            1 => net.by(signer, unstake),
            2 => net.serve(5 + below(2), Role::Validator),
            3..=6 => net.admit(signer, 5 + below(2)),
            7..=9 => net.stake(signer, 5 + below(2), rao),
            _ => net.stake(signer, key, rao / 4),
        });
    }
    items.retain(|item| admissible(&net.state, item).is_ok());
    items
}

#[test]
fn present_members_stay_and_no_newcomer_grows_to_a_third_whatever_the_order() {
    let (mut unseated, mut grown) = (0, 0);
    for mut seed in 0..12 {
        let mut net = Net::new(&[10; 5], |manifest| {
            let rules = &mut manifest.hyperparameters;
            rules.emission = Rao::new(UNIT);
            let (committee, rewards) =
                (&mut rules.extensions.committee, &mut rules.extensions.rewards);
            (committee.absence_epochs, committee.entry_limit) = (8, true);
            (committee.approval, rewards.halving_epochs, rewards.restaking) =
                (seed % 2 == 0, 9, true);
        });
        for epoch in 0..40 {
            let absent = u16::try_from(epoch / 10).unwrap();
            let present: Vec<u16> = (0..7).filter(|key| *key != absent).collect();
            let mut items = random_items(&net, &mut seed);
            items.extend(net.heartbeats(&present));
            let reversed: Vec<Item> = items.iter().rev().cloned().collect();
            let roots = |items| execute(&net.state, 1, items).unwrap().roots;
            assert_eq!(roots(&items), roots(&reversed));
            let before = net.state.clone();
            net.close(&items);
            for key in present.iter().filter(|key| net.staked(**key) > 0) {
                let was = before.participant(Uid::new(*key)).unwrap();
                assert!(!was.is_member() || net.members().contains(key), "{key} in {epoch}");
            }
            unseated += usize::from(net.state.is_unseated(Uid::new(absent)));
            for key in [5, 6] {
                if net.staked(key) > before.participant(Uid::new(key)).unwrap().stake.get() {
                    let others = net.members().into_iter().filter(|other| *other != key);
                    let staked = |other| before.participant(Uid::new(other)).unwrap().stake.get();
                    assert!(net.staked(key) * 2 < others.map(staked).fold(0, u64::saturating_add));
                    grown += 1;
                }
            }
        }
    }
    assert!(unseated > 40 && grown > 40, "{unseated} unseated, {grown} grown");
}
