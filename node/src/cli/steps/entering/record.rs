//! Compares the files with the miner's latest submission in the ledger, and says what replacing it costs.

use std::path::Path;

use ganglion_api::Client;
use ganglion_api::states::EntryStatus;
use ganglion_api::submissions::SubmissionDetail;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_consensus::ledger::Refusal;
use ganglion_types::extensions::Rules;
use ganglion_types::parameters::Declaration;
use ganglion_types::submission::{SubmissionIndex, commitment};
use ganglion_types::{Hotkey, Operation};

use super::submit::SubmitArgs;
use super::terms::{is_recorded, terms};
use super::upload;
use crate::cli::output;
use crate::cli::steps::signing::sending::Sender;

/// Returns the index that these files have as a submission.
pub(crate) fn index_of(client: &Client, path: &Path) -> Result<SubmissionIndex, Failure> {
    upload::index_of(path, terms(client)?.max_bytes)
}

/// Returns whether the hotkey's latest submission has these files, and no longer competes or leads.
pub(crate) fn was_tried(
    client: &Client,
    hotkey: &Hotkey,
    index: &SubmissionIndex,
) -> Result<bool, Failure> {
    Ok(latest(client, hotkey)?.is_some_and(|row| {
        !matches!(&row.status, EntryStatus::Queued | EntryStatus::OnTrial | EntryStatus::Leading)
            && is_recorded(index, &row)
    }))
}

/// Returns whether these files differ from the hotkey's latest submission, and may replace it.
pub(crate) fn is_new_entry(
    client: &Client,
    hotkey: &Hotkey,
    index: &SubmissionIndex,
) -> Result<bool, Failure> {
    Ok(latest(client, hotkey)?.is_none_or(|row| {
        !matches!(&row.status, EntryStatus::OnTrial | EntryStatus::Leading)
            && !is_recorded(index, &row)
    }))
}

/// Returns the node's latest submission, if it has one.
fn recorded(sender: &Sender<'_>) -> Result<Option<SubmissionDetail>, Failure> {
    latest(&sender.client, &own_hotkey(sender)?)
}

/// Returns a hotkey's latest submission, if it has one.
pub(crate) fn latest(
    client: &Client,
    hotkey: &Hotkey,
) -> Result<Option<SubmissionDetail>, Failure> {
    match client.submission(hotkey) {
        Err(error) if error.status() == Some(404) => Ok(None),
        row => Ok(Some(row?)),
    }
}

/// Returns the ledger record of these files if they are queued, on trial or leading. Fails if the
/// miner has a different submission that cannot be replaced.
pub(crate) fn current(
    sender: &Sender<'_>,
    index: &SubmissionIndex,
    args: &SubmitArgs,
) -> Result<Option<SubmissionDetail>, Failure> {
    let Some(row) = recorded(sender)? else { return Ok(None) };
    let stays = args.track.is_none() || args.track == row.track;
    match (&row.status, stays && is_recorded(index, &row)) {
        (EntryStatus::Queued | EntryStatus::OnTrial | EntryStatus::Leading, true) => Ok(Some(row)),
        (EntryStatus::Leading, false) if rules_in_force(&sender.client)? >= 2 => {
            if args.give_up_lead {
                return Ok(None);
            }
            let also = if row.private {
                " and, if it was made under rules 3 or later, publish it"
            } else {
                ""
            };
            let message = format!(
                "cannot submit: this miner's submission leads, and replacing it would end its pay{also}"
            );
            let mut hint = String::from(
                "Use a second hotkey to stay paid, or `ganglion submit --give-up-lead`.",
            );
            if rules_in_force(&sender.client)? == 5 {
                hint += " That also risks a sponsor's prize for the epochs in which others have waited.";
            }
            Err(Failure::check(Code::RULE_FROZEN, message).with_hint(hint))
        }
        (status @ (EntryStatus::OnTrial | EntryStatus::Leading), false) => {
            let refusal = Refusal::Frozen { is_leading: *status == EntryStatus::Leading };
            Err(Failure::check(Code::RULE_FROZEN, format!("cannot submit: {refusal}")))
        }
        _ => Ok(None),
    }
}

fn rules_in_force(client: &Client) -> Result<u64, Failure> {
    let now = client.parameters()?;
    let rules = Declaration::known("rules").number;
    Ok(now.parameters.iter().find(|row| row.number == rules).map_or(1, |row| row.value.0))
}

/// Returns whether the competition has heats.
pub(crate) fn has_heats(client: &Client) -> Result<bool, Failure> {
    Ok(rules_in_force(client)? >= Rules::V6.number().into())
}

pub(crate) fn own_hotkey(sender: &Sender<'_>) -> Result<Hotkey, Failure> {
    let invalid = |_| Failure::environment(Code::NODE_ANSWER, "the node sent an invalid hotkey");
    sender.status.hotkey.parse().map_err(invalid)
}

/// Prints how submitting these files affects the node's previous submission.
pub(crate) fn note_replacement(
    sender: &Sender<'_>,
    index: &SubmissionIndex,
) -> Result<(), Failure> {
    let Some(old) = recorded(sender)? else { return Ok(()) };
    let goal = if has_heats(&sender.client)? { "the next heat" } else { "the back of the queue" };
    output::note(&match &old.status {
        EntryStatus::Queued => format!("This replaces your queued submission, and goes to {goal}."),
        EntryStatus::Leading if old.private => format!(
            "This ends your lead, which publishes a winner made under rules 3 or later. The new files go to {goal}."
        ),
        EntryStatus::Leading => format!("This ends your lead, and goes to {goal}."),
        _ if is_recorded(index, &old) => {
            "These files have had their trial; entering them again.".into()
        }
        _ => return Ok(()),
    });

    if old.status == EntryStatus::Queued && rules_in_force(&sender.client)? == 5 {
        output::note(&format!(
            "warning: if a sponsor's prize counts from submission, it will count from now, not from \
             epoch {}.",
            old.submitted_at
        ));
    }
    warn_of_lead(sender, index)
}

/// Warns, and asks on a terminal, if recording these files would end the miner's lead.
pub(crate) fn warn_of_lead(sender: &Sender<'_>, index: &SubmissionIndex) -> Result<(), Failure> {
    let hotkey = own_hotkey(sender)?;
    let commitment = commitment(&hotkey, &index.digest());
    let draft = Operation::Submit { commitment, size: index.size(), pow_nonce: 0 };
    sender.warn_of(*hotkey.as_bytes(), draft)
}
