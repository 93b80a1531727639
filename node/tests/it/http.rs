//! The HTTP interface over a real ledger and store.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use ganglion::api::types::{
    Account, Amount, EpochDetail, EpochSummary, ErrorBody, InForce, Metagraph, OpCheck, OpStatus,
    Peer, Ready, Registration, Replaced, Revisions, Score, Status, SubmitOp, SubmittedOp,
    TaskAnswers,
};
use ganglion::api::{ApiError, Client};
use ganglion::http::WorkerHealth;
use ganglion::view::ScoreView;
use ganglion_api::ApiToken;
use ganglion_api::account_history::AccountHistory;
use ganglion_api::states::{OpState, Phase};
use ganglion_base::diagnostics::{Code, Diagnose as _};
use ganglion_subnet::close::SigningState;
use ganglion_types::ids::hex;
use ganglion_types::{Canonical as _, Epoch, Item, Operation, Rao};
use ganglion_watchdog::WATCHDOG;
use serde_json::{Value, json};

use crate::support::world::{World, coldkey, hotkey};

const MAX: u16 = u16::MAX;

/// Sends a raw HTTP request, and returns the response's status, headers and body.
fn raw(world: &World, request: &str) -> (u16, String, String) {
    raw_at(world.address, request)
}

pub(crate) fn raw_at(address: SocketAddr, request: &str) -> (u16, String, String) {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(WATCHDOG)).unwrap();
    // The server may refuse, and close, before it has read a large body.
    let _ = stream.write_all(request.as_bytes());
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer);
    let answer = String::from_utf8(answer).unwrap();
    let (head, body) = answer.split_once("\r\n\r\n").expect("complete response headers");
    let status = head.split(' ').nth(1).unwrap().parse().unwrap();
    (status, head.to_ascii_lowercase(), body.to_owned())
}

pub(crate) fn get(world: &World, path: &str) -> (u16, String, String) {
    raw(world, &format!("GET {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n"))
}

pub(crate) fn post(world: &World, path: &str, kind: &str, body: &str) -> (u16, String, String) {
    let length = body.len();
    raw(
        world,
        &format!(
            "POST {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\ncontent-type: {kind}\r\n\
             content-length: {length}\r\n\r\n{body}"
        ),
    )
}

pub(crate) fn refusal(
    (status, head, body): (u16, String, String),
    expected: u16,
    code: &str,
) -> String {
    assert_eq!(status, expected, "{head}\n{body}");
    assert!(head.contains("content-type: application/json"), "{head}");
    let error: ErrorBody = serde_json::from_str(&body).expect("the standard error body");
    assert_eq!(error.code, code, "{body}");
    assert!(error.message.len() > 10, "{body}");
    assert!(
        Code::named(code).is_some() && error.cure.is_some_and(|hint| hint.ends_with('.')),
        "{body}"
    );
    error.message
}

/// Builds a subnet with stakes of 50, 30 and 20 units, miners 3 and 4, and three certified epochs.
/// Only validator 2 gives miner 4 no weight.
pub(crate) fn subnet_with_history() -> World {
    let world = World::new(&[50, 30, 20], 2);
    for _ in 0..3 {
        world.weigh(0, &[(3, MAX), (4, 32_768)]);
        world.weigh(1, &[(3, MAX), (4, 32_768)]);
        world.weigh(2, &[(3, MAX)]);
        world.close();
    }
    world
}

