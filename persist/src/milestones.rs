//! Chooses, stores and serves a node's sparse chain of trust (`docs/spec/history.md`, section 3).

use std::collections::VecDeque;
use std::ops::RangeInclusive;
use std::sync::Arc;

use ganglion_consensus::certificate::{Committee, verify_certificate};
use ganglion_consensus::ledger::State;
use ganglion_consensus::proof::members_of;
use ganglion_storage::{Reader, StoreError};
use ganglion_types::proto::response::Response;
use ganglion_types::{Canonical as _, Certificate, Cut, Manifest, limits};
use ganglion_types::{inject, proto};
use prost::Message as _;

use crate::committee_of;
use crate::eras::stored_cut;
use crate::snapshots::read_committee;

/// The greatest distance between two milestones, except across a gap in the log.
pub const MILESTONE_EPOCHS: u64 = 4_096;
pub(crate) const MILESTONES_BYTES_MAX: u64 = 256 << 20;
/// Verified committees to which a milestone may link. Peers choose different milestones, so the
/// newest is not enough.
pub(crate) const COMMITTEES_MAX: usize = 16;
pub(crate) const RESPONSE_MILESTONES: usize = limits::RESPONSE_CUTS / 2;

/// A cut, and the following cut with its committee and certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Milestone {
    pub(crate) cut: Cut,
    pub(crate) committee: Committee,
    pub(crate) next: Cut,
    pub(crate) certificate: Certificate,
}

impl Milestone {
    /// Decodes the milestones of a response, up to the first whose parts do not fit together.
    pub fn decode_all(response: proto::Cuts) -> impl Iterator<Item = Self> {
        let mut cuts = response.cuts.into_iter().take(limits::RESPONSE_CUTS);
        let milestones = std::iter::from_fn(move || {
            let cut = Cut::from_proto(cuts.next()?.cut?).ok()?;
            let second = cuts.next()?;
            let committee = read_committee(&second.committee?)?;
            let next = Cut::from_proto(second.cut?).ok()?;
            Self::new(cut, committee, next, Certificate::from_proto(second.certificate?).ok()?)
        });
        milestones.fuse()
    }

    /// Checks that the parts fit together, but not the signatures.
    pub(crate) fn new(
        cut: Cut,
        committee: Committee,
        next: Cut,
        certificate: Certificate,
    ) -> Option<Self> {
        let fits = next.subnet == cut.subnet
            && cut.epoch.get().checked_add(1) == Some(next.epoch.get())
            && next.prev == cut.id()
            && committee.digest() == cut.next_committee_root
            && certificate.cut == next.id();
        fits.then_some(Self { cut, committee, next, certificate })
    }

    /// The epoch of its first cut.
    #[must_use]
    pub const fn epoch(&self) -> u64 {
        self.cut.epoch.get()
    }

    /// Whether its certificate is valid for its own committee.
    #[must_use]
    pub fn is_certified(&self) -> bool {
        verify_certificate(&self.certificate, &self.cut.subnet, self.next.epoch, &self.committee)
            .is_ok()
    }

    /// Whether a node that has verified `earlier` can verify this milestone.
    pub(crate) fn is_linked_to(&self, earlier: &Self) -> bool {
        self.cut == earlier.next || has_quorum_of(&self.certificate, &earlier.committee)
    }

    /// Encodes it as it is stored and sent.
    #[must_use]
    pub fn to_proto(&self) -> proto::Cuts {
        let first = proto::CertifiedCut { cut: Some(self.cut.to_proto()), ..Default::default() };
        let second = proto::CertifiedCut {
            cut: Some(self.next.to_proto()),
            certificate: Some(self.certificate.to_proto()),
            committee: Some(members_of(&self.committee).to_proto()),
        };
        proto::Cuts { cuts: vec![first, second] }
    }
}

