//! Syncing: progress reports, the choice of peers, and resistance to Byzantine peers.

use std::sync::Arc;

use ganglion_subnet::{
    AnswerToken, AskId, Effect, Input, Now, Participant, Phase, Rejection, Report, SignatureCache,
    SyncProgress, Timer, check_signatures,
};
use ganglion_types::{Canonical as _, Digest, EpochBundle, Hotkey, Signature, proto};

use crate::chain::Chain;

#[test]
fn syncing_reports_progress_rate_and_remaining_time() {
    let chain = Chain::new(4, 5, 200);
    let mut node = chain.newcomer();
    let mut now = 0;
    let (reports, stored) = chain.feed(&mut node, || {
        now += 250;
        now
    });
    assert_eq!(stored.len(), 200);
    assert_eq!(node.state().head(), chain.end.head());
    assert_eq!(node.state().root(), chain.end.root());
    let shown: Vec<SyncProgress> = reports
        .iter()
        .filter_map(|report| match report {
            Report::Following(following) => Some(*following),
            _ => None,
        })
        .collect();
    let first = shown.first().unwrap();
    assert_eq!((first.left(), first.per_kilosecond, first.eta_ms()), (200, None, None));
    let last = shown.last().unwrap();
    assert_eq!((last.left(), last.verified, last.eta_ms()), (0, 200, Some(0)));
    // Each response of 64 epochs takes 250 ms. The rate excludes the response being processed.
    let third = shown[2];
    assert_eq!((third.epoch.get(), third.left(), third.verified), (128, 72, 128));
    assert_eq!(third.per_kilosecond, Some(128_000));
    assert_eq!(third.eta_ms(), Some(562));
}

#[test]
fn a_peer_that_has_pruned_the_next_epoch_is_not_asked_for_it() {
    let chain = Chain::new(1, 1, 1);
    let mut node = chain.newcomer();
    let now = Now { mono: 10, wall: chain.manifest.genesis_time + 10_000_000 };
    let _ = node.step(now, Input::Started);
    // Two peers; the one that is further ahead has pruned the first epochs.
    let mut asked = Vec::new();
    for (byte, epoch, oldest) in [(1, 100, 50), (2, 90, 1)] {
        let peer = Hotkey::new([byte; 32]);
        let effects = node.step(now, Input::Connected(peer));
        let id = effects.iter().find_map(|effect| match effect {
            Effect::Ask(id, ..) => Some(*id),
            _ => None,
        });
        let status = proto::Status { epoch, cut: vec![byte; 32], oldest, forked: 0 };
        let response = Some(proto::response::Response::Status(status));
        let response = Some(proto::Response { response });
        let effects = node.step(now, Input::Response { id: id.unwrap(), from: peer, response });
        asked.extend(effects.into_iter().filter_map(|effect| match effect {
            Effect::Ask(_, peer, proto::Request { request: Some(request) }) => {
                matches!(request, proto::request::Request::Epochs(_)).then_some(peer)
            }
            _ => None,
        }));
    }
    assert_eq!(asked, [Hotkey::new([2; 32])]);
}

#[test]
fn a_disconnected_peer_is_not_chosen_for_syncing() {
    let chain = Chain::new(1, 1, 1);
    let mut node = chain.newcomer();
    let now = Now { mono: 10, wall: chain.manifest.genesis_time + 10_000_000 };
    let _ = node.step(now, Input::Started);
    let [stays, left] = [1, 2].map(|byte| Hotkey::new([byte; 32]));
    for peer in [stays, left] {
        let _ = node.step(now, Input::Connected(peer));
    }
    let _ = node.step(now, Input::Disconnected(left));
    // A request from the disconnected peer is processed after its disconnect.
    let mut asked = Vec::new();
    for (token, from) in [(1, left), (2, stays)] {
        let mine = proto::Status { epoch: 9, cut: vec![9; 32], oldest: 1, forked: 0 };
        let request = proto::request::Request::Status(proto::StatusRequest { mine: Some(mine) });
        let request = proto::Request { request: Some(request) };
        let token = AnswerToken(token);
        let effects = node.step(now, Input::Request { from, token, request });
        asked.extend(effects.into_iter().filter_map(|effect| match effect {
            Effect::Ask(_, peer, proto::Request { request: Some(request) }) => {
                matches!(request, proto::request::Request::Epochs(_)).then_some(peer)
            }
            _ => None,
        }));
    }
    assert_eq!(asked, [stays]);
}

