//! Random links, snapshots and offences keep the ledger's invariants, in any order.

use std::collections::BTreeSet;

use ganglion_consensus::ledger::{Outcome, admissible, execute};
use ganglion_types::{Item, Role, splitmix};

use super::{Linked, wallet};
use crate::fixture::hotkey;

fn random_items(net: &Linked, seed: &mut u64) -> Vec<Item> {
    let mut below = |bound: u64| u8::try_from(splitmix::next(seed) % bound).unwrap();
    let epoch = net.state.next_epoch().get();
    let mut items = Vec::new();
    for _ in 0..6 {
        let (of, key) = (below(6), u16::from(below(12)));
        items.push(match below(16) {
            0 => net.subnet.double_vote(key, epoch - u64::from(below(2))),
            1 => net.subnet.deregister(key, net.nonce(key)),
            2 => net.revoke(of),
            3..=6 => net.subnet.serve(key, net.nonce(key), Role::Validator),
            _ => net.link(of, key),
        });
    }
    if net.state.follows() && below(3) == 0 {
        let mut chain: Vec<_> = (0..6).map(wallet).chain([hotkey(below(12).into())]).collect();
        chain.swap(below(7).into(), below(7).into());
        items.extend(net.snapshot(&chain[usize::from(below(2))..]));
    }
    items.retain(|item| admissible(&net.state, item).is_ok());
    items
}

#[test]
fn links_stay_one_to_one_and_bounded_whatever_the_order() {
    let mut changes = 0;
    for mut seed in 0..16 {
        let mut net =
            if seed % 2 == 0 { Linked::new(false) } else { super::external_registry::adopted() };
        for _ in 0..30 {
            let items = random_items(&net, &mut seed);
            let reversed: Vec<Item> = items.iter().rev().cloned().collect();
            let roots = |items| execute(&net.state, 1, items).unwrap().roots;
            assert_eq!(roots(&items), roots(&reversed));
            let before = net.state.links().clone();
            let outcomes = net.close(&items);
            changes +=
                usize::from(*net.state.links() != before && outcomes.contains(&Outcome::Applied));
            let hotkeys: BTreeSet<_> =
                net.state.participants().map(|(_, participant)| participant.hotkey).collect();
            assert_eq!(hotkeys.len(), net.state.participants().count());
            assert!(!net.state.committee().is_empty());
            for (of, key) in net.state.links().iter().filter_map(|(of, link)| Some((of, link.key?)))
            {
                assert!(!hotkeys.contains(of), "a linked hotkey has a uid of its own");
                assert!(
                    hotkeys.contains(&key) || net.state.follows(),
                    "a link outlived its membership"
                );
            }
        }
    }
    assert!(changes > 60, "only {changes} epochs changed a link");
}
