//! Types of the routes for the subnet's package. Descriptions, links and commands are untrusted text.

use ganglion_types::package::PackageId;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// `GET /v1/package`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SubnetPackages {
    /// The package in force; null only while a subnet's first package is pending.
    pub current: Option<PackageStatus>,
    /// The next upgrade that is decided.
    pub upcoming: Option<PackageUpgrade>,
    /// The other upgrades: those that still need approvals, and later ones.
    pub proposed: Vec<PackageUpgrade>,
}

impl SubnetPackages {
    /// The current package and every pending one.
    pub fn all(&self) -> impl Iterator<Item = &PackageStatus> {
        let pending = self.upcoming.iter().chain(&self.proposed);
        self.current.iter().chain(pending.map(|upgrade| &upgrade.package))
    }
}

/// How far a node is with a package.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum PackageState {
    /// Its bytes have not arrived.
    Fetching,
    /// It is unpacked. The node does not need or may not run its code.
    Fetched,
    /// Its requirements are being installed.
    Preparing,
    /// Its programs can run.
    Ready,
    /// Unpacking or installing failed.
    Failed,
}

impl PackageState {
    /// As in JSON.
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

/// A package as the asked node has it. What `ganglion.toml` says is null until it is fetched.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PackageStatus {
    /// Names its content.
    pub digest: String,
    /// Bytes of its archive.
    pub size: u64,
    /// How far the node is with it.
    pub state: PackageState,
    /// Whether the node's operator has consented to it.
    pub allowed: bool,
    /// Why fetching, unpacking or installing fails. It may have several lines.
    pub problem: Option<String>,
    /// What the subnet is for.
    pub description: Option<String>,
    /// Further reading.
    pub links: Vec<PackageLink>,
    /// The command of the validators' worker.
    pub validator: Option<String>,
    /// The command of a worker for miners.
    pub miner: Option<String>,
    /// The command that loads a competition's submissions.
    pub runner: Option<String>,
    /// The file that lists its Python requirements.
    pub requirements: Option<String>,
    /// The version of Python that it needs, such as `3.12` or `>=3.11`.
    pub python: Option<String>,
    /// How its code runs on this node: `confined`, `partly` or `unconfined`.
    pub confinement: Option<String>,
}

impl PackageStatus {
    /// A package that is not fetched yet.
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

/// A link of a package.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PackageLink {
    /// Its label.
    pub name: String,
    /// Begins with `https://`.
    pub url: String,
}

impl PackageLink {
    /// From its values.
    #[must_use]
    pub const fn new(name: String, url: String) -> Self {
        Self { name, url }
    }
}

/// A package that a pending revision names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PackageUpgrade {
    /// The package.
    #[serde(flatten)]
    pub package: PackageStatus,
    /// Its first epoch; the earliest one while the revision needs approvals.
    pub from_epoch: u64,
    /// The revision's number.
    pub revision: u64,
    /// Whether the revision has its approvals.
    pub decided: bool,
}

impl PackageUpgrade {
    /// From its values.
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
