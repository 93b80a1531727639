//! The storage interface behind the package routes.

use axum::body::Bytes;
use futures::future::BoxFuture;
use ganglion_api::package::SubnetPackages;
use ganglion_api::submissions::Holding;
use ganglion_types::Digest;
use ganglion_types::package::PackageId;
use ganglion_types::submission::SubmissionIndex;

use crate::UploadError;

/// Stores package archives by digest.
pub trait PackageStore: Send + Sync + std::fmt::Debug {
    /// Returns the status of the packages that the certified state names.
    fn status(&self) -> SubnetPackages;

    /// Returns a verified part, or the encoded index if `part` is `None`, provided that this node
    /// stores it.
    fn content(&self, digest: Digest, part: Option<u32>) -> BoxFuture<'_, Option<Vec<u8>>>;

    /// Returns whether this node holds the whole archive of a package, and has found it valid.
    fn holds(&self, _id: PackageId) -> bool {
        false
    }

    /// Returns the README of a package that this node has unpacked, as JSON. With its pictures it
    /// can have many megabytes, so all responses share these bytes.
    fn readme(&self, _digest: Digest) -> Option<Bytes> {
        None
    }

    /// Returns the `sample.json` of a package that this node has unpacked.
    fn sample_input(&self, _digest: Digest) -> Option<Vec<u8>> {
        None
    }

    /// Begins or resumes the upload of a package that is about to be proposed.
    fn begin_upload(&self, index: SubmissionIndex) -> BoxFuture<'_, Result<Holding, UploadError>>;

    /// Stores the next part of an upload.
    fn upload_part(
        &self,
        digest: Digest,
        number: u32,
        bytes: Vec<u8>,
    ) -> BoxFuture<'_, Result<Holding, UploadError>>;
}
