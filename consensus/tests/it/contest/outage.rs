//! A live leader's outage with cross-marking, where the ledger keeps the averages.

use ganglion_consensus::ledger::{State, Table};
use ganglion_types::extensions::Rules;
use ganglion_types::{PayoutRules, Uid, proto};
use prost::Message as _;

use super::{A, B, payout};
use crate::sheets::{Judge, MarkedSubnet};

const EQUAL: Judge = |_, _, _| 200;
const A_AWAY: Judge = |_, _, miner| if miner.get() == A { 0 } else { 200 };

/// Closes some epochs. Returns the leader and the number of stored outages.
fn run(subnet: &mut MarkedSubnet, epochs: u64, judge: Judge) -> (Option<u16>, usize) {
    subnet.run_to(subnet.state.epoch().get() + epochs, &[judge; 4]);
    let (state, rows) = (&subnet.state, subnet.state.rows());
    assert_eq!(State::from_rows(state.manifest().clone(), state.head(), &rows).as_ref(), Ok(state));
    let lead = proto::LeadRow::decode(&*rows[&(Table::Chain.number(), vec![3])]).unwrap();
    (state.leader_uid().map(Uid::get), lead.outages.len())
}

#[test]
fn rules_2_excuse_one_outage_and_forget_it_when_the_lead_ends() {
    for (rules, leader, outages) in [(Rules::V1, B, 0), (Rules::V2, A, 4)] {
        let mut subnet = MarkedSubnet::new(&[25; 4], 2, |manifest| {
            let extensions = &mut manifest.hyperparameters.extensions;
            (extensions.rules, extensions.payout) = (rules, Some(PayoutRules::LEADER));
            payout(manifest).hold = 6;
        });
        assert_eq!(run(&mut subnet, 8, EQUAL), (Some(A), 0));
        assert_eq!(run(&mut subnet, 3, A_AWAY), (Some(A), outages));
        assert_eq!(run(&mut subnet, 8, EQUAL), (Some(leader), outages));
        run(&mut subnet, 3, A_AWAY);
        assert_eq!(run(&mut subnet, 8, EQUAL), (Some(B), 0));
    }
}
