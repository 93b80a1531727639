//! `ganglion registry`: reads an external participant registry from subtensor and shows which
//! version of it a subnet has adopted.

use std::collections::BTreeSet;
use std::num::NonZeroU64;

use clap::Subcommand;
use comfy_table::Cell;
use ganglion_api::Seen;
use ganglion_api::types::{Amount, RegistryPoint, RegistryView};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::address::can_sign;
use ganglion_types::{ExternalRegistry, Hotkey, ListedMember, PermitStatus};
use serde::Serialize;

use crate::cli::common::api::{ApiArgs, hotkey, short};
use crate::cli::common::freshness::Freshness;
use crate::cli::common::tables::Rows;
use crate::cli::steps::subnet::external;
use crate::cli::{Global, output};
use crate::config;

#[cfg(feature = "substrate")]
use ganglion_chain::AnchorError;

/// Inspect an external participant registry.
#[derive(Debug, Subcommand)]
pub(crate) enum RegistryCommand {
    /// Read a subtensor subnet's participants and their digest at a finalized block
    #[command(after_help = "\
A subnet whose manifest has [registry] takes its participants from there (docs/spec/registry.md).
To set weights, a member needs a permit on the chain and stake. It must also have shown that it can
sign in Ganglion, with an ed25519 signature or `ganglion link`. The chain does not record that, so
list such hotkeys with --proven. A subnet in subtensor's Null consensus mode is refused.

Example:
  ganglion registry show --rpc wss://node.example.org --genesis 0x2f05... --netuid 11")]
    Show(ShowArgs),
    /// Show at which block the subnet last imported its participants, and what this node read
    #[command(after_help = "\
Also shows why the node cannot use the chain, if it cannot, and the linked hotkeys.

Example:
  ganglion registry status")]
    Status(ApiArgs),
}

/// Flags that select the chain, subnet and block to read.
#[derive(Debug, clap::Args)]
pub(crate) struct ShowArgs {
    /// RPC URL of a chain node that you trust
    #[arg(long, value_name = "URL")]
    rpc: String,
    /// Genesis hash of the chain
    #[arg(long, value_name = "HASH")]
    genesis: String,
    /// Netuid of the subnet on that chain
    #[arg(long, value_name = "NUMBER")]
    netuid: u16,
    /// Read the latest finalized block whose height is a multiple of this
    #[arg(long, value_name = "BLOCKS", default_value = "100")]
    every: NonZeroU64,
    /// Read the block at this height instead
    #[arg(long, value_name = "HEIGHT", conflicts_with = "every")]
    height: Option<u64>,
    /// A hotkey that its holder has used or linked in Ganglion: an address, or the name of a key
    /// file
    #[arg(long, value_name = "HOTKEY")]
    proven: Vec<String>,
}

pub(crate) fn run(global: &Global, command: &RegistryCommand) -> Result<(), Failure> {
    match command {
        RegistryCommand::Show(args) => show(global, args),
        RegistryCommand::Status(api) => status(global, api),
    }
}

fn status(global: &Global, api: &ApiArgs) -> Result<(), Failure> {
    let client = api.client(global)?;
    let freshness = Freshness::of(&client);
    let registry = client.registry()?;
    if global.json {
        return freshness.print_json(&registry);
    }
    let mut text = status_text(&output::escaped(registry)?);
    let links = external::fetch(&client)?.links;
    if !links.is_empty() {
        text.push_str(&format!("\nLinked hotkeys\n{}", external::table(&links)));
    }
    freshness.print(&text)
}

