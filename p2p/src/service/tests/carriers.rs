//! The choice of carriers, on peer tables without connections.

use std::ops::Range;

use super::*;
use crate::carriers::Needs;
use crate::record::tests::{SUBNET, context, key, record, signed};
use crate::record::verify;

const MINERS: Range<u8> = 10..34;

fn hotkey(seed: u8) -> Hotkey {
    sign::hotkey_of(&key(seed))
}

/// Counts the carriers in a subnet of the members 1 to 4. Every miner reaches those in `running`,
/// each of which announces the members that it lacks.
fn carriers(running: &[(u8, &[u8])]) -> usize {
    let now = Instant::now();
    let carries = |miner: &u8| {
        let validated = ValidatedConfig::new(Config::new(key(*miner), SUBNET)).unwrap();
        let (sender, _events) = mpsc::channel(EVENTS_MAX);
        let (snapshot, _) = watch::channel(Snapshot::default());
        let mut service = Service::new(&validated, sender, snapshot, now).unwrap();
        service.prefer(&[1, 2, 3, 4].map(hotkey));
        service.registered = service.preferred.clone();
        service.position.miners = MINERS.map(hotkey).collect();

        for seed in (1..=4).chain(MINERS).filter(|seed| seed != miner) {
            let record = verify(signed(record(seed), seed), &context()).unwrap();
            service.peers.insert(record, now).unwrap();
        }
        for (member, lacked) in running {
            let peer = identity::peer_of(&hotkey(*member)).unwrap();
            let lacked: Vec<Hotkey> = lacked.iter().copied().map(hotkey).collect();
            service.peers.on_connected(peer, Direction::Outbound, now);
            service.connected_mut(&peer).unwrap().subscriptions =
                Subscriptions::of(Needs::default(), Some(&lacked));
        }
        service.neighbours().is_carrier
    };
    MINERS.filter(carries).count()
}

#[tokio::test]
async fn an_isolated_member_gets_eight_carriers_and_a_stopped_one_none() {
    assert_eq!(carriers(&[(1, &[4]), (2, &[4]), (3, &[4]), (4, &[1, 2, 3])]), 8);
    assert_eq!(carriers(&[(1, &[4]), (2, &[4]), (3, &[4])]), 0);
}