/// Returns the requests for epochs among `effects`: id, peer, request and number of epochs.
fn asks_for_epochs(effects: &[Effect]) -> Vec<(AskId, Hotkey, proto::Request, u32)> {
    let asks = effects.iter().filter_map(|effect| match effect {
        Effect::Ask(id, peer, request) => match &request.request {
            Some(proto::request::Request::Epochs(epochs)) => {
                Some((*id, *peer, request.clone(), epochs.max))
            }
            _ => None,
        },
        _ => None,
    });
    asks.collect()
}

/// Returns a new node connected to peers 1, 2, …, each of which has all epochs of the chain.
fn node_with_peers(chain: &Chain, peers: u8, now: Now) -> (Participant, Vec<Effect>) {
    let mut node = chain.newcomer();
    let mut effects = node.step(now, Input::Started);
    for peer in (1..=peers).map(|byte| Hotkey::new([byte; 32])) {
        let asked = node.step(now, Input::Connected(peer));
        for effect in &asked {
            if let Effect::Ask(id, from, request) = effect {
                let response = chain.answer(request);
                let answer = Input::Response { id: *id, from: *from, response };
                effects.extend(node.step(now, answer));
            }
        }
    }
    (node, effects)
}

#[test]
fn a_slow_request_is_hedged_to_another_peer_and_its_late_response_is_used() {
    let chain = Chain::new(4, 5, 3);
    let mut now = Now { mono: 10, wall: chain.manifest.genesis_time + 10_000_000 };
    let (mut node, effects) = node_with_peers(&chain, 2, now);
    let first = asks_for_epochs(&effects);
    let [(late, slow, asked_of_slow, 64)] = first.as_slice() else { panic!("{first:?}") };
    let due = effects.iter().find_map(|effect| match effect {
        Effect::SetTimer(Timer::Follow, at) => Some(*at),
        _ => None,
    });
    assert_eq!(due, Some(1_010), "a tenth of an epoch");

    now.mono = 1_010;
    let effects = node.step(now, Input::Timer(Timer::Follow));
    let second = asks_for_epochs(&effects);
    let [(id, other, request, 1)] = second.as_slice() else { panic!("{second:?}") };
    assert_ne!(other, slow);
    let answer = Input::Response { id: *id, from: *other, response: chain.answer(request) };
    let effects = node.step(now, answer);
    assert_eq!(node.state().epoch().get(), 1);
    // The second peer has delivered an epoch, so the node requests the rest from it too.
    let third = asks_for_epochs(&effects);
    let [(id, again, request, 64)] = third.as_slice() else { panic!("{third:?}") };
    assert_eq!(again, other);

    let response = chain.answer(asked_of_slow);
    let effects = node.step(now, Input::Response { id: *late, from: *slow, response });
    assert_eq!(node.state().head(), chain.end.head());
    assert!(effects.iter().any(|effect| matches!(
        effect,
        Effect::Report(Report::Phase { phase: Phase::Window, .. })
    )));
    let answer = Input::Response { id: *id, from: *other, response: chain.answer(request) };
    let effects = node.step(now, answer);
    assert_eq!(asks_for_epochs(&effects).len(), 0);
    assert!(!effects.iter().any(|effect| matches!(effect, Effect::Penalize(..))));
}

#[test]
fn at_most_four_epoch_requests_are_in_flight() {
    let chain = Chain::new(1, 1, 1);
    let mut now = Now { mono: 10, wall: chain.manifest.genesis_time + 10_000_000 };
    let (mut node, effects) = node_with_peers(&chain, 7, now);
    let mut asked: Vec<Hotkey> = asks_for_epochs(&effects).iter().map(|ask| ask.1).collect();
    for _ in 0..9 {
        now.mono += 1_000;
        let effects = node.step(now, Input::Timer(Timer::Follow));
        asked.extend(asks_for_epochs(&effects).iter().map(|ask| ask.1));
        assert!(effects.iter().any(|effect| matches!(effect, Effect::SetTimer(Timer::Follow, _))));
    }
    // Peers are asked in the order in which they connected.
    assert_eq!(asked, [1, 2, 3, 4].map(|byte| Hotkey::new([byte; 32])));
    // When one request fails, another peer can be asked.
    let (id, failed) = asks_for_epochs(&effects).first().map(|ask| (ask.0, ask.1)).unwrap();
    let _ = node.step(now, Input::Response { id, from: failed, response: None });
    let effects = node.step(now, Input::Timer(Timer::Follow));
    assert_eq!(asks_for_epochs(&effects).first().map(|ask| ask.1), Some(Hotkey::new([5; 32])));
}

