//! `ganglion subnet relaunch`, `verify-successor` and `switch`: continue a halted subnet as a new one
//! (`docs/spec/relaunch.md`).

pub(crate) mod switch;

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::Args;
use ganglion_admin::relaunch::parent::Parent;
use ganglion_admin::relaunch::{load, verify};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access, shell_word};
use ganglion_base::units;
use ganglion_config::manifest;
use ganglion_consensus::ledger::{RelaunchError, State};
use ganglion_types::{Hotkey, Uid};

use crate::cli::Global;
use crate::cli::common::address;
use crate::cli::common::meter::Meter;
use crate::cli::common::stopped_node::NodeArgs;
use crate::cli::steps::joining::switching;
use crate::cli::steps::subnet::safety;

/// Write the manifest of a halted subnet's successor
#[derive(Debug, Args)]
#[command(after_help = "\
Reads the last certified state of a running or stopped node, and changes nothing. The successor is
a new subnet with the same balances, stakes, delegations, registrations and parameters. The stake on
the validators named with --without starts unbonding. The same arguments give the same subnet id on
every node. Each operator then moves with `ganglion subnet switch` or `ganglion join`.

Examples:
  ganglion subnet relaunch --node v1 --without 2 --without 3
  ganglion subnet relaunch --node v1 --without v4 --out successor.toml")]
pub(crate) struct RelaunchArgs {
    /// A validator that is gone: its uid, its hotkey's address, or a local key name; may be repeated
    #[arg(long, value_name = "VALIDATOR", num_args = 1..)]
    without: Vec<String>,
    /// Output file
    #[arg(long, value_name = "FILE", default_value = "successor.toml")]
    out: PathBuf,
    /// When the first epoch may begin [default: as soon as enough validators have moved]
    #[arg(long, value_name = "TIME", value_parser = units::parse_time)]
    genesis_time: Option<u64>,
    /// Write it even if the subnet does not look halted, or no validator is named
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    node: NodeArgs,
}

/// Check a successor's manifest against this node's copy of the halted subnet
#[derive(Debug, Args)]
#[command(after_help = "\
Works on a running or stopped node, and changes nothing. Exits with 1 and names the differences if
the manifest is not what `ganglion subnet relaunch` writes from this node's last certified state.
Whoever wrote it was free to choose the genesis time and the validators that are left out, so check
those yourself.

Examples:
  ganglion subnet verify-successor successor.toml --node v1")]
pub(crate) struct VerifyArgs {
    /// The successor's manifest
    file: PathBuf,
    #[command(flatten)]
    node: NodeArgs,
}

pub(super) fn relaunch(global: &Global, args: &RelaunchArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    if manifest.registry.is_some() {
        return Err(relaunch_error(&RelaunchError::Registry));
    }
    let parent = Parent::read(&config, &manifest, &mut Meter::new())?;
    let state = &parent.state;
    let without = args.without.iter().map(|text| validator(global, state, text));
    let without: BTreeSet<Hotkey> = without.collect::<Result<_, _>>()?;
    if !args.force {
        parent.require_halted()?;
        if without.is_empty() {
            return Err(no_validator_named(&parent));
        }
    }

    let genesis_time = args.genesis_time.unwrap_or(state.chain().time);
    let successor =
        state.successor(&without, genesis_time).map_err(|error| relaunch_error(&error))?;
    let text = manifest::render(&successor);
    let shown = args.out.display().to_string();
    // Verify the rendered text, because that is what other operators will load.
    let successor = manifest::parse(&shown, &text)?;
    verify(state, &successor)?;
    if u64::try_from(text.len()).is_ok_and(|bytes| bytes > manifest::BYTES_MAX) {
        let message = format!("the successor's manifest would have {} bytes", text.len());
        return Err(Failure::check(Code::NO_SUCCESSOR, message)
            .with_hint("Nodes read at most 64 MiB: this ledger is too large to be relaunched."));
    }

    // Accept an identical existing file, so that the command is idempotent. Reading a pipe would block.
    let is_written = args.out.is_file()
        && files::read_text(&args.out, manifest::BYTES_MAX).is_ok_and(|existing| existing == text);
    if !is_written {
        let out = crate::cli::output::file(&args.out, Access::Shared, false);
        out.and_then(|out| out.write(text.as_bytes())).map_err(|error| {
            Failure::from(error).with_hint("Remove that file, or choose another one with --out.")
        })?;
    }

    safety::note(&successor, "");
    let warnings = parent.warnings(&successor);
    let switch = format!("ganglion subnet switch {} {}", shell_word(&shown), args.node.flag());
    let next = format!(
        "\nWrote {shown}. Next, move this node, which prints an invitation to post:\n  {switch}\n\
         The other operators run `ganglion join` with that invitation, or the two commands that you ran.\n"
    );
    let report = switching::Report { parent: state, successor: &successor, warnings };
    report.print(global, "ganglion/relaunch/1", &args.out, &next)
}

pub(super) fn verify_successor(global: &Global, args: &VerifyArgs) -> Result<(), Failure> {
    let successor = load(&args.file)?;
    let (config, manifest) = args.node.resolve(global)?;
    let parent = Parent::read(&config, &manifest, &mut Meter::new())?;
    verify(&parent.state, &successor)?;
    safety::note(&successor, "");
    let mut warnings = parent.warnings(&successor);
    warnings.extend(
        parent.liveness_evidence().map(|liveness_evidence| format!("{liveness_evidence}.")),
    );
    let report = switching::Report { parent: &parent.state, successor: &successor, warnings };
    let verdict = "\nThe manifest continues this node's last certified state.\n";
    report.print(global, "ganglion/successor-check/1", &args.file, verdict)
}

/// Reads a manifest that must be a successor.
fn relaunch_error(error: &RelaunchError) -> Failure {
    let failure = Failure::input(Code::NO_SUCCESSOR, error.to_string());
    match error {
        RelaunchError::Registry => failure.with_hint(
            "Start a new subnet for the same registry with `ganglion subnet new`. Registrations and \
             stake return with its first snapshot; balances do not.",
        ),
        _ => failure,
    }
}

fn no_validator_named(parent: &Parent) -> Failure {
    let failure = Failure::input(Code::NO_SUCCESSOR, "no validator is named with --without");
    let members = parent.state.participants().filter(|(_, validator)| validator.is_member());
    let listed = |uids: Vec<String>| uids.join(" ");
    match parent.missing().filter(|missing| !missing.is_empty()) {
        Some(missing) => failure.with_hint(format!(
            "This node does not hear from {}. If they will not return, add: --without {}",
            missing.iter().map(|validator| format!("uid {}", validator.uid)).collect::<Vec<_>>().join(", "),
            listed(missing.iter().map(|validator| validator.hotkey.clone()).collect()),
        )),
        None => failure.with_hint(format!(
            "Name those that are gone among the committee's uids: {}. `ganglion status` on a running \
             node lists the missing ones.",
            listed(members.map(|(uid, _)| uid.to_string()).collect()),
        )),
    }
}

fn validator(global: &Global, state: &State, text: &str) -> Result<Hotkey, Failure> {
    let Ok(uid) = text.parse().map(Uid::new) else {
        return Ok(state.acting_key(&address::hotkey(global, text)?));
    };
    let vacant = || Failure::input(Code::NO_SUCCESSOR, format!("no participant has uid {uid}"));
    state.participant(uid).map(|participant| participant.hotkey).ok_or_else(vacant)
}
