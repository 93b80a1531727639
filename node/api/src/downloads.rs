//! API types for the archives that a node offers to browsers.

use serde::Serialize;
use utoipa::ToSchema;

use crate::states::DownloadState;

/// `GET /v1/downloads`: what a visitor can download from this node right now.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct Downloads {
    /// The package in force. Null if the subnet has none, or is not a competition.
    pub package: Option<PackageDownload>,
    /// Whether this node offers a leader once it is public.
    pub offers_leader: bool,
    /// The leading submission of each active track that has one.
    pub leaders: Vec<LeaderDownload>,
}

/// An uncompressed tar archive without a top directory, and whether this node serves it.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct Download {
    /// `ready`, `fetching`, `failed`, `private` or `not_offered`. Other values may be added.
    #[schema(value_type = String)]
    pub state: DownloadState,
    /// The archive's address, relative to the explorer's page. Null unless it is ready.
    pub url: Option<String>,
    /// The name under which a browser saves the archive.
    pub file_name: String,
    /// The archive's size.
    pub bytes: u64,
    /// Why the archive is not served. Null if it is ready.
    pub reason: Option<String>,
}

/// The archive of the subnet's package.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct PackageDownload {
    /// The archive.
    #[serde(flatten)]
    pub download: Download,
    /// The package's digest, which the ledger records.
    pub digest: String,
}

/// The archive of a track's leading submission.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct LeaderDownload {
    /// The archive.
    #[serde(flatten)]
    pub download: Download,
    /// The track's name. Null in a subnet without tracks.
    pub track: Option<String>,
    /// The leader's uid.
    pub uid: u16,
    /// The submission's commitment, which the ledger records.
    pub commitment: String,
    /// The first epoch in which the submission is public. Null unless it is private.
    pub released_at: Option<u64>,
    /// An estimate of the time until that epoch begins.
    pub released_in_ms: Option<u64>,
}
