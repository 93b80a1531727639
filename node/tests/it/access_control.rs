//! Tests access control for every combination of listener, host name, route, method and credential.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use ganglion::config::Explorer;
use ganglion::http;
use ganglion_api::ApiToken;
use ganglion_gateway::wire::Failure;
use ganglion_gateway::{Dispatcher, Gateway, GatewaySettings, Link, Node, Subnet, Timeouts, keys};
use ganglion_types::{Hotkey, SubnetId};
use ganglion_watchdog::WATCHDOG;
use tokio::runtime::Runtime;

use crate::support::world::{World, hotkey};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Class {
    /// Part of the published explorer.
    Public,
    /// For the operator only.
    Private,
    /// For the operator only, with the API token.
    Changing,
    /// Published with the playground.
    Sample,
    /// Published with the playground, where it needs an API key.
    Task,
    /// A route of the gateway that is also published with the playground.
    Chat,
    /// Another route of the gateway.
    Model,
    /// A route of the gateway for validators with the audit token.
    Audit,
}

/// Every route of the node. Decide who may reach a new one, and add it here.
const ROUTES: [(Class, &str, &str); 11] = [
    (
        Class::Public,
        "GET",
        "/ /assets/app.js /assets/events.js /assets/app.css /assets/icon.svg /healthz \
         /v1/accounts/{coldkey} /v1/accounts/{coldkey}/earnings /v1/accounts/{coldkey}/history \
         /v1/anchors /v1/competition /v1/epochs /v1/epochs/{epoch} /v1/epochs/{epoch}/cut \
         /v1/epochs/{epoch}/explain /v1/epochs/{epoch}/payouts /v1/epochs/{epoch}/proof/{hotkey} \
         /v1/epochs/{epoch}/signers /v1/events /v1/gateways /v1/history /v1/invitation \
         /v1/ledger /v1/links /v1/package/{digest}/readme /v1/package/{digest}/sample \
         /v1/payees /v1/prizes /v1/prizes/pay \
         /v1/downloads /v1/downloads/leader /v1/downloads/package \
         /v1/metagraph /v1/node /v1/openapi.json /v1/ops/{id} /v1/package /v1/parameters \
         /v1/participants/{participant}/history /v1/peers /v1/records /v1/registration \
         /v1/registry /v1/revisions /v1/seats /v1/shares /v1/status /v1/submissions \
         /v1/submissions/{participant} /v1/subnet /v1/tracks",
    ),
    (
        Class::Private,
        "GET",
        "/extra /metrics /readyz /v1/anchors/entries /v1/anchors/find/{epoch} \
         /v1/anchors/witnesses /v1/earnings /v1/epochs/{epoch}/dump /v1/epochs/{epoch}/replay \
         /v1/epochs/{epoch}/stages /v1/epochs/{epoch}/stages/{stage} /v1/package/{digest}/index \
         /v1/package/{digest}/parts/{part} /v1/rounds /v1/scores \
         /v1/submissions/{participant}/index /v1/submissions/{participant}/parts/{part} \
         /v1/submissions/{participant}/reports /v1/weights",
    ),
    (Class::Private, "POST", "/v1/ops/check"),
    (
        Class::Changing,
        "POST",
        "/v1/anchors/retry /v1/forks /v1/ops /v1/submissions/{participant}/fetch /v1/uploads \
         /v1/uploads/package /v1/uploads/package/{digest}/parts/{part} \
         /v1/uploads/{commitment}/parts/{part} /v1/weights",
    ),
    (Class::Sample, "GET", "/v1/tasks/sample"),
    (Class::Task, "POST", "/v1/tasks"),
    (Class::Chat, "GET", "/v1/models"),
    (Class::Chat, "POST", "/v1/chat/completions"),
    (Class::Audit, "POST", "/v1/audit"),
    (Class::Model, "GET", "/v1/models/{id}"),
    (
        Class::Model,
        "POST",
        "/v1/completions /v1/embeddings /v1/responses /v1/messages /v1/messages/count_tokens",
    ),
];
const METHODS: [&str; 5] = ["GET", "POST", "HEAD", "OPTIONS", "DELETE"];

