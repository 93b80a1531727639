//! `ganglion gateway`: the gateways that a validator lets call miners.

use clap::{Args, Subcommand};
use comfy_table::Cell;
use ganglion_api::gateways::Gateways;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_millionths;
use ganglion_consensus::ledger::{GATEWAYS_MAX, GATEWAYS_RECORD};
use ganglion_types::Operation;

use crate::cli::common::address;
use crate::cli::common::api::{ApiArgs, short};
use crate::cli::common::freshness::Freshness;
use crate::cli::common::tables::{Rows, short_units};
use crate::cli::steps::signing::sending::{SendArgs, Sender};
use crate::cli::steps::signing::summary::{Detail, Summary};
use crate::cli::{Global, output};

#[derive(Debug, Subcommand)]
pub(crate) enum GatewayCommand {
    /// Let nodes call miners in a validator's name
    #[command(
        alias = "authorize",
        after_help = "\
If the subnet sets serving.least_stake, miners serve only validators with enough stake and the
gateways that these have authorised. Authorise only gateways that require API keys, because anyone
who can call a gateway can make the miners work. `ganglion status` shows a node's hotkey. The list
is public, and can change once per epoch.

Example:
  ganglion gateway authorise my-gateway"
    )]
    Authorise(ChangeArgs),
    /// End a validator's authorisation of gateways
    #[command(after_help = "Example:\n  ganglion gateway revoke my-gateway --hotkey v1")]
    Revoke(ChangeArgs),
    /// List the validators and gateways that miners serve
    #[command(after_help = "Examples:\n  ganglion gateway list\n  ganglion gateway list --json")]
    List(ApiArgs),
}

#[derive(Debug, Args)]
pub(crate) struct ChangeArgs {
    /// Hotkey of a gateway's node: an address, or the name of a local key
    #[arg(value_name = "GATEWAY", required = true)]
    gateways: Vec<String>,
    /// Validator's hotkey: the name of a local key, or the path of its file [default: the node's]
    #[arg(long, value_name = "NAME")]
    hotkey: Option<String>,
    #[command(flatten)]
    send: SendArgs,
}

pub(crate) fn run(global: &Global, command: &GatewayCommand) -> Result<(), Failure> {
    match command {
        GatewayCommand::Authorise(args) => change(global, args, true),
        GatewayCommand::Revoke(args) => change(global, args, false),
        GatewayCommand::List(api) => list(global, api),
    }
}

fn change(global: &Global, args: &ChangeArgs, adds: bool) -> Result<(), Failure> {
    let named = args.gateways.iter().map(|text| Ok(address::hotkey(global, text)?.to_string()));
    let named: Vec<String> = named.collect::<Result<_, Failure>>()?;
    let sender = Sender::new(global, &args.send)?;
    let (signer, row) = sender.hotkey(args.hotkey.as_ref().unwrap_or(&sender.status.hotkey))?;
    let now = sender.client.gateways()?;
    let Some(own) = now.validators.iter().find(|validator| validator.uid == row.uid) else {
        let message = format!("uid {} is not a validator, so it cannot have gateways", row.uid);
        return Err(Failure::check(Code::USAGE, message)
            .with_hint("Run this on the validator's node, or name its key with --hotkey."));
    };
    let gateways = changed(&own.gateways, &named, adds)?;
    let caveat = match (adds, now.least_stake_millionths, own.qualifies) {
        (true, 0, _) => "Miners serve everybody until serving.least_stake is above 0.".into(),
        (true, _, false) => format!(
            "This has no effect until uid {} has a seat and {} % of the stake.",
            own.uid,
            percent(&now)
        ),
        _ => String::new(),
    };
    let value = gateways.join(" ").into();
    let record = Operation::SetRecord { name: GATEWAYS_RECORD.into(), value };
    sender.send(&signer, record, |_| Ok(Summary::new(caveat, Detail::Gateways(gateways))))
}

/// Returns the gateway list after adding or removing the `named` hotkeys.
fn changed(before: &[String], named: &[String], adds: bool) -> Result<Vec<String>, Failure> {
    let listed = "List the gateways with `ganglion gateway list`.";
    if !adds && let Some(unknown) = named.iter().find(|gateway| !before.contains(gateway)) {
        let message = format!("nothing to revoke: {unknown} is not a gateway of this validator");
        return Err(Failure::check(Code::NOT_FOUND, message).with_hint(listed));
    }
    let mut after = before.to_vec();
    if adds {
        after.extend_from_slice(named);
    } else {
        after.retain(|gateway| !named.contains(gateway));
    }
    after.sort();
    after.dedup();
    if after.len() > GATEWAYS_MAX {
        let message = format!("a validator can have at most {GATEWAYS_MAX} gateways");
        return Err(Failure::check(Code::USAGE, message)
            .with_hint("Remove one with `ganglion gateway revoke`."));
    }
    Ok(after)
}

fn percent(all: &Gateways) -> String {
    show_millionths(u64::from(all.least_stake_millionths) * 100)
}

fn list(global: &Global, api: &ApiArgs) -> Result<(), Failure> {
    let client = api.client(global)?;
    let freshness = Freshness::of(&client);
    let all = client.gateways()?;
    if global.json {
        return freshness.print_json(&output::tagged("ganglion/gateways/1", all));
    }
    if all.least_stake_millionths == 0 {
        return freshness.print("Miners serve everybody: serving.least_stake is 0.\n");
    }

    let mut table = Rows::new(&[">UID", "VALIDATOR", ">STAKE", "SERVED", "GATEWAYS"]);
    for row in &all.validators {
        let gateways: Vec<String> = row.gateways.iter().map(|gateway| short(gateway)).collect();
        table.add([
            Cell::new(row.uid),
            Cell::new(short(&row.hotkey)),
            Cell::new(short_units(row.stake_rao)),
            Cell::new(if row.qualifies { "yes" } else { "no" }),
            Cell::new(if gateways.is_empty() { "-".into() } else { gateways.join(", ") }),
        ]);
    }
    freshness.print(&format!(
        "Epoch {}. Miners serve validators with at least {} % of the stake, and their gateways.\n\
         This node is {}served.\n\n{}",
        all.epoch,
        percent(&all),
        if all.served { "" } else { "not " },
        table.render()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_keeps_the_other_gateways_and_the_limit() {
        let change = |before: &str, named: &str, adds| {
            let words = |text: &str| text.split(' ').map(String::from).collect::<Vec<_>>();
            changed(&words(before), &words(named), adds).ok().map(|after| after.join(" "))
        };
        assert_eq!(change("a c", "b a b", true).as_deref(), Some("a b c"));
        assert_eq!(change("a c", "a", false).as_deref(), Some("c"));
        assert_eq!(change("a c", "b", false), None);
        assert_eq!(change("a b c d e f g h", "i", true), None);
    }
}