/// Delivers an unsolicited status from a peer, and returns the node's effects.
fn send_status(
    node: &mut Participant,
    now: Now,
    from: Hotkey,
    status: proto::Status,
) -> Vec<Effect> {
    let request = proto::StatusRequest { mine: Some(status) };
    let request = proto::Request { request: Some(proto::request::Request::Status(request)) };
    node.step(now, Input::Request { from, token: AnswerToken(1), request })
}

const fn claim(epoch: u64) -> proto::Status {
    proto::Status { epoch, cut: Vec::new(), oldest: 1, forked: 0 }
}

/// Returns a new node whose peer 1 has the entire chain, while all its other peers falsely claim to
/// be far ahead.
fn with_byzantine_peers(chain: &Chain, faulty: u8, now: Now) -> (Participant, Vec<Effect>) {
    let mut node = chain.newcomer();
    let mut effects = node.step(now, Input::Started);
    for byte in (1..=faulty + 1).rev() {
        let peer = Hotkey::new([byte; 32]);
        let _ = node.step(now, Input::Connected(peer));
        let epoch = if byte == 1 { chain.bundles.len() as u64 } else { 1_000_000 };
        effects.extend(send_status(&mut node, now, peer, claim(epoch)));
    }
    (node, effects)
}

/// The Byzantine peers answer at once, with the first epoch or with none, and repeat their claim.
#[test]
fn stale_or_empty_responses_do_not_stall_syncing() {
    let chain = Chain::new(4, 5, 3);
    for (faulty, old) in [(1, 1), (1, 0), (2, 1), (2, 0), (5, 0)] {
        let mut now = Now { mono: 10, wall: chain.manifest.genesis_time + 10_000_000 };
        let (mut node, mut effects) = with_byzantine_peers(&chain, faulty, now);
        let mut open = Vec::new();
        let mut windows = 0;
        for _ in 0..2 * (faulty + 2) {
            open.extend(asks_for_epochs(&effects));
            let (id, from, request, _) = open.remove(0);
            now.mono += 100;
            let stale_response = chain.bundles.iter().take(old).map(|bundle| bundle.to_proto());
            let stale_response = proto::response::Response::Epochs(proto::Epochs {
                epochs: stale_response.collect(),
            });
            let honest = from == Hotkey::new([1; 32]);
            let stale_response = Some(proto::Response { response: Some(stale_response) });
            let response = if honest { chain.answer(&request) } else { stale_response };
            effects = node.step(now, Input::Response { id, from, response });
            if !honest {
                effects.extend(send_status(&mut node, now, from, claim(1_000_000)));
            }
            windows += effects.iter().filter(|effect| opens_window(effect)).count();
        }
        assert_eq!(node.state().head(), chain.end.head(), "{faulty} Byzantine, {old} epochs");
        assert!(windows > 0, "{faulty} Byzantine, {old} epochs: it takes no part");
    }
}

const fn opens_window(effect: &Effect) -> bool {
    matches!(effect, Effect::Report(Report::Phase { phase: Phase::Window, .. }))
}

/// Each request to a Byzantine peer times out after ten seconds, and the peer repeats its claim.
#[test]
fn four_unresponsive_byzantine_peers_do_not_stall_syncing() {
    let chain = Chain::new(4, 5, 3);
    let mut now = Now { mono: 10, wall: chain.manifest.genesis_time + 10_000_000 };
    let (mut node, mut effects) = with_byzantine_peers(&chain, 4, now);
    let mut open = Vec::new();
    for _ in 0..15 {
        for (id, from, request, _) in asks_for_epochs(&effects) {
            let honest = from == Hotkey::new([1; 32]);
            let response = if honest { chain.answer(&request) } else { None };
            open.push((now.mono + if honest { 0 } else { 10_000 }, id, from, response));
        }
        let (due, rest) = open.into_iter().partition(|(at, ..)| *at <= now.mono);
        open = rest;
        effects = Vec::new();
        for (_, id, from, response) in Vec::from_iter::<Vec<_>>(due) {
            effects.extend(node.step(now, Input::Response { id, from, response }));
            effects.extend(send_status(&mut node, now, from, claim(1_000_000)));
        }
        now.mono += 1_000;
        effects.extend(node.step(now, Input::Timer(Timer::Follow)));
    }
    assert_eq!(node.state().head(), chain.end.head());
}

