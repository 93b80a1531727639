//! `ganglion anchor`: monitors anchoring, looks up anchors, reports forks and deploys the EVM
//! anchor contract.

use std::fmt::Write as _;
use std::time::Duration;

use clap::Subcommand;
use comfy_table::Cell;
use ganglion_api::types::{AnchorStatus, DailyCost, FlightSeen};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;

use crate::cli::common::api::{ApiArgs, short};
use crate::cli::common::tables::Rows;
use crate::cli::{Global, output};
use crate::http::BODY_BYTES_MAX;

/// Request timeout of `anchor find`, above the node's own limit for searching the chain.
const FIND_TIMEOUT: Duration = Duration::from_secs(60);

/// Inspect and manage anchoring.
#[derive(Debug, Subcommand)]
pub(crate) enum AnchorCommand {
    /// Show anchoring progress and problems
    Status(ApiArgs),
    /// List pending anchors and the last 100 finalized ones
    List(ApiArgs),
    /// Retry pending anchors now, and resume anchoring after a rejection
    Retry(ApiArgs),
    /// Find an epoch's anchors and compare them with this node's cuts (blocks)
    Find {
        /// Epoch number
        epoch: u64,
        #[command(flatten)]
        api: ApiArgs,
    },
    /// List this node's copies of other nodes' anchor logs
    Witnesses(ApiArgs),
    /// Submit a conflicting certified cut (block); if the proof is valid, the node freezes
    #[command(after_help = "\
Anyone can publish an anchor, so one that differs from your history proves nothing by itself. Ask
its publisher for a proof from `ganglion epoch prove`. If the committee that certified the epoch on
your node has also signed the block in that proof, the subnet has forked. The node does not choose a
history: it stores both certificates, stops signing, and notifies its peers.

Example:
  ganglion anchor accuse theirs.json")]
    Accuse {
        /// Proof file from the conflicting history
        proof: std::path::PathBuf,
        #[command(flatten)]
        api: ApiArgs,
    },
    /// Deploy the anchor contract on an EVM chain; one contract serves all subnets and publishers
    #[command(after_help = "\
Example:
  ganglion anchor deploy --rpc http://127.0.0.1:8545 --chain-id 31337 --key-file anchor.key")]
    Deploy(DeployArgs),
}

#[derive(Debug, clap::Args)]
pub(crate) struct DeployArgs {
    /// RPC URL of a chain node
    #[arg(long, value_name = "URL")]
    rpc: String,
    /// Chain id
    #[arg(long, value_name = "NUMBER")]
    chain_id: u64,
    /// File with the secp256k1 key that pays, 64 hexadecimal digits, mode 0600
    #[arg(long, value_name = "FILE")]
    key_file: std::path::PathBuf,
    /// Maximum fee per unit of gas, in gwei
    #[arg(long, value_name = "GWEI", default_value_t = 100)]
    fee_cap: u64,
    /// Lowest tip per unit of gas, in wei, if the chain's node suggests less
    #[arg(long, value_name = "WEI", default_value_t = 0)]
    tip_floor: u64,
}

pub(crate) fn run(global: &Global, command: &AnchorCommand) -> Result<(), Failure> {
    match command {
        AnchorCommand::Status(api) => show(global, api, status),
        AnchorCommand::List(api) => show(global, api, list),
        AnchorCommand::Retry(api) => {
            let client = api.client(global)?;
            let anchors = client.retry_anchors()?;
            if global.json {
                return output::print_json(&anchors);
            }
            output::note("Retrying all pending anchors; see `ganglion anchor status`.");
            Ok(())
        }
        AnchorCommand::Find { epoch, api } => find(global, *epoch, api),
        AnchorCommand::Witnesses(api) => witnesses(global, api),
        AnchorCommand::Accuse { proof, api } => accuse(global, proof, api),
        AnchorCommand::Deploy(args) => deploy(global, args),
    }
}

fn show(
    global: &Global,
    api: &ApiArgs,

    text: impl Fn(&AnchorStatus) -> String,
) -> Result<(), Failure> {
    let anchors = api.client(global)?.anchors()?;
    if global.json {
        return output::print_json(&anchors);
    }
    output::print(&text(&output::escaped(anchors)?))
}