fn status_text(view: &RegistryView) -> String {
    let taken = view.taken.as_ref().map_or_else(
        || {
            "nothing yet: participants are those of genesis. With [links], over 2/3 of their stake\n          \
             must first run `ganglion link`"
                .into()
        },
        |taken| {
            let RegistryPoint { height, block, digest, permits } = taken;
            format!("block {height}, 0x{block}, {permits} permits\n          digest {digest}")
        },
    );
    let read = match &view.read {
        None => "nothing: set registry_rpc to a node of the chain".into(),
        Some(Seen { height: Some(height), digest: Some(digest), .. }) => {
            format!("block {height}\n          digest {digest}")
        }
        Some(_) => "nothing yet".into(),
    };
    let mut text = format!(
        "follows   netuid {} of the chain 0x{}, every {} blocks\ntaken     {taken}\nread here {read}\n",
        view.netuid, view.genesis, view.every
    );
    if let Some(error) = view.read.as_ref().and_then(|read| read.error.as_ref()) {
        text.push_str(&format!("failure   {error}\n"));
    }
    text
}

fn show(global: &Global, args: &ShowArgs) -> Result<(), Failure> {
    let genesis = config::genesis(&args.genesis).map_err(|rule| {
        let message = format!("invalid block hash {:?}: it {rule}", args.genesis);
        Failure::input(Code::CHAIN_VALUE, message)
    })?;
    let proven = args.proven.iter().map(|text| hotkey(global, text));
    let proven = proven.collect::<Result<BTreeSet<Hotkey>, Failure>>()?;

    let registry = read(args, genesis)?;
    let listed = registry.listed(&proven);
    if let Some(warning) = key_scheme_warning(&registry) {
        output::note(&warning);
    }
    if listed.len() > ganglion_types::limits::EXTERNAL_MEMBERS {
        output::note("A subnet needs registry.max_uids in its manifest to follow over 1024 uids.");
    }
    if global.json {
        let report = report(&registry, &listed);
        return output::print_json(&output::tagged("ganglion/external-registry/1", report));
    }
    output::print(&text(&registry, &listed))
}

#[cfg(not(feature = "substrate"))]
fn read(_: &ShowArgs, _: [u8; 32]) -> Result<ExternalRegistry, Failure> {
    let message = "this program was built without the substrate feature";
    Err(Failure::input(Code::FEATURE_MISSING, message))
}

#[cfg(feature = "substrate")]
fn read(args: &ShowArgs, genesis: [u8; 32]) -> Result<ExternalRegistry, Failure> {
    use ganglion_chain::substrate::RegistryReader;
    let reader =
        RegistryReader::new(&args.rpc, genesis, args.netuid, args.every).map_err(failed)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime =
        runtime.map_err(|error| Failure::environment(Code::SYSTEM_REFUSED, error.to_string()))?;
    let registry = runtime.block_on(async {
        let registry = match args.height {
            Some(height) => reader.at(height).await?,
            None => reader.newest().await?,
        };
        if args.height.is_none()
            && let Some(lag) = reader.lag().await?
        {
            output::note(&format!("Not current: {lag}."));
        }
        Ok(registry)
    });
    registry.map_err(failed)
}

#[cfg(feature = "substrate")]
fn failed(error: AnchorError) -> Failure {
    let message = error.to_string();
    match error {
        AnchorError::ConsensusMode(_) => Failure::check(Code::CHAIN_CONSENSUS, message),
        AnchorError::NodeBehind(_) => Failure::environment(Code::CHAIN_REFUSED, message).with_hint(
            "Wait until the chain's node has synced and finalizes blocks, or use another.",
        ),
        AnchorError::Unreachable(_) => Failure::environment(Code::CHAIN_UNREACHABLE, message),
        AnchorError::WrongChain { .. } => Failure::input(Code::CHAIN_OTHER, message),
        AnchorError::Mismatch(_) => Failure::check(Code::CHAIN_MISMATCH, message),
        _ => Failure::input(Code::CHAIN_REFUSED, message),
    }
}

/// Warns about keys that are certainly not ed25519.
fn key_scheme_warning(registry: &ExternalRegistry) -> Option<String> {
    let members = registry.members();
    let hotkeys = members.iter().filter(|member| !can_sign(member.hotkey.as_bytes())).count();
    let coldkeys = members.iter().filter(|member| !can_sign(member.coldkey.as_bytes())).count();
    (hotkeys + coldkeys > 0).then(|| {
        format!(
            "Warning: of {} members, {hotkeys} have a hotkey and {coldkeys} a coldkey that is not \
             ed25519; Bittensor wallets are sr25519 by default. Such a hotkey needs `ganglion link` to \
             run a node. Units credited to such a coldkey are only a record and cannot be spent.",
            members.len()
        )
    })
}