/// Whether more than 2/3 of `committee` are among the signers. The signatures are not checked.
pub(crate) fn has_quorum_of(certificate: &Certificate, committee: &Committee) -> bool {
    let signers = certificate.signatures.iter().map(|(signer, _)| signer);
    committee.is_quorum(committee.stake_of_all(signers))
}

fn read(reader: &Reader, epoch: u64) -> Result<Option<proto::Cuts>, StoreError> {
    let bytes = reader.milestone_file().get(epoch)?;
    Ok(bytes.and_then(|bytes| proto::Cuts::decode(bytes.as_slice()).ok()))
}

pub(crate) fn store<'a>(
    reader: &Reader,
    milestones: impl IntoIterator<Item = &'a Milestone>,
) -> Result<(), StoreError> {
    let records = milestones
        .into_iter()
        .map(|milestone| (milestone.epoch(), milestone.to_proto().encode_to_vec()));
    reader.milestone_file().put(records)?;
    reader.milestone_file().limit(MILESTONES_BYTES_MAX)
}

/// The newest stored milestone that can be verified from `start`, or from genesis if that is `None`.
pub(crate) fn last_linked(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    start: Option<Milestone>,
) -> Result<Option<Milestone>, StoreError> {
    let founders = State::genesis(Arc::clone(manifest)).ok().as_ref().and_then(committee_of);
    let mut epochs = reader.milestone_file().keys()?;
    epochs.retain(|epoch| Some(*epoch) > start.as_ref().map(Milestone::epoch));

    let mut linked = VecDeque::from_iter(start);
    for epoch in epochs {
        let Some(next) = read(reader, epoch)?.and_then(|pair| Milestone::decode_all(pair).next())
        else {
            continue;
        };
        let is_first = linked.is_empty()
            && founders.as_ref().is_some_and(|all| has_quorum_of(&next.certificate, all));
        if is_first || linked.iter().any(|earlier| next.is_linked_to(earlier)) {
            linked.truncate(COMMITTEES_MAX - 1);
            linked.push_front(next);
        }
    }
    Ok(linked.pop_front())
}

/// Those of a verified chain that its last milestone depends on. Any other may be a side branch
/// that former validators have signed.
pub(crate) fn leading_to_last(chain: &[Arc<Milestone>]) -> Vec<&Milestone> {
    let mut kept: Vec<&Milestone> = Vec::new();
    for earlier in chain.iter().rev() {
        let mut later = kept.iter().rev().take(COMMITTEES_MAX);
        if kept.is_empty() || later.any(|later| later.is_linked_to(earlier)) {
            kept.push(earlier);
        }
    }
    kept.reverse();
    kept
}

/// Serves milestones from the latest one at or before the requested epoch.
pub(crate) fn serve(reader: &Reader, asked: &proto::CutsRequest) -> Response {
    let max = usize::try_from(asked.max).unwrap_or(usize::MAX).min(RESPONSE_MILESTONES);
    let epochs = reader.milestone_file().keys().unwrap_or_default();
    let earlier = epochs.partition_point(|epoch| *epoch <= asked.from).saturating_sub(1);
    let mut cuts = Vec::new();
    let mut bytes = 0;
    for epoch in epochs.into_iter().skip(earlier).take(max) {
        let Ok(Some(pair)) = read(reader, epoch) else { continue };
        bytes += pair.encoded_len();
        if bytes > limits::RESPONSE_ITEMS_BYTES {
            break;
        }
        cuts.extend(pair.cuts);
    }
    Response::Cuts(proto::Cuts { cuts })
}

/// A damaged epoch is merely no candidate, so that it stops neither pruning nor a snapshot sync.
pub(crate) fn undamaged<T>(found: Result<Option<T>, StoreError>) -> Result<Option<T>, StoreError> {
    match found {
        Err(StoreError::Damaged { .. }) => Ok(None),
        found => found,
    }
}

