//! The requests for submissions that nodes send to each other. The network limits their rate.

use std::time::Duration;

use futures::future::join_all;
use ganglion_api::rounds::ScoreReason;
use ganglion_api::submissions::ValidatorReport;
use ganglion_api::{Privacy, former_winners, has_private_entries};
use ganglion_consensus::ledger::Submission;
use ganglion_p2p::RequestError;
use ganglion_types::proto::submission_request::Wanted;
use ganglion_types::proto::submission_response::Content;
use ganglion_types::{Digest, Hotkey, proto};
use tokio::time::{Instant, timeout_at};

use super::private::redact;
use super::{Submissions, blocking};
use crate::leaderboard::details::{Details, metric_value};
use crate::leaderboard::entries::bounded;

/// Maximum number of report requests in flight.
pub(super) const REPORT_REQUESTS: usize = 32;
/// Timeout for one validator's report. `REPORTS_TIME` is the timeout for collecting all reports.
pub(crate) const REPORT_TIME: Duration = Duration::from_secs(3);
pub(crate) const REPORTS_TIME: Duration = Duration::from_secs(7);

impl Submissions {
    /// Answers the submission request of an authenticated `peer`. The response is empty unless the
    /// certified state has a matching submission or former leader. Private content is omitted
    /// unless `peer` may read it.
    pub(crate) async fn answer(
        &self,
        peer: Hotkey,
        asked: proto::SubmissionRequest,
    ) -> proto::SubmissionResponse {
        let state = self.0.view.state();
        let winners: Vec<_> = former_winners(&state).collect();
        // Identify the author by the uid's current hotkey. After a rotation, `row.author` is the
        // former hotkey, which may have been stolen.
        let own = state.uid_of(&peer);
        let rows = state.submissions().iter().map(|(uid, row)| (own == Some(*uid), row));
        let rows = rows.chain(winners.iter().map(|(_, row)| (false, row))).filter(|(_, row)| {
            row.commitment.as_bytes()[..] == asked.commitment
                && row.author.as_bytes()[..] == asked.author
        });

        let mut response = proto::SubmissionResponse::default();
        // If this node has not certified the win yet, fall through to the lookup by ledger row.
        if asked.won_at > 0
            && let Some(mut report) = self.0.reports.of_winner(asked.won_at, &asked.commitment)
        {
            if has_private_entries(&state) {
                redact(&mut report);
            }
            response.content = Some(Content::Report(report));
            return response;
        }

        // A winner must not hide its archive behind a new row that has the wrong size.
        let best = rows.min_by_key(|(is_author, row)| (self.0.store.of(row).is_none(), !is_author));
        let Some((is_author, row)) = best else {
            return response;
        };
        response.held = self.0.store.held(row);
        let may_read = Privacy::of(&state, row).admits(&peer);

        response.content = match asked.wanted {
            Some(Wanted::Report(_)) => {
                let mut report = self.0.reports.of(row, is_author);
                if !may_read {
                    redact(&mut report);
                }
                Some(Content::Report(report))
            }
            _ if !may_read => None,
            Some(Wanted::Index(_)) => self.index(row).map(Content::Index),
            Some(Wanted::Part(number)) => self.stored_part(row, number).await.map(|bytes| {
                metrics::counter!("ganglion_submission_bytes_total", "direction" => "sent")
                    .increment(bytes.len() as u64);
                Content::Part(bytes)
            }),
            _ => None,
        };
        response
    }

    /// Returns the encoded index, if this node holds it.
    pub fn index(&self, row: &Submission) -> Option<Vec<u8>> {
        self.0.store.of(row).map(|entry| entry.index.to_bytes())
    }

    pub(super) async fn stored_part(&self, row: &Submission, number: u32) -> Option<Vec<u8>> {
        let entry = self.0.store.of(row)?;
        blocking(move || entry.read(number).ok().flatten()).await
    }

