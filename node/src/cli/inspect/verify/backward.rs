//! The report on a backward proof.

use ganglion_consensus::ledger::ResultExtensions;
use ganglion_consensus::proof::Checkpoint;
use ganglion_runtime::proofs::{BackwardProof, Claim, Refusal};
use ganglion_types::Rao;
use serde_json::json;

use super::{NOT_CHECKED, Verified, row_json};
use crate::cli::output;

/// Verifies a backward proof. Without a trusted cut, the caller must check its anchor.
pub(super) fn verify(bytes: &[u8], trusted: Option<Checkpoint>) -> Result<Verified, Refusal> {
    let proof = BackwardProof::parse(bytes)?;
    let cut = trusted.unwrap_or(proof.checkpoint);
    let mut report = json!({
        "schema": "ganglion/verify/1",
        "holds": true,
        "direction": "backward",
        "subnet": proof.subnet.to_hex(),
        "checkpoint": {"epoch": cut.epoch.get(), "cut_id": cut.cut.to_hex()},
        "cut": cut.cut.to_hex(),
        "checked": [
            "every part is canonically encoded, and the checkpoint's cut has the given id",
            "Merkle paths lead from that cut back to the row, so no signature is relied on",
        ],
        "not_checked": NOT_CHECKED,
    });

    match proof.verify(cut)? {
        Claim::Payout { epoch, uid, hotkey, row } => {
            report["epoch"] = epoch.get().into();
            report["uid"] = uid.get().into();
            report["hotkey"] = hotkey.to_string().into();
            report["row"] = row_json(&row).into();
        }
        Claim::EraPay { era, coldkey, pay } => {
            report["era"] = json!({"first": era.first, "last": era.last});
            report["coldkey"] = coldkey.to_string().into();
            report["pay"] = json!({"share": pay.share.to_string()});
            for (name, rao) in [
                ("mining", pay.mining),
                ("validating", pay.validating),
                ("delegators", pay.delegators),
            ] {
                report["pay"][name] = Rao::new(rao).to_string().into();
                report["pay"][format!("{name}_rao")] = output::rao_json(Rao::new(rao));
            }
        }
    }
    Ok(Verified { report, header: ResultExtensions::default(), subnet: proof.subnet, cut })
}
