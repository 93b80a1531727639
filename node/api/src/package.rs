//! Types of the routes for the subnet's package. Descriptions, links and commands are untrusted text.

use ganglion_types::package::PackageId;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::states::Confinement;

/// `GET /v1/package`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SubnetPackages {
    /// The package in force; null only while a subnet's first package is pending.
    pub current: Option<PackageStatus>,
    /// The next approved upgrade.
    pub upcoming: Option<PackageUpgrade>,
    /// The other upgrades: those that still need approvals, and later ones.
    pub proposed: Vec<PackageUpgrade>,
}

impl SubnetPackages {
    /// Returns the current package and every pending one.
    pub fn all(&self) -> impl Iterator<Item = &PackageStatus> {
        let pending = self.upcoming.iter().chain(&self.proposed);
        self.current.iter().chain(pending.map(|upgrade| &upgrade.package))
    }
}

/// The installation state of a package on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum PackageState {
    /// The package is being downloaded.
    Fetching,
    /// The package is unpacked, but the node does not need its code or lacks consent to run it.
    Fetched,
    /// The package's requirements are being installed.
    Preparing,
    /// The package's programs can run.
    Ready,
    /// Unpacking or installing failed.
    Failed,
}

impl PackageState {
    /// Returns the state's name in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Fetching => "fetching",
            Self::Fetched => "fetched",
            Self::Preparing => "preparing",
            Self::Ready => "ready",
            Self::Failed => "failed",
        }
    }
}

/// A package's status on the queried node. The fields from `ganglion.toml` are null until it is
/// fetched.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PackageStatus {
    /// Hash that identifies the package's content, hex.
    pub digest: String,
    /// Size of the archive in bytes.
    pub size: u64,
    /// Installation state on this node.
    #[serde(deserialize_with = "known_state")]
    pub state: PackageState,
    /// Whether the node's operator has consented to running the package.
    pub allowed: bool,
    /// Why fetching, unpacking or installing fails. It may have several lines.
    pub problem: Option<String>,
    /// The package's description of the subnet.
    pub description: Option<String>,
    /// Links to further documentation.
    pub links: Vec<PackageLink>,
    /// The command of the validators' worker.
    pub validator: Option<String>,
    /// The command of a worker for miners.
    pub miner: Option<String>,
    /// The command that loads a competition's submissions.
    pub runner: Option<String>,
    /// The file that lists the package's Python requirements.
    pub requirements: Option<String>,
    /// The required Python version, such as `3.12` or `>=3.11`.
    pub python: Option<String>,
    /// How the package's code runs on this node: `confined`, `partly` or `unconfined`.
    #[schema(value_type = Option<String>)]
    pub confinement: Option<Confinement>,
}

impl PackageStatus {
    /// Creates the status of a package that is not fetched yet.
    #[must_use]
    pub fn new(id: PackageId, allowed: bool) -> Self {
        Self {
            digest: id.digest.to_hex(),
            size: id.size,
            state: PackageState::Fetching,
            allowed,
            problem: None,
            description: None,
            links: Vec::new(),
            validator: None,
            miner: None,
            runner: None,
            requirements: None,
            python: None,
            confinement: None,
        }
    }
}

/// A web link from a package's description.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PackageLink {
    /// The link's label.
    pub name: String,
    /// The URL, which begins with `https://`.
    pub url: String,
}

impl PackageLink {
    /// Creates a link.
    #[must_use]
    pub const fn new(name: String, url: String) -> Self {
        Self { name, url }
    }
}

/// A package that a pending revision names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PackageUpgrade {
    /// The package.
    #[serde(flatten)]
    pub package: PackageStatus,
    /// The epoch in which the upgrade takes effect; the earliest possible one while the revision
    /// needs approvals.
    pub from_epoch: u64,
    /// The revision's number.
    pub revision: u64,
    /// Whether the revision has enough approvals.
    pub decided: bool,
}

impl PackageUpgrade {
    /// Creates an upgrade entry.
    #[must_use]
    pub const fn new(
        package: PackageStatus,
        from_epoch: u64,
        revision: u64,
        decided: bool,
    ) -> Self {
        Self { package, from_epoch, revision, decided }
    }
}

fn known_state<'de, D: serde::Deserializer<'de>>(json: D) -> Result<PackageState, D::Error> {
    crate::states::or_nearest(json, PackageState::Preparing)
}