/// Every 2.5 s a new peer claims the highest possible epoch, and each request to it times out after
/// ten seconds.
#[test]
fn a_stream_of_unresponsive_byzantine_peers_does_not_stall_syncing() {
    let chain = Chain::new(4, 5, 100);
    let mut now = Now { mono: 0, wall: chain.manifest.genesis_time + 10_000_000 };
    let (mut node, mut effects) = with_byzantine_peers(&chain, 4, now);
    let honest = Hotkey::new([1; 32]);
    let mut open = Vec::new();
    for tick in 1..=40_u8 {
        now.mono += 500;
        if tick.is_multiple_of(5) {
            let byzantine = Hotkey::new([100 + tick; 32]);
            effects.extend(node.step(now, Input::Connected(byzantine)));
            effects.extend(send_status(&mut node, now, byzantine, claim(u64::MAX)));
        }
        if tick.is_multiple_of(2) {
            effects.extend(node.step(now, Input::Timer(Timer::Follow)));
        }
        effects.extend(send_status(&mut node, now, honest, claim(100)));
        for (id, from, request, _) in asks_for_epochs(&effects) {
            let response = if from == honest { chain.answer(&request) } else { None };
            open.push((now.mono + if from == honest { 100 } else { 10_000 }, id, from, response));
        }
        let (due, rest): (Vec<_>, Vec<_>) = open.into_iter().partition(|ask| ask.0 <= now.mono);
        open = rest;
        let answers =
            due.into_iter().map(|(_, id, from, response)| Input::Response { id, from, response });
        effects = answers.flat_map(|answer| node.step(now, answer)).collect();
    }
    assert_eq!(node.state().head(), chain.end.head());
}

#[test]
fn a_local_capacity_refusal_does_not_count_against_the_peer() {
    let chain = Chain::new(1, 1, 1);
    let now = Now { mono: 10, wall: chain.manifest.genesis_time + 10_000_000 };
    // Returns whether the same peer is asked again after a refusal with this code.
    let asks_again = |code: u32| {
        let mut node = chain.newcomer();
        let _ = node.step(now, Input::Started);
        let mut effects = Vec::new();
        for peer in [1, 2].map(|number| Hotkey::new([number; 32])) {
            effects.extend(node.step(now, Input::Connected(peer)));
            effects.extend(send_status(&mut node, now, peer, claim(100)));
        }
        let (id, from, ..) = asks_for_epochs(&effects).remove(0);
        let refused = proto::Refused { code, reason: String::new() };
        let response = proto::response::Response::Refused(refused);
        let response = Some(proto::Response { response: Some(response) });
        let mut effects = node.step(now, Input::Response { id, from, response });
        effects.extend(send_status(&mut node, now, from, claim(100)));
        asks_for_epochs(&effects).first().is_some_and(|ask| ask.1 == from)
    };
    assert!(asks_again(0));
    assert!(!asks_again(3));
}

#[test]
fn a_peers_fork_claim_is_checked_with_one_request_at_a_time() {
    let chain = Chain::new(1, 1, 1);
    let now = Now { mono: 10, wall: chain.manifest.genesis_time + 10_000_000 };
    let mut node = chain.newcomer();
    let _ = node.step(now, Input::Started);
    let peer = Hotkey::new([2; 32]);
    let _ = node.step(now, Input::Connected(peer));
    // The peer claims a fork, and a different cut for the node's last epoch.
    let status = proto::Status { epoch: 0, cut: vec![2; 32], oldest: 1, forked: 1 };
    let ids = |effects: Vec<Effect>| -> Vec<AskId> {
        let asks = effects.into_iter().filter_map(|effect| match effect {
            Effect::Ask(id, ..) => Some(id),
            _ => None,
        });
        asks.collect()
    };
    let first = ids(send_status(&mut node, now, peer, status.clone()));
    // Only one request is sent at a time, because there may be no capacity for two large responses.
    assert_eq!(first.len(), 1);
    for _ in 0..100 {
        assert_eq!(ids(send_status(&mut node, now, peer, status.clone())), []);
    }
    for id in first {
        let _ = node.step(now, Input::Response { id, from: peer, response: None });
    }
    assert_eq!(ids(send_status(&mut node, now, peer, status)).len(), 1);
}

#[derive(Debug)]
struct Checked(Vec<Digest>);

impl SignatureCache for Checked {
    fn contains(&self, fingerprint: &Digest) -> bool {
        self.0.contains(fingerprint)
    }
}

