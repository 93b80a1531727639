//! The routes behind the explorer, and what a published explorer does not serve.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use ganglion::api::Explanation;
use ganglion::api::about::{NodeInfo, SubnetInfo};
use ganglion::api::history::{ParticipantHistory, Payouts, RecentHistory, Signers};
use ganglion::api::types::{Amount, EpochDetail, Metagraph, Status};
use ganglion::config::Explorer;
use ganglion::http::WorkerHealth;
use ganglion_types::{Operation, Rao};
use ganglion_watchdog::WATCHDOG;

use crate::http::{get, raw_at, refusal, subnet_with_history};
use crate::openapi::{document, filled};
use crate::support::world::{World, coldkey, hotkey};

const UNIT: u64 = Rao::PER_UNIT;

/// Builds a subnet with 12 epochs. Miner 3 leads until epoch 6, and then miner 4. Validator 1 adds
/// stake in epoch 3, and coldkey 3 delegates to validator 0 in epoch 4.
fn eventful() -> World {
    let world = World::changed(&[50, 30, 20], 2, |manifest| manifest.owner = Some(coldkey(9)));
    for epoch in 1..=12 {
        let (first, second) = if epoch <= 6 { (u16::MAX, 9_000) } else { (9_000, u16::MAX) };
        (0..3).for_each(|number| world.weigh(number, &[(3, first), (4, second)]));
        let amount = Rao::new(2 * UNIT);
        match epoch {
            3 => {
                world.submit(world.operation(1, 0, Operation::Stake { hotkey: hotkey(1), amount }))
            }
            4 => world.submit(world.operation(
                3,
                0,
                Operation::Delegate { hotkey: hotkey(0), amount },
            )),
            _ => {}
        }
        world.close();
    }
    world
}

fn read<T: serde::de::DeserializeOwned>(world: &World, path: &str) -> T {
    world.client().get(path).unwrap()
}

#[test]
fn the_page_is_served_under_a_strict_policy() {
    let world = World::new(&[50], 1);
    let (status, head, body) = get(&world, "/");
    assert_eq!(status, 200);
    assert!(
        head.contains("content-type: text/html") && body.contains("assets/app.js"),
        "{head}{body}"
    );
    assert!(
        head.contains("content-security-policy: default-src 'none'") && !head.contains("unsafe")
    );
    assert_eq!(get(&world, "/assets/app.js").0, 200);
    refusal(get(&world, "/assets/../Cargo.toml"), 404, "not_found");
}

#[test]
fn history_agrees_with_the_epochs_and_the_metagraph() {
    let world = eventful();
    let miner: ParticipantHistory =
        read(&world, &format!("/v1/participants/{}/history", hotkey(4)));
    assert_eq!((miner.uid, miner.from, miner.to, miner.step), (4, 1, 12, 1));
    let recent: RecentHistory = read(&world, "/v1/history?uids=4,77&epochs=12");
    assert_eq!((miner.points.len(), &recent.rows[1].incentive[..]), (12, &[None; 12][..]));
    for (point, incentive) in miner.points.iter().zip(&recent.rows[0].incentive) {
        let epoch: EpochDetail = read(&world, &format!("/v1/epochs/{}", point.epoch));
        let row = &epoch.rows[4];
        assert_eq!((point.time, point.paid_rao), (epoch.summary.time, row.paid_rao));
        assert_eq!((point.incentive, *incentive), (row.incentive, Some(row.incentive)));
        assert_eq!(
            (point.rank, point.stake_rao),
            (Some(if point.epoch <= 6 { 2 } else { 1 }), None)
        );
    }
    let validator: ParticipantHistory = read(&world, "/v1/participants/1/history?points=4");
    let epochs: Vec<u64> = validator.points.iter().map(|point| point.epoch).collect();
    assert_eq!((validator.step, epochs), (4, vec![4, 8, 12]));
    let now: Metagraph = read(&world, "/v1/metagraph");
    assert_eq!(now.rows[1].stake_rao, Amount(32 * UNIT));
    assert_eq!(
        (validator.points[2].stake_rao, validator.points[2].rank),
        (Some(Amount(32 * UNIT)), None)
    );
    let early: ParticipantHistory = read(&world, "/v1/participants/1/history?from=0&to=2");
    assert_eq!(early.points[1].stake_rao, Some(Amount(30 * UNIT)));
}