fn routes() -> impl Iterator<Item = (Class, &'static str, &'static str)> {
    ROUTES.into_iter().flat_map(|(class, method, paths)| {
        paths.split_whitespace().map(move |path| (class, method, path))
    })
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Listener {
    Api,
    Gateway,
    Explorer,
}

/// The set of routes available through a listener and host name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Opens {
    Everything,
    Gateway,
    Explorer,
    GatewayAndExplorer,
    Nothing,
}

/// `node.test` is in `api_hosts`, and `both.test` in all three lists.
const ENTRANCES: [(Listener, &str, Opens); 17] = [
    (Listener::Api, "localhost", Opens::Everything),
    (Listener::Api, "node.test", Opens::Everything),
    (Listener::Api, "Gateway.test.:443", Opens::Gateway),
    (Listener::Api, "explorer.test", Opens::Explorer),
    (Listener::Api, "both.test", Opens::GatewayAndExplorer),
    (Listener::Api, "other.test", Opens::Nothing),
    (Listener::Api, "127.0.0.1\r\nx-forwarded-host: gateway.test", Opens::Gateway),
    (Listener::Api, "127.0.0.1\r\nx-forwarded-host: node.test, explorer.test", Opens::Explorer),
    (Listener::Api, "gateway.test\r\nx-forwarded-host: localhost", Opens::Gateway),
    (Listener::Gateway, "localhost", Opens::Gateway),
    (Listener::Gateway, "node.test", Opens::Gateway),
    (Listener::Gateway, "gateway.test", Opens::Gateway),
    (Listener::Gateway, "explorer.test", Opens::Nothing),
    (Listener::Explorer, "localhost", Opens::Explorer),
    (Listener::Explorer, "both.test", Opens::Explorer),
    (Listener::Explorer, "node.test", Opens::Nothing),
    (Listener::Explorer, "gateway.test", Opens::Nothing),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Credential {
    None,
    Key,
    ApiToken,
    KeyInOwnHeader,
    RevokedKey,
    AuditToken,
}

const CREDENTIALS: [Credential; 6] = [
    Credential::None,
    Credential::Key,
    Credential::ApiToken,
    Credential::KeyInOwnHeader,
    Credential::RevokedKey,
    Credential::AuditToken,
];
const API_TOKEN: &str = "the-operators-api-token";
const AUDIT_TOKEN: &str = "the-validators-audit-token";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Client {
    Loopback,
    Proxied,
    Remote,
}

#[derive(Clone, Copy, Debug)]
struct Setup {
    client: Client,
    has_keys: bool,
    playground: bool,
    task: &'static str,
}

const USUAL: Setup =
    Setup { client: Client::Loopback, has_keys: true, playground: true, task: "chat" };

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    /// The route's own code answers, with any status.
    Open,
    Unauthorized,
    Closed,
}

/// Returns the outcome that the access rules prescribe.
fn expected(setup: Setup, opens: Opens, class: Class, credential: Credential) -> Outcome {
    let provided = |holds| if holds { Outcome::Open } else { Outcome::Unauthorized };
    let has_key = matches!(credential, Credential::Key | Credential::KeyInOwnHeader);
    let by_key = |is_trusted| provided(if setup.has_keys { has_key } else { is_trusted });
    let is_local = setup.client == Client::Loopback;
    let gateway = matches!(opens, Opens::Everything | Opens::Gateway | Opens::GatewayAndExplorer);
    let explorer = matches!(opens, Opens::Explorer | Opens::GatewayAndExplorer);
    let playground = explorer && setup.playground;
    match class {
        Class::Chat | Class::Model if gateway => by_key(is_local),
        Class::Audit if gateway && credential == Credential::AuditToken => Outcome::Open,
        Class::Audit => Outcome::Closed,
        Class::Changing if opens == Opens::Everything => {
            provided(credential == Credential::ApiToken)
        }
        _ if opens == Opens::Everything => Outcome::Open,
        Class::Public if explorer => Outcome::Open,
        Class::Sample if playground => Outcome::Open,
        Class::Chat if playground => by_key(is_local),
        Class::Task if playground => by_key(is_local || setup.task != "chat"),
        _ => Outcome::Closed,
    }
}

