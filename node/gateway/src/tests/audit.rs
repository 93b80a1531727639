//! Tests of sampling users' calls for validators.

use super::*;
use crate::audit::{Outcome, Query, Sample};

pub(super) const AUDITOR: (&str, &str) = ("authorization", "Bearer audit");

impl Fixture {
    async fn pull(&self, query: &Value, token: (&str, &str)) -> Response {
        let request = axum::http::Request::post(crate::audit::PATH)
            .header("content-type", "application/json")
            .header(token.0, token.1);
        let client = Client { is_local: true, host_is_allowed: true, keep_open: &|| Box::new(()) };
        self.gateway.respond(request.body(Body::from(query.to_string())).unwrap(), client).await
    }

    /// Fetches all sampled calls. The query is urgent, so that the following requests are all
    /// sampled.
    pub(super) async fn sample(&self) -> Sample {
        let query = json!({"after": 0, "verify": [0, 1], "urgent": true});
        let body = self.pull(&query, AUDITOR).await.into_body();
        serde_json::from_slice(&axum::body::to_bytes(body, usize::MAX).await.unwrap()).unwrap()
    }

    /// Sends 40 different requests, slowly enough for each to be sampled, and returns the outcomes
    /// at miner 0. Asserts that every request succeeds.
    async fn outcomes(&self, more: &Value) -> Vec<Outcome> {
        fastrand::seed(1);
        for number in 0..40 {
            self.sample().await;
            let (status, body) = self.post(Route::Chat, &numbered(number, more)).await;
            assert_eq!(status, 200, "{body}");
            tokio::time::advance(Duration::from_secs(2)).await;
        }
        let calls = self.sample().await.calls.into_iter();
        calls.filter(|call| call.miner == miner(0)).map(|call| call.outcome).collect()
    }
}

pub(super) fn miner(uid: u16) -> String {
    sign::hotkey_of(&key(uid)).to_string()
}

pub(super) fn numbered(number: u32, more: &Value) -> String {
    let messages = json!([{"role": "user", "content": format!("question {number}")}]);
    let mut body = json!({"model": "m", "messages": messages});
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    body.to_string()
}

