//! `ganglion operation`: looks up the outcome of a signed operation.

use clap::Args;
use ganglion_api::OutcomeKind;
use ganglion_api::states::OpState;
use ganglion_api::types::{OpStatus, Status};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text;
use ganglion_types::ItemId;
use ganglion_wallet::check;
use ganglion_wallet::journal::{Entry, Journal};
use ganglion_wallet::signed::Signed;
use ganglion_wallet::tracker::{Resolution, Tracker, executed, is_unexecuted};
use serde::Serialize;

use crate::cli::common::api::ApiArgs;
use crate::cli::common::freshness::Freshness;
use crate::cli::steps::signing::describe::operation_text;
use crate::cli::steps::signing::lead_warning::{self, LeadArgs};
use crate::cli::steps::signing::sending::{Terminal, json_text};
use crate::cli::{Global, output};

/// Show whether a signed operation (a transaction) took effect.
#[derive(Debug, Args)]
#[command(after_help = "\
Exits with 0 only if the operation took effect.

A command that signs an operation keeps it in HOME/operations until it has shown you the outcome. If
it ends before that, repeating it waits for the same operation, so a transfer is not paid twice.
Once you have been shown the outcome, the same signing command makes a new operation.

Examples:
  ganglion operation 6f1c...9a2e
  ganglion operation 6f1c...9a2e --resend")]
pub(crate) struct OperationArgs {
    /// Id of the operation, as the signing command printed it
    #[arg(value_parser = parse_id)]
    id: ItemId,
    /// Submit the recorded operation again and wait for its outcome; it cannot take effect twice
    #[arg(long)]
    resend: bool,
    /// Delete the record of the operation without asking a node; the operation may still take effect
    #[arg(long, conflicts_with = "resend")]
    forget: bool,
    #[command(flatten)]
    lead: LeadArgs,
    #[command(flatten)]
    api: ApiArgs,
}

fn parse_id(id: &str) -> Result<ItemId, &'static str> {
    let id = text::trim(id);
    ItemId::from_hex(id.strip_prefix("0x").unwrap_or(id)).ok_or("must be 64 hexadecimal digits")
}

pub(crate) fn run(global: &Global, args: &OperationArgs) -> Result<(), Failure> {
    let id = args.id.to_hex();
    let recorded = Journal::find(&global.home(), &id, &Terminal::of(global));
    if args.forget {
        return forget(global, &id, recorded.and_then(|(_, _, entry)| entry));
    }
    let client = args.api.client(global)?;
    Freshness::of(&client).warn();
    let status = client.status()?;
    let Some((journal, signed, entry)) = recorded else {
        let op = client.operation(&id, None, None)?;
        if args.resend && executed(&op).is_none() {
            return Err(not_recorded(&id));
        }
        return report(global, (&op, &status), None, None);
    };
    if signed.subnet().to_hex() != status.subnet {
        let message = format!("operation {id} is signed for subnet {}", signed.subnet());
        return Err(Failure::input(Code::RULE_SUBNET, message));
    }
    let op = signed.status(&client)?;
    if !args.resend || executed(&op).is_some() {
        return report(global, (&op, &status), Some(&signed), entry);
    }
    // The signer may have taken the lead since it signed.
    if let Ok(found) = check(&client, signed.subnet(), &signed.op) {
        lead_warning::warn(global, &client, &found, !args.lead.yes)?;
    }
    let flags = args.api.flags(global);
    resend(
        global,
        Tracker { client: &client, journal: &journal, signed, entry, flags, accepted: false },
    )
}

fn resend(global: &Global, mut tracker: Tracker<'_>) -> Result<(), Failure> {
    let resolution = tracker.follow(true, true)?;
    let op = tracker.signed.status(tracker.client)?;
    let report = describe(global, &op, Some(&tracker.signed))?;
    tracker.close(&resolution, &report)
}