#[test]
fn a_signature_cache_admits_no_forged_or_undersigned_epoch() {
    let forge: fn(&mut EpochBundle) =
        |bundle| bundle.certificate.signatures[0].1 = Signature::new([1; 64]);
    let undersign: fn(&mut EpochBundle) = |bundle| bundle.certificate.signatures.truncate(2);
    for (change, has_valid_signatures) in [(forge, false), (undersign, true)] {
        let mut chain = Chain::new(4, 5, 6);
        let mut checked: Vec<Digest> = chain.bundles.iter().filter_map(check_signatures).collect();
        assert_eq!(checked.len(), 6);
        change(&mut chain.bundles[3]);
        assert_eq!(check_signatures(&chain.bundles[3]).is_some(), has_valid_signatures);
        checked.extend(check_signatures(&chain.bundles[3]));
        let mut node = chain.newcomer();
        node.use_signature_cache(Arc::new(Checked(checked)));
        assert_eq!(chain.feed(&mut node, || 1).1.len(), 3);
    }
}

/// A signature cache that has verified and decoded these epochs.
#[derive(Debug)]
struct Decoded(Vec<EpochBundle>);

impl SignatureCache for Decoded {
    fn contains(&self, _fingerprint: &Digest) -> bool {
        false
    }

    fn take(&self, message: &proto::EpochBundle) -> Option<EpochBundle> {
        self.0.iter().find(|bundle| bundle.to_proto() == *message).cloned()
    }
}

#[test]
fn a_forged_or_swapped_item_and_a_forged_certificate_count_against_their_sender() {
    type Change = fn(&mut [proto::EpochBundle]);
    let cases: [(Change, Rejection); 4] = [
        (|all| all[3].items[0].signature[40] ^= 1, Rejection::BadSignature),
        (|all| all[3].items[0] = all[4].items[0].clone(), Rejection::Malformed),
        (
            |all| all[3].certificate.as_mut().unwrap().signatures[3].signature[40] ^= 1,
            Rejection::BadSignature,
        ),
        // The remaining signatures are valid, so the cache has this one.
        (
            |all| all[3].certificate.as_mut().unwrap().signatures.truncate(2),
            Rejection::BadSignature,
        ),
    ];
    let chain = Chain::new(4, 5, 6);
    let now = Now { mono: 10, wall: chain.manifest.genesis_time + 10_000_000 };
    for (change, expected) in cases {
        let mut epochs: Vec<_> = chain.bundles.iter().map(EpochBundle::to_proto).collect();
        change(&mut epochs);
        let decoded =
            epochs.iter().filter_map(|message| EpochBundle::from_proto(message.clone()).ok());
        let checked = decoded.filter(|bundle| check_signatures(bundle).is_some()).collect();
        let (mut node, effects) = node_with_peers(&chain, 1, now);
        node.use_signature_cache(Arc::new(Decoded(checked)));
        let (id, from, ..) = asks_for_epochs(&effects).remove(0);
        let response = Some(proto::response::Response::Epochs(proto::Epochs { epochs }));
        let response = Some(proto::Response { response });
        let effects = node.step(now, Input::Response { id, from, response });
        let blamed = effects.iter().filter_map(|effect| match effect {
            Effect::Penalize(peer, rejection) => Some((*peer, *rejection)),
            _ => None,
        });
        assert_eq!(blamed.collect::<Vec<_>>(), [(from, expected)]);
        assert_eq!(node.state().epoch().get(), 3);
    }
}

#[test]
fn a_request_that_this_node_refused_is_repeated_without_waiting_for_a_status() {
    let chain = Chain::new(1, 1, 2);
    let mut now = Now { mono: 10, wall: chain.manifest.genesis_time + 10_000_000 };
    let (mut node, mut effects) = node_with_peers(&chain, 1, now);
    for _ in 0..2 {
        let (id, from, ..) = asks_for_epochs(&effects).remove(0);
        let refused = proto::response::Response::Refused(proto::Refused::default());
        let response = Some(proto::Response { response: Some(refused) });
        let at_once = node.step(now, Input::Response { id, from, response });
        assert_eq!(asks_for_epochs(&at_once), []);
        let due = effects.iter().chain(&at_once).rev().find_map(|effect| match effect {
            Effect::SetTimer(Timer::Follow, at) => Some(*at),
            _ => None,
        });
        now.mono = due.unwrap();
        effects = node.step(now, Input::Timer(Timer::Follow));
        assert_eq!(asks_for_epochs(&effects).len(), 1);
    }
}
