//! `ganglion submission status`: what the ledger and each validator say of a submission.

use clap::Args;
use ganglion_api::Client;
use ganglion_api::submissions::SubmissionDetail;
use ganglion_base::exit::Failure;

use crate::cli::common::address::participant;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::clock::EpochClock;
use crate::cli::common::freshness::Freshness;
use crate::cli::steps::entering::download::names_leader;
use crate::cli::steps::entering::status::{SCHEMA, render};
use crate::cli::steps::entering::terms::{submission_error, terms};
use crate::cli::steps::prizes::pay::Pay;
use crate::cli::{Global, output};

/// Show a submission's place or verdict, and each validator's report on it.
#[derive(Debug, Args)]
#[command(after_help = "\
Validators keep their reports until the miner submits again, so this also works after the node was
offline. A scoring round appears once the validator has revealed its weights. Reports are not
signed, so a validator can lie in them. Only the author's own node gets the scorer's reasons.

Examples:
  ganglion submission status
  ganglion submission status leader
  ganglion submission status 7 --json")]
pub(crate) struct StatusArgs {
    /// The miner: a uid, a hotkey, `leader` or `leader:TRACK` [default: the node's own hotkey]
    #[arg(value_name = "UID|HOTKEY")]
    miner: Option<String>,
    #[command(flatten)]
    api: ApiArgs,
}

pub(super) fn run(global: &Global, args: &StatusArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    Freshness::of(&client).warn();
    terms(&client)?;
    let status = client.status()?;
    let miner = match args.miner.as_deref().unwrap_or(&status.hotkey) {
        miner if names_leader(miner) => miner.into(),
        miner => super::download::winner(&client, miner)
            .map_or_else(|| participant(global, miner), Ok)?,
    };

    let reports = client.submission_reports(&miner).map_err(submission_error)?;
    let pay = pay_of(&client, &reports.submission).unwrap_or_default();
    if global.json {
        return output::print_json(&output::tagged(SCHEMA, pay.added_to(&reports)));
    }
    output::print(&(render(&reports, EpochClock::of(&status)) + &pay.text()))
}

/// Returns the prizes of a submission's author, unless its uid has passed to somebody else.
fn pay_of(client: &Client, row: &SubmissionDetail) -> Option<Pay> {
    let present = client.submission(row.uid).ok()?;
    (present.hotkey == row.hotkey).then(|| Pay::of_uid(client, row.uid))
}
