//! Verifies a halted subnet's successor, and moves a node to it (`docs/spec/relaunch.md`).

pub mod handover;
pub mod parent;

use std::path::Path;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::manifest;
use ganglion_consensus::ledger::{State, SuccessorError};
use ganglion_types::Manifest;

/// Maximum number of differences listed in an error.
const DIFFERENCES_SHOWN: usize = 8;

/// Loads a manifest, which must be that of a successor.
pub fn load(file: &Path) -> Result<Manifest, Failure> {
    let manifest = manifest::load(file)?;
    match manifest.succession() {
        Some(_) => Ok(manifest),
        None => Err(mismatch(&SuccessorError::NotSuccessor)),
    }
}

/// Checks that `successor` continues the parent's ledger.
pub fn verify(parent: &State, successor: &Manifest) -> Result<(), Failure> {
    parent.check_successor(successor).map_err(|error| mismatch(&error))
}

pub(crate) fn mismatch(error: &SuccessorError) -> Failure {
    let failure = Failure::check(Code::SUCCESSOR_MISMATCH, error.to_string());
    match error {
        SuccessorError::Differs(all) => {
            let mut shown = all.iter().take(DIFFERENCES_SHOWN).cloned().collect::<Vec<_>>();
            if all.len() > DIFFERENCES_SHOWN {
                shown.push(format!("and {} more", all.len() - DIFFERENCES_SHOWN));
            }
            Failure::check(Code::SUCCESSOR_MISMATCH, format!("{error}: {}", shown.join("; ")))
        }
        SuccessorError::NotSuccessor => {
            failure.with_hint("Give the file that `ganglion subnet relaunch` wrote.")
        }
        SuccessorError::OtherParent { .. } => {
            failure.with_hint("Choose the parent's node with --node or --data-dir.")
        }
        SuccessorError::OtherEpoch { named, ours } if ours < named => failure.with_hint(
            "Run this node until it has caught up. If the parent has no peers left, and you trust the \
             manifest's author, run `ganglion subnet switch` with --unverified.",
        ),
        _ => failure,
    }
}
