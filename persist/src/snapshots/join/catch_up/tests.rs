//! Runs the state machine in virtual time, with scripted peers and a scripted participant.

use std::assert_matches;
use std::pin::pin;
use std::sync::{Arc, Mutex};

use futures::future::Either;
use ganglion_storage::files::faulty::FaultyDisk;
use ganglion_storage::{Reader, Store};
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;

use super::super::jump::tests::{BOOTNODE, LEFT, forged, honest, node, outsider, peer};
use super::super::jump::{NoAnchors, OwnCuts as _};
use super::super::tests::{MockNetwork, key};
use super::CatchUpState::*;
use super::*;
use crate::snapshots::Checkpoint;

/// A participant that left after epoch `LEFT`. Its sole validator is offline.
struct Returner<'a> {
    network: &'a MockNetwork<'a>,
    reader: Reader,
    checkpoint: Option<Checkpoint>,
    setback: Option<Setback>,
    seen: Mutex<Observation>,
    states: Mutex<Vec<CatchUpState>>,
    /// The second of each guidance or snapshot sync, and the last cut that it leads to.
    moves: Mutex<Vec<(u64, Option<Checkpoint>)>>,
}

impl std::fmt::Debug for Returner<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?}, {:?}", self.states(), self.moves())
    }
}

impl CatchUpHost for Returner<'_> {
    fn observe(&self) -> Observation {
        self.seen.lock().unwrap().clone()
    }

    fn reader(&self) -> Option<Reader> {
        Some(self.reader.clone())
    }

    fn show(&self, state: CatchUpState) {
        let mut states = self.states.lock().unwrap();
        if states.last() != Some(&state) {
            states.push(state);
        }
    }

    async fn act(&self, action: Action) {
        let mut seen = self.seen.lock().unwrap();
        let reached = match action {
            Action::Guide(Guidance::Follow { first, ids }) => {
                seen.awaits_guidance = false;
                let last = Epoch::new(first.get() + ids.len() as u64 - 1);
                ids.back().map(|id| Checkpoint::Cut(last, *id))
            }
            Action::Jump(jump) => {
                seen.state = Arc::new(jump.fetched.0.state);
                Some(Checkpoint::Cut(seen.state.epoch(), seen.state.head()))
            }
            _ => return,
        };
        seen.is_stranded = false;
        seen.is_syncing = false;
        self.moves.lock().unwrap().push((self.network.elapsed().as_secs(), reached));
    }

    async fn idle(&self) {
        self.network.sleep(POLL).await;
    }
}

impl<'a> Returner<'a> {
    fn new(network: &'a MockNetwork<'a>, condition: fn(&mut Observation)) -> Self {
        let (store, state) = node(&FaultyDisk::new(), LEFT);
        let mut seen = Observation {
            state: Arc::new(state),
            awaits_guidance: false,
            is_syncing: false,
            is_stranded: false,
            is_stopped: false,
            has_decided: false,
            overdue: None,
            sync_max: None,
        };
        condition(&mut seen);
        Self {
            network,
            reader: store.reader().clone(),
            checkpoint: None,
            setback: None,
            seen: Mutex::new(seen),
            states: Mutex::default(),
            moves: Mutex::default(),
        }
    }

    /// Runs the machine until `script` ends. Returns whether it asked to drop the history.
    fn run_during(&self, script: impl Future<Output = ()>) -> bool {
        let trust = Trust {
            me: Hotkey::new([0; 32]),
            bootnodes: [Hotkey::new([BOOTNODE; 32])].into(),
            checkpoint: self.checkpoint,
            requires_checkpoint: false,
        };
        let node = CatchUp { world: self.network, anchors: &NoAnchors, host: self, trust: &trust };
        let machine = pin!(node.run(self.setback));
        matches!(self.network.run(select(machine, pin!(script))), Either::Left(_))
    }

    fn run(&self) -> bool {
        self.run_during(self.network.sleep(OBJECTION_TIME * 2))
    }

    fn states(&self) -> Vec<CatchUpState> {
        self.states.lock().unwrap().clone()
    }

    fn moves(&self) -> Vec<(u64, Option<Checkpoint>)> {
        self.moves.lock().unwrap().clone()
    }
}

fn waiting(seen: &mut Observation) {
    seen.awaits_guidance = true;
}

fn stranded(seen: &mut Observation) {
    seen.is_stranded = true;
}

/// A peer that has the items from epoch `oldest` on.
fn keeping(
    store: &Store,
    oldest: u64,
) -> impl Fn(Request, Duration) -> (Duration, Response) + Send + Sync {
    move |request, time| {
        let (delay, mut response) = peer(store)(request, time);
        if let Response::Status(status) = &mut response {
            status.oldest = oldest;
        }
        (delay, response)
    }
}

fn cut(store: &Store, epoch: u64) -> Option<Checkpoint> {
    let epoch = Epoch::new(epoch);
    store.reader().id(epoch).map(|id| Checkpoint::Cut(epoch, id))
}

/// The first attempt is at 10 s, and later ones are at most two minutes apart.
const AFTER_TEN_MINUTES: std::ops::Range<u64> = 610..735;