struct NoMiners(&'static str);

impl Node for NoMiners {
    fn subnet(&self) -> Arc<Subnet> {
        Arc::new(Subnet {
            id: SubnetId::new([1; 32]),
            me: hotkey(0),
            task: self.0.into(),
            model: "x".into(),
            context_length: None,
            created: 0,
            epoch: Duration::from_secs(60),
            input_limit: 1_000,
            output_limit: 1_000,
            miners: Vec::new(),
        })
    }

    fn call<'a>(&'a self, _: Hotkey, _: &'a [u8]) -> BoxFuture<'a, Result<Box<dyn Link>, Failure>> {
        Box::pin(async { Err(Failure::Disconnected) })
    }
}

/// A server with all three listeners.
struct Site {
    setup: Setup,
    ports: [u16; 3],
    /// A valid and a revoked key.
    keys: [String; 2],
    _runtime: Runtime,
    dir: tempfile::TempDir,
}

impl Site {
    fn new(world: &World, setup: Setup) -> Self {
        let (dir, runtime) = (tempfile::tempdir().unwrap(), Runtime::new().unwrap());
        let mut secrets = ["gk-unknown".to_owned(), "gk-unknown".to_owned()];
        if setup.has_keys {
            secrets =
                ["app", "old"].map(|name| keys::create(dir.path(), name, None, None).unwrap());
            keys::revoke(dir.path(), "old").unwrap();
        }
        // The node treats an IPv4-mapped loopback address as remote, although no other machine can
        // reach it.
        let remote = setup.client == Client::Remote;
        let address = if remote { "[::ffff:127.0.0.1]:0" } else { "127.0.0.1:0" };
        let sockets =
            [(); 3].map(|()| runtime.block_on(tokio::net::TcpListener::bind(address)).unwrap());
        let ports = sockets.each_ref().map(|socket| socket.local_addr().unwrap().port());
        let [api, gateways, explorers] = sockets;
        let names = |own: &str| vec![own.to_owned(), "both.test".to_owned()];
        let mut context = world.context();
        (context.hosts, context.token) = (names("node.test"), ApiToken::new(API_TOKEN));
        let mut explorer = Explorer::default();
        (explorer.hosts, explorer.playground) = (names("explorer.test"), setup.playground);
        let [call, queue, stall] = [WATCHDOG; 3];
        let miners =
            Dispatcher::new(Arc::new(NoMiners(setup.task)), Timeouts { call, queue, stall });
        let settings = GatewaySettings {
            data_dir: dir.path().into(),
            cors_origins: Vec::new(),
            audit_token: Some(AUDIT_TOKEN.into()),
        };
        let server = http::Server::new(context)
            .with_routes(http::Router::new().route("/extra", axum::routing::get(async || "")))
            .with_gateway(Gateway::new(miners, settings), Some(gateways))
            .with_gateway_hosts(names("gateway.test"))
            .with_explorer(explorer, Some(explorers));
        runtime.spawn(server.serve(api, std::future::pending()));
        Self { setup, ports, keys: secrets, _runtime: runtime, dir }
    }

    fn connect(&self, listener: Listener, host: &str, credential: &str) -> Connection {
        let is_proxied = self.setup.client == Client::Proxied;
        let proxy = if is_proxied { "x-forwarded-for: 192.0.2.7\r\n" } else { "" };
        let headers = format!("host: {host}\r\n{proxy}{credential}content-type: application/json");
        Connection { port: self.ports[listener as usize], headers, socket: None }
    }

    fn header(&self, credential: Credential) -> String {
        match credential {
            Credential::None => String::new(),
            Credential::Key => bearer(&self.keys[0]),
            Credential::KeyInOwnHeader => format!("x-api-key: {}\r\n", self.keys[0]),
            Credential::RevokedKey => bearer(&self.keys[1]),
            Credential::ApiToken => bearer(API_TOKEN),
            Credential::AuditToken => bearer(AUDIT_TOKEN),
        }
    }

    /// Requests every route with its own method, or with all methods. Returns the unexpected
    /// outcomes.
    fn sweep(&self, entrance: usize, credential: Credential, all_methods: bool) -> Vec<String> {
        let (listener, host, opens) = ENTRANCES[entrance];
        let mut connection = self.connect(listener, host, &self.header(credential));
        let mut wrong = Vec::new();
        let all = Vec::from_iter(routes());
        for &(_, own_method, route) in &all {
            let same = Vec::from_iter(all.iter().copied().filter(|entry| entry.2 == route));
            let parts = route.split('/').map(|part| if part.starts_with('{') { "x" } else { part });
            let path = parts.collect::<Vec<_>>().join("/");
            for method in METHODS.into_iter().filter(|entry| all_methods || *entry == own_method) {
                let effective = if method == "HEAD" { "GET" } else { method };
                let class = same.iter().copied().find(|entry| entry.1 == effective);
                let wanted =
                    class.map(|(class, ..)| expected(self.setup, opens, class, credential));
                let (status, head, _) = connection.send(method, &path, "");
                let is_gateways = head.contains("x-request-id");
                let is_model = matches!(class, Some((Class::Chat | Class::Model, ..)));
                let outcome = match status {
                    401 => Outcome::Unauthorized,
                    403 | 405 | 421 => Outcome::Closed,
                    404 if is_gateways && !is_model => Outcome::Closed,
                    _ => Outcome::Open,
                };
                if wanted.map_or(outcome == Outcome::Open, |wanted| outcome != wanted) {
                    let context =
                        format!("{:?}, {listener:?} {host:?}, {credential:?}", self.setup);
                    wrong.push(format!("{method} {route}: {status}, not {wanted:?} ({context})"));
                }
            }
        }
        wrong
    }
}

fn bearer(secret: &str) -> String {
    format!("authorization: Bearer {secret}\r\n")
}

/// A keep-alive HTTP connection. A socket per request would exhaust the ephemeral ports.
struct Connection {
    port: u16,
    headers: String,
    socket: Option<BufReader<TcpStream>>,
}

impl Connection {
    fn write(&mut self, text: &str) {
        let socket = self.socket.get_or_insert_with(|| {
            let socket = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port)).unwrap();
            socket.set_read_timeout(Some(WATCHDOG)).unwrap();
            BufReader::new(socket)
        });
        socket.get_mut().write_all(text.as_bytes()).unwrap();
    }

    /// Reads a response's status, headers and body. A streaming body is left unread.
    fn read(&mut self, has_body: bool) -> (u16, String, String) {
        let (socket, mut head) = (self.socket.as_mut().unwrap(), String::new());
        while !head.ends_with("\r\n\r\n") {
            assert_ne!(socket.read_line(&mut head).unwrap(), 0, "the connection ended");
        }
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
        let length = if has_body { length.map_or(0, |n| n.parse().unwrap()) } else { 0 };
        let mut body = vec![0; length];
        socket.read_exact(&mut body).unwrap();
        if head.contains("text/event-stream") || head.contains("connection: close") {
            self.socket = None;
        }
        (head[9..12].parse().unwrap(), head, String::from_utf8(body).unwrap())
    }

    fn send(&mut self, method: &str, path: &str, body: &str) -> (u16, String, String) {
        let head = format!("{}\r\ncontent-length: {}", self.headers, body.len());
        self.write(&format!("{method} {path} HTTP/1.1\r\n{head}\r\n\r\n{body}"));
        self.read(method != "HEAD")
    }
}

