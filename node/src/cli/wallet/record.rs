//! `ganglion record`: the small named values that participants publish in the ledger.

use clap::{Args, Subcommand};
use comfy_table::Cell;
use ganglion_api::Client;
use ganglion_api::submissions::{RecordRow, Records};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_types::extensions::RECORD_VALUE_BYTES;
use serde::Serialize;

use crate::cli::common::address::participant;
use crate::cli::common::api::{ApiArgs, short};
use crate::cli::common::freshness::Freshness;
use crate::cli::common::names::checked_name;
use crate::cli::common::tables::Rows;
use crate::cli::steps::signing::sending::{SendArgs, Sender};
use crate::cli::{Global, output};

#[derive(Debug, Subcommand)]
pub(crate) enum RecordCommand {
    /// Publish a value under a name, such as a display name or a web address
    #[command(after_help = "\
The subnet must allow records with records.per_uid. A record can change once per epoch, and is
deleted when its hotkey leaves the subnet. Everyone can read it.

Examples:
  ganglion record set name 'Team Axon'
  ganglion record set url https://example.org --hotkey m1")]
    Set {
        #[command(flatten)]
        record: RecordArgs,
        /// The value, 1 to 512 bytes
        #[arg(value_parser = checked_value)]
        value: String,
    },
    /// Delete one of a hotkey's records
    #[command(after_help = "Example:\n  ganglion record delete url --hotkey m1")]
    Delete(RecordArgs),
    /// List the records of all participants, or of one
    #[command(after_help = "Examples:\n  ganglion record list\n  ganglion record list 7 --json")]
    List {
        /// Only those of this participant
        #[arg(value_name = "UID|HOTKEY")]
        participant: Option<String>,
        #[command(flatten)]
        api: ApiArgs,
    },
}

#[derive(Debug, Args)]
pub(crate) struct RecordArgs {
    /// Name of the record: 1 to 32 characters from a-z, 0-9, _, . and -
    #[arg(value_parser = checked_name)]
    name: String,
    /// Hotkey that signs: the name of a local key, or the path of its file [default: the node's]
    #[arg(long, value_name = "NAME")]
    hotkey: Option<String>,
    #[command(flatten)]
    send: SendArgs,
}

fn checked_value(text: &str) -> Result<String, String> {
    match text.len() {
        0 => Err("must not be empty; `ganglion record delete` removes a record".into()),
        1..=RECORD_VALUE_BYTES => Ok(text.into()),
        bytes => Err(format!("has {bytes} bytes; the limit is {RECORD_VALUE_BYTES}")),
    }
}

pub(crate) fn run(global: &Global, command: &RecordCommand) -> Result<(), Failure> {
    match command {
        RecordCommand::Set { record, value } => change(global, record, value),
        RecordCommand::Delete(record) => change(global, record, ""),
        RecordCommand::List { participant, api } => list(global, api, participant.as_deref()),
    }
}

/// Sets a record, or deletes it if `value` is empty.
fn change(global: &Global, args: &RecordArgs, value: &str) -> Result<(), Failure> {
    let sender = Sender::new(global, &args.send)?;
    let (signer, row) = sender.hotkey(args.hotkey.as_ref().unwrap_or(&sender.status.hotkey))?;
    if value.is_empty() && !args.send.force {
        let own = fetch(&sender.client, Some(&row.uid.to_string()))?;
        if own.per_uid > 0 && own.records.iter().all(|record| record.name != args.name) {
            let message = format!("nothing to delete: uid {} has no record {}", row.uid, args.name);
            return Err(Failure::check(Code::NOT_FOUND, message)
                .with_hint("List the records with `ganglion record list`."));
        }
    }
    sender.set_record(&signer, &args.name, value)
}

/// Fetches all pages of records.
fn fetch(client: &Client, participant: Option<&str>) -> Result<Records, Failure> {
    let page = |from| client.records(participant, Some(from));
    let mut all = page(0)?;
    let mut from = 0;
    while let Some(next) = all.next.take().filter(|next| *next > from) {
        let more = page(next)?;
        all.records.extend(more.records);
        all.next = more.next;
        from = next;
    }
    Ok(all)
}

fn list(global: &Global, api: &ApiArgs, only: Option<&str>) -> Result<(), Failure> {
    let only = only.map(|text| participant(global, text)).transpose()?;

    let client = api.client(global)?;
    Freshness::of(&client).warn();
    let Records { epoch, per_uid, records, .. } =
        fetch(&client, only.map(|id| id.to_string()).as_deref())?;
    if global.json {
        let report = RecordsJson { epoch, per_uid, records };
        return output::print_json(&output::tagged("ganglion/records/1", report));
    }
    if records.is_empty() {
        let reason = if per_uid == 0 { ": the subnet does not allow any" } else { "" };
        return output::print(&format!("There are no records{reason}.\n"));
    }
    let mut rows = Rows::new(&[">UID", "HOTKEY", "NAME", ">EPOCH", "VALUE"]);
    for record in records {
        let value = record.value.unwrap_or_else(|| format!("0x{}", record.value_hex));
        let cells = [
            record.uid.to_string(),
            short(&record.hotkey),
            record.name,
            record.epoch.to_string(),
            value,
        ];
        rows.add(cells.map(Cell::new));
    }
    output::print(&rows.render())
}

#[derive(Serialize)]
struct RecordsJson {
    epoch: u64,
    per_uid: u16,
    records: Vec<RecordRow>,
}
