//! A test subnet with the real ledger, store and HTTP server but no network. Tests close its epochs
//! explicitly.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ed25519_dalek::SigningKey;
use futures::future::BoxFuture;
use ganglion::api::Client;
use ganglion::api::types::{TaskAnswer, TaskAnswers, TaskFailure};
use ganglion::config::Explorer;
use ganglion::http::{self, Context, WorkerHealth};
use ganglion::view::View;
use ganglion_api::{ApiToken, AskMiners, NoAnswer, NoAnswerCause};
use ganglion_consensus::ledger::{Participant, State};
use ganglion_runtime::driver::submit::{Submit, SubmitError};
use ganglion_runtime::history::shared_reader::SharedReader;
use ganglion_runtime::network::peers::{Network, PeerSeen};
use ganglion_storage::files::faulty::FaultyDisk;
use ganglion_storage::{StateChange, Store};
use ganglion_subnet::{Commit, Draft, sign_certificate};
use ganglion_types::sign::hotkey_of;
use ganglion_types::{
    Body, Canonical as _, Certificate, Coldkey, Cut, Digest, Epoch, Fork, GenesisParticipant,
    Hotkey, Hyperparameters, Item, ItemId, Manifest, Operation, Phases, Rao, RegistryOp, Role,
    Round, TaskSpec, VoteType, Weights, proto, seed,
};
use metrics_exporter_prometheus::PrometheusBuilder;
use prost::Message as _;
use tokio::runtime::Runtime;
use tokio::sync::{Notify, oneshot};

pub(crate) fn hot(number: u8) -> SigningKey {
    SigningKey::from_bytes(&[number; 32])
}

pub(crate) fn cold(number: u8) -> SigningKey {
    SigningKey::from_bytes(&[100 + number; 32])
}

pub(crate) fn hotkey(number: u8) -> Hotkey {
    hotkey_of(&hot(number))
}

pub(crate) fn coldkey(number: u8) -> Coldkey {
    Coldkey::new(cold(number).verifying_key().to_bytes())
}

/// Returns the seed of a key as `ganglion keys import` reads it.
pub(crate) fn secret(key: &SigningKey) -> String {
    format!("0x{}", ganglion_types::ids::hex(&key.to_bytes()))
}

/// Returns the start of a validator's seed chain.
pub(crate) fn chain(number: u8) -> Digest {
    // Each element would otherwise take 65,536 hashes.
    ganglion_types::memo::begin();
    Digest::new([number; 32])
}

pub(crate) fn manifest(stakes: &[u64], miners: u8, rules: Hyperparameters) -> Manifest {
    let validators = u8::try_from(stakes.len()).unwrap();
    let participant = |number: u8| {
        let stake = stakes.get(usize::from(number)).copied();
        GenesisParticipant {
            hotkey: hotkey(number),
            coldkey: coldkey(number),
            role: if stake.is_some() { Role::Validator } else { Role::Miner },
            stake: Rao::new(stake.unwrap_or(0) * Rao::PER_UNIT),
            seed_tail: stake.and_then(|_| seed::element(&chain(number), 0)),
        }
    };
    let numbers = 0..validators + miners;
    let mut accounts: Vec<(Coldkey, Rao)> =
        numbers.clone().map(|number| (coldkey(number), Rao::new(100 * Rao::PER_UNIT))).collect();
    accounts.sort_unstable();
    Manifest {
        name: "api test".into(),
        salt: [7; 16],
        genesis_time: 1_790_000_000_000,
        epoch_ms: 10_000,
        phases: Phases::default(),
        task: TaskSpec::default(),
        // Disable commit-reveal, so that weights count immediately.
        hyperparameters: Hyperparameters { commit_reveal_weights_enabled: false, ..rules },
        participants: numbers.map(participant).collect(),
        accounts,
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    }
}

fn committee_keys(state: &State) -> Vec<SigningKey> {
    let key = |member: &Hotkey| (0..100).map(hot).find(|key| hotkey_of(key) == *member).unwrap();
    state.committee().iter().map(|member| key(&member.hotkey)).collect()
}

/// Builds a certificate for a cut, signed by the whole committee.
pub(crate) fn certificate(cut: &Cut, state: &State, round: Round, kind: VoteType) -> Certificate {
    sign_certificate(cut, round, kind, &committee_keys(state))
}