#[test]
fn routes_return_their_published_types() {
    let world = subnet_with_history();
    world.view.update(|view| {
        view.phase = Phase::Window;
        view.signing = true;
        view.stake_seen = (100, 100);
        view.missed = vec![Epoch::new(2)];
        let score = ScoreView { tasks: 64, last: 500_000, average: 250_000_000 };
        view.scores.insert(hotkey(3), score);
    });
    let client = world.client();
    let status: Status = client.get("/v1/status").unwrap();
    assert_eq!((status.epoch, status.closing, status.uid), (3, 4, Some(0)));
    assert_eq!((status.role.name(), status.phase.name(), status.peers), ("validator", "window", 1));
    assert_eq!(status.listen, ["/ip4/127.0.0.1/tcp/7800/p2p/12D3KooWself"]);
    let unit = Rao::PER_UNIT;
    assert_eq!(status.stake_total_rao, Amount(100 * unit));
    assert_eq!(status.stake_to_halt_rao, Amount(33_333_333_334));
    assert_eq!(status.stake_to_certify_rao, Amount(66_666_666_667));

    let graph: Metagraph = client.get("/v1/metagraph").unwrap();
    assert_eq!((graph.epoch, graph.rows.len()), (3, 5));
    assert_eq!(graph.cut, status.cut);
    let ranks: Vec<Option<u16>> = graph.rows.iter().map(|row| row.rank).collect();
    assert_eq!(ranks, [None, None, None, Some(1), Some(2)]);
    let paid: u64 = graph.rows.iter().map(|row| row.paid_rao.0).sum();
    assert_eq!(paid, 100 * unit);
    assert!(graph.rows.iter().take(3).all(|row| row.active && row.last_update == 3));

    let peers: Vec<Peer> = client.get("/v1/peers").unwrap();
    assert_eq!(
        (peers[0].uid, peers[0].role.name(), peers[0].rtt_ms),
        (Some(1), "validator", Some(1.5))
    );
    assert_eq!((peers[1].uid, peers[1].role.name()), (None, "observer"));

    let detail: EpochDetail = client.get("/v1/epochs/3").unwrap();
    assert_eq!(detail.summary.cut, status.cut);
    assert_eq!((detail.summary.round, detail.summary.signers, detail.summary.lists), (1, 3, 2));
    assert_eq!(detail.summary.signed_rao, Amount(100 * unit));
    assert_eq!(detail.summary.emitted_rao, Amount(100 * unit));
    assert_eq!(detail.summary.latency_ms, Some(321));
    assert_eq!(detail.item_kinds.get("weights"), Some(&3));
    assert_eq!(detail.weights[2].weights, [(3, MAX)]);
    assert_eq!(detail.rows.iter().map(|row| row.paid_rao.0).sum::<u64>(), 100 * unit);

    let account: Account = client.get(&format!("/v1/accounts/{}", coldkey(3))).unwrap();
    assert!(account.balance_rao > Amount(100 * unit));
    assert_eq!((account.nonce, account.participants.len(), account.participants[0].uid), (0, 1, 3));

    let registration: Registration = client.get("/v1/registration").unwrap();
    assert_eq!((registration.epoch, registration.holds_until), (3, 8));
    assert_eq!((registration.difficulty, registration.free), (200, 251));
    assert!(registration.allowed && registration.replaces.is_none());
    assert_eq!((registration.burn_price_rao, registration.per_epoch), (Amount(unit / 8), 8));

    let parameters: InForce = client.get("/v1/parameters").unwrap();
    let emission = &parameters.parameters[0];
    assert_eq!((parameters.epoch, &emission.name[..], &emission.text[..]), (4, "emission", "100"));
    assert_eq!((emission.class.name(), emission.value), ("committee", Amount(100 * unit)));
    let revisions: Revisions = client.get("/v1/revisions").unwrap();
    assert_eq!((revisions.epoch, revisions.revisions.len(), revisions.approvers.len()), (4, 0, 3));
    assert_eq!(revisions.approvers[0].coldkey, coldkey(0).to_string());
    assert_eq!(revisions.needed_rao, status.stake_to_certify_rao);

    let scores: Vec<Score> = client.get("/v1/scores").unwrap();
    assert_eq!((scores[0].tasks, scores[0].last, scores[0].average), (64, 0.5, 0.25));

    let (status, head, _) = get(&world, "/metrics");
    assert_eq!(status, 200);
    assert!(head.contains("content-type: text/plain; version=0.0.4"), "{head}");
    assert_eq!(get(&world, "/healthz").0, 200);
}

#[test]
fn unrevealed_scores_need_the_token() {
    let token = ApiToken::new("0123456789abcdef0123").unwrap();
    let world = World::guarded(token.clone());
    world.view.update(|view| _ = view.scores.insert(hotkey(1), Default::default()));
    let count = |client: Client| client.get::<Vec<Score>>("/v1/scores").unwrap().len();
    assert_eq!([count(world.client()), count(world.client().with_token(Some(token)))], [0, 1]);
}

