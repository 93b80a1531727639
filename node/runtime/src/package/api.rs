//! Gives the HTTP server access to packages: their status, downloads and uploads.

use bytes::Bytes;
use ganglion_api::package::{PackageState, PackageStatus, PackageUpgrade, SubnetPackages};
use ganglion_api::states::Confinement;
use ganglion_api::submissions::Holding;
use ganglion_package::{AllowList, describe};
use ganglion_types::Digest;
use ganglion_types::package::PackageId;
use ganglion_types::submission::SubmissionIndex;

use super::Packages;
use super::policy::{PolicyInputs, Progress};
use super::schedule::Upgrade;
use crate::competition::submissions::{UploadError, blocking, lock};

fn status(policy: &PolicyInputs<'_>, allowed: &AllowList, id: PackageId) -> PackageStatus {
    let mut status = PackageStatus::new(id, policy.allows(&id.digest));
    let Some(progress) = policy.progress.get(&id.digest) else { return status };
    status.state = match progress {
        Progress { installed: Some(_), .. } if status.allowed => PackageState::Ready,
        Progress { failure: Some(_), .. } => PackageState::Failed,
        Progress { is_preparing: true, .. } => PackageState::Preparing,
        Progress { project: Some(_), .. } => PackageState::Fetched,
        _ => PackageState::Fetching,
    };
    status.problem = progress.failure.clone().or_else(|| progress.transfer_problem.clone());
    if let Some(project) = &progress.project {
        describe(&mut status, project);
        status.confinement = Some(Confinement::named(allowed.enforcement(project.confined).name()));
    }
    status
}

fn upgrade(policy: &PolicyInputs<'_>, allowed: &AllowList, upgrade: &Upgrade) -> PackageUpgrade {
    let package = status(policy, allowed, upgrade.package);
    PackageUpgrade::new(package, upgrade.from_epoch, upgrade.revision, upgrade.is_decided)
}

impl Packages {
    /// Returns the status of the packages that the certified state names.
    pub fn status(&self) -> SubnetPackages {
        let state = self.0.view.state();
        let local = lock(&self.0.local);
        let policy = self.policy(&state, &local, None);
        let schedule = &policy.schedule;
        let allowed = &self.0.host.allowed;

        let mut packages = SubnetPackages {
            current: schedule.current.map(|id| status(&policy, allowed, id)),
            upcoming: schedule.upcoming().map(|next| upgrade(&policy, allowed, next)),
            ..SubnetPackages::default()
        };
        let others = schedule.upgrades.iter().skip(packages.upcoming.iter().len());
        packages.proposed = others.map(|next| upgrade(&policy, allowed, next)).collect();
        packages
    }

    /// Returns whether this node holds the whole archive of a package, and has found it valid.
    pub fn holds(&self, id: PackageId) -> bool {
        // Unpacking refuses what would be unsafe for a visitor's `tar` too, such as links.
        let is_unpacked = self.project(id).is_some();
        is_unpacked && self.held_bytes(id) == id.size
    }

    /// Returns the README of a package that this node has unpacked, as JSON. With its pictures it
    /// can have many megabytes, so all responses share these bytes.
    pub fn readme(&self, digest: Digest) -> Option<Bytes> {
        lock(&self.0.local).progress.get(&digest)?.readme.clone()
    }

    /// Returns the `sample.json` of a package that this node has unpacked.
    pub fn sample_input(&self, digest: Digest) -> Option<Vec<u8>> {
        lock(&self.0.local).progress.get(&digest)?.sample.clone()
    }

    /// Begins or resumes the upload of a package that is about to be proposed.
    pub async fn begin_upload(&self, index: SubmissionIndex) -> Result<Holding, UploadError> {
        let this = self.clone();
        let digest = index.digest();
        blocking(move || {
            this.update_persisted(|persisted| persisted.add_upload(&digest));
            this.0.store.begin_upload(digest, index)
        })
        .await
    }

    /// Stores the next part of an upload.
    pub async fn upload_part(
        &self,
        digest: Digest,
        number: u32,
        bytes: Vec<u8>,
    ) -> Result<Holding, UploadError> {
        let this = self.clone();
        blocking(move || this.0.store.upload_part(&digest, number, &bytes)).await
    }
}