/// Copies milestones out of the certificate log.
pub(crate) struct Chooser<'a> {
    pub(crate) reader: &'a Reader,
    pub(crate) manifest: &'a Arc<Manifest>,
    /// The greatest distance between two milestones.
    pub(crate) spacing: u64,
}

impl Chooser<'_> {
    /// Stores the milestones that are due, and returns the epoch of the newest. With `is_leaving`,
    /// the chain is continued to the end of the log, because a gap will follow.
    pub(crate) fn extend(&self, is_leaving: bool) -> Result<Option<u64>, StoreError> {
        let applied = self.reader.applied()?.unwrap_or(0);
        let mut newest = self.newest()?;
        for run in self.reader.runs() {
            // Genesis is in no log, and a milestone needs the cut after its own.
            let first = if *run.start() == 1 { 0 } else { *run.start() };
            let last = applied.min(*run.end()).saturating_sub(1);
            let has_ended = is_leaving || *run.end() < applied;
            loop {
                let from = newest.as_ref().map_or(first, |newest| first.max(newest.epoch() + 1));
                let to = from + self.spacing.max(1) - 1;
                if to > last && !has_ended {
                    break;
                }
                let Some(next) = self.choose(newest.as_ref(), from..=to.min(last))? else { break };
                store(self.reader, [&next])?;
                newest = Some(next);
            }
        }
        Ok(newest.as_ref().map(Milestone::epoch))
    }

    fn newest(&self) -> Result<Option<Milestone>, StoreError> {
        for epoch in self.reader.milestone_file().keys()?.into_iter().rev() {
            if let Some(pair) = read(self.reader, epoch)? {
                return Ok(Milestone::decode_all(pair).next());
            }
        }
        Ok(None)
    }

    /// The latest milestone in `epochs` that a quorum of `previous` signed, or else the earliest.
    fn choose(
        &self,
        previous: Option<&Milestone>,
        epochs: RangeInclusive<u64>,
    ) -> Result<Option<Milestone>, StoreError> {
        if let Some(previous) = previous {
            for epoch in epochs.clone().rev() {
                let Some(certificate) = undamaged(self.certificate(epoch + 1))? else { continue };
                let is_linked = has_quorum_of(&certificate, &previous.committee);
                inject!(Bug::MilestonesTooSparse, is_linked = true);
                if is_linked && let Some(milestone) = undamaged(self.at(epoch))? {
                    return Ok(Some(milestone));
                }
            }
        }
        epochs.into_iter().find_map(|epoch| undamaged(self.at(epoch)).transpose()).transpose()
    }

    fn certificate(&self, epoch: u64) -> Result<Option<Certificate>, StoreError> {
        let bytes = self.reader.certificate(epoch)?;
        Ok(bytes.and_then(|bytes| Certificate::from_bytes(&bytes, limits::AGREEMENT_BYTES).ok()))
    }

    /// The cut of `epoch` and the committee that certifies the next one.
    fn handover(&self, epoch: u64) -> Result<Option<(Cut, Committee)>, StoreError> {
        if epoch == 0 {
            let genesis = State::genesis(Arc::clone(self.manifest)).ok();
            return Ok(genesis.and_then(|state| state.genesis_cut().zip(committee_of(&state))));
        }
        let bytes = self.reader.committee_of_epoch(epoch + 1)?;
        let members =
            bytes.and_then(|bytes| proto::CommitteeMembers::decode(bytes.as_slice()).ok());
        Ok(stored_cut(self.reader, epoch)?.zip(members.as_ref().and_then(read_committee)))
    }

    fn at(&self, epoch: u64) -> Result<Option<Milestone>, StoreError> {
        let Some((cut, committee)) = self.handover(epoch)? else { return Ok(None) };
        let next = stored_cut(self.reader, epoch + 1)?.zip(self.certificate(epoch + 1)?);
        Ok(next.and_then(|(next, certificate)| Milestone::new(cut, committee, next, certificate)))
    }
}