#[test]
fn history_requests_are_bounded() {
    let world = subnet_with_history();
    let many = vec!["1"; 257].join(",");
    for query in [
        "uids=x",
        "uids=",
        "epochs=0",
        "epochs=65",
        &format!("uids={many}"),
        &format!("uids={}&epochs=64", &many[..399]),
    ] {
        refusal(get(&world, &format!("/v1/history?{query}")), 400, "bad_request");
    }
    for path in ["3/history?points=1", "3/history?points=501", "3/history?from=3&to=2", "x/history"]
    {
        refusal(get(&world, &format!("/v1/participants/{path}")), 400, "bad_request");
    }
    refusal(get(&world, "/v1/participants/5/history"), 404, "not_found");
    let future: ParticipantHistory =
        read(&world, &format!("/v1/participants/3/history?from={}", u64::MAX));
    assert!(future.points.is_empty());
}

#[test]
fn a_new_subnet_has_an_empty_history() {
    let world = World::new(&[50], 1);
    assert!(read::<ParticipantHistory>(&world, "/v1/participants/1/history").points.is_empty());
    assert!(read::<RecentHistory>(&world, "/v1/history").epochs.is_empty());
    assert!(read::<Signers>(&world, "/v1/epochs/0/signers").members.is_empty());
    let (subnet, status): (SubnetInfo, Status) =
        (read(&world, "/v1/subnet"), read(&world, "/v1/status"));
    assert_eq!((subnet.genesis_cut, subnet.uids, subnet.weights_ms), (status.cut, 2, 6_000));
}

#[test]
fn payouts_add_up_to_the_emission() {
    let world = eventful();
    let payouts: Payouts = read(&world, "/v1/epochs/12/payouts");
    let epoch: EpochDetail = read(&world, "/v1/epochs/12");
    let parts =
        [payouts.owner_rao, payouts.miners_rao, payouts.validators_rao, payouts.delegators_rao];
    assert!(parts.iter().all(|part| part.0 > 0), "{payouts:?}");
    assert_eq!(parts.iter().map(|part| part.0).sum::<u64>(), epoch.summary.emitted_rao.0);
    assert_eq!(payouts.miners_rao.0, epoch.rows[3].paid_rao.0 + epoch.rows[4].paid_rao.0);
    let single: Explanation = read(&world, "/v1/epochs/12/explain?uid=3");
    let all: Explanation = read(&world, "/v1/epochs/12/explain");
    assert_eq!((single.rows.len(), &single.rows[0].text), (1, &all.rows[3].text));
}

#[test]
fn signers_have_the_stake_of_their_epoch() {
    let world = eventful();
    for (epoch, units) in [(1, 100), (2, 100), (12, 104)] {
        let signers: Signers = read(&world, &format!("/v1/epochs/{epoch}/signers"));
        let total = Amount(units * UNIT);
        assert_eq!((signers.total_rao, signers.signed_rao), (total, total));
        assert_eq!(signers.quorum_rao.0, total.0 * 2 / 3 + 1);
        assert!(signers.members.iter().all(|member| member.signed && member.uid.is_some()));
    }
}

struct Stream(BufReader<TcpStream>);

impl Stream {
    /// Opens the event stream over HTTP/1.0, which avoids chunked encoding.
    fn open(address: SocketAddr) -> (u16, Self) {
        let mut socket = TcpStream::connect(address).unwrap();
        socket.set_read_timeout(Some(WATCHDOG)).unwrap();
        socket.write_all(b"GET /v1/events HTTP/1.0\r\nhost: localhost\r\n\r\n").unwrap();
        let (mut reader, mut line) = (BufReader::new(socket), String::new());
        reader.read_line(&mut line).unwrap();
        (line.split(' ').nth(1).unwrap().parse().unwrap(), Self(reader))
    }

    fn next(&mut self) -> Option<Status> {
        let mut lines = (&mut self.0).lines().map(Result::unwrap);
        lines.find_map(|line| Some(serde_json::from_str(line.strip_prefix("data: ")?).unwrap()))
    }
}