#[test]
fn epochs_come_in_bounded_pages_newest_first() {
    let world = subnet_with_history();
    let client = world.client();
    let numbers = |path: &str| -> Vec<u64> {
        let page: Vec<EpochSummary> = client.get(path).unwrap();
        page.iter().map(|entry| entry.epoch).collect()
    };
    assert_eq!(numbers("/v1/epochs"), [3, 2, 1, 0]);
    assert_eq!(numbers("/v1/epochs?limit=2"), [3, 2]);
    assert_eq!(numbers("/v1/epochs?from=1&limit=2"), [1, 2]);
    assert_eq!(numbers("/v1/epochs?from=4"), [0_u64; 0]);
    assert_eq!(numbers("/v1/epochs?from=18446744073709551615&limit=100"), [0_u64; 0]);
    for bad in ["limit=0", "limit=101", "limit=x", "from=-1", "page=1"] {
        refusal(get(&world, &format!("/v1/epochs?{bad}")), 400, "bad_request");
    }
    // Consecutive epochs form a chain down to genesis.
    let page: Vec<EpochSummary> = client.get("/v1/epochs").unwrap();
    assert!(page.array_windows().all(|[a, b]| a.prev == b.cut));
    assert_eq!(page[3].signers, 0);
    let genesis: EpochDetail = client.get("/v1/epochs/0").unwrap();
    assert!(genesis.rows.is_empty() && genesis.weights.is_empty());
}

#[test]
fn state_changing_routes_require_token() {
    let token = ApiToken::new("0123456789abcdef0123").unwrap();
    let world = World::guarded(token.clone());
    let json = "application/json";
    for path in ["/v1/ops", "/v1/forks", "/v1/anchors/retry"] {
        let (status, head, body) = post(&world, path, json, "{}");
        assert!(head.contains("www-authenticate: bearer"), "{head}");
        let message = refusal((status, head, body), 401, "unauthorized");
        assert!(message.contains("api.token"), "{message}");
        let authorised = world.client().with_token(Some(token.clone()));
        let wrong = world.client().with_token(ApiToken::new("x123456789abcdef0123"));
        let status = |client: Client| {
            client.post::<serde_json::Value>(path, &json!({})).unwrap_err().status()
        };
        assert_eq!(status(wrong), Some(401));
        assert_ne!(status(authorised), Some(401));
    }
    // Routes that change no state need no token.
    assert_eq!(get(&world, "/v1/status").0, 200);
    refusal(post(&world, "/v1/ops/check", json, "{}"), 400, "bad_request");
    assert_eq!(post(&world, "/v1/tasks", json, "\u{feff}{\"input\": [1]}").0, 200);
    refusal(post(&world, "/v1/tasks", json, "{}"), 400, "bad_request");
}

#[test]
fn errors_share_one_json_format() {
    let world = World::new(&[50], 1);
    refusal(get(&world, "/nothing"), 404, "not_found");
    refusal(get(&world, "/v1/nothing"), 404, "not_found");
    let message = refusal(get(&world, "/v1/epochs/7"), 404, "not_found");
    assert!(message.contains("its latest epoch is 0"), "{message}");
    refusal(get(&world, "/v1/epochs/x"), 400, "bad_request");
    refusal(get(&world, "/v1/epochs/%ff"), 400, "bad_request");
    refusal(get(&world, "/v1/epochs/0/explain?format=xml"), 400, "bad_request");
    refusal(get(&world, "/v1/ops/12"), 400, "bad_request");
    refusal(get(&world, "/v1/accounts/5x"), 400, "bad_request");
    refusal(get(&world, &format!("/v1/accounts/{}", coldkey(50))), 404, "not_found");
    let (status, head, body) = post(&world, "/v1/status", "application/json", "{}");
    assert!(head.contains("allow: get"), "{head}");
    refusal((status, head, body), 405, "method_not_allowed");
    refusal(get(&world, "/v1/tasks"), 405, "method_not_allowed");
    refusal(post(&world, "/v1/tasks", "text/plain", "{}"), 415, "unsupported_media_type");
    refusal(
        post(&world, "/v1/ops", "application/x-www-form-urlencoded", "a"),
        415,
        "unsupported_media_type",
    );
    refusal(post(&world, "/v1/ops", "application/json; charset=utf-8", "{"), 400, "bad_request");
    let large = format!("{{\"item\":\"{}\"}}", "0".repeat(300 << 10));
    refusal(post(&world, "/v1/ops", "application/json", &large), 413, "too_large");
    // The size limit also applies to a chunked body without `content-length`.
    let chunk = "a".repeat(64 << 10);
    let chunks = format!("10000\r\n{chunk}\r\n").repeat(5);
    let chunked = format!(
        "POST /v1/ops HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\
         content-type: application/json\r\ntransfer-encoding: chunked\r\n\r\n{chunks}0\r\n\r\n"
    );
    refusal(raw(&world, &chunked), 413, "too_large");
}

