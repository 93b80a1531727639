//! Follows a recorded submission until validators hold it, and prints the result.

use std::time::{Duration, Instant};

use ganglion_api::Client;
use ganglion_api::states::EntryStatus;
use ganglion_api::submissions::{SubmissionDetail, SubmissionReports};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::pause;
use ganglion_base::text::line;
use ganglion_base::units::show_bytes;
use ganglion_runtime::status::quorum::stake_to_certify;
use ganglion_wallet::tracker::PAUSE;
use serde::Serialize;

use super::record::has_heats;
use super::status::{SCHEMA, access, holders, on_track, status_text};
use super::submit::SubmitArgs;
use super::terms::submission_error;
use crate::cli::common::clock::EpochClock;
use crate::cli::common::progress::ProgressLine;
use crate::cli::{Global, output};

/// How long the node may be unreachable, such as during a restart, while validators fetch the
/// submission.
const UNREACHABLE_MAX: Duration = Duration::from_secs(60);

/// Says what the command now waits for.
pub(crate) fn note_record(client: &Client, row: &SubmissionDetail) -> Result<(), Failure> {
    let epoch = row.submitted_at;
    if has_heats(client)? {
        output::note(&format!(
            "Recorded in epoch {epoch}. {}\nKeep the node running until validators have fetched it. \
             This command waits for that; Ctrl-C loses nothing.",
            line(&status_text(row, EpochClock::now(client)?))
        ));
    } else {
        let place = row.place.map_or_default(|place| format!(" as number {place} in the queue"));
        output::note(&format!(
            "Recorded in epoch {epoch}{place}; waiting for validators to fetch it."
        ));
    }
    Ok(())
}

/// Polls the validators' reports until a quorum has fetched the submission.
pub(crate) fn wait(
    client: &Client,
    row: &SubmissionDetail,
    no_wait: bool,
) -> Result<SubmissionReports, Failure> {
    let has_heats = has_heats(client)?;
    let mut line = ProgressLine::new();
    let mut answered = Instant::now();

    loop {
        match client.submission_reports(row.uid) {
            Ok(reports) if reports.submission.commitment != row.commitment => {
                let message = "the submission was replaced by another one before it was fetched";
                return Err(Failure::check(Code::SUBMISSION_UNFETCHED, message));
            }
            Ok(reports) if no_wait || is_fetched(&reports) => return Ok(reports),
            Ok(reports) if reports.submission.decided_at.is_some() => {
                if reports.submission.status != EntryStatus::Lost {
                    return Ok(reports);
                }
                let message =
                    "the submission lost its trial before enough validators said that they held it";
                return Err(Failure::check(Code::SUBMISSION_UNFETCHED, message));
            }
            Ok(reports) => {
                let is_sealed = has_heats && reports.submission.status == EntryStatus::Queued;
                line.show(&if is_sealed {
                    "waiting for the running heat to end".into()
                } else {
                    progress(&reports)
                });
                answered = Instant::now();
            }
            Err(error) if error.is_transient() && answered.elapsed() < UNREACHABLE_MAX => {
                line.show("the node is not responding; waiting for it");
            }
            Err(error) if error.is_transient() => {
                let hint =
                    "The submission keeps its place. Start the node and repeat this command.";
                return Err(Failure::from(error).with_hint(hint));
            }
            Err(error) => return Err(submission_error(error)),
        }
        pause(PAUSE);
    }
}

fn is_fetched(reports: &SubmissionReports) -> bool {
    reports.holding_stake_rao.0 >= stake_to_certify(reports.total_stake_rao.0)
}

fn progress(reports: &SubmissionReports) -> String {
    let all = &reports.validators;
    let size = reports.submission.size;
    let fetched: u64 = all.iter().map(|report| report.held_bytes).sum();
    let mut lacking = all.iter().filter(|report| report.held_bytes < size);
    let problem = lacking.find_map(|report| {
        Some(format!(
            "; uid {}: {}",
            report.uid,
            report.transfer_problem.as_ref().or(report.error.as_ref())?
        ))
    });
    let fetched = show_bytes(fetched);
    let needed = show_bytes(size.saturating_mul(all.len() as u64));
    format!(
        "validators are fetching: {fetched} of {needed}, {}{}",
        holders(reports),
        problem.unwrap_or_default()
    )
}

pub(crate) fn report(
    global: &Global,
    args: &SubmitArgs,
    client: &Client,
    reports: &SubmissionReports,
) -> Result<(), Failure> {
    let row = &reports.submission;
    let may_go_offline = is_fetched(reports);
    if global.json {
        let report = SubmittedJson { reports, may_go_offline };
        return output::print_json(&output::tagged(SCHEMA, report));
    }

    let clock = EpochClock::now(client)?;
    let access = access(row, clock).map_or_default(|text| format!("It is {text}.\n"));
    let holders = holders(reports);
    let advice = if may_go_offline {
        format!("{holders}. The node may go offline now.")
    } else if row.sealed {
        "validators fetch it once its heat forms. Keep the node online until then.".into()
    } else {
        format!("{holders}. Keep the node online until over 2/3 of the stake holds it.")
    };
    output::print(&format!(
        "Submitted {} ({}) as uid {}{}: {advice}\n{}\n{access}Follow it with `ganglion submission status{}`.\n",
        line(&args.path.display().to_string()),
        show_bytes(row.size),
        row.uid,
        on_track(row),
        line(&status_text(row, clock)),
        args.api.flags(global),
    ))
}

#[derive(Serialize)]
struct SubmittedJson<'a> {
    #[serde(flatten)]
    reports: &'a SubmissionReports,
    may_go_offline: bool,
}
