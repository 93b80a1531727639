//! The reserved entry of the task params by which the ledger refers to a subnet's package
//! (`docs/spec/packages.md`).

use crate::ids::Digest;
use crate::proto;
use crate::submission::SubmissionIndex;
use crate::task_params::{ParamValue, TaskParams};

/// The key of the entry, whose value is `{ digest = "HEX", size = BYTES }`.
pub const PARAM: &str = "ganglion.package";
/// Maximum size of a package archive in bytes.
pub const BYTES_MAX: u64 = 64 << 20;

/// Identifies the archive of a package.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PackageId {
    /// The content digest of the archive's index.
    pub digest: Digest,
    /// The size of the archive in bytes.
    pub size: u64,
}

impl PackageId {
    /// The package that `params` refer to; `None` if the entry is missing or malformed, or its size
    /// is out of range.
    #[must_use]
    pub fn of(params: &TaskParams) -> Option<Self> {
        let ParamValue::Table(entry) = params.0.get(PARAM)? else { return None };
        let (ParamValue::Text(digest), ParamValue::Integer(size)) =
            (entry.0.get("digest")?, entry.0.get("size")?)
        else {
            return None;
        };
        let size = u64::try_from(*size).ok().filter(|size| (1..=BYTES_MAX).contains(size))?;
        Some(Self { digest: Digest::from_hex(digest)?, size })
    }

    /// The package whose archive has this index.
    #[must_use]
    pub fn of_index(index: &SubmissionIndex) -> Self {
        Self { digest: index.digest(), size: index.size() }
    }

    /// Sets the package entry of `params` to this package.
    pub fn put_into(self, params: &mut TaskParams) {
        let entry = [
            ("digest".to_owned(), ParamValue::Text(self.digest.to_hex())),
            ("size".to_owned(), ParamValue::Integer(i64::try_from(self.size).unwrap_or(i64::MAX))),
        ];
        params.0.insert(PARAM.to_owned(), ParamValue::Table(TaskParams(entry.into())));
    }
}

/// Returns `params` without the package entry, as they are passed to workers.
#[must_use]
pub fn without_package(params: &TaskParams) -> TaskParams {
    let mut rest = params.clone();
    rest.0.remove(PARAM);
    rest
}

impl From<proto::PackageRequest> for proto::request::Request {
    fn from(request: proto::PackageRequest) -> Self {
        Self::Extension(proto::ExtensionRequest { package: Some(request), ..Default::default() })
    }
}

impl From<proto::PackageResponse> for proto::response::Response {
    fn from(response: proto::PackageResponse) -> Self {
        Self::Extension(proto::ExtensionResponse { package: Some(response), ..Default::default() })
    }
}
