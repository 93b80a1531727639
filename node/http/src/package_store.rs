//! What the routes for the subnet's package need from the node.

use futures::future::BoxFuture;
use ganglion_api::package::SubnetPackages;
use ganglion_api::submissions::Holding;
use ganglion_types::Digest;
use ganglion_types::submission::SubmissionIndex;

use crate::UploadError;

/// Holds the archives of packages, by their digests.
pub trait PackageStore: Send + Sync + std::fmt::Debug {
    /// The packages that the certified state names.
    fn status(&self) -> SubnetPackages;

    /// A verified part, or without a number the encoded index, if this node holds it.
    fn content(&self, digest: Digest, part: Option<u32>) -> BoxFuture<'_, Option<Vec<u8>>>;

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