    pub(super) async fn ask(
        &self,
        peer: Hotkey,
        row: &Submission,
        wanted: Wanted,
        limit: Duration,
    ) -> Result<proto::SubmissionResponse, RequestError> {
        self.send(peer, request(&row.author, &row.commitment, wanted), limit).await
    }

    pub(crate) async fn send(
        &self,
        peer: Hotkey,
        asked: proto::SubmissionRequest,
        limit: Duration,
    ) -> Result<proto::SubmissionResponse, RequestError> {
        if peer == self.0.me {
            return Ok(self.answer(peer, asked).await);
        }
        let request = proto::Request { request: Some(asked.into()) };
        match self.0.network.ask(peer, request, limit).await?.response {
            Some(proto::response::Response::Extension(proto::ExtensionResponse {
                submission: Some(response),
                ..
            })) => Ok(response),
            _ => Err(RequestError::Malformed),
        }
    }

    /// Collects each committee member's report on `row`.
    pub(super) async fn validator_reports(&self, row: &Submission) -> Vec<ValidatorReport> {
        let state = self.0.view.state();
        let deadline = Instant::now() + REPORTS_TIME;
        let mut committee = state.committee();
        // Ask in order of descending stake, so that a timeout omits the members with the least.
        committee.sort_by_key(|member| std::cmp::Reverse(member.stake));
        let asked = committee.iter().map(|member| {
            timeout_at(deadline, async {
                let _permit = self.0.report_permits.acquire().await;
                self.ask(member.hotkey, row, Wanted::Report(true), REPORT_TIME).await
            })
        });
        let answers = join_all(asked).await;

        let mut reports = Vec::new();
        for (member, answer) in committee.iter().zip(answers) {
            let uid = state.uid_of(&member.hotkey).map_or(0, |uid| uid.get());
            let mut report = ValidatorReport::new(uid, &member.hotkey, member.stake);
            match answer.unwrap_or(Err(RequestError::TimedOut)) {
                Ok(proto::SubmissionResponse {
                    held,
                    content: Some(Content::Report(sent)),
                    ..
                }) => {
                    fill(&mut report, held.min(row.size), &sent);
                }
                Ok(_) => report.error = Some("it does not know this record yet".into()),
                Err(error) => report.error = Some(bounded(&error.to_string())),
            }
            reports.push(report);
        }
        reports.sort_by_key(|report| report.uid);
        reports
    }
}

pub(crate) fn request(
    author: &Hotkey,
    commitment: &Digest,
    wanted: Wanted,
) -> proto::SubmissionRequest {
    proto::SubmissionRequest {
        author: author.as_bytes().to_vec(),
        commitment: commitment.as_bytes().to_vec(),
        wanted: Some(wanted),
        ..proto::SubmissionRequest::default()
    }
}

fn fill(report: &mut ValidatorReport, held: u64, sent: &proto::SubmissionReport) {
    let was_evaluated = sent.rounds > 0;
    report.held_bytes = held;
    report.rounds = sent.rounds;
    report.transfer_problem = problem_text(&sent.transfer_problem);
    report.last_epoch = was_evaluated.then_some(sent.last_epoch);
    report.score_ppm = was_evaluated.then_some(sent.score);
    report.leader_score_ppm = sent.leader_score;
    report.problem = problem_text(&sent.problem);
    report.problem_epoch = report.problem.is_some().then_some(sent.problem_epoch);
    let details = Details::read(&sent.details).unwrap_or_default();
    report.problem_code = details.problem_code;
    report.metrics = details.metrics.into_iter().filter_map(metric_value).collect();
    if let Some((epoch, reasons)) = details.reasons {
        report.reasons_epoch = Some(epoch);
        report.reasons =
            reasons.into_iter().map(|(text, count)| ScoreReason::new(text, count)).collect();
    }
}

fn problem_text(text: &str) -> Option<String> {
    Some(bounded(text)).filter(|text| !text.is_empty())
}
