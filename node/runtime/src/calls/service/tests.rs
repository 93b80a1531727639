use ganglion_types::extensions::Rules;
use ganglion_types::{
    Body, Coldkey, Epoch, Item, Manifest, Operation, Rao, RegistryOp, Track, Tracks, op, sign,
};

use super::*;
use crate::fixture::{close, genesis, hotkey, key};

const MINER: Hotkey = Hotkey::new([1; 32]);
const REJECTED: ProbeFailure = ProbeFailure::Rejected;

fn fail(service: &Service, miner: Hotkey, source: usize, reason: &str) {
    service.record(miner, source, Err((REJECTED, reason.into())));
}

/// Returns a genesis state and the next state, in which a miner has rotated from hotkey 3 to 4.
fn rotation() -> (Arc<State>, Arc<State>) {
    let mut manifest = Manifest::clone(genesis(true).manifest());
    manifest.hyperparameters.min_balance = Rao::ZERO;
    let state = Arc::new(State::genesis(manifest.into()).unwrap());
    let (from, to, signer) = (hotkey(3), hotkey(4), *hotkey(103).as_bytes());
    let consent = op::consent_hash(state.subnet(), &Coldkey::new(signer), &to);
    let operation =
        Operation::RotateHotkey { from, to, consent: sign::sign(&key(4), consent.as_bytes()) };
    let rotation = RegistryOp { signer, nonce: 0, valid_until: Epoch::new(9), operation };
    let rotation = Item::sign(*state.subnet(), Body::RegistryOp(rotation), &key(103));
    let after = close(&state, vec![rotation]).state;
    (state, after)
}

#[test]
fn a_broken_gateway_does_not_mask_probe_results_from_other_gateways() {
    let (service, cheat) = (Service::default(), Hotkey::new([2; 32]));
    service.record(MINER, 0, Ok(()));
    fail(&service, cheat, 0, "");
    [MINER, cheat].repeat(5).into_iter().for_each(|miner| fail(&service, miner, 1, ""));
    service.round_scored(|_| true);
    assert_eq!([MINER, cheat].map(|miner| service.factor(&miner).0), [1.0, AFTER_FAILURE]);
}

#[test]
fn a_penalty_ends_when_the_validator_may_no_longer_probe() {
    let service = Service::default();
    fail(&service, MINER, 1, "");
    assert!(service.summary(&MINER).is_some());
    service.forget_probes();
    assert_eq!((service.factor(&MINER), service.summary(&MINER)), ((1.0, String::new()), None));
}

#[test]
fn the_probe_summary_does_not_identify_the_failed_call() {
    let service = Service::default();
    service.record(MINER, 1, Err((ProbeFailure::Busy, "request 4711 was not served".into())));
    let summary = service.summary(&MINER).unwrap();
    assert!(
        summary.contains("0.250; calls were refused") && !summary.contains("4711"),
        "{summary}"
    );
    (0..40).for_each(|_| service.record(MINER, 1, Ok(())));
    assert_eq!(service.summary(&MINER), None);
}

#[test]
fn one_outage_is_forgiven_and_the_next_only_after_many_passed_probes() {
    let service = Service::default();
    let outage = || {
        service.record(MINER, 0, Err((ProbeFailure::Unserved, String::new())));
        service.factor(&MINER).0
    };
    assert_eq!([outage(), outage()], [1.0, AFTER_FAILURE]);
    (0..16).for_each(|_| service.record(MINER, 0, Ok(())));
    assert!(outage() > 0.9 && outage() < AFTER_FAILURE);
    let counted = || (0..10).map(|_| u32::from(service.outage_counts(MINER, 0))).sum::<u32>();
    assert_eq!([counted(), counted()], [3, 0]);
    service.record(MINER, 0, Ok(()));
    assert_eq!(counted(), 3);
}

#[test]
fn failed_user_calls_lower_the_service_factor_with_an_explanation() {
    let (service, cheat) = (Service::default(), Hotkey::new([2; 32]));
    let miners = [(0, MINER), (1, cheat)].map(|(uid, hotkey)| Miner { uid, hotkey, incentive: 1 });
    for _ in 0..16 {
        assert!(service.query(&miners).urgent);
        service.record_call(MINER, 0, Kind::Long, 0, None);
        service.record_call(cheat, 0, Kind::Long, 0, Some(Fault::Unserved));
    }
    service.round_scored(|_| true);
    assert_eq!([MINER, cheat].map(|miner| service.factor(&miner).0), [1.0, FACTOR_MIN]);
    let summary = service.summary(&cheat).unwrap();
    assert!(summary.contains("did not serve 100 % of users' calls with long prompts"), "{summary}");
    let query = service.query(&miners);
    assert_eq!((query.retry, query.urgent), (vec![1], false));
}

