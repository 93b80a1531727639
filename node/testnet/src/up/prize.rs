//! Acts as the sponsor, the referees' operators and the miners' owners of `[prize]`, with the
//! commands that they would use. Payments are read from the token, on no node's word.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ganglion_api::Client;
use ganglion_base::files::shell_word;
use ganglion_base::units::show_ms;
use ganglion_chain::prize::{Account, parse_tokens};
use ganglion_runtime::prizes::round_tokens;
use ganglion_types::sign::tagged_hash;
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::chain::CHAIN_ID;
use crate::fleet::Fleet;
use crate::observe::Life;
use crate::process;
use crate::screen::Screen;
use crate::spec::Role;
use crate::spec::chain::PrizeSpec;

const TOKEN: &str = include_str!("../../../../chain/contract/TestToken.json");
const POLL: Duration = Duration::from_secs(1);
/// How often a step is tried before the prize fails.
const TRIES: usize = 120;
const SEATS_MAX: usize = 7;
const EVENTS_MAX: usize = 1_024;

enum Event {
    Note(String),
    Paid(String),
    Failed(String),
}

pub(super) struct Prize {
    _task: JoinSet<()>,
    events: mpsc::Receiver<Event>,
    failure: Option<String>,
    has_paid: bool,
}

impl Prize {
    pub(super) fn start(spec: PrizeSpec, fleet: &Arc<Fleet>) -> Option<Self> {
        let (sender, events) = mpsc::channel(EVENTS_MAX);
        let rpc = fleet.chain.as_ref()?.url();
        let sponsor = Sponsor { spec, fleet: Arc::clone(fleet), rpc, events: sender };

        let mut task = JoinSet::new();
        task.spawn(async move {
            if let Err(reason) = sponsor.run().await {
                sponsor.send(Event::Failed(format!("the prize could not be set up: {reason}")));
            }
        });
        Some(Self { _task: task, events, failure: None, has_paid: false })
    }

    pub(super) fn advance(&mut self, screen: &mut Screen) {
        while let Ok(event) = self.events.try_recv() {
            match event {
                Event::Note(text) => screen.note(&text),
                Event::Paid(text) => {
                    self.has_paid = true;
                    screen.sentence(&text);
                }
                Event::Failed(text) => screen.warn(self.failure.insert(text)),
            }
        }
    }

    pub(super) fn failure(&self) -> Option<String> {
        let unpaid = || (!self.has_paid).then(|| "the prize paid no miner".into());
        self.failure.clone().or_else(unpaid)
    }
}

/// Returns an account that nobody has the key of.
fn account(name: &str) -> Account {
    let mut account = Account::default();
    account.0.copy_from_slice(&tagged_hash("testnet account", &[name.as_bytes()]).as_bytes()[..20]);
    account
}

/// Encodes an account as an argument of a call.
fn word(account: Account) -> String {
    format!("{:0>64}", ganglion_types::hex(&account.0))
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().into()
}

/// Repeats a step that has to wait for a node or a block.
async fn retry<T, F: Future<Output = Result<T, String>>>(
    step: impl Fn() -> F,
) -> Result<T, String> {
    for _ in 1..TRIES {
        if let Ok(done) = step().await {
            return Ok(done);
        }
        sleep(POLL).await;
    }
    step().await
}

struct Sponsor {
    spec: PrizeSpec,
    fleet: Arc<Fleet>,
    rpc: String,
    events: mpsc::Sender<Event>,
}

impl Sponsor {
    fn send(&self, event: Event) {
        // The queue is emptied in every tick of the run.
        let _ = self.events.try_send(event);
    }