#[tokio::test(start_paused = true)]
async fn a_random_miners_failure_is_recorded_and_hidden_from_the_client() {
    for (behaviour, outcome) in [
        (Behaviour::Honest, Outcome::Served),
        (Behaviour::Refuses(Failure::Failed), Outcome::Failed),
        (Behaviour::SignsOtherOutput, Outcome::Failed),
        (Behaviour::Refuses(Failure::Invalid), Outcome::Refused),
        (Behaviour::Refuses(Failure::Busy), Outcome::Busy),
        (Behaviour::Refuses(Failure::NotReady), Outcome::Unavailable),
    ] {
        let outcomes =
            Fixture::new(&[(behaviour, 1), (Behaviour::Honest, 1)]).outcomes(&json!({})).await;
        assert!((12..29).contains(&outcomes.len()), "{behaviour:?}: {outcomes:?}");
        assert!(outcomes.iter().all(|found| *found == outcome), "{behaviour:?}: {outcomes:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn unusual_overlong_and_repeated_requests_do_not_count_against_a_miner() {
    let fixture =
        || Fixture::new(&[(Behaviour::Refuses(Failure::ContextLength), 1), (Behaviour::Honest, 1)]);
    assert_eq!(fixture().outcomes(&json!({"top_p": 0})).await, []);
    assert_eq!(fixture().outcomes(&json!({"max_tokens": 9_000})).await, []);
    let same = json!({"messages": [{"role": "user", "content": "again"}]});
    assert!(fixture().outcomes(&same).await.len() <= 1);
}

#[tokio::test(start_paused = true)]
async fn a_failure_is_not_recorded_if_every_miner_fails() {
    let fixture = Fixture::new(&[(Behaviour::Refuses(Failure::Failed), 1); 2]);
    fixture.sample().await;
    assert_eq!(fixture.post(Route::Chat, &numbered(0, &json!({}))).await.0, 502);
    assert!(fixture.sample().await.calls.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_broken_stream_counts_only_if_the_miner_caused_it() {
    let streamed = numbered(0, &json!({"stream": true}));
    for (behaviour, is_read, outcome) in [
        (Behaviour::Honest, true, Outcome::Served),
        (Behaviour::SignsOtherOutput, true, Outcome::BrokeOff),
        (Behaviour::Stalls, false, Outcome::Served),
    ] {
        let fixture = Fixture::new(&[(behaviour, 1)]);
        fixture.sample().await;
        if is_read {
            drop(fixture.post(Route::Chat, &streamed).await);
        } else {
            drop(fixture.send(Route::Chat, &streamed, &[]).await);
        }
        let calls = fixture.sample().await.calls;
        assert_eq!(
            calls.iter().map(|call| call.outcome).collect::<Vec<_>>(),
            [outcome],
            "{behaviour:?}"
        );
        assert_eq!(calls[0].content.is_some(), behaviour == Behaviour::Honest);
    }
}

#[tokio::test(start_paused = true)]
async fn a_busy_miner_is_excused_while_this_gateway_has_another_call_there() {
    let busy = Fixture::new(&[(Behaviour::Refuses(Failure::Busy), 1)]);
    let [call, queue, stall] = [600, 10, 60].map(Duration::from_secs);
    let dispatcher = Dispatcher::new(busy.node.clone(), Timeouts { call, queue, stall });
    let body = numbered(0, &json!({}));
    let request = Request::parse(Route::Chat, body.as_bytes()).unwrap();
    let probe = async || {
        let named = Some(sign::hotkey_of(&key(0)));
        dispatcher.ask(&request, body.as_bytes(), named).await.unwrap_err()
    };
    let users_call = dispatcher.search_for_task(1, call).next().await.unwrap();
    assert_eq!(probe().await, CallError::Miner(Failure::Overloaded));
    drop(users_call);
    assert_eq!(probe().await, CallError::Miner(Failure::Busy));
}

#[tokio::test(start_paused = true)]
async fn prompts_are_kept_only_for_an_auditor_and_for_a_minute() {
    let fixture = Fixture::new(&[(Behaviour::Honest, 1)]);
    let refused = fixture.pull(&json!({}), ("authorization", "Bearer wrong")).await;
    assert_eq!(refused.status(), 403);
    let [call, queue, stall] = [600, 10, 60].map(Duration::from_secs);
    let dispatcher = Dispatcher::new(fixture.node.clone(), Timeouts { call, queue, stall });
    let query = Query { after: Some(0), verify: vec![0], urgent: true, ..Query::default() };
    let sample_after_call = async |number| {
        let body = numbered(number, &json!({}));
        let request = Request::parse(Route::Chat, body.as_bytes()).unwrap();
        dispatcher.ask(&request, body.as_bytes(), None).await.unwrap();
        dispatcher.sample(&query)
    };
    assert!(sample_after_call(0).await.calls.is_empty(), "no validator has polled yet");
    let sample = sample_after_call(1).await;
    assert!(sample.calls[0].content.as_ref().unwrap().input.get().contains("question 1"));
    assert!(!format!("{sample:?}").contains("question"));
    tokio::time::advance(Duration::from_secs(60)).await;
    dispatcher.expire_sample();
    dispatcher.disable_sampling();
    assert!(dispatcher.sample(&query).calls.is_empty());
    assert!(sample_after_call(2).await.calls.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_penalised_miner_gets_a_few_calls_on_the_validators_request() {
    fastrand::seed(1);
    for (retry, expected) in [(vec![], 0..1), (vec![0], 8..45)] {
        let fixture = Fixture::new(&[(Behaviour::Honest, 0), (Behaviour::Honest, 100)]);
        for number in 0..200 {
            fixture.pull(&json!({"retry": retry, "urgent": true}), AUDITOR).await;
            fixture.post(Route::Chat, &numbered(number, &json!({}))).await;
            tokio::time::advance(Duration::from_secs(2)).await;
        }
        let calls = fixture.called().iter().filter(|uid| **uid == 0).count();
        assert!(expected.contains(&calls), "{retry:?}: {calls}");
    }
}