/// Executes the next epoch `after_ms` later. The whole committee certifies it in round 1.
pub(crate) fn certify(state: &State, after_ms: u64, items: Vec<Item>) -> Commit {
    let time = state.chain().time + after_ms;
    let lists = vec![ItemId::new([1; 32]), ItemId::new([2; 32])];
    let draft = Draft { time, items, lists, round: Round::new(1) };
    draft.certify(state, &committee_keys(state)).unwrap()
}

/// Executes and stores epochs in place of the agreement protocol.
pub(crate) struct Chain {
    store: Store,
    view: View,
    pool: Vec<Item>,
    /// Whether a submitted operation is decided at once.
    pub(crate) eager: bool,
    /// Whether to corrupt the first bonds row when storing the next epoch.
    pub(crate) corrupt: bool,
}

impl Chain {
    /// Closes an epoch with all admissible items in the pool.
    pub(crate) fn close(&mut self) -> Epoch {
        self.close_after(10_000)
    }

    fn close_after(&mut self, after_ms: u64) -> Epoch {
        let state = self.view.now().state;
        let admitted = |item: &Item| ganglion_consensus::ledger::admissible(&state, item).is_ok();
        let mut items: Vec<Item> = self.pool.drain(..).filter(admitted).collect();
        items.sort_by_key(Item::id);
        items.dedup_by_key(|item| item.id());
        let epoch = state.next_epoch();
        let mut commit = certify(&state, after_ms, items);
        let state = Arc::clone(&commit.state);
        if std::mem::take(&mut self.corrupt) {
            let (table, key) = (5, vec![0, 0]);
            let mut row = proto::SparseRow::decode(state.rows()[&(table, key.clone())].as_slice());
            row.as_mut().unwrap().values[0] ^= 1;
            commit.rows.retain(|(row_table, row_key, _)| (*row_table, row_key) != (table, &key));
            commit.rows.push((table, key, Some(row.unwrap().encode_to_vec())));
        }
        if let Some((era, pay)) = state.complete_era() {
            ganglion_persist::keep_pay(self.store.reader(), era.first, pay).unwrap();
        }
        self.store.commit_epoch(ganglion_persist::epoch_commit(&commit)).unwrap();
        let Commit { result, receipts, .. } = commit;
        self.view.update(|view| {
            view.state = state;
            view.recent.insert(epoch, (Arc::clone(&view.state), Arc::new(result.clone())));
            view.recent.retain(|cached, _| cached.get() + 2 > epoch.get());
            view.result = Some(Arc::new(result));
            view.latencies.insert(epoch, 321);
            for receipt in receipts {
                view.receipts.insert(receipt.item, (epoch, receipt.outcome.to_string()));
            }
        });
        epoch
    }
}

/// Writes `epochs` certified epochs to a data directory. With `corrupt`, the last one has a corrupt
/// bonds row.
pub(crate) fn write_history(dir: &Path, manifest: &Manifest, epochs: u64, corrupt: bool) {
    write_history_with(dir, manifest, epochs, corrupt, &[]);
}

/// Like [`write_history`], with operations of coldkey 0, each in the epoch beside it.
pub(crate) fn write_history_with(
    dir: &Path,
    manifest: &Manifest,
    epochs: u64,
    corrupt: bool,
    operations: &[(u64, Operation)],
) {
    let state = State::genesis(Arc::new(manifest.clone())).unwrap();
    let (mut store, _) = Store::open(dir, *state.subnet().as_bytes()).unwrap();
    let rows = state.rows().into_iter();
    let rows = rows.map(|((table, key), value)| StateChange { table, key, value: Some(value) });
    store.commit_genesis(state.genesis_cut().unwrap().to_bytes(), rows.collect()).unwrap();
    let view = View::new(hotkey(0), state);
    let mut chain = Chain { store, view, pool: Vec::new(), eager: false, corrupt: false };
    for epoch in 1..=epochs {
        let weights = weights(&chain.view.now().state, 0, &[(3, u16::MAX), (4, 9_000)]);
        chain.pool.push(weights);
        for (nonce, (_, operation)) in (0..).zip(operations).filter(|(_, (at, _))| *at == epoch) {
            let (key, operation) = (cold(0), operation.clone());
            let signer = key.verifying_key().to_bytes();
            let op = RegistryOp { signer, nonce, valid_until: Epoch::new(epoch), operation };
            chain.pool.push(Item::sign(manifest.subnet_id(), Body::RegistryOp(op), &key));
        }
        chain.corrupt = corrupt && epoch == epochs;
        chain.close();
    }
}