#[test]
fn a_return_waits_once_for_the_former_committee_and_the_next_return_waits_again() {
    let store = honest(40);
    let network = MockNetwork::default().with(BOOTNODE, keeping(&store, 30));
    let node = Returner::new(&network, waiting);
    node.run_during(async {
        network.sleep(Duration::from_secs(100)).await;
        let states = [Current, Connecting, Comparing, Jumping, Comparing, Syncing, Current];
        assert_eq!(node.states(), states);
        waiting(&mut node.seen.lock().unwrap());
        network.sleep(Duration::from_secs(100)).await;
    });
    let last = cut(&store, 40);
    assert_eq!(node.moves(), [(10, cut(&store, 32)), (12, last), (110, last)]);
}

#[test]
fn an_objection_without_proof_delays_a_sync_or_a_jump_by_ten_minutes() {
    let real = honest(40);
    let invented = forged(LEFT, 40, &outsider());
    for (condition, oldest, reached) in [(waiting as fn(&mut _), 1, 40), (stranded, 40, 32)] {
        let network = MockNetwork::default()
            .with(BOOTNODE, keeping(&invented, oldest))
            .with(1, keeping(&real, oldest));
        let node = Returner::new(&network, condition);
        node.run();
        let [(second, followed)] = node.moves()[..] else { panic!("{node:?}") };
        assert!(AFTER_TEN_MINUTES.contains(&second), "{node:?}");
        assert_eq!(followed, cut(&real, reached));
    }
}

#[test]
fn earlier_failures_do_not_shorten_the_ten_minutes_of_an_objection() {
    let level = honest(LEFT);
    let real = honest(40);
    let invented = forged(LEFT, 40, &outsider());
    let late =
        |request, time| peer(if time < OBJECTION_TIME { &level } else { &real })(request, time);
    let network = MockNetwork::default().with(BOOTNODE, peer(&invented)).with(1, late);
    let node = Returner::new(&network, stranded);
    node.run_during(network.sleep(OBJECTION_TIME * 3));
    assert_matches!(node.moves()[..], [(1_200..1_450, _)], "{node:?}");
}

#[test]
fn only_a_bootnodes_unproven_claim_delays_the_next_epoch_and_only_by_ten_minutes() {
    let invented = forged(LEFT, 40, &outsider());
    for (claimant, expected) in [(BOOTNODE, AFTER_TEN_MINUTES), (1, 10..11)] {
        let network = MockNetwork::default().with(claimant, keeping(&invented, 1));
        let node = Returner::new(&network, waiting);
        node.run();
        let [(second, None)] = node.moves()[..] else { panic!("{node:?}") };
        assert!(expected.contains(&second), "{node:?}");
    }
}

#[test]
fn a_proof_is_not_overruled_even_if_it_comes_after_ten_minutes() {
    let real = honest(40);
    let invented = forged(LEFT, 40, &outsider());
    let second = forged(LEFT, 40, &key());
    let bootnode = |request, time| {
        keeping(if time < OBJECTION_TIME { &invented } else { &second }, 1)(request, time)
    };
    let network = MockNetwork::default().with(BOOTNODE, bootnode).with(1, keeping(&real, 1));
    let node = Returner::new(&network, waiting);
    node.run_during(network.sleep(OBJECTION_TIME * 4));
    assert!(node.states().ends_with(&[BackingOff, Comparing, Conflicted]), "{node:?}");
    assert_eq!(node.moves(), []);
}

#[test]
fn a_recorded_conflict_blocks_every_attempt() {
    let store = honest(40);
    let network = MockNetwork::default().with(BOOTNODE, peer(&store));
    let setback = Some(Setback { until: Epoch::new(20), is_conflict: true });
    let node = Returner { setback, ..Returner::new(&network, waiting) };
    node.run();
    assert_eq!(node.states(), [Current, Conflicted]);
}

#[test]
fn a_stalled_sync_becomes_a_jump() {
    let store = honest(40);
    let network = MockNetwork::default().with(BOOTNODE, peer(&store));
    let node = Returner::new(&network, |seen| seen.is_syncing = true);
    node.run();
    assert_eq!(node.states(), [Current, Syncing, Connecting, Searching, Jumping, Current]);
    assert_eq!(node.moves(), [(40, cut(&store, 32))]);
}

#[test]
fn a_node_skips_only_more_epochs_than_it_would_keep() {
    let store = honest(40);
    for (sync_max, reached) in [(Some(26), 32), (Some(27), 40), (None, 40)] {
        let network = MockNetwork::default().with(BOOTNODE, keeping(&store, 1));
        let node = Returner::new(&network, waiting);
        node.seen.lock().unwrap().sync_max = sync_max;
        node.run();
        assert_eq!(node.moves()[0].1, cut(&store, reached), "{sync_max:?}");
    }
}

#[test]
fn a_node_that_decides_epochs_on_time_ignores_claims_that_it_is_behind() {
    let mut seen = Returner::new(&MockNetwork::default(), stranded).observe();
    seen.overdue = Some(Duration::ZERO);
    assert!(seen.is_behind());
    seen.has_decided = true;
    assert!(!seen.is_behind());
    seen.overdue = Some(Duration::from_secs(10));
    assert!(seen.is_behind());
}

#[test]
fn a_history_is_dropped_only_once_a_peer_shows_the_checkpoints_cut() {
    let own = honest(40);
    let other = forged(2, 40, &key());
    for epoch in [LEFT - 1, 20] {
        for (source, drops) in [(&own, false), (&other, true)] {
            let network = MockNetwork::default().with(BOOTNODE, peer(source));
            let checkpoint = cut(&other, epoch);
            let node = Returner { checkpoint, ..Returner::new(&network, waiting) };
            assert_eq!(node.run(), drops, "{node:?}");
            assert_eq!(node.moves(), []);
        }
    }
}