fn status(anchors: &AnchorStatus) -> String {
    let mut text = String::new();
    let mut line = |name: &str, value: String| {
        let _ = writeln!(text, "{name:11} {value}");
    };

    line("chain", anchors.chain.clone());
    let only_read = "none: this node reads anchors but does not publish them";
    line("publisher", anchors.publisher.as_deref().unwrap_or(only_read).into());
    let lag = anchors.certified.saturating_sub(anchors.done);
    line("final", format!("up to epoch {} of {}, {lag} behind", anchors.done, anchors.certified));
    if let Some((first, last)) = anchors.queued {
        line("queued", format!("epochs {first} to {last}, rank {}", anchors.rank));
    }
    line("pending", anchors.under_way.len().to_string());
    if let (Some(height), Some(finalized)) = (anchors.height, anchors.finalized) {
        line("height", format!("{height}, final {finalized}, at the last periodic check"));
    }

    if let Some(balance) = &anchors.balance {
        let price = anchors.price.as_deref().unwrap_or("?");
        line("balance", format!("{balance}; an anchor costs {price} at most"));
    }
    if let Some(cost) = &anchors.per_day {
        line("per day", per_day(cost));
    }
    if !matches!(anchors.spent.as_str(), "" | "0") {
        line("fees", format!("{} for finalized anchors", anchors.spent));
    }
    if let Some(left) = &anchors.budget_left {
        line("budget", format!("{left} left of anchor_daily_budget"));
    }
    if anchors.rate_limited {
        line("endpoint", "rate-limited; requests are spaced".into());
    }

    for (name, value) in [
        ("PARKED", &anchors.parked),
        ("failure", &anchors.failure),
        ("warning", &anchors.warning),
        ("conflict", &anchors.stranger),
    ] {
        if let Some(value) = value {
            line(name, value.clone());
        }
    }

    if anchors.parked.is_some() {
        line("help", "Fix the cause, then run `ganglion anchor retry`.".into());
    } else if anchors.over_budget {
        line("help", "Wait, or raise anchor_daily_budget and restart the node.".into());
    } else if anchors.held {
        line(
            "help",
            "Fund the account, or raise anchor_fee_cap; anchoring resumes automatically.".into(),
        );
    }
    text
}

fn per_day(cost: &DailyCost) -> String {
    let gas = cost.gas.map(|gas| format!(", {} million gas", rounded(gas / 1e6)));
    format!(
        "{} anchors at anchor_every = {}{}: at most {} {} for the payer at the current price",
        rounded(cost.anchors),
        cost.every,
        gas.unwrap_or_default(),
        rounded(cost.fees_max),
        if cost.currency == "units" { "whole coins" } else { &cost.currency }
    )
}

/// Rounds the fraction of a number to three significant digits.
fn rounded(number: f64) -> f64 {
    if number >= 100.0 { number.round() } else { format!("{number:.2e}").parse().unwrap_or(number) }
}

fn list(anchors: &AnchorStatus) -> String {
    let mut rows = Rows::new(&[">FIRST", ">LAST", "STATE", ">HEIGHT", "CUT", "TRANSACTION", "BY"]);
    for anchor in anchors.under_way.iter().rev().chain(&anchors.settled) {
        rows.add(cells(anchor));
    }
    rows.render()
}

fn cells(anchor: &FlightSeen) -> Vec<Cell> {
    vec![
        Cell::new(anchor.first),
        Cell::new(anchor.last),
        Cell::new(&anchor.state),
        Cell::new(anchor.height.map_or_default(|height| height.to_string())),
        Cell::new(short(&anchor.cut)),
        Cell::new(anchor.transaction.as_deref().unwrap_or("")),
        Cell::new(anchor.by.as_deref().unwrap_or("this node")),
    ]
}

fn find(global: &Global, epoch: u64, api: &ApiArgs) -> Result<(), Failure> {
    let client = api.client(global)?;
    let found = client.within(FIND_TIMEOUT).find_anchors(epoch)?;
    if global.json {
        return output::print_json(&found);
    }
    let found = output::escaped(found)?;
    if found.is_empty() {
        output::note("No anchor of this epoch was found on the chain.");
        return Ok(());
    }
    let mut rows = Rows::new(&[">FIRST", ">LAST", "CUTS", "FINALITY", ">HEIGHT", "PUBLISHER"]);
    for anchor in &found {
        rows.add(vec![
            Cell::new(anchor.first),
            Cell::new(anchor.last),
            Cell::new(&anchor.truth),
            Cell::new(&anchor.finality),
            Cell::new(anchor.height),
            Cell::new(&anchor.publisher),
        ]);
    }
    output::print(&rows.render())
}