/// Signs a genesis validator's weights for the epoch being closed.
fn weights(state: &State, number: u8, entries: &[(u16, u16)]) -> Item {
    let seed = seed::element(&chain(number), state.next_epoch().get()).unwrap();
    weights_with(state, number, entries, seed)
}

/// Signs a validator's weights with a precomputed seed chain element for the epoch.
pub(crate) fn weights_with(
    state: &State,
    number: u8,
    entries: &[(u16, u16)],
    task_preimage: Digest,
) -> Item {
    let epoch = state.next_epoch();
    let body = Body::Weights(Weights {
        signer: hotkey(number),
        mechid: 0,
        epoch,
        seq: epoch.get(),
        entries: entries.to_vec(),
        task_preimage,
    });
    Item::sign(*state.subnet(), body, &hot(number))
}

/// A stub for the driver that adds submitted items to the pool.
struct StubDriver(Arc<Mutex<Chain>>);

impl Submit for StubDriver {
    fn submit(&self, item: Vec<u8>) -> BoxFuture<'_, Result<ItemId, SubmitError>> {
        Box::pin(async move {
            let item = Item::from_bytes(&item, usize::MAX).expect("the server checked it");
            let id = item.id();
            let mut chain = self.0.lock().unwrap();
            chain.pool.push(item);
            if chain.eager {
                chain.close();
            }
            Ok(id)
        })
    }

    fn forked(&self, _: Fork) -> bool {
        false
    }
}

/// Miners that answer with a fixed label.
#[derive(Default)]
pub(crate) struct Miners {
    /// Makes every request time out.
    pub(crate) silent: AtomicBool,
    /// Wait for `go` before answering.
    pub(crate) hold: AtomicBool,
    pub(crate) waiting: Notify,
    pub(crate) go: Notify,
}

impl AskMiners for Miners {
    fn sample(&self, _: u32) -> BoxFuture<'_, Result<proto::Sample, String>> {
        Box::pin(std::future::ready(Ok(proto::Sample { input: b"[1]".to_vec(), count: 4 })))
    }

    fn ask(
        &self,
        _: Option<String>,
        input: Vec<u8>,
        miners: u16,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<TaskAnswers, NoAnswer>> {
        Box::pin(async move {
            if self.hold.load(Ordering::SeqCst) {
                self.waiting.notify_one();
                self.go.notified().await;
            }
            if self.silent.load(Ordering::SeqCst) {
                let message = format!("none of {miners} miners answered within {timeout:?}");
                return Err(NoAnswer::new(NoAnswerCause::Timeout, message));
            }
            if input == b"\"raise\"" {
                return Err(NoAnswer::new(NoAnswerCause::ModelFailed, "every model failed"));
            }
            assert!(serde_json::from_slice::<serde_json::Value>(&input).is_ok());
            let answer = |uid: u16| TaskAnswer {
                output_json: match &input[..] {
                    b"\"signed\"" => "7".into(),
                    b"\"deep\"" => format!("{}{}", "[".repeat(127), "]".repeat(127)),
                    _ => r#"{"label":7}"#.into(),
                },
                caller: String::new(),
                nonce: String::new(),
                output: Box::default(),
                uid,
                hotkey: hotkey(9).to_string(),
                receipt: "00".into(),
                signature: "ab".repeat(64),
                latency_ms: 1.5,
            };
            let failed = TaskFailure { uid: 99, hotkey: "x".into(), reason: "unreachable".into() };
            Ok(TaskAnswers { answers: (0..miners).map(answer).collect(), failures: vec![failed] })
        })
    }
}

struct Peers;

impl Network for Peers {
    fn peers(&self) -> Vec<PeerSeen> {
        let peer = |number: u8, connected: bool| PeerSeen {
            hotkey: hotkey(number),
            peer_id: "12D3KooWtest".into(),
            addresses: vec!["/ip4/10.0.0.1/tcp/7800".into()],
            connected,
            relayed: false,
            score: -1.5,
            rtt: connected.then(|| Duration::from_micros(1_500)),
            agent: Some("ganglion/0.1.0\u{1b}[31m".into()),
            archive: number == 77,
        };
        vec![peer(1, true), peer(77, false)]
    }

    fn peer_id(&self) -> String {
        "12D3KooWself".into()
    }

