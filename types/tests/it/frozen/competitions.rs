//! The optional tables of a manifest, and their operations.

use ganglion_types::op::PowChallenge;
use ganglion_types::{Body, Competition, Digest, Operation, PayoutRules, RegistryOp, SubnetId};

use super::{EPOCH, Nested, digest, hotkey, item_line, line, manifest, signed};
use crate::vectors::Line;

pub(super) fn lines() -> Vec<Line> {
    let mut manifest = manifest();
    let extensions = &mut manifest.hyperparameters.extensions;
    extensions.payout = Some(PayoutRules::LEADER);
    extensions.records_per_uid = 4;
    extensions.competition = Some(Competition::DEFAULT);
    let id = Digest::new(*manifest.subnet_id().as_bytes());
    let record = Operation::SetRecord { name: "name".into(), value: b"first".to_vec() };
    let (commitment, size, pow_nonce) = (digest(4), 90_000_000, 77);
    let challenge =
        PowChallenge::for_submission(&SubnetId::new([1; 32]), &hotkey(1), 3, &commitment, size);
    let submit = Operation::Submit { commitment, size, pow_nonce };
    let (signer, operation) = (*hotkey(1).as_bytes(), submit.clone());
    let op = RegistryOp { signer, nonce: 3, valid_until: EPOCH, operation };
    vec![
        item_line("item/registry_op/submit", &signed(Body::RegistryOp(op))),
        line("manifest/competition", &manifest, Some(id)),
        line("extension/set_record", &Nested(record), None),
        line("extension/submit", &Nested(submit), Some(challenge.digest(pow_nonce))),
    ]
}
