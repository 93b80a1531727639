//! Tests of subnets in which each track is a model.

use ganglion_types::TrackId;

use super::audit::{AUDITOR, miner, numbered};
use super::*;

/// Miners 0 and 1 serve `a`, 2 and 3 serve `b` for far less incentive, and none serves `c`.
fn subnet(of_b: Behaviour) -> Fixture {
    let honest = (Behaviour::Honest, 100);
    let fixture = Fixture::new(&[honest, honest, (of_b, 1), (of_b, 1)]);
    for (id, name) in (0..).zip(["a", "b", "c"]) {
        let mut subnet = Subnet::clone(&fixture.node.subnet());
        subnet.model = format!("model-{name}");
        subnet.miners.retain(|miner| miner.uid / 2 == u16::from(id));
        lock(&fixture.node.tracks).push(Arc::new(Track {
            id: TrackId(id),
            name: Some(name.into()),
            params: Value::Null,
            version: Some(name.into()),
            subnet: subnet.into(),
        }));
    }
    fixture
}

async fn ask(fixture: &Fixture, model: &str, number: u32) -> (u16, String) {
    fixture.post(Route::Chat, &numbered(number, &json!({"model": model}))).await
}

#[tokio::test(start_paused = true)]
async fn a_small_tracks_miners_take_turns_beside_a_busy_track() {
    let fixture = subnet(Behaviour::Honest);
    let mut calls = [0; 4];
    for number in 0..100 {
        let model = if number % 10 == 0 { "model-b" } else { "a" };
        assert_eq!(ask(&fixture, model, number).await.0, 200);
        fixture.called().into_iter().for_each(|uid| calls[usize::from(uid)] += 1);
    }
    assert_eq!(calls, [45, 45, 5, 5]);
}

#[tokio::test(start_paused = true)]
async fn no_call_fails_over_to_another_track() {
    let fixture = subnet(Behaviour::Refuses(Failure::Failed));
    assert_eq!(ask(&fixture, "b", 0).await.0, 502);
    assert_eq!(ask(&fixture, "c", 0).await.0, 503);

    let (status, body) = ask(&fixture, "d", 0).await;
    assert!(status == 404 && body.contains("model-a") && body.contains("model-c"), "{body}");
    assert_eq!(fixture.called(), [2, 3]);
}

#[tokio::test(start_paused = true)]
async fn a_probe_does_not_reach_a_miner_of_another_track() {
    let fixture = subnet(Behaviour::Honest);
    let body = numbered(0, &json!({"model": "b"}));
    for (uid, status) in [(0, 404), (3, 200)] {
        let response =
            fixture.send(Route::Chat, &body, &[AUDITOR, (MINER_HEADER, &miner(uid))]).await;
        assert_eq!(response.status(), status);
    }
    assert_eq!(fixture.called(), [3]);
}

#[tokio::test(start_paused = true)]
async fn sampled_calls_stay_in_their_track_and_state_its_version() {
    let fixture = subnet(Behaviour::Honest);
    for number in 0..20 {
        fixture.sample().await;
        ask(&fixture, "b", number).await;
        tokio::time::advance(Duration::from_secs(2)).await;
    }

    let calls = fixture.sample().await.calls;
    assert_eq!(calls.len(), 20);
    assert!(calls.iter().all(|call| call.track_version.as_deref() == Some("b")));
    assert!(fixture.called().iter().all(|uid| *uid >= 2));
}