    fn listen(&self) -> Vec<String> {
        vec!["/ip4/127.0.0.1/tcp/7800".into()]
    }
}

/// A subnet with a server.
pub(crate) struct World {
    pub(crate) chain: Arc<Mutex<Chain>>,
    pub(crate) view: View,
    pub(crate) miners: Arc<Miners>,
    pub(crate) worker: Arc<Mutex<WorkerHealth>>,
    pub(crate) address: SocketAddr,
    pub(crate) manifest: Arc<Manifest>,
    context: Context,
    stop: Option<oneshot::Sender<()>>,
    served: Option<tokio::task::JoinHandle<std::io::Result<()>>>,
    runtime: Option<Runtime>,
}

impl World {
    /// Creates validators with these stakes in units, followed by miners. Participant `n` uses the
    /// keys numbered `n`, and the node is validator 0.
    pub(crate) fn new(stakes: &[u64], miners: u8) -> Self {
        Self::changed(stakes, miners, |_| ())
    }

    pub(crate) fn with(stakes: &[u64], miners: u8, rules: Hyperparameters) -> Self {
        Self::changed(stakes, miners, |manifest| manifest.hyperparameters = rules)
    }

    /// Creates a subnet as [`Self::new`] does, after applying `change` to the manifest.
    pub(crate) fn changed(stakes: &[u64], miners: u8, change: impl FnOnce(&mut Manifest)) -> Self {
        Self::serving(stakes, miners, change, None)
    }

    /// Creates a subnet of one validator and one miner, whose API requires `token` for state
    /// changes.
    pub(crate) fn guarded(token: ApiToken) -> Self {
        Self::serving(&[50], 1, |_| (), Some(token))
    }

    fn serving(
        stakes: &[u64],
        miners: u8,
        change: impl FnOnce(&mut Manifest),
        token: Option<ApiToken>,
    ) -> Self {
        let rules = Hyperparameters { min_difficulty: 200, ..Hyperparameters::default() };
        let mut manifest = manifest(stakes, miners, rules);
        change(&mut manifest);
        let manifest = Arc::new(manifest);
        assert_eq!(manifest.violations(), []);
        let state = State::genesis(Arc::clone(&manifest)).unwrap();
        let (disk, dir) = (Arc::new(FaultyDisk::new()), Path::new("/node"));
        let subnet = *state.subnet().as_bytes();
        Store::init_on(disk.clone(), dir, subnet).unwrap();
        let (mut store, _) = Store::open_on(disk, dir, subnet).unwrap();
        let rows = state.rows().into_iter();
        let rows = rows.map(|((table, key), value)| StateChange { table, key, value: Some(value) });
        store.commit_genesis(state.genesis_cut().unwrap().to_bytes(), rows.collect()).unwrap();
        let view = View::new(hotkey(0), state);
        let mut condition = view.condition();
        condition.current = true;
        view.set_condition(condition);
        let reader = store.reader().clone();
        let chain =
            Chain { store, view: view.clone(), pool: Vec::new(), eager: false, corrupt: false };
        let (chain, miners) = (Arc::new(Mutex::new(chain)), Arc::new(Miners::default()));
        let worker = Arc::new(Mutex::new(WorkerHealth::Ready));
        let health = Arc::clone(&worker);
        let context = Context {
            view: view.clone(),
            library: SharedReader::new(reader),
            submit: Arc::new(StubDriver(Arc::clone(&chain))),
            tasks: Arc::clone(&miners) as Arc<dyn AskMiners>,
            network: Arc::new(Peers),
            worker: Arc::new(move || health.lock().unwrap().clone()),
            metrics: PrometheusBuilder::new().build_recorder().handle(),
            anchors: None,
            registry: None,
            token,
            hosts: vec!["node.test".into()],
            submissions: None,
            packages: None,
            reports: None,
        };
        let runtime = Runtime::new().unwrap();
        let bound = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
        let address = bound.local_addr().unwrap();
        let (stop, stopped) = oneshot::channel::<()>();
        let extra = http::Router::new().route("/extra", axum::routing::get(async || "\"extra\""));
        let served = runtime.spawn(http::Server::new(context.clone()).with_routes(extra).serve(
            bound,
            async {
                let _ = stopped.await;
            },
        ));
        let (stop, served, runtime) = (Some(stop), Some(served), Some(runtime));
        Self { chain, view, miners, worker, address, manifest, context, stop, served, runtime }
    }

