//! `ganglion subtensor`: serves a node's subnet to Bittensor's clients (`docs/spec/subtensor.md`).

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use ganglion_api::own_weights::OwnWeights;
use ganglion_api::{ApiError, Client};
use ganglion_base::diagnostics::{Code, SUBTENSOR_WARNING_PREFIX};
use ganglion_base::exit::Failure;
use ganglion_base::files;
use ganglion_config::keys::KeyKind;
use ganglion_subtensor::{Aliases, Endpoint, Node, Options, serve};
use ganglion_types::{Hotkey, Operation, SubnetId};
use serde::Serialize;
use serde_json::Value;
use tokio::net::TcpListener;

use crate::cli::common::address::local_key;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::password::PasswordArgs;
use crate::cli::steps::signing::sending::{SendArgs, Sender};
use crate::cli::{Global, output, signals};

const ALIASES_BYTES_MAX: u64 = 2 << 20;
const GRACE: Duration = Duration::from_secs(2);

#[derive(Debug, Args)]
#[command(after_help = "\
Bittensor's SDK, btcli and substrate-interface read the subnet at this address as they would on a
chain. Weights, axons and commitments are accepted from one hotkey: the wallet that `ganglion link`
has linked to the node's key. `ganglion-bittensor run` and testnets start an endpoint themselves.

Examples:
  ganglion subtensor --netuid 11
  ganglion subtensor --listen 127.0.0.1:9945 --tempo 100 --node v2")]
pub(crate) struct SubtensorArgs {
    /// Loopback address to serve on; port 0 picks a free one
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:9944", value_parser = loopback)]
    listen: SocketAddr,
    /// The subnet's number [default: the first one that a client names]
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u16).range(1..))]
    netuid: Option<u16>,
    /// Blocks per epoch; all neurons of a subnet need the same
    #[arg(long, value_name = "BLOCKS", default_value_t = 360, value_parser = clap::value_parser!(u16).range(1..))]
    tempo: u16,
    /// Accept only axons with a loopback address, as in a testnet; otherwise those are refused
    #[arg(long)]
    loopback: bool,
    /// Omit trust, ranks and pruning scores, as subtensor does
    #[arg(long)]
    strict: bool,
    /// Key to act for, for a miner without a node: its name or file [default: the node's]
    #[arg(long, value_name = "NAME")]
    hotkey: Option<String>,
    /// JSON file that maps addresses in the ledger to the addresses that clients see instead
    #[arg(long, value_name = "FILE")]
    aliases: Option<PathBuf>,
    /// Stop when standard input is closed
    #[arg(long)]
    until_stdin_closes: bool,
    #[command(flatten)]
    api: ApiArgs,
    #[command(flatten)]
    password: PasswordArgs,
}

fn loopback(text: &str) -> Result<SocketAddr, &'static str> {
    let address = text
        .replacen("localhost:", "127.0.0.1:", 1)
        .parse()
        .ok()
        .filter(|address: &SocketAddr| address.ip().is_loopback());
    address.ok_or("must be a loopback address with a port, such as 127.0.0.1:9944")
}

#[derive(Debug)]
struct LocalNode {
    global: Global,
    client: Client,
    send: SendArgs,
    hotkey: String,
    aliases: Option<PathBuf>,
}

impl Node for LocalNode {
    fn get(&self, path: &str) -> Result<Value, ApiError> {
        self.client.get_value(path)
    }

    fn set_weights(&self, body: &Value) -> Result<OwnWeights, ApiError> {
        // The token may have been replaced since the start.
        let client = self.send.api.client(&self.global).unwrap_or_else(|_| self.client.clone());
        client.set_weights(body)
    }

    fn set_record(&self, name: &str, value: &[u8]) -> Result<(), String> {
        let record = Operation::SetRecord { name: name.into(), value: value.into() };
        let sent = Sender::new(&self.global, &self.send).and_then(|mut sender| {
            sender.is_silent = true;
            let (signer, _) = sender.hotkey(&self.hotkey)?;
            sender.send(&signer, record, |_| Ok(Default::default()))
        });
        sent.map_err(|failure| failure.render().split_whitespace().collect::<Vec<_>>().join(" "))
    }

    fn aliases(&self) -> Option<Aliases> {
        // A testnet extends the file when a miner joins. A pipe can be read only once.
        read_aliases(self.aliases.as_deref().filter(|path| path.is_file())?).ok()
    }