/// Concatenates the non-test sources in `dir`. The gateway has no router, so its paths are found by
/// scanning them.
fn sources(dir: &Path) -> String {
    let paths = std::fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let read = |path: PathBuf| {
        if path.is_dir() {
            sources(&path)
        } else {
            let text = std::fs::read_to_string(path).unwrap();
            text.split("mod tests {").next().unwrap().to_owned()
        }
    };
    paths.filter(|path| path.file_stem().is_some_and(|stem| stem != "tests")).map(read).collect()
}

fn assert_all_routes_are_classified(world: &World) {
    let router = format!("{:?}", http::router(world.context()));
    let gateway = sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("gateway/src"));
    let routed = router.split('"').filter(|text| text.starts_with('/') && !text.contains("{*"));
    let matched = gateway.split('"').filter(|text| text.starts_with("/v1/") && *text != "/v1/");
    let mut served: BTreeSet<&str> = routed.chain(matched).collect();
    served.extend(ganglion_openai::Route::ALL.map(ganglion_openai::Route::path));
    served.extend([ganglion_openai::request::anthropic::PATH, "/extra", "/v1/models/{id}"]);
    let known: BTreeSet<&str> = routes().map(|(_, _, path)| path).collect();
    let differing = Vec::from_iter(served.symmetric_difference(&known));
    assert!(differing.is_empty(), "classify these in ROUTES, or remove them: {differing:?}");
    for (method, path) in crate::openapi::document(world).operations() {
        let is_known =
            routes().any(|entry| entry.1.eq_ignore_ascii_case(&method) && entry.2 == path);
        assert!(is_known, "classify {method} {path} in ROUTES");
    }
}

