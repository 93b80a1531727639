//! Tells a contestant on its terminal when the status of its entry changes.
//!
//! The node's own API is polled by hotkey, so an entry is found whichever command submitted it.

use std::collections::BTreeSet;
use std::io::{self, IsTerminal as _};
use std::time::Duration;

use ganglion_api::Client;
use ganglion_api::states::{EntryStatus, Outlook};
use ganglion_api::submissions::{SubmissionDetail, ValidatorReport};
use ganglion_base::pause;
use ganglion_base::text::line;

use super::enroll::Enrollment;
use super::summary;
use crate::cli::common::clock::EpochClock;
use crate::cli::output;
use crate::cli::steps::entering::status::status_text;
use crate::cli::steps::prizes::payee::reminder_of_node;

const POLL: Duration = Duration::from_secs(1);
/// Validators report a round once its weights are revealed, which may be after the verdict.
const REPORT_DELAY_EPOCHS: u64 = 3;
/// Maximum number of kinds of problem shown for one entry, because validators choose their codes.
const PROBLEMS_MAX: usize = 4;

/// The part of an entry's status whose change deserves a line. It leaves out the figures and the
/// estimates, which change in every epoch.
#[derive(Debug, PartialEq, Eq)]
struct Stage {
    status: EntryStatus,
    place_in_queue: Option<u64>,
    /// This becomes false again when a new leader restarts the trial.
    has_figures: bool,
    second_trial: bool,
}

impl Stage {
    fn of(row: &SubmissionDetail) -> Self {
        let is_on_trial = row.status == EntryStatus::OnTrial;
        Self {
            status: row.status.clone(),
            place_in_queue: if row.status == EntryStatus::Queued { row.place } else { None },
            has_figures: is_on_trial && row.epochs > 0,
            second_trial: is_on_trial && row.second_trial,
        }
    }
}

fn headline(row: &SubmissionDetail) -> &'static str {
    let outlook = row.estimate.as_ref().map(|estimate| &estimate.outlook);
    match (&row.status, outlook) {
        (EntryStatus::Queued, _) => "Your entry is queued",
        (EntryStatus::OnTrial, Some(Outlook::Ahead)) => "Your entry is ahead",
        (EntryStatus::OnTrial, Some(Outlook::Behind)) => "Your entry is behind",
        (EntryStatus::OnTrial, Some(Outlook::Close)) => "Your entry's trial is close",
        (EntryStatus::OnTrial, _) => "Your entry is on trial",
        (EntryStatus::Leading, _) => "Your entry has won",
        (EntryStatus::Lost, _) => "Your entry has lost",
        (EntryStatus::Replaced, _) => "Your entry no longer leads",
        _ => "Your entry has a new status",
    }
}

/// What the terminal has shown about the hotkey's latest entry.
#[derive(Debug, Default)]
struct Shown {
    /// The commitment and the epoch of submission, since the same files can be entered again.
    entry: Option<(String, u64)>,
    stage: Option<Stage>,
    /// The headlines of this stage. Each is shown once, because a close trial changes its outlook often.
    headlines: BTreeSet<&'static str>,
    problem_codes: BTreeSet<Option<String>>,
    /// The last epoch in which the validators were asked for their reports.
    asked_at: Option<u64>,
}

impl Shown {
    /// Records `row`, and returns a headline if its status has changed.
    fn change(&mut self, row: &SubmissionDetail) -> Option<&'static str> {
        let entry = Some((row.commitment.clone(), row.submitted_at));
        if self.entry != entry {
            *self = Self { entry, ..Self::default() };
        }
        let stage = Some(Stage::of(row));
        if self.stage != stage {
            self.stage = stage;
            self.headlines.clear();
        }

        let headline = headline(row);
        self.headlines.insert(headline).then_some(headline)
    }

    /// Returns whether to ask the validators now: once in each epoch that may bring news of the trial.
    fn take_turn_to_ask(&mut self, row: &SubmissionDetail) -> bool {
        let age = row.epoch.saturating_sub(row.decided_at.unwrap_or(row.epoch));
        let is_due = row.status == EntryStatus::OnTrial
            || (row.status == EntryStatus::Lost && age <= REPORT_DELAY_EPOCHS);
        is_due && self.asked_at.replace(row.epoch) != Some(row.epoch)
    }

    /// Describes a problem of the entry, unless one of its kind has been shown.
    fn new_problem(&mut self, report: &ValidatorReport) -> Option<String> {
        let (_, submitted_at) = self.entry.as_ref()?;
        let problem = report.problem.as_ref()?;
        let epoch = report.problem_epoch.filter(|epoch| epoch >= submitted_at)?;
        let is_new = self.problem_codes.len() < PROBLEMS_MAX
            && self.problem_codes.insert(report.problem_code.clone());
        is_new.then(|| {
            format!("The validator with uid {} says of epoch {epoch}: {problem}", report.uid)
        })
    }
}

impl Enrollment {
    /// Follows the hotkey's entry for as long as the node runs. Returns at once unless the subnet is
    /// a competition and standard error is a terminal, so that files and services get only the log.
    pub(super) fn watch_entry(&self, client: &Client) {
        let is_competition = self.manifest.hyperparameters.extensions.competition.is_some();
        if !is_competition || self.global.json || !io::stderr().is_terminal() {
            return;
        }

        let mut shown = Shown::default();
        loop {
            match client.submission(self.hotkey) {
                Ok(row) => self.show_news(client, &row, &mut shown),
                Err(error) if error.status() == Some(404) && shown.entry.is_some() => {
                    shown = Shown::default();
                    announce("Your entry was removed", &["The ledger no longer lists it."]);
                }
                // There is no entry yet, or the node is busy.
                Err(_) => {}
            }
            pause(POLL);
        }
    }

