//! Asks a peer that is ahead, but cannot be synced from, to prove that the open epoch is certified
//! (`docs/spec/epoch.md`, "Proven epochs").
//!
//! Only the committee of the open epoch counts. It could halt the subnet anyway, whereas an older
//! one may have left, and can then sign anything at no cost.
//!
//! A certificate of exactly the open epoch stops a validator only if it shows a vote that the
//! validator has forgotten. If every such certificate did, whoever collects the votes first could
//! halt the subnet by showing the certificate and withholding the items.

use ganglion_consensus::certificate::verify_certificate;
use ganglion_types::proto::{self, request::Request};
use ganglion_types::{Canonical as _, Certificate, Cut, CutId, Epoch, Hotkey};

use crate::context::{Context, RequestKind};

/// The cuts or milestones in one request. Their signers differ, so one may not be enough.
const COUNT: u32 = 4;
/// A milestone has two cuts.
const CUTS_MAX: usize = 8;

/// The part of a peer's history that is searched. A pruned peer has only the later ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// The cuts from the open epoch on.
    Next,
    Milestones,
    /// The peer's last cuts.
    Newest,
}

/// A request for a proof.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Challenge {
    source: Source,
    /// The last epoch that the peer claims.
    claimed: Epoch,
}

impl Challenge {
    pub(crate) const fn new(claimed: Epoch) -> Self {
        Self { source: Source::Next, claimed }
    }

    pub(crate) const fn next(self) -> Option<Self> {
        match self.source {
            Source::Next => Some(Self { source: Source::Milestones, ..self }),
            Source::Milestones => Some(Self { source: Source::Newest, ..self }),
            Source::Newest => None,
        }
    }

    pub(crate) fn send(self, ctx: &mut Context, peer: Hotkey) {
        let request = match self.source {
            Source::Next => Request::Cuts(page(ctx.closing())),
            Source::Newest => Request::Cuts(page(self.claimed)),
            Source::Milestones => {
                let request = proto::ExtensionRequest {
                    milestones: Some(Box::new(page(ctx.state().epoch()))),
                    ..proto::ExtensionRequest::default()
                };
                Request::Extension(request)
            }
        };
        ctx.ask_once(peer, RequestKind::Proof(self), request);
    }
}

fn page(from: Epoch) -> proto::CutsRequest {
    proto::CutsRequest { from: from.get(), max: COUNT }
}

/// What a peer's cuts show.
#[derive(Debug)]
pub(crate) enum Finding {
    /// A quorum of the open epoch's committee has signed this epoch, which is that one or later.
    Certified(Certificate),
    /// They are of a history that the operator has rejected by a checkpoint.
    OtherHistory,
    BadSignature,
    Nothing,
}

/// Looks for the latest proof in a response. At most one certificate is verified.
pub(crate) fn examine(
    ctx: &Context,
    checkpoint: Option<(Epoch, CutId)>,
    response: proto::Cuts,
) -> Finding {
    let mut linked = ctx.state().head();
    let mut latest = None;
    for (cut, mut certificate) in response.cuts.into_iter().take(CUTS_MAX).filter_map(decode) {
        if cut.subnet != ctx.subnet() || cut.epoch < ctx.closing() {
            continue;
        }

        let is_linked = cut.prev == linked;
        if is_linked {
            linked = certificate.cut;
        }
        if checkpoint.is_some_and(|checkpoint| !agrees(ctx, checkpoint, &cut, is_linked)) {
            return Finding::OtherHistory;
        }

        let committee = ctx.committee();
        certificate.signatures.retain(|(signer, _)| committee.stake_of(signer).is_some());
        let signers = certificate.signatures.iter().map(|(signer, _)| signer);
        if committee.is_quorum(committee.stake_of_all(signers)) {
            latest = Some(certificate);
        }
    }

    let Some(certificate) = latest else { return Finding::Nothing };
    match verify_certificate(&certificate, &ctx.subnet(), certificate.epoch, ctx.committee()) {
        Ok(_) => Finding::Certified(certificate),
        Err(_) => Finding::BadSignature,
    }
}

fn decode(sent: proto::CertifiedCut) -> Option<(Cut, Certificate)> {
    let cut = Cut::from_proto(sent.cut?).ok()?;
    let certificate = Certificate::from_proto(sent.certificate?).ok()?;
    (certificate.epoch == cut.epoch && certificate.cut == cut.id()).then_some((cut, certificate))
}

/// Whether a cut can be of the checkpoint's history. `is_linked` means that its hashes lead back to
/// this node's last cut.
fn agrees(ctx: &Context, (epoch, id): (Epoch, CutId), cut: &Cut, is_linked: bool) -> bool {
    if ctx.closing() <= epoch {
        // Either side of a fork may still descend from this node's last cut.
        return cut.id() == id;
    }
    // The rejected side of a fork ended before the chosen side was continued.
    let is_later = ctx.state().epoch() > epoch && cut.time > ctx.last_time();
    is_linked || (is_later && cut.epoch > ctx.closing())
}