#[test]
fn a_foreign_host_name_is_refused_before_anything_else() {
    let world = World::new(&[50], 1);
    let send = |host: &str| {
        raw(
            &world,
            &format!("GET /v1/status HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n"),
        )
    };
    let port = world.address.port();
    for good in ["localhost", &format!("127.0.0.1:{port}"), "node.test:80", "[::1]"] {
        assert_eq!(send(good).0, 200, "{good}");
    }
    for bad in ["evil.example", "localhost.evil.example", "127.0.0.1.nip.example:7880"] {
        let message = refusal(send(bad), 421, "wrong_host");
        assert!(message.contains("localhost"), "{message}");
    }
    let nameless = "GET /v1/status HTTP/1.0\r\n\r\n";
    refusal(raw(&world, nameless), 400, "bad_request");
}

#[test]
fn readiness_lists_reasons_with_hints() {
    let world = World::new(&[50, 30, 20], 2);
    let ready = |expected: u16| -> Ready {
        let (status, _, body) = get(&world, "/readyz");
        assert_eq!(status, expected, "{body}");
        let ready: Ready = serde_json::from_str(&body).unwrap();
        assert_eq!(ready.ready, expected == 200);
        assert_eq!(world.client().readiness().unwrap().reasons, ready.reasons);
        ready
    };
    let starting = ready(503);
    assert_eq!(starting.reasons.len(), 1, "{starting:?}");
    assert!(starting.reasons[0].starts_with("signs nothing: starting"), "{starting:?}");

    world.view.update(|view| {
        view.signing = true;
        view.signing_state = SigningState::Active;
    });
    let healthy = ready(200);
    assert_eq!(healthy.warnings.len(), 1, "{healthy:?}");
    assert!(healthy.warnings[0].contains("uid 0 alone holds 50 %"), "{healthy:?}");

    world.view.update(|view| {
        view.behind = Some(Epoch::new(9));
        view.halted = Some("the result root differs at table bonds, uid 3".into());
        view.missed = vec![Epoch::new(1), Epoch::new(2)];
    });
    *world.worker.lock().unwrap() = WorkerHealth::Failing { reason: "exit code 1".into() };
    let bad = ready(503);
    let all = bad.reasons.join("\n");
    for expected in ["bonds, uid 3", "epoch 0 of 9", "exit code 1", "run its command by hand"] {
        assert!(all.contains(expected), "{expected} in {all}");
    }
    assert!(bad.warnings.iter().any(|warning| warning.contains("2 epochs were missed")));

    world.view.update(|view| view.missed.truncate(1));
    assert!(ready(503).warnings.iter().any(|warning| warning.contains("1 epoch was missed")));
}

fn submit(world: &World, item: &Item) -> Result<SubmittedOp, ApiError> {
    world.client().post("/v1/ops", &SubmitOp { item: hex(&item.to_bytes()) })
}

fn transfer(world: &World, nonce: u64, units: u64) -> Item {
    let amount = Rao::new(units * Rao::PER_UNIT);
    world.operation(1, nonce, Operation::Transfer { to: coldkey(3), amount })
}