    fn show_news(&self, client: &Client, row: &SubmissionDetail, shown: &mut Shown) {
        let flags = summary::flags(&self.global, &self.args);
        let details = format!("For details, run `ganglion submission status{flags}`.");
        let Ok(clock) = EpochClock::now(client) else { return };
        if let Some(headline) = shown.change(row) {
            let status = status_text(row, clock);
            let next_step = match &row.status {
                EntryStatus::Leading => reminder_of_node(client).or(Some(details.as_str())),
                EntryStatus::Lost => Some(details.as_str()),
                _ => None,
            };
            announce(headline, &Vec::from_iter([status.as_str()].into_iter().chain(next_step)));
        }

        if shown.take_turn_to_ask(row)
            && let Ok(reports) = client.submission_reports(self.hotkey)
            && reports.submission.commitment == row.commitment
        {
            for problem in reports.validators.iter().filter_map(|it| shown.new_problem(it)) {
                announce("Your entry failed in a round", &[&problem, &details]);
            }
        }
    }
}

/// Prints a bold headline and its sentences between blank lines, to stand out from the log.
fn announce(headline: &str, sentences: &[&str]) {
    let body: String = sentences.iter().map(|text| format!("    {}\n", line(text))).collect();
    output::note_table(&format!("\n\u{1b}[1m==> {headline}.\u{1b}[0m\n{body}"));
}

#[cfg(test)]
mod tests {
    use ganglion_types::{Hotkey, Rao};
    use serde_json::json;

    use super::*;

    fn row(status: &str, epoch: u64, epochs: u16) -> SubmissionDetail {
        let row = json!({
            "epoch": epoch, "uid": 1, "hotkey": "h", "author": "h", "commitment": "c", "size": 1,
            "submitted_at": 5, "status": status, "place": 1, "epochs": epochs, "hold": 768,
            "lead_ppm": epoch, "margin_ppm": 0,
        });
        serde_json::from_value(row).unwrap()
    }

    #[test]
    fn each_change_is_announced_once_and_a_mere_epoch_is_not() {
        let mut shown = Shown::default();
        let life = [
            ("queued", 0, true),
            ("queued", 0, false),
            ("on_trial", 0, true),
            ("on_trial", 1, true),
            ("on_trial", 2, false),
            // A new leader restarts the trial.
            ("on_trial", 0, true),
            ("leading", 16, true),
            ("leading", 16, false),
            ("replaced", 16, true),
        ];
        for (epoch, (status, epochs, is_news)) in (5..).zip(life) {
            assert_eq!(shown.change(&row(status, epoch, epochs)).is_some(), is_news, "{epoch}");
        }
    }

    #[test]
    fn a_wavering_trial_shows_each_outlook_once() {
        let mut shown = Shown::default();
        let period = json!({"epochs": 1, "ms": 1, "text": ""});
        let outlooks = ["close", "ahead", "close", "ahead", "behind", "close"];
        let headlines = outlooks.into_iter().filter_map(|outlook| {
            let estimate =
                json!({"outlook": outlook, "earliest": period, "likely": period, "text": ""});
            let mut row = row("on_trial", 9, 3);
            row.estimate = serde_json::from_value(estimate).unwrap();
            shown.change(&row)
        });
        assert_eq!(
            Vec::from_iter(headlines),
            ["Your entry's trial is close", "Your entry is ahead", "Your entry is behind"]
        );
    }

    #[test]
    fn the_same_files_entered_again_are_a_new_entry() {
        let mut shown = Shown::default();
        let mut entry = row("queued", 5, 0);
        assert!(shown.change(&entry).is_some());
        entry.submitted_at = 6;
        assert!(shown.change(&entry).is_some());
    }

    #[test]
    fn validators_are_asked_once_an_epoch_and_only_around_the_trial() {
        let mut shown = Shown::default();
        let mut asks = |status, epoch, decided_at| {
            let mut row = row(status, epoch, 1);
            row.decided_at = decided_at;
            shown.take_turn_to_ask(&row)
        };
        assert!(!asks("queued", 5, None));
        assert!(asks("on_trial", 6, None) && !asks("on_trial", 6, None));
        assert!(asks("lost", 10, Some(7)) && !asks("lost", 11, Some(7)));
    }

    #[test]
    fn each_kind_of_problem_is_shown_once_up_to_a_bound() {
        let mut shown = Shown::default();
        shown.change(&row("on_trial", 6, 1));
        let mut is_shown = |code: &str, epoch| {
            let mut report = ValidatorReport::new(0, &Hotkey::new([1; 32]), Rao::new(1));
            report.problem = Some("it failed".into());
            report.problem_code = Some(code.into());
            report.problem_epoch = Some(epoch);
            shown.new_problem(&report).is_some()
        };
        assert!(!is_shown("load_failed", 4), "that was an earlier trial of the same files");
        assert!(is_shown("load_failed", 6) && !is_shown("load_failed", 7));
        let invented = (0..100).filter(|code| is_shown(&code.to_string(), 8)).count();
        assert_eq!(invented, PROBLEMS_MAX - 1);
    }
}