fn forget(global: &Global, id: &str, entry: Option<Entry>) -> Result<(), Failure> {
    entry.ok_or_else(|| not_recorded(id))?.remove();
    if global.json {
        return output::print_json(&output::tagged(
            "ganglion/operation-forgotten/1",
            ForgottenJson { id },
        ));
    }
    output::print(&format!("Deleted the record of operation {id}.\n"))
}

#[derive(Serialize)]
struct ForgottenJson<'a> {
    id: &'a str,
}

fn not_recorded(id: &str) -> Failure {
    let message =
        format!("operation {id} is not recorded in this home, or its command is still running");
    Failure::input(Code::NOT_FOUND, message)
        .with_hint("Use the --home of the command that signed it.")
}

fn report(
    global: &Global,
    (op, status): (&OpStatus, &Status),
    signed: Option<&Signed>,
    entry: Option<Entry>,
) -> Result<(), Failure> {
    output::print(&describe(global, op, signed)?)?;

    let id = &op.id;
    let no_effect =
        |code, cause: &str| Failure::check(code, format!("operation {id} had no effect: {cause}"));
    let expired = signed.is_some_and(|signed| signed.op.valid_until.get() < status.closing);
    let verdict = match (executed(op), op.outcome.as_deref()) {
        (Some(Resolution::Decided(decision)), _) if decision.is_done() => Ok(()),
        (Some(_), Some(outcome)) if OutcomeKind::of(outcome) != OutcomeKind::Unknown => {
            Err(no_effect(Code::NOT_DONE, outcome))
        }
        (None, _) if expired && is_unexecuted(op) => {
            Err(no_effect(Code::OPERATION_EXPIRED, "it expired"))
        }
        (None, Some(reason)) if op.state != OpState::Pending => {
            Err(no_effect(Code::NOT_DONE, reason))
        }
        (None, _) if is_unexecuted(op) => {
            let message =
                format!("operation {id} has had no effect so far, and may still take effect");
            return Err(Failure::check(Code::OPERATION_PENDING, message));
        }
        _ => {
            let message = format!("this node does not know the outcome of operation {id}");
            let hint = "Check the id. Use the --home of the command that signed it, whose record says which \
                        cuts to search, or ask an archive node with --api.";
            return Err(Failure::check(Code::OUTCOME_UNKNOWN, message).with_hint(hint));
        }
    };

    // The outcome is final here, so no later command needs the record.
    if let Some(entry) = entry {
        entry.remove();
    }
    verdict
}

fn describe(global: &Global, op: &OpStatus, signed: Option<&Signed>) -> Result<String, Failure> {
    if global.json {
        let report = StatusJson {
            op,
            operation: signed.map(|signed| signed.op.operation.name()),
            nonce: signed.map(|signed| signed.op.nonce),
            valid_until: signed.map(|signed| signed.op.valid_until.get()),
        };
        return json_text(&output::tagged("ganglion/operation-status/1", report));
    }

    let state = match &op.state {
        OpState::Absent => "in no cut, and not pending at this node",
        state => state.name(),
    };
    let lines = [
        ("id", Some(op.id.clone())),
        ("operation", signed.map(|signed| operation_text(&signed.op.operation))),
        ("nonce", signed.map(|signed| signed.op.nonce.to_string())),
        ("valid until", signed.map(|signed| format!("epoch {}", signed.op.valid_until))),
        ("state", Some(state.to_owned())),
        ("epoch", op.epoch.map(|epoch| epoch.to_string())),
        ("outcome", op.outcome.clone()),
    ];
    let line = |(name, value): (&str, Option<String>)| {
        Some(format!("{name:<13}{}\n", text::line(&value?)))
    };
    Ok(lines.into_iter().filter_map(line).collect())
}

#[derive(Serialize)]
struct StatusJson<'a> {
    #[serde(flatten)]
    op: &'a OpStatus,
    operation: Option<&'static str>,
    nonce: Option<u64>,
    valid_until: Option<u64>,
}