#[test]
fn an_operation_is_followed_from_submission_to_its_outcome() {
    let world = World::new(&[50, 30], 2);
    let state = |id: &str| -> OpStatus { world.client().get(&format!("/v1/ops/{id}")).unwrap() };
    let (good, late) = (transfer(&world, 0, 5), transfer(&world, 2, 5));
    let taken = submit(&world, &good).unwrap();
    assert_eq!((taken.id.clone(), taken.epoch), (good.id().to_hex(), 1));
    assert_eq!(state(&taken.id).state, OpState::Pending);
    let behind_a_gap = submit(&world, &late).unwrap().id;
    let overdraft = submit(&world, &transfer(&world, 1, 5_000)).unwrap().id;
    world.close();
    let done = state(&taken.id);
    assert_eq!(
        (done.state.name(), done.epoch, done.outcome.as_deref()),
        ("decided", Some(1), Some("done"))
    );
    let failed = state(&overdraft);
    assert_eq!((failed.state.name(), failed.epoch), ("decided", Some(1)));
    assert_eq!(
        failed.outcome.unwrap(),
        "not done: insufficient balance: 5000 needed, but the balance is 132.5"
    );
    // The failed operation still consumed nonce 1, so nonce 2 had no gap before it.
    assert_eq!(state(&behind_a_gap).outcome.as_deref(), Some("done"));
    let gap = submit(&world, &transfer(&world, 5, 1)).unwrap().id;
    world.close();
    let gap = state(&gap);
    assert_eq!((gap.state.name(), gap.epoch), ("pending", None));
    assert!(gap.outcome.unwrap().contains("nonce 3"));
    // After a restart, the outcomes come from the store.
    world.view.update(|view| view.receipts.clear());
    let old = state(&taken.id);
    assert_eq!(
        (old.state.name(), old.epoch, old.outcome.as_deref()),
        ("decided", Some(1), Some("done"))
    );
    assert!(state(&overdraft).outcome.unwrap().starts_with("not done: insufficient balance"));
    assert_eq!(state(&"00".repeat(32)).state, OpState::Unknown);
    let account: Account = world.client().get(&format!("/v1/accounts/{}", coldkey(1))).unwrap();
    assert_eq!(account.nonce, 3);
    let detail: EpochDetail = world.client().get("/v1/epochs/1").unwrap();
    assert_eq!(detail.operations.len(), 3);
    assert_eq!(detail.operations[0].signer, coldkey(1).to_string());

    let path = format!("/v1/accounts/{}/history", coldkey(1));
    let history: AccountHistory = world.client().get(&path).unwrap();
    for (id, outcome, units) in [(&taken.id, "done", 5), (&overdraft, "not done", 5_000)] {
        let in_epoch = detail.operations.iter().find(|row| row.id == *id).unwrap();
        let in_history = history.operations.iter().find(|row| row.id == *id).unwrap();
        assert!(in_epoch.outcome.starts_with(outcome), "{in_epoch:?}");
        assert_eq!(in_history.outcome, in_epoch.outcome);
        assert_eq!(in_epoch.target, Some(coldkey(3).to_string()));
        assert_eq!(in_epoch.amount_rao, Some(Amount(units * Rao::PER_UNIT)));
    }
    let news: AccountHistory = world.client().get(&format!("{path}?from=2")).unwrap();
    assert_eq!((news.from, news.to, news.operations.len()), (2, 2, 1));
    let none: AccountHistory = world.client().get(&format!("{path}?from=3")).unwrap();
    assert_eq!((none.from, none.to, none.operations.len()), (3, 2, 0));
}

fn check(world: &World, item: &Item) -> Result<OpCheck, ApiError> {
    world.client().post("/v1/ops/check", &SubmitOp { item: hex(&item.to_bytes()) })
}