#[test]
fn event_streams_report_new_epochs_and_end_with_the_server() {
    let mut world = subnet_with_history();
    let mut streams: Vec<Stream> = (0..80).map(|_| Stream::open(world.address).1).collect();
    streams.iter_mut().for_each(|stream| assert_eq!(stream.next().unwrap().epoch, 3));
    assert_eq!(get(&world, "/v1/status").0, 200, "streams do not count against the request limit");
    world.close();
    for stream in &mut streams {
        assert!((0..10).any(|_| stream.next().unwrap().epoch == 4));
    }
    world.stop(Duration::from_secs(60));
    assert!((0..10).any(|_| streams[0].next().is_none()));
}

fn request(address: SocketAddr, host: &str, method: &str, path: &str) -> (u16, String, String) {
    let head = "connection: close\r\ncontent-type: application/json\r\ncontent-length: 12";
    let body = r#"{"input": 1}"#;
    raw_at(address, &format!("{method} {path} HTTP/1.1\r\nhost: {host}\r\n{head}\r\n\r\n{body}"))
}

fn published(playground: bool) -> Explorer {
    let mut explorer = Explorer::default();
    (explorer.hosts, explorer.playground) = (vec!["Explorer.test".into()], playground);
    explorer
}

#[test]
fn a_published_explorer_is_read_only_whatever_host_is_named() {
    let world = subnet_with_history();
    let (api, public) = world.publishing(published(false));
    let private = [
        "/metrics",
        "/readyz",
        "scores",
        "weights",
        "rounds",
        "replay",
        "stages",
        "dump",
        "tasks",
        "/anchors/",
        "/submissions/{participant}/",
        "/package/{digest}/index",
        "/package/{digest}/parts",
        "/v1/earnings",
    ];
    for (address, host) in
        [(api, "explorer.test:443"), (public, "explorer.test"), (public, "localhost")]
    {
        for (method, path) in document(&world).operations() {
            let is_private = method == "post" || private.iter().any(|part| path.contains(part));
            let answer =
                request(address, host, &method.to_uppercase(), &filled(&path, &"0".repeat(64)));
            assert_eq!(answer.0 == 403, is_private, "{host} {method} {path}: {answer:?}");
        }
        refusal(request(address, host, "POST", "/v1/chat/completions"), 403, "forbidden");
        refusal(request(address, host, "GET", "/v1/epochs/2000/proof/x"), 403, "forbidden");
        assert_eq!(request(address, host, "GET", "/").0, 200);
    }
    assert_eq!(request(api, "localhost", "POST", "/v1/tasks").0, 200);
    assert_eq!(request(api, "node.test", "GET", "/metrics").0, 200);
    let message = refusal(request(public, "node.test", "GET", "/"), 421, "wrong_host");
    assert!(message.contains("explorer_hosts"), "{message}");
}

#[test]
fn playground_is_opt_in_and_worker_errors_stay_private() {
    let world = subnet_with_history();
    *world.worker.lock().unwrap() = WorkerHealth::Failing { reason: "token=secret".into() };
    let (api, public) = world.publishing(published(true));
    assert_eq!(request(public, "explorer.test", "POST", "/v1/tasks").0, 200);
    refusal(request(public, "explorer.test", "POST", "/v1/ops"), 403, "forbidden");
    for (address, access) in [(api, "full"), (public, "public")] {
        let body = request(address, "localhost", "GET", "/v1/node").2;
        let node: NodeInfo = serde_json::from_str(&body).unwrap();
        assert_eq!((node.access.name(), node.playground, node.ready), (access, true, false));
        assert_eq!(body.contains("secret"), access == "full", "{body}");
    }
}

#[test]
fn visitors_cannot_take_the_operators_event_streams() {
    let world = subnet_with_history();
    let (api, public) = world.publishing(published(false));
    let opened = (0..600).map(|_| Stream::open(public)).take_while(|(status, _)| *status == 200);
    let streams: Vec<_> = opened.collect();
    assert!((50..=512).contains(&streams.len()), "{}", streams.len());
    assert_eq!(Stream::open(public).0, 503);
    assert_eq!(Stream::open(api).0, 200);
    assert_eq!(request(public, "localhost", "GET", "/v1/status").0, 200);
}