    /// Decides each operation as soon as it is submitted.
    pub(crate) fn eager(self) -> Self {
        self.chain.lock().unwrap().eager = true;
        self
    }

    /// Returns the current ledger entry of the participant with hotkey `number`.
    pub(crate) fn participant(&self, number: u8) -> Option<Participant> {
        let state = self.view.now().state;
        state.uid_of(&hotkey(number)).and_then(|uid| state.participant(uid).copied())
    }

    pub(crate) fn client(&self) -> Client {
        Client::new(&self.address.to_string()).unwrap()
    }

    pub(crate) fn api(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Closes an epoch and stores it with a corrupt first bonds row.
    pub(crate) fn close_corrupted(&self) -> Epoch {
        let mut chain = self.chain.lock().unwrap();
        chain.corrupt = true;
        chain.close()
    }

    pub(crate) fn close(&self) -> Epoch {
        self.chain.lock().unwrap().close()
    }

    /// Closes an epoch that has taken `after_ms`, as one does in a halt.
    pub(crate) fn close_after(&self, after_ms: u64) -> Epoch {
        self.chain.lock().unwrap().close_after(after_ms)
    }

    /// Submits a genesis validator's weights for the epoch being closed.
    pub(crate) fn weigh(&self, number: u8, entries: &[(u16, u16)]) {
        let item = weights(&self.view.now().state, number, entries);
        self.chain.lock().unwrap().pool.push(item);
    }

    /// Signs an operation with coldkey `number`.
    pub(crate) fn operation(&self, number: u8, nonce: u64, operation: Operation) -> Item {
        let key = cold(number);
        let valid_until = Epoch::new(self.view.now().state.next_epoch().get() + 20);
        let signer = key.verifying_key().to_bytes();
        let op = RegistryOp { signer, nonce, valid_until, operation };
        Item::sign(self.manifest.subnet_id(), Body::RegistryOp(op), &key)
    }

    /// Adds an item to the pool for the next cut.
    pub(crate) fn submit(&self, item: Item) {
        self.chain.lock().unwrap().pool.push(item);
    }

    /// Returns the ids of the pooled items.
    pub(crate) fn pooled(&self) -> BTreeSet<ItemId> {
        self.chain.lock().unwrap().pool.iter().map(Item::id).collect()
    }

    /// Clears the pool, as a node restart does.
    pub(crate) fn drop_pool(&self) {
        self.chain.lock().unwrap().pool.clear();
    }

    /// Starts a second server on the same ledger, to simulate another node or a restart.
    pub(crate) fn another_api(&self) -> SocketAddr {
        let runtime = self.runtime.as_ref().unwrap();
        let bound = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
        let address = bound.local_addr().unwrap();
        runtime.spawn(http::Server::new(self.context.clone()).serve(bound, std::future::pending()));
        address
    }

    /// Starts a server that publishes the explorer. Returns the API's and the explorer's addresses.
    pub(crate) fn publishing(&self, explorer: Explorer) -> (SocketAddr, SocketAddr) {
        let runtime = self.runtime.as_ref().unwrap();
        let bind = || runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
        let (api, public) = (bind(), bind());
        let addresses = (api.local_addr().unwrap(), public.local_addr().unwrap());
        let server = http::Server::new(self.context.clone()).with_explorer(explorer, Some(public));
        runtime.spawn(server.serve(api, std::future::pending()));
        addresses
    }

    pub(crate) fn context(&self) -> Context {
        self.context.clone()
    }

    /// Removes the results before an epoch, as `history_epochs` does.
    pub(crate) fn prune_results(&self, before: u64) {
        while self.chain.lock().unwrap().store.prune_history(before).unwrap() > 0 {}
    }

    pub(crate) fn reader(&self) -> ganglion_storage::Reader {
        self.chain.lock().unwrap().store.reader().clone()
    }

    /// Asks the server to end and waits for it, at most `limit`.
    pub(crate) fn stop(&mut self, limit: Duration) {
        self.stop.take().unwrap().send(()).unwrap();
        let served = self.served.take().unwrap();
        let runtime = self.runtime.as_ref().unwrap();
        let output = runtime.block_on(async { tokio::time::timeout(limit, served).await });
        output.expect("the server ends in time").unwrap().unwrap();
    }

    pub(crate) fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        self.runtime.as_ref().unwrap().block_on(future)
    }
}

impl Drop for World {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}