#[test]
fn an_operation_is_checked_before_it_is_signed_and_nothing_is_sent() {
    let world = World::new(&[50, 30], 2);
    let draft = |item: Item| Item::unsigned(*item.subnet(), item.into_body());
    let good = check(&world, &draft(transfer(&world, 0, 5))).unwrap();
    assert_eq!((good.epoch, good.admissible, good.succeeds, &good.rule), (1, true, true, &None));
    assert_eq!(good, check(&world, &transfer(&world, 0, 5)).unwrap());
    let rejection = |item: &Item| {
        let rejection = check(&world, item).unwrap();
        assert!(!rejection.succeeds && rejection.message.is_some(), "{rejection:?}");
        let rule = rejection.rule.unwrap();
        assert_eq!(rejection.cure.as_deref(), Some(Code::of_rule(&rule).hint()), "{rule}");
        (rejection.admissible, rule, rejection.passes_from_epoch)
    };
    assert_eq!(rejection(&transfer(&world, 0, 5_000)), (true, "balance".into(), None));
    assert_eq!(rejection(&transfer(&world, 99, 1)), (false, "nonce".into(), None));
    assert_eq!(rejection(&transfer(&world, 2, 1)), (true, "gap".into(), None));
    // A signature, if present, must be valid, and the item must be for this subnet.
    let body = good_body(&world);
    let forged =
        Item::sign(world.manifest.subnet_id(), body.clone(), &crate::support::world::cold(2));
    assert_eq!(check(&world, &forged).unwrap_err().status(), Some(422));
    let elsewhere = Item::unsigned(ganglion_types::SubnetId::new([9; 32]), body);
    assert_eq!(check(&world, &elsewhere).unwrap_err().status(), Some(422));
    // An unsigned operation can be checked but not submitted.
    let unsigned = submit(&world, &draft(transfer(&world, 0, 5))).unwrap_err();
    assert_eq!(unsigned.status(), Some(422), "{unsigned}");
    assert_eq!(world.close().get(), 1);
    let page: Vec<EpochSummary> = world.client().get("/v1/epochs?limit=1").unwrap();
    assert_eq!(page[0].items, 0);
}

fn good_body(world: &World) -> ganglion_types::Body {
    transfer(world, 0, 5).into_body()
}

#[test]
fn an_account_shows_where_each_amount_is_in_bounded_pages() {
    let rules = ganglion_types::Hyperparameters { unbonding_epochs: 5, ..Default::default() };
    let world = World::with(&[100, 100], 1, rules);
    let unit = Rao::PER_UNIT;
    let mut nonce = 0;
    let mut send = |operation| {
        submit(&world, &world.operation(1, nonce, operation)).unwrap();
        nonce += 1;
        world.close();
    };
    let (own, other) = (hotkey(1), hotkey(0));
    send(Operation::Unstake { hotkey: own, amount: Rao::new(2 * unit) });
    send(Operation::Unstake { hotkey: own, amount: Rao::new(3 * unit) });
    send(Operation::Delegate { hotkey: other, amount: Rao::new(7 * unit) });
    send(Operation::Stake { hotkey: own, amount: Rao::new(60 * unit) });
    let path = format!("/v1/accounts/{}", coldkey(1));
    let account: Account = world.client().get(&path).unwrap();
    assert_eq!((account.epoch, account.nonce), (4, 4));
    assert_eq!(account.delegations[0].amount_rao, Amount(7 * unit));
    assert_eq!((account.delegations[0].uid, account.delegations[0].take), (0, 11_796));
    // A tenth of the committee's 202 units moves in an epoch.
    let capacity = 20_200_000_000;
    assert_eq!(account.participants[0].own_stake(), Amount(95 * unit + capacity));
    assert_eq!(account.entering[0].amount_rao, Amount(60 * unit - capacity));
    assert_eq!((account.entering[0].uid, account.entering[0].moved_by), (1, 6));
    assert_eq!(account.unbonding_rao, Amount(5 * unit));
    let releases = |account: &Account| -> Vec<u64> {
        account.unbonding.iter().map(|entry| entry.release_epoch).collect()
    };
    assert_eq!((releases(&account), account.unbonding_next), (vec![6, 7], None));
    let page: Account = world.client().get(&format!("{path}?limit=1")).unwrap();
    assert_eq!((releases(&page), page.unbonding_next), (vec![6], Some(7)));
    let next: Account = world.client().get(&format!("{path}?limit=1&from=7")).unwrap();
    assert_eq!((releases(&next), next.unbonding_next), (vec![7], None));
    let parts = [
        account.balance_rao.0,
        account.participants[0].own_stake().0,
        account.delegations[0].amount_rao.0,
        account.entering[0].amount_rao.0,
        account.unbonding_rao.0,
    ];
    assert_eq!(account.total_rao, Amount(parts.iter().sum()));
    for bad in ["limit=0", "limit=1001", "from=-1", "page=2"] {
        refusal(get(&world, &format!("{path}?{bad}")), 400, "bad_request");
    }
    let graph: Metagraph = world.client().get("/v1/metagraph").unwrap();
    assert_eq!(graph.rows[0].delegated_rao, Amount(7 * unit));
    assert!(graph.rows[0].paid_delegators_rao > Amount(0));
}