fn witnesses(global: &Global, api: &ApiArgs) -> Result<(), Failure> {
    let client = api.client(global)?;
    let witnesses = client.anchor_witnesses()?;
    if global.json {
        return output::print_json(&witnesses);
    }
    let witnesses = output::escaped(witnesses)?;
    if witnesses.is_empty() {
        output::note("This node has no copy of another node's anchor log yet.");
        return Ok(());
    }
    let mut rows = Rows::new(&["WITNESS", ">FROM", ">TO", ">EPOCH", "STATUS"]);
    for witness in &witnesses {
        let verdict = if witness.rewrite.is_some() {
            "REWRITTEN: --json shows the proof"
        } else {
            "consistent"
        };
        rows.add(vec![
            Cell::new(&witness.hotkey),
            Cell::new(witness.first),
            Cell::new(witness.last),
            Cell::new(witness.epoch),
            Cell::new(verdict),
        ]);
    }
    output::print(&rows.render())
}

fn accuse(global: &Global, proof: &std::path::Path, api: &ApiArgs) -> Result<(), Failure> {
    let text =
        ganglion_base::files::read_json_text(proof, BODY_BYTES_MAX.try_into().unwrap_or(u64::MAX))?;
    let raw = serde_json::value::RawValue::from_string(text).map_err(|error| {
        let message = format!("invalid proof file {}: {error}", proof.display());
        Failure::input(Code::PROOF_FORM, message)
            .with_hint("Create the proof with `ganglion epoch prove` on a node that has the conflicting history.")
    })?;
    let fork = api.client(global)?.report_fork(&raw)?;
    if global.json {
        return output::print_json(&fork);
    }
    let fork = output::escaped(fork)?;
    output::print(&format!(
        "epoch {} has two certified cuts: {}. The node keeps both and freezes.\n",
        fork.epoch,
        fork.cuts.join(" and ")
    ))
}

#[cfg(feature = "evm")]
#[derive(serde::Serialize)]
struct Deployed {
    contract: String,
    from_block: u64,
}

#[cfg(feature = "evm")]
fn deploy(global: &Global, args: &DeployArgs) -> Result<(), Failure> {
    use ganglion_runtime::anchors::chains;

    use ganglion_config::settings::AnchorBackend;
    let config = crate::config::EvmConfig {
        rpc: args.rpc.clone(),
        chain_id: args.chain_id,
        contract: [0; 20],
        key_file: Some(args.key_file.clone()),
        from_block: 0,
        fee_cap_gwei: args.fee_cap,
        final_after: None,
    };

    let failed = |error: &dyn std::fmt::Display| {
        Failure::environment(Code::DEPLOY_FAILED, error.to_string())
    };
    if let Some(warning) = chains::warning(&AnchorBackend::Evm(config.clone())) {
        output::note(warning);
    }
    let options = chains::Options { tip_floor: args.tip_floor.into(), ..chains::Options::COMMAND };
    let evm = chains::evm(&config, options).map_err(|error| {
        failed(&error).with_hint("Check --rpc, and that --key-file has 64 hexadecimal digits and mode 0600 (`chmod 600`).")
    })?;

    let account = ganglion_chain::Anchor::publisher(&evm).map_or_default(ToString::to_string);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| failed(&error))?;
    let deployed = runtime.block_on(evm.deploy(300, Duration::from_millis(500)));
    let (address, height) = deployed.map_err(|error| match error {
        ganglion_chain::AnchorError::Unreachable(_) => failed(&error).with_hint(
            "Check that the chain node responds. If the message names a contract, set it as \
             anchor_contract and run `ganglion doctor` to see whether it exists. Deploying again \
             costs at most a second fee.",
        ),
        ganglion_chain::AnchorError::WrongChain { .. } => {
            failed(&error).with_hint("Correct --chain-id or --rpc.")
        }
        _ => failed(&error)
            .with_hint(format!("Check that the account {account} is funded, and --fee-cap.")),
    })?;

    let address = format!("0x{}", ganglion_types::hex(&address));
    if global.json {
        let report = Deployed { contract: address, from_block: height };
        return output::print_json(&output::tagged("ganglion/anchor-deploy/1", report));
    }
    output::note(
        "By default every epoch is anchored, which takes up to 437 million gas a day with epochs of \
         10 s. Hourly anchors are recommended, and take 1.75 million: with such epochs, add \
         anchor_every = \"360\" on every validator.",
    );
    output::print(&format!(
        "anchor = \"evm\"\nanchor_rpc = \"{}\"\nanchor_chain_id = \"{}\"\nanchor_contract = \
         \"{address}\"\nanchor_from_block = \"{height}\"\n",
        args.rpc, args.chain_id
    ))
}

#[cfg(not(feature = "evm"))]
fn deploy(_: &Global, _: &DeployArgs) -> Result<(), Failure> {
    Err(Failure::input(Code::FEATURE_MISSING, "this program was built without the evm feature"))
}
