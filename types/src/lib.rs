//! Protocol types and units shared by all other crates.
//!
//! This crate does no IO, reads no clock and uses no randomness. It defines the data that crosses
//! crate boundaries, the network or the disk: ids, amounts, signed items and their canonical
//! encoding.
//!
//! Start with [`Item`] (a participant's signed message), [`Cut`] (the items that count for an
//! epoch), [`Manifest`] (the definition of a subnet) and [`codec::Canonical`] (the encoding).
//!
//! Invariants:
//! - bytes decode only if re-encoding the decoded value gives the same bytes;
//! - every signature is over a domain-separated preimage that names the subnet, see [`sign`];
//! - no public type belongs to the BFT library, libp2p or sled.
//!
//! ```text
//! Item (signed) ──id──► InclusionList ──cited by──► Cut ──precommits──► Certificate
//! ```
#![deny(clippy::float_arithmetic, clippy::arithmetic_side_effects, clippy::as_conversions)]
#![cfg_attr(
    not(test),
    deny(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing)
)]

mod accumulator;
pub mod agreement;
pub mod amount;
pub mod average;
pub mod bucket;
pub mod bundle;
pub mod codec;
pub mod cut;
pub mod evidence;
pub mod extensions;
pub mod history;
pub mod ids;
pub mod injected;
pub mod item;
pub mod limits;
pub mod link;
pub mod list;
pub mod manifest;
pub mod marking;
#[cfg(feature = "simulation")]
pub mod memo;
pub mod merkle;
pub mod op;
pub mod package;
pub mod parameters;
pub mod peer;
mod preimage;
pub mod proof;
pub mod refused;
pub mod registry;
pub mod seed;
pub mod sign;
pub mod snapshot;
pub mod sparse;
pub mod splitmix;
pub mod ss58;
pub mod submission;
pub mod task;
pub mod task_params;
mod tracks;
pub mod weights;

/// The protobuf messages generated from `docs/spec/proto`. These wire types are not validated.
#[allow(missing_docs, clippy::all, clippy::pedantic, reason = "generated code")]
pub mod proto {
    include!(concat!(env!("OUT_DIR"), "/ganglion.v1.rs"));
}

pub use accumulator::Accumulator;
pub use agreement::{
    AgreementMessage, PolkaCertificate, Proposal, RoundCertificate, Vote, VoteType,
};
pub use amount::Rao;
pub use codec::{Canonical, DecodeError};
pub use cut::{Certificate, Cut, EpochBundle};
pub use evidence::{Evidence, Proof, ProposalHead};
pub use extensions::{Competition, Extensions, PayoutRules};
pub use ids::{
    Coldkey, CutId, Digest, Epoch, Hotkey, ItemId, Round, Signature, SubnetId, Uid, hex,
};
pub use item::{Body, Item, Kind};
pub use list::{InclusionList, ListBody};
pub use manifest::{
    ConsensusMode, GenesisParticipant, Hyperparameters, Manifest, Phases, Role, TaskSpec, Timing,
};
pub use marking::{Marking, Sheet, TaskSeed};
pub use merkle::MerkleProof;
pub use op::{Operation, RegistryOp};
pub use parameters::{Change, Parameter, ParameterClass, Parameters};
pub use peer::PeerRecord;
pub use proof::{CommitteeMembers, EpochLink, EpochProof, Fork};
pub use registry::{
    ExternalMember, ExternalPoint, ExternalRegistry, ListedMember, PermitStatus, RegistrySource,
};
pub use snapshot::Snapshot;
pub use task::{BatchOutputs, OutputBatch, OutputCommit, Payload, Receipt, TaskBatch};
pub use task_params::{ParamValue, TaskParams};
pub use tracks::{GenesisTracks, TRACKS_MAX, Track, TrackFlags, TrackId, Tracks};
pub use weights::{WeightCommit, WeightReveal, Weights};

/// The protocol version, which is part of every signing preimage, manifest and topic name.
pub const PROTOCOL_VERSION: u32 = 1;