#[test]
fn full_subnet_reports_replacement_candidate() {
    let rules = ganglion_types::Hyperparameters {
        max_allowed_uids: 3,
        max_validators: 1,
        ..Default::default()
    };
    let world = World::with(&[50], 2, rules);
    let registration: Registration = world.client().get("/v1/registration").unwrap();
    let worst = Replaced { uid: 1, hotkey: hotkey(1).to_string(), immune: true };
    assert_eq!((registration.free, registration.replaces), (0, Some(worst)));
    let held: Metagraph = world.client().get("/v1/metagraph").unwrap();
    assert_eq!((held.rows[1].immune_until, held.rows[1].nonce), (14, 0));
}

#[test]
fn a_bad_operation_is_refused_with_the_rule_it_breaks() {
    let world = World::new(&[50, 30], 2);
    let refused = |item: &Item, status: u16, expected: &str| {
        let error = submit(&world, item).unwrap_err();
        assert_eq!(error.status(), Some(status), "{error}");
        assert!(error.to_string().contains(expected), "{error}");
        (error.code(), error.hint())
    };
    let nonce = refused(&transfer(&world, 99, 1), 422, "nonce 99 is out of range");
    assert_eq!(nonce, (Code::RULE_NONCE, Code::RULE_NONCE.hint().to_owned()));
    let elsewhere = World::with(
        &[50, 30],
        2,
        ganglion_types::Hyperparameters { min_difficulty: 9, ..Default::default() },
    );
    refused(&transfer(&elsewhere, 0, 1), 422, "signed for subnet");
    let good = transfer(&world, 0, 1);
    let body = ganglion_types::Body::RegistryOp(match good.body() {
        ganglion_types::Body::RegistryOp(op) => op.clone(),
        _ => unreachable!(),
    });
    let forged = Item::sign(world.manifest.subnet_id(), body, &crate::support::world::cold(2));
    assert_eq!(refused(&forged, 422, "signature").0, Code::REFUSED);
    let raw =
        |item: &str| world.client().post::<serde_json::Value>("/v1/ops", &json!({"item": item}));
    assert_eq!(raw("zz").unwrap_err().status(), Some(400));
    assert_eq!(raw("00ff").unwrap_err().status(), Some(400));
    let trailing = format!("{}7801", hex(&good.to_bytes()));
    let error = raw(&trailing).unwrap_err();
    assert!(error.to_string().contains("canonical"), "{error}");
    // None of the rejected operations reached the pool.
    world.close();
    let epoch: EpochSummary = {
        let page: Vec<EpochSummary> = world.client().get("/v1/epochs?limit=1").unwrap();
        page.into_iter().next().unwrap()
    };
    assert_eq!(epoch.items, 0);
}

