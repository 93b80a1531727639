//! The index and commitment of a submission, and the messages that transfer it.

use ganglion_types::proto::{self, submission_request::Wanted, submission_response::Content};
use ganglion_types::submission::{PART_BYTES, SubmissionIndex, commitment};

use super::{digest, hotkey, rpc};
use crate::vectors::Line;

pub(super) fn request(wanted: Wanted) -> proto::SubmissionRequest {
    proto::SubmissionRequest {
        author: hotkey(1).as_bytes().to_vec(),
        commitment: digest(8).as_bytes().to_vec(),
        wanted: Some(wanted),
        ..proto::SubmissionRequest::default()
    }
}

pub(super) fn response(content: Content) -> proto::SubmissionResponse {
    proto::SubmissionResponse { held: 2_097_152, content: Some(content) }
}

fn report() -> proto::SubmissionReport {
    let mut report = proto::SubmissionReport::default();
    (report.transfer_problem, report.problem) = ("timed out".into(), "crashed".into());
    (report.rounds, report.last_epoch, report.problem_epoch) = (5, 300, 298);
    (report.score, report.leader_score) = (910_000, Some(0));
    report
}

pub(super) fn lines() -> Vec<Line> {
    let parts = [&vec![b'7'; 512 * 1024][..], b"rest"].map(SubmissionIndex::hash_part);
    let index = SubmissionIndex::new(PART_BYTES + 4, parts.into()).unwrap();
    let committed = commitment(&hotkey(1), &index.digest());
    let named = |name| format!("submission/{name}");
    vec![
        Line::new("submission_index", index.to_bytes(), index.digest().as_bytes()),
        Line::new("hash/submission", Vec::new(), committed.as_bytes()),
        rpc::line(named("index_request"), &request(Wanted::Index(true))),
        rpc::line(named("report_request"), &request(Wanted::Report(true))),
        rpc::line(named("index"), &response(Content::Index(index.to_bytes()))),
        rpc::line(named("report"), &response(Content::Report(report()))),
    ]
}