const fn permit_label(standing: PermitStatus) -> &'static str {
    match standing {
        PermitStatus::Permitted => "permitted",
        PermitStatus::NotPermitted => "not permitted",
        PermitStatus::KeyUnproven => "key unproven",
    }
}

fn text(registry: &ExternalRegistry, listed: &[ListedMember]) -> String {
    let mut rows = Rows::new(&[">UID", "HOTKEY", "COLDKEY", ">STAKE", "STANDING", ">REGISTERED"]);
    for entry in listed {
        rows.add(vec![
            Cell::new(entry.member.uid),
            Cell::new(entry.member.hotkey),
            Cell::new(short(&entry.member.coldkey.to_string())),
            Cell::new(entry.member.stake),
            Cell::new(permit_label(entry.standing)),
            Cell::new(entry.member.registered_at),
        ]);
    }
    format!(
        "netuid {} at block {}, 0x{}\ndigest {}\n\n{}",
        registry.netuid(),
        registry.height(),
        registry.block().to_hex(),
        registry.digest().to_hex(),
        rows.render()
    )
}

#[derive(Serialize)]
struct Report {
    genesis: String,
    height: u64,
    block: String,
    netuid: u16,
    digest: String,
    members: Vec<MemberReport>,
}

#[derive(Serialize)]
struct MemberReport {
    uid: u16,
    hotkey: String,
    coldkey: String,
    stake_rao: Amount,
    permit: bool,
    registered_at: u64,
    standing: &'static str,
}

fn report(registry: &ExternalRegistry, listed: &[ListedMember]) -> Report {
    let members = listed.iter().map(|ListedMember { member, standing, .. }| MemberReport {
        uid: member.uid.get(),
        hotkey: member.hotkey.to_string(),
        coldkey: member.coldkey.to_string(),
        stake_rao: Amount(member.stake.get()),
        permit: member.permit,
        registered_at: member.registered_at,
        standing: permit_label(*standing),
    });
    Report {
        genesis: registry.genesis().to_hex(),
        height: registry.height(),
        block: registry.block().to_hex(),
        netuid: registry.netuid(),
        digest: registry.digest().to_hex(),
        members: members.collect(),
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::{Coldkey, Digest, ExternalMember, Rao, Uid};

    use super::*;

    #[test]
    fn shows_permit_status_of_every_member() {
        let member = |uid: u16, key: u8, permit| ExternalMember {
            uid: Uid::new(uid),
            hotkey: Hotkey::new([key; 32]),
            coldkey: Coldkey::new([key + 100; 32]),
            stake: Rao::new(5_000_000_000),
            permit,
            registered_at: 77,
        };
        let members = vec![member(0, 1, true), member(1, 2, true), member(4, 3, false)];
        let block = (4_200, Digest::new([2; 32]));
        let registry = ExternalRegistry::new(Digest::new([1; 32]), block, 11, members).unwrap();
        let listed = registry.listed(&BTreeSet::from([Hotkey::new([1; 32])]));
        let report = report(&registry, &listed);
        let standings: Vec<_> = report.members.iter().map(|member| member.standing).collect();
        assert_eq!(standings, ["permitted", "key unproven", "not permitted"]);
        assert_eq!(report.digest, registry.digest().to_hex());
        assert!(key_scheme_warning(&registry).is_some_and(|warning| warning.contains("sr25519")));
        let text = text(&registry, &listed);
        assert!(text.contains(&registry.digest().to_hex()), "{text}");
        for entry in &listed {
            let line = text.lines().find(|line| line.contains(&entry.member.hotkey.to_string()));
            assert!(line.is_some_and(|line| line.contains(permit_label(entry.standing))), "{text}");
        }
    }
}