#[test]
fn task_route_enforces_bounds() {
    let world = World::new(&[50], 2);
    let send = |body: Value| world.client().post::<serde_json::Value>("/v1/tasks", &body);
    let answers = send(json!({"input": {"pixels": []}, "miners": 2})).unwrap();
    let answers: TaskAnswers = serde_json::from_value(answers).unwrap();
    assert_eq!((answers.answers.len(), answers.failures.len()), (2, 1));
    for bad in [
        json!({"input": 1, "miners": 0}),
        json!({"input": 1, "miners": 17}),
        json!({"input": 1, "timeout_ms": 99}),
        json!({"input": 1, "timeout_ms": 600_001}),
        json!({"miners": 1}),
    ] {
        assert_eq!(send(bad.clone()).unwrap_err().status(), Some(400), "{bad}");
    }
    let rejected = post(&world, "/v1/tasks", "application/json", r#"{"input":"raise","miners":2}"#);
    assert!(rejected.0 == 502 && rejected.2.contains("more time does not help"), "{rejected:?}");
    world.miners.silent.store(true, std::sync::atomic::Ordering::SeqCst);
    let silence = post(&world, "/v1/tasks", "application/json", "{\"input\":1}");
    let message = refusal(silence, 504, "timeout");
    assert!(message.contains("none of 1 miners answered"), "{message}");
    let no_miners = World::new(&[50], 0);
    let nobody = post(&no_miners, "/v1/tasks", "application/json", "{\"input\":1}");
    refusal(nobody, 503, "unavailable");
}

#[test]
fn an_answer_has_its_miners_share_of_the_pay() {
    let world = subnet_with_history();
    let call = json!({"input": "signed", "miners": 5, "omit_output": true});
    let reply = world.client().post::<serde_json::Value>("/v1/tasks", &call).unwrap();
    let graph: Metagraph = world.client().get("/v1/metagraph").unwrap();

    let paid = |uid: usize| u128::from(graph.rows[uid].paid_rao.0);
    assert!(paid(3) > paid(4) && paid(4) > 0);
    for uid in [3, 4] {
        let answer = &reply["answers"][uid];
        let share = paid(uid) * 1_000_000 / (paid(3) + paid(4));
        assert_eq!(answer["pay_share_ppm"].as_u64().map(u128::from), Some(share));
        assert_eq!((answer.get("output"), &answer["output_json"]), (None, &json!("7")));
    }
}

#[test]
fn excess_task_calls_get_retry_after() {
    let world = World::new(&[50], 2);
    world.miners.hold.store(true, std::sync::atomic::Ordering::SeqCst);
    // Each call takes 4 of the 1,024 task permits. The 256 calls also equal the connection limit
    // for other requests.
    let body = format!(r#"{{"input": 1, "timeout_ms": 600000{}}}"#, " ".repeat(3 << 16));
    std::thread::scope(|scope| {
        let mut calls = Vec::new();
        for _ in 0..256 {
            calls.push(scope.spawn(|| post(&world, "/v1/tasks", "application/json", &body).0));
            // Wait until this call is in flight before starting the next.
            world.block_on(async {
                let arrived = world.miners.waiting.notified();
                tokio::time::timeout(WATCHDOG, arrived).await.expect("it arrives");
            });
        }
        let (status, head, answer) = post(&world, "/v1/tasks", "application/json", &body);
        assert!(head.contains("retry-after: 1"), "{head}");
        refusal((status, head, answer), 503, "unavailable");
        // Other routes have their own permits.
        assert_eq!(get(&world, "/v1/status").0, 200);
        for _ in 0..256 {
            world.miners.go.notify_one();
            world.miners.go.notify_waiters();
        }
        for call in calls {
            assert_eq!(call.join().unwrap(), 200);
        }
    });
}

/// Opens more slow clients of each kind than there are request permits, and more in total than the
/// connection limit.
#[test]
fn slow_clients_do_not_block_others() {
    let world = World::new(&[50], 1);
    let head = "host: localhost\r\ncontent-type: application/json\r\n";
    let slow = [
        "GET /v1/status HTTP/1.1\r\nhost: local".to_owned(),
        format!("POST /v1/ops/check HTTP/1.1\r\n{head}content-length: 1000\r\n\r\n{{"),
        format!("POST /v1/tasks HTTP/1.1\r\n{head}content-length: 1000\r\n\r\n{{"),
    ];
    let mut held = Vec::new();
    for start in slow.iter().cycle().take(300) {
        let mut stream = TcpStream::connect(world.address).unwrap();
        // The server may already have closed the connection.
        let _ = stream.write_all(start.as_bytes());
        held.push(stream);
        if held.len() % 50 == 0 {
            assert_eq!(get(&world, "/v1/status").0, 200, "{} hold on", held.len());
        }
    }
    assert_eq!(post(&world, "/v1/tasks", "application/json", "{\"input\":1}").0, 200);
}

#[test]
fn an_open_connection_does_not_keep_the_server_from_ending() {
    let mut world = World::new(&[50], 1);
    let mut idle = TcpStream::connect(world.address).unwrap();
    idle.write_all(b"GET /v1/status HTTP/1.1\r\nhost: local").unwrap();
    assert_eq!(get(&world, "/healthz").0, 200);
    // Not the watchdog: after 75 s, the idle connection would be closed anyway.
    world.stop(Duration::from_secs(70));
}

#[test]
fn extra_routes_are_served_behind_the_host_check() {
    let world = World::new(&[50, 30, 20], 2);
    assert_eq!(get(&world, "/extra").2, "\"extra\"");
    let foreign = "GET /extra HTTP/1.1\r\nhost: other.test\r\nconnection: close\r\n\r\n";
    assert_eq!(raw(&world, foreign).0, 421);
}