#[test]
fn a_factor_follows_its_miner_through_a_rotation() {
    let (service, (before, after)) = (Service::default(), rotation());
    service.follow(&before);
    fail(&service, hotkey(3), 0, "cheap");
    service.follow(&after);
    assert_eq!([3, 4].map(|of| service.factor(&hotkey(of)).0), [1.0, AFTER_FAILURE]);
}

#[test]
fn factors_survive_a_restart_a_rotation_and_a_new_order_of_gateways() {
    let (dir, (before, after)) = (tempfile::tempdir().unwrap(), rotation());
    let start = |gateways: &[&str], state| {
        let gateways: Vec<_> = gateways.iter().map(ToString::to_string).collect();
        let (file, service) = (FactorFile::new(dir.path(), &gateways), Service::default());
        file.restore(&service, state);
        (file, service)
    };
    let (file, service) = start(&["a", "b"], &before);
    fail(&service, hotkey(3), 2, "cheap");
    service.record_call(hotkey(3), 0, Kind::Short, 0, None);
    service.round_scored(|_| true);
    file.save(&service);

    let (_, service) = start(&["b", "a"], &after);
    fail(&service, hotkey(4), 1, "cheap");
    assert_eq!(service.factor(&hotkey(4)).0, AFTER_FAILURE * AFTER_FAILURE);
    assert!(service.has_calls());
    assert_eq!(start(&["a"], &after).1.factor(&hotkey(4)).0, 1.0, "its gateway is gone");

    std::fs::write(dir.path().join("service-factors.json"), "{\"version\": 1, \"sub").unwrap();
    assert_eq!(start(&["a", "b"], &before).1.factor(&hotkey(3)).0, 1.0);
}

#[test]
fn the_worst_gateway_counts_and_absence_does_not_clear_it() {
    let service = Service::default();
    fail(&service, MINER, 1, "loading");
    service.round_scored(|_| false);
    assert_eq!(service.factor(&MINER), (1.0, String::new()));
    service.round_scored(|_| true);
    for _ in 0..2 {
        service.record(MINER, 0, Ok(()));
        fail(&service, MINER, 1, "cheap");
    }
    service.round_scored(|_| false);
    assert_eq!(service.due([MINER].into_iter()), []);
    assert_eq!(service.factor(&MINER), (0.0625, "it failed probes: cheap".into()));
    (0..40).for_each(|_| service.record(MINER, 1, Ok(())));
    assert!(service.factor(&MINER).0 > 0.99);
}

/// Returns a state with two tracks, in which the miner with hotkey 3 is on `track`.
pub(in crate::calls) fn on_track(track: u8) -> Arc<State> {
    let mut manifest = Manifest::clone(genesis(true).manifest());
    let all =
        ["a", "b"].map(|name| Track { name: name.into(), share: 500_000, ..Track::default() });
    manifest.hyperparameters.extensions.rules = Rules::V4;
    manifest.extensions.tracks.tracks = Tracks(all.into());
    manifest.extensions.tracks.miners.extend((track > 0).then_some((hotkey(3), TrackId(track))));
    Arc::new(State::genesis(manifest.into()).unwrap())
}

#[test]
fn a_penalty_stays_with_its_track_through_switches_and_a_restart() {
    let dir = tempfile::tempdir().unwrap();
    let file = FactorFile::new(dir.path(), &[]);
    let service = Service::default();
    service.follow(&on_track(1));
    let version = service.track_version(&hotkey(3));
    fail(&service, hotkey(3), 0, "cheap");
    service.round_scored(|_| true);

    service.follow(&on_track(0));
    assert_eq!(service.factor(&hotkey(3)), (1.0, String::new()));
    assert_ne!(service.track_version(&hotkey(3)), version);
    service.round_scored(|_| true);
    file.save(&service);

    let service = Service::default();
    file.restore(&service, &on_track(0));
    let elsewhere = service.factor(&hotkey(3)).0;
    service.follow(&on_track(1));
    assert_eq!([elsewhere, service.factor(&hotkey(3)).0], [1.0, AFTER_FAILURE]);
}

#[test]
fn users_calls_compare_a_miner_only_with_those_of_its_track() {
    let factors = [0, 1].map(|track| {
        let service = Service::default();
        service.follow(&on_track(track));
        for _ in 0..16 {
            service.record_answer(MINER, Kind::Long, 0, true);
            service.record_answer(hotkey(3), Kind::Long, 0, false);
        }
        service.round_scored(|_| true);
        service.factor(&hotkey(3)).0
    });
    assert_eq!(factors, [FACTOR_MIN, 1.0]);
}
