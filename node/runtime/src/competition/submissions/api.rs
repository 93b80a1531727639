//! Gives the HTTP server access to submissions: uploads, downloads and reports.

use ganglion_api::submissions::{Holding, ValidatorReport};
use ganglion_consensus::ledger::Submission;
use ganglion_types::Digest;
use ganglion_types::submission::{SubmissionIndex, commitment};
use tokio::time::Instant;

use super::{MachineProblem, Submissions, UploadError, blocking, lock};
use crate::leaderboard::entries;

impl Submissions {
    /// Returns this node's submission as recorded in the ledger. After a hotkey rotation, its
    /// author is the former hotkey.
    fn own_row(&self) -> Option<Submission> {
        let state = self.0.view.state();
        state.submissions().get(&state.uid_of(&self.0.me)?).cloned()
    }
}

impl Submissions {
    /// Begins or resumes the upload of a submission by this node's hotkey.
    pub async fn begin_upload(&self, index: SubmissionIndex) -> Result<Holding, UploadError> {
        let this = self.clone();
        blocking(move || {
            let recorded =
                this.own_row().filter(|row| row.status.is_pending() || row.status.is_evaluated());
            let recorded =
                recorded.filter(|row| index.matches(&row.author, &row.commitment, row.size));
            let name = recorded
                .map_or_else(|| commitment(&this.0.me, &index.digest()), |row| row.commitment);
            this.0.store.begin_upload(name, index)
        })
        .await
    }

    /// Stores the next part of an upload.
    pub async fn upload_part(
        &self,
        commitment: Digest,
        number: u32,
        bytes: Vec<u8>,
    ) -> Result<Holding, UploadError> {
        let this = self.clone();
        blocking(move || this.0.store.upload_part(&commitment, number, &bytes)).await
    }

    /// Returns how much of the submission this node stores.
    pub fn holding(&self, row: &Submission) -> Holding {
        let problem = self.0.reports.transfer_problem(row);
        Holding::new(&row.commitment, row.size, self.0.store.held(row), problem)
    }

    /// Makes this node fetch a submission and keep it for a while.
    pub fn demand(&self, row: &Submission) {
        if lock(&self.0.demands).insert(entries::key(row), Instant::now()).is_none() {
            self.0.wake.notify_one();
        }
    }

    /// Returns a verified part, if this node holds it.
    pub async fn part(&self, row: &Submission, number: u32) -> Option<Vec<u8>> {
        // Refresh the demand, so that the archive is not deleted during a download.
        if let Some(asked) = lock(&self.0.demands).get_mut(&entries::key(row)) {
            *asked = Instant::now();
        }
        self.stored_part(row, number).await
    }

    /// Asks each member of the committee for its report.
    pub async fn reports(&self, row: &Submission) -> Vec<ValidatorReport> {
        self.validator_reports(row).await
    }

    /// Whether this node has the setting `host_leader`.
    pub fn hosts_leader(&self) -> bool {
        self.0.host_leader
    }

    /// Whether this node has the setting `offer_leader`.
    pub fn offers_leader(&self) -> bool {
        self.0.offer_leader
    }

    /// Why this node cannot store a submission, in words that anybody may read.
    pub fn storage_problem(&self, row: &Submission) -> Option<String> {
        Some(match self.machine_problem(row)? {
            MachineProblem::NoCapacity(reason) => reason,
            // The operating system's error may contain a path.
            MachineProblem::Disk(_) => "the node cannot write it to its disk".into(),
        })
    }

    /// The setting `host_track`; `None` stands for the default track.
    pub fn hosted_track(&self) -> Option<&str> {
        self.0.host_track.as_deref()
    }
}