#[test]
fn every_listener_opens_only_its_own_routes_and_only_to_the_right_credential() {
    let world = World::new(&[50], 1);
    let open = Setup { has_keys: false, ..USUAL };
    // Vary the credentials only where API keys exist. Try the other HTTP methods with the most
    // privileged credentials.
    let none = &CREDENTIALS[..1];
    let plans = [
        (USUAL, &CREDENTIALS[..], false),
        (USUAL, &[Credential::Key, Credential::ApiToken][..], true),
        (Setup { client: Client::Remote, playground: false, ..USUAL }, &CREDENTIALS[..2], false),
        (open, none, false),
        (Setup { client: Client::Proxied, ..open }, none, false),
        (Setup { client: Client::Remote, ..open }, none, false),
        (Setup { client: Client::Proxied, task: "digits", ..open }, none, false),
    ];
    let sites = plans.map(|(setup, ..)| Site::new(&world, setup));
    assert_all_routes_are_classified(&world);
    let wrong: Vec<String> = std::thread::scope(|scope| {
        let mut sweeps = Vec::new();
        for (site, (_, credentials, all_methods)) in sites.iter().zip(plans) {
            for credential in credentials {
                let sweep = move |entrance| site.sweep(entrance, *credential, all_methods);
                sweeps.push(
                    scope.spawn(move || Vec::from_iter((0..ENTRANCES.len()).flat_map(sweep))),
                );
            }
        }
        sweeps.into_iter().flat_map(|sweep| sweep.join().unwrap()).collect()
    });
    assert!(wrong.is_empty(), "{} wrong: {:#?}", wrong.len(), &wrong[..wrong.len().min(20)]);
}

const TASK: &str = r#"{"input": 1}"#;
const PUBLISHED: [(Listener, &str); 2] =
    [(Listener::Api, "explorer.test"), (Listener::Explorer, "localhost")];

#[test]
fn a_visitors_tasks_and_chats_share_the_rate_of_their_key() {
    let world = World::new(&[50], 1);
    let site = Site::new(&world, USUAL);
    let key = bearer(&keys::create(site.dir.path(), "slow", Some(2), None).unwrap());
    let mut visitors = PUBLISHED.map(|(listener, host)| site.connect(listener, host, &key));
    for visitor in &mut visitors {
        assert_eq!(visitor.send("POST", "/v1/tasks", TASK).0, 200);
    }
    // The refusal must arrive although the body is larger than the sockets' buffers.
    let (status, head, body) = visitors[0].send("POST", "/v1/tasks", &" ".repeat(16 << 20));
    assert!(
        status == 429 && head.contains("retry-after") && body.contains("rate_limited"),
        "{body}"
    );
    assert_eq!(visitors[1].send("POST", "/v1/chat/completions", "").0, 429);
    let (_, _, body) =
        site.connect(Listener::Explorer, "localhost", "").send("POST", "/v1/tasks", TASK);
    assert!(body.contains("api-key create") && !body.contains("api.token"), "{body}");
}

#[test]
fn a_visitors_task_takes_one_of_its_keys_concurrent_requests() {
    let world = World::new(&[50], 1);
    let site = Site::new(&world, USUAL);
    let key = bearer(&keys::create(site.dir.path(), "single", None, Some(1)).unwrap());
    let [mut first, mut second] =
        PUBLISHED.map(|(listener, host)| site.connect(listener, host, &key));
    let head =
        format!("{}\r\nexpect: 100-continue\r\ncontent-length: {}", first.headers, TASK.len());
    first.write(&format!("POST /v1/tasks HTTP/1.1\r\n{head}\r\n\r\n"));
    assert_eq!(first.read(false).0, 100);
    assert_eq!(second.send("POST", "/v1/tasks", TASK).0, 429);
    first.write(TASK);
    assert_eq!(first.read(true).0, 200);
    assert_eq!(second.send("POST", "/v1/tasks", TASK).0, 200);
}