    fn warn(&self, text: &str) {
        output::note(&format!("{SUBTENSOR_WARNING_PREFIX}{text}"));
    }
}

#[derive(Serialize)]
struct Serving<'a> {
    url: &'a str,
    key: String,
    netuid: Option<u16>,
    tempo: u16,
    block_ms: u64,
}

pub(crate) fn run(global: &Global, args: SubtensorArgs) -> Result<(), Failure> {
    let aliases = args.aliases.as_deref().map(read_aliases).transpose()?.unwrap_or_default();
    let client = args.api.client(global)?;
    let status = client.status()?;
    let invalid = || Failure::environment(Code::NODE_ANSWER, "the node sent an invalid status");
    let subnet = SubnetId::from_hex(&status.subnet).ok_or_else(invalid)?;
    let key = match &args.hotkey {
        Some(name) => Hotkey::new(local_key(global, KeyKind::Hotkey, name)?.1),
        None => status.hotkey.parse().map_err(|_| invalid())?,
    };
    let SubtensorArgs { netuid, tempo, loopback, strict, api, password, .. } = args;
    let dir = global.home().path().join("subtensor").join(subnet.to_hex());
    let aliases = Arc::new(aliases.into());
    let options = Options { key: *key.as_bytes(), netuid, tempo, loopback, strict, aliases, dir };
    let node = LocalNode {
        global: Global { home: global.home.clone(), json: false, ..*global },
        client,
        send: SendArgs { api, password, dry_run: false, force: false, no_wait: true, nonce: None },
        hotkey: args.hotkey.unwrap_or(status.hotkey),
        aliases: args.aliases,
    };
    let endpoint = Endpoint::new(Arc::new(node), options)
        .map_err(|error| Failure::environment(Code::NODE_ANSWER, error.to_string()))?;

    let failed = |error: std::io::Error| {
        Failure::environment(Code::PORT_TAKEN, format!("cannot serve on {}: {error}", args.listen))
    };
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(failed)?;
    let listener = runtime.block_on(TcpListener::bind(args.listen)).map_err(failed)?;
    let url = format!("ws://{}", listener.local_addr().map_err(failed)?);
    let stop = signals::intercept(GRACE);
    let block_ms = status.epoch_ms / u64::from(tempo);
    if global.json {
        let report = Serving { url: &url, key: key.to_string(), netuid, tempo, block_ms };
        output::print_json_line(&output::tagged("ganglion/subtensor/1", report))?;
    } else {
        let signer = match endpoint.hotkey() {
            Some(wallet) if wallet != key.to_string() => format!("{wallet}, linked to {key}"),
            Some(_) => format!("{key}; `ganglion link` links a wallet to it"),
            None => format!("{key}, which holds no uid"),
        };
        let netuid =
            netuid.map_or("the first that a client names".into(), |netuid| netuid.to_string());
        output::print(&format!(
            "Serving subnet {} at {url}. Stop with Ctrl-C.\n\
             netuid    {netuid}\nblocks    {tempo} per epoch, of {block_ms} ms each\nacts for  {signer}\n",
            ganglion_base::text::line(&status.name),
        ))?;
    }
    let result = runtime.block_on(async {
        tokio::select! {
            result = serve(Arc::new(endpoint), listener) => result,
            _ = stop.requested() => Ok(()),
            _ = drain_stdin(), if args.until_stdin_closes => Ok(()),
        }
    });
    runtime.shutdown_background();
    result.map_err(failed)
}

async fn drain_stdin() -> std::io::Result<u64> {
    tokio::io::copy(&mut tokio::io::stdin(), &mut tokio::io::sink()).await
}

fn read_aliases(path: &Path) -> Result<Aliases, Failure> {
    let invalid = |reason: String| {
        Failure::input(Code::USAGE, format!("invalid aliases in {}: {reason}", path.display()))
            .with_hint("Write a JSON object with SS58 addresses as its keys and values.")
    };
    let text = files::read_json_text(path, ALIASES_BYTES_MAX)?;
    let pairs: BTreeMap<String, String> =
        serde_json::from_str(&text).map_err(|error| invalid(error.to_string()))?;
    let parse = |text: &str| match text.parse::<Hotkey>() {
        Ok(key) => Ok(*key.as_bytes()),
        Err(_) => Err(invalid(format!("{text:.66} is not an address"))),
    };
    pairs.iter().map(|(ours, shown)| Ok((parse(ours)?, parse(shown)?))).collect()
}
