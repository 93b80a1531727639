//! Warns before an operation ends a lead or restarts trials. Under rules 5, either can also give a
//! prize that is not settled yet to another miner.
//!
//! The node finds those effects with the ledger's own rules, so no command keeps a list of them.

use std::sync::atomic::Ordering;

use clap::Args;
use ganglion_api::types::OpCheck;
use ganglion_api::{Client, LeadAtRisk, RevisionRisks};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_types::{Operation, RegistryOp};
use ganglion_wallet::check;
use ganglion_wallet::nonces::valid_until;

use super::sending::Sender;
use crate::cli::common::terminal;
use crate::cli::steps::prizes::pay;
use crate::cli::{Global, output};

/// The flag of a command that can end a lead.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct LeadArgs {
    /// Do not ask before ending a lead, and with it the leader's pay
    #[arg(long, short)]
    pub(crate) yes: bool,
}

impl Sender<'_> {
    /// Warns of a checked operation's effects, once per command, and asks before it ends a lead.
    pub(super) fn warn(&self, forecast: &OpCheck) -> Result<(), Failure> {
        let has_effects = !forecast.ends_leads.is_empty() || forecast.revision_risks.is_some();
        if !has_effects || self.has_warned.swap(true, Ordering::Relaxed) {
            return Ok(());
        }
        let may_ask = !(self.yes || self.args.force || self.args.dry_run);
        warn(self.global, &self.client, forecast, may_ask)
    }

    /// Like [`warn`](Self::warn), for an operation that does not go through [`send`](Self::send),
    /// or only after a question or a long wait.
    pub(crate) fn warn_of(&self, signer: [u8; 32], operation: Operation) -> Result<(), Failure> {
        let valid_until = valid_until(&self.status, false);
        let op = RegistryOp { signer, nonce: 0, valid_until, operation };
        // A node that cannot check the draft will say so when it gets the operation itself.
        check(&self.client, self.subnet, &op).map_or(Ok(()), |found| self.warn(&found))
    }

    /// Returns whether this command has warned of a lead or a revision.
    pub(crate) fn has_warned(&self) -> bool {
        self.has_warned.load(Ordering::Relaxed)
    }

    /// Does not repeat a warning that an `earlier` sender of the same command has given.
    pub(crate) fn inherit_warning(&self, earlier: &Sender<'_>) {
        self.has_warned.store(earlier.has_warned(), Ordering::Relaxed);
    }
}

/// Prints the warnings. Fails only if the operation ends a lead, and the user does not agree.
pub(crate) fn warn(
    global: &Global,
    client: &Client,
    forecast: &OpCheck,
    may_ask: bool,
) -> Result<(), Failure> {
    if let Some(risks) = &forecast.revision_risks {
        output::note(&format!("Warning: {}", revision_text(client, "this change", risks)));
    }
    if forecast.ends_leads.is_empty() {
        return Ok(());
    }

    let texts = forecast.ends_leads.iter().map(|lead| ending_text(lead, &prizes_of(client, lead)));
    let text = texts.collect::<Vec<_>>().join("\n");
    if !may_ask {
        output::note(&text);
    } else if !terminal::accepts_risk(global, &text, "End the lead?") {
        return Err(Failure::check(
            Code::NOT_CONFIRMED,
            "this was not confirmed, so the lead was not ended",
        )
        .with_hint("To end it, add --yes."));
    }
    Ok(())
}

/// Names the escrows' prizes that a leader has not settled, with the amounts that the node knows.
fn prizes_of(client: &Client, lead: &LeadAtRisk) -> Vec<String> {
    if lead.unsettled_since.is_none() {
        return Vec::new();
    }
    let Some(uid) = lead.leader_uid else { return Vec::new() };
    pay::at_risk(client, uid).iter().map(ToString::to_string).collect()
}

/// Names a lead, as in "the lead of uid 2 on track a".
fn lead_name(lead: &LeadAtRisk) -> String {
    let whose = lead.leader_uid.map_or_default(|uid| format!(" of uid {uid}"));
    let track = lead.track.as_ref().map(|name| format!(" on track {}", line(name)));
    format!("the lead{whose}{}", track.unwrap_or_default())
}

fn ending_text(lead: &LeadAtRisk, prizes: &[String]) -> String {
    let opening = format!("Warning: this ends {}", lead_name(lead));

    // Earlier rules may have left epochs unsettled, so `from_submission` does not decide this.
    let Some((next, since)) = lead.waiting_uids.first().zip(lead.unsettled_since) else {
        return format!(
            "{opening}, so it stops earning the leader's rewards and any sponsor's prize. It keeps \
             what it has earned so far."
        );
    };

    let at_risk = match prizes {
        [] => "any prize that a sponsor counts from submission. This node sees nothing \
               unsettled in an escrow, but a sponsor may pay from statements"
            .into(),
        prizes => prizes.join(", and "),
    };
    let who = match lead.waiting_uids.len() {
        1 => format!("The entry of uid {next} waits"),
        count => format!("{count} entries wait, first that of uid {next}"),
    };
    format!(
        "{opening}, and can cost it a prize that is not settled yet.\n  \
         At risk: {at_risk}.\n  \
         {who}. The next entry that works takes the lead without having to beat yours, and gets \
         the prize for all epochs since it was submitted, back to epoch {since} for the first.\n  \
         To keep that prize, wait until the waiting entries have lost. `ganglion leaderboard` \
         shows them."
    )
}

/// Says what `subject`, such as "this revision", would do to trials and leads, and so to a prize.
pub(crate) fn revision_text(client: &Client, subject: &str, risks: &RevisionRisks) -> String {
    let ending = |lead: &LeadAtRisk| {
        let text = format!("{subject} would end {} when it takes effect.", lead_name(lead));
        if lead.unsettled_since.is_none() {
            return text;
        }
        format!(
            "{text} Entries still wait, so the unsettled prize would not be decided by their trials \
             against the leader.{}",
            at_risk_now(client, lead)
        )
    };
    let restart = restart_text(client, subject, &risks.restarts_trials);
    Vec::from_iter(risks.ends_leads.iter().map(ending).chain(restart)).join("\n  Also, ")
}

/// Returns a further line that names what the leader has not settled, or nothing if no entry waits.
fn at_risk_now(client: &Client, lead: &LeadAtRisk) -> String {
    let Some((uid, since)) = lead.leader_uid.zip(lead.unsettled_since) else {
        return String::new();
    };
    let prizes = prizes_of(client, lead);
    let at_risk =
        if prizes.is_empty() { "any sponsor's prize".into() } else { prizes.join(", and ") };
    format!("\n  At risk now for the leader, uid {uid}, from epoch {since} on: {at_risk}.")
}

/// Returns `None` if no track's trials would restart.
fn restart_text(client: &Client, subject: &str, leads: &[LeadAtRisk]) -> Option<String> {
    let first = leads.first()?;
    let names: Vec<_> = leads.iter().filter_map(|lead| lead.track.as_deref()).map(line).collect();
    let place = match &names[..] {
        [] => String::new(),
        [name] => format!(" on track {name}"),
        names => format!(" on the tracks {}", names.join(", ")),
    };
    let mut text = format!("{subject} would restart trials{place}.");
    if !first.from_submission {
        return Some(text);
    }

    text += " Waiting entries keep their dates, so the new task's winner could take the old task's \
             unsettled prize, for all epochs since it was submitted.";
    text.extend(leads.iter().map(|lead| at_risk_now(client, lead)));
    text += "\n  What counts is the queue when it takes effect: if no entry waits then, nothing is \
             at risk.";
    Some(text)
}