    async fn call(&self, method: &str, params: Value) -> Result<Value, String> {
        let client = Client::new(&self.rpc).map_err(|error| error.to_string())?;
        let request = json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params});
        let reply = tokio::task::spawn_blocking(move || client.post::<Value>("/", &request)).await;
        let mut reply =
            reply.map_err(|error| error.to_string())?.map_err(|error| error.to_string())?;
        reply.get_mut("result").map(Value::take).ok_or_else(|| format!("{method} failed: {reply}"))
    }

    /// Sends a transaction from the sponsor's wallet, and returns its receipt.
    async fn transact(&self, to: Option<&str>, data: String) -> Result<Value, String> {
        let sent = json!([{"from": account("sponsor"), "to": to, "data": data}]);
        let id = self.call("eth_sendTransaction", sent).await?;
        retry(|| async {
            let receipt = self.call("eth_getTransactionReceipt", json!([id])).await?;
            (receipt["status"] == "0x1")
                .then_some(receipt)
                .ok_or(format!("the transaction {id} failed"))
        })
        .await
    }

    async fn command(&self, node: &str, line: &str) -> Result<Value, String> {
        let mut command = process::command(&self.fleet.ganglion, &self.fleet.layout);
        command.args(line.split(' ')).args(["--node", node, "--json"]).kill_on_drop(true);
        let output = command.output().await.map_err(|error| error.to_string())?;
        if output.status.success()
            && let Ok(reply) = serde_json::from_slice(&output.stdout)
        {
            return Ok(reply);
        }
        Err(String::from_utf8_lossy(&output.stderr).lines().last().unwrap_or_default().into())
    }

    fn running(&self, role: Role) -> Vec<String> {
        let seen = self.fleet.seen();
        let nodes =
            seen.nodes.iter().filter(|node| node.record.role == role && node.life == Life::Running);
        nodes.map(|node| node.record.name.clone()).collect()
    }

    async fn run(&self) -> Result<(), String> {
        while self.fleet.seen().newest() == 0 {
            sleep(POLL).await;
        }
        let PrizeSpec { amount, decimals, .. } = &self.spec;
        let units = parse_tokens(amount, *decimals).unwrap_or_default();
        let coins = "0x3635c9adc5dea00000";
        self.call("anvil_setBalance", json!([account("sponsor"), coins])).await?;
        self.call("anvil_impersonateAccount", json!([account("sponsor")])).await?;

        let code = text(&serde_json::from_str::<Value>(TOKEN).unwrap_or_default()["bytecode"]);
        let deployed = self.transact(None, format!("0x{code}{decimals:064x}{units:064x}")).await?;
        let token = text(&deployed["contractAddress"]);

        let (node, prize) = self.create(&token, coins).await?;
        // The selector of `transfer`.
        self.transact(Some(&token), format!("0xa9059cbb{}{units:064x}", word(prize))).await?;
        let home = shell_word(&self.fleet.layout.dir().display().to_string());
        self.send(Event::Note(format!(
            "the sponsor has deposited {amount} tokens. Check the prize with:\n  \
             ganglion prize show --node {node} --home {home}"
        )));
        self.follow(&token).await
    }

    /// Creates the prize with the validators as its referees. Returns one of them and its address
    /// once a quorum has accepted.
    async fn create(&self, token: &str, coins: &str) -> Result<(String, Account), String> {
        let mut referees = self.running(Role::Validator);
        referees.truncate(SEATS_MAX);
        let first = referees.first().ok_or("no validator runs")?;

        let PrizeSpec { amount, length_ms, slice_ms, .. } = &self.spec;
        let mut line =
            format!("prize create {amount} --token {token} --sponsor {}", account("sponsor"));
        line += &format!(" --for {} --slice {}", show_ms(*length_ms), show_ms(*slice_ms));
        for name in &referees {
            let own = self.command(name, &format!("prize referee --rpc {}", self.rpc)).await?;
            line += &format!(" --referee {}", text(&own["account"]));
            if name == first {
                self.call("anvil_setBalance", json!([own["account"], coins])).await?;
            }
        }

        let created = self.command(first, &(line + " --no-wait --accept-risks --yes")).await?;
        let prize: Account =
            text(&created["address"]).parse().map_err(|_| "no address was printed")?;
        for name in &referees {
            self.command(name, &format!("prize accept {prize} --accept-risks --yes")).await?;
        }
        retry(|| async {
            let shown = self.command(first, &format!("prize show {prize}")).await?;
            (shown["prizes"][0]["ready"] == true)
                .then_some(())
                .ok_or("no quorum has accepted".to_owned())
        })
        .await?;
        Ok((first.clone(), prize))
    }

    /// Gives each miner an account, also one that joins later, and shows what arrives there.
    async fn follow(&self, token: &str) -> Result<(), String> {
        let mut balances: BTreeMap<String, u128> = BTreeMap::new();
        loop {
            let mut new = self.running(Role::Miner);
            new.retain(|name| !balances.contains_key(name));
            let signing = new.iter().map(|name| async move {
                self.command(name, &format!("payee {CHAIN_ID}:{}", account(name)))
                    .await
                    .map(|_| (name.clone(), 0))
            });
            balances.extend(
                futures::future::join_all(signing.collect::<Vec<_>>()).await.into_iter().flatten(),
            );

            for (name, before) in &mut balances {
                // The selector of `balanceOf`.
                let asked = json!([{"to": token, "data": format!("0x70a08231{}", word(account(name)))}, "latest"]);
                let reply = text(&self.call("eth_call", asked).await.unwrap_or_default());
                let now = u128::from_str_radix(reply.trim_start_matches("0x"), 16).unwrap_or(0);
                if now > *before {
                    let [new, all] =
                        [now - *before, now].map(|units| round_tokens(units, self.spec.decimals));
                    self.send(Event::Paid(format!(
                        "the prize paid {name} {new} tokens, {all} in all"
                    )));
                    *before = now;
                }
            }
            sleep(POLL).await;
        }
    }
}
