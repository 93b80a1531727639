//! Hides from callers without the API token: private submissions, messages that may quote them or
//! private inputs, and a validator's scores before it has revealed its weights.

use axum::http::HeaderMap;
use ganglion_api::rounds::{RoundProblem, Rounds};
use ganglion_api::submissions::SubmissionReports;
use ganglion_api::{Privacy, has_private_entries};
use ganglion_base::diagnostics::Code;
use ganglion_consensus::ledger::Submission;
use ganglion_types::Epoch;

use crate::{ApiError, App, token};

const WITHHELD: &str =
    "inputs or submissions are private, so details need the token: run `ganglion rounds`";

/// Denies access to a private submission, unless this node may read it and the caller has the API
/// token.
pub(crate) fn check(app: &App, headers: &HeaderMap, row: &Submission) -> Result<(), ApiError> {
    let (state, me) = app.context.view.read(|now| (now.state.clone(), now.hotkey));
    let privacy = Privacy::of(&state, row);
    if !privacy.is_private || (privacy.admits(&me) && token::allowed(app, headers).is_ok()) {
        return Ok(());
    }
    let message = format!("the submission is {}", privacy.describe());
    Err(ApiError::forbidden(message).with_cause(&Code::SUBMISSION_PRIVATE))
}

/// Returns whether the caller must not see texts from the scorer or the sandbox.
pub(crate) fn hides_worker_texts(app: &App, headers: &HeaderMap) -> bool {
    has_private_texts(app) && token::allowed(app, headers).is_err()
}

/// Returns whether texts from the scorer or the sandbox may quote a private submission or input.
pub(crate) fn has_private_texts(app: &App) -> bool {
    let state = app.context.view.state();
    let is_competition = state.hyperparameters().extensions.competition.is_some();
    let worker = app.context.view.worker();
    worker.is_some_and(|it| has_private_entries(&state) || it.has_private_errors(is_competition))
}

pub(crate) fn redact_reports(reports: &mut SubmissionReports) {
    reports.local.problem = None;
    for report in &mut reports.validators {
        report.problem.clone_from(&report.problem_code);
        report.transfer_problem = None;
        report.reasons = Vec::new();
        report.reasons_epoch = None;
    }
}

/// Replaces a message by one that names only the cause, which is a fixed code and public anyway.
fn redact_problem(RoundProblem { cause, message }: &mut RoundProblem) {
    *message = format!("{cause} (see `ganglion explain {cause}`); {WITHHELD}");
}

/// Any program on this machine reaches the API, even a confined miner. Once an epoch is certified, nobody
/// can commit to weights for it, and the validator gossips its own.
pub(crate) fn hide_unrevealed_scores(app: &App, headers: &HeaderMap, all: &mut Rounds) {
    if token::allowed(app, headers).is_ok() {
        return;
    }
    hide_scores_after(app.context.view.state().epoch(), all);
}

fn hide_scores_after(certified: Epoch, all: &mut Rounds) {
    for round in all.rounds.iter_mut().filter(|round| round.epoch > certified.get()) {
        round.miner_reasons.clear();
        for miner in round.validator.iter_mut().flat_map(|validator| &mut validator.miners) {
            miner.score = None;
            miner.service = None;
            miner.problem = None;
        }
    }
}

pub(crate) fn redact_rounds(all: &mut Rounds) {
    if let Some(problem) = &mut all.problem {
        redact_problem(problem);
    }
    for round in &mut all.rounds {
        round.miner_reasons.clear();
        round.problems.iter_mut().for_each(redact_problem);
        let miners = round.validator.iter_mut().flat_map(|validator| &mut validator.miners);
        for text in miners.filter_map(|miner| miner.problem.as_mut()) {
            *text = WITHHELD.into();
        }
    }
}

#[cfg(test)]
mod tests {
    use ganglion_api::rounds::{MinerOutcome, RoundReport, ValidatorRound};
    use ganglion_runtime::rounds::report::Cause;

    use super::*;

    #[test]
    fn only_the_scores_of_the_open_epoch_are_hidden() {
        let miners = vec![MinerOutcome { score: Some(0.5), ..MinerOutcome::default() }];
        let validator = Some(ValidatorRound { miners, ..ValidatorRound::default() });
        let round =
            |epoch| RoundReport { epoch, validator: validator.clone(), ..RoundReport::default() };
        let mut all = Rounds { rounds: vec![round(8), round(7)], ..Rounds::default() };
        hide_scores_after(Epoch::new(7), &mut all);

        let scores = all.rounds.iter().flat_map(|it| &it.validator).map(|it| it.miners[0].score);
        assert_eq!(Vec::from_iter(scores), [None, Some(0.5)]);
    }

    #[test]
    fn a_redacted_problem_names_its_cause_and_nothing_of_its_message() {
        let mut rounds = Rounds {
            problem: Some(Cause::Loading.with("reading patient-7.csv".into())),
            ..Rounds::default()
        };
        redact_rounds(&mut rounds);

        let expected = format!("loading (see `ganglion explain loading`); {WITHHELD}");
        assert_eq!(rounds.problem.unwrap().message, expected);
    }
}
