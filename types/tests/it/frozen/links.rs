//! Links, external weights and the burn uid.

use ganglion_types::link::LinkOp;
use ganglion_types::{Digest, Operation, PayoutRules, RegistryOp, Signature, SubnetId, Uid};

use super::{EPOCH, hotkey, line, manifest};
use crate::vectors::Line;

pub(super) fn lines() -> Vec<Line> {
    let mut manifest = manifest();
    let mut payout = PayoutRules::OFF;
    payout.burn_uid = Some(Uid::new(0));
    let extensions = &mut manifest.hyperparameters.extensions;
    (extensions.payout, extensions.external_weights, extensions.links) = (Some(payout), true, true);
    let id = Digest::new(*manifest.subnet_id().as_bytes());
    let link = LinkOp::new(hotkey(2), true, Signature::new([7; 64]));
    let statement = LinkOp::statement(&SubnetId::new([1; 32]), &hotkey(2), &hotkey(1), true, EPOCH);
    let (signer, operation) = (*hotkey(1).as_bytes(), Operation::Link(link));
    let op = RegistryOp { signer, nonce: 0, valid_until: EPOCH, operation };
    vec![line("manifest/links", &manifest, Some(id)), line("extension/link", &op, Some(statement))]
}
