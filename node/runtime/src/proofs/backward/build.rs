//! Builds backward proofs.

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_consensus::ledger::{ResultHeader, State};
use ganglion_consensus::proof::{Checkpoint, row_owner};
use ganglion_persist::{Rows, stored_cut};
use ganglion_types::history::{EpochRow, EraRow, PayRow};
use ganglion_types::{Coldkey, Hotkey, merkle};
use prost::Message;

use super::{BackwardProof, Leaf};
use crate::codes::store::of_the_store;
use crate::history::sources::{RowsError, Sources};

/// Whose pay is proven.
#[derive(Clone, Copy, Debug)]
pub enum Payee {
    /// A hotkey's result row in the epoch.
    Hotkey(Hotkey),
    /// A coldkey's pay in the epoch's era.
    Coldkey(Coldkey),
}

/// Why a backward proof cannot be built.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum BackwardError {
    #[error("epoch {0} is in no era, because it was executed before rules 3")]
    NoEra(u64),
    #[error("epoch {0} is not among the certified epochs")]
    NoEpoch(u64),
    #[error("cannot prove epoch {epoch} backwards from the earlier cut of epoch {at}")]
    NotReached { epoch: u64, at: u64 },
    #[error("this node does not have the cut of epoch {0}")]
    NoCut(u64),
    #[error("the era of epoch {epoch} is still open in the cut of epoch {at}")]
    EraOpen { epoch: u64, at: u64 },
    #[error("{hotkey} has no row in epoch {epoch}")]
    NoRow { epoch: u64, hotkey: Hotkey },
    #[error("coldkey {coldkey} was not paid in the era of epochs {first} to {last}")]
    NoPay { first: u64, last: u64, coldkey: Coldkey },
    #[error("the certified rows cannot be decoded")]
    Undecodable,
    #[error("{0}")]
    Rows(#[from] RowsError),
}

impl BackwardError {
    /// The error's code, unless the node's own data is at fault.
    #[must_use]
    pub const fn cause(&self) -> Option<&'static Code> {
        match self {
            Self::NoEra(_) => Some(&Code::NO_ERA),
            Self::NoEpoch(_) => Some(&Code::EPOCH_NOT_HERE),
            Self::NotReached { .. } | Self::NoCut(_) => Some(&Code::PROOF_CUT),
            Self::EraOpen { .. } => Some(&Code::ERA_OPEN),
            Self::NoRow { .. } => Some(&Code::PROOF_NO_ROW),
            Self::NoPay { .. } => Some(&Code::PROOF_NO_PAY),
            Self::Rows(RowsError::Missing(_)) => Some(&Code::HISTORY_MISSING),
            Self::Undecodable | Self::Rows(RowsError::Store(_)) => None,
        }
    }
}

impl Diagnose for BackwardError {
    fn code(&self) -> Code {
        match self {
            Self::Rows(RowsError::Store(error)) => of_the_store(error),
            _ => *self.cause().unwrap_or(&Code::EPOCH_UNREADABLE),
        }
    }

    fn fault(&self) -> Fault {
        if self.cause().is_some() { Fault::Input } else { Fault::Environment }
    }
}

/// Proves the first row for which `is_wanted` holds.
fn find(rows: &[Vec<u8>], is_wanted: impl Fn(&[u8]) -> bool) -> Option<Leaf> {
    let (index, row) = rows.iter().enumerate().find(|(_, row)| is_wanted(row))?;
    Some(Leaf { row: row.clone(), merkle: merkle::prove(rows, index)? })
}

impl Sources<'_> {
    /// Proves pay of `epoch` to a verifier that trusts the cut of epoch `at`. `state` is the node's
    /// newest.
    pub fn prove(
        &mut self,
        state: &State,
        epoch: u64,
        payee: Payee,
        at: u64,
    ) -> Result<BackwardProof, BackwardError> {
        if epoch == 0 || epoch > state.epoch().get() {
            return Err(BackwardError::NoEpoch(epoch));
        }
        let start = state.first_era().map(|era| era.first).filter(|first| *first <= epoch);
        let start = start.ok_or(BackwardError::NoEra(epoch))?;
        if at < epoch {
            return Err(BackwardError::NotReached { epoch, at });
        }

        let cut = stored_cut(self.reader, at).map_err(RowsError::from)?;
        let cut = cut.filter(|cut| cut.epoch <= state.epoch()).ok_or(BackwardError::NoCut(at))?;
        let mut result = self.rows(Rows::Result(at), cut.result_root.as_bytes())?;
        let header = find(&result, |_| true).ok_or(BackwardError::Undecodable)?;

        // The trusted cut commits only to the eras that closed before its epoch.
        let eras = state.closed_eras();
        let (eras, _) = eras.split_at(eras.partition_point(|era| era.last < at));
        let era = eras.iter().find(|era| epoch <= era.last);

        let mut epoch_leaf = None;
        let claim = match payee {
            Payee::Coldkey(coldkey) => {
                self.pay(era.ok_or(BackwardError::EraOpen { epoch, at })?, coldkey)?
            }
            Payee::Hotkey(hotkey) => {
                if epoch < at {
                    let open = open_era(&header, eras.last().map_or(start, |era| era.last + 1))?;
                    let (leaf, row) = self.epoch(era.unwrap_or(&open), epoch)?;
                    result = self.rows(Rows::Result(epoch), &row.result_root)?;
                    epoch_leaf = Some(leaf);
                }
                let is_own = |row: &[u8]| row_owner(row).is_some_and(|(_, owner)| owner == hotkey);
                find(&result, is_own).ok_or(BackwardError::NoRow { epoch, hotkey })?
            }
        };

        let encoded: Vec<Vec<u8>> = eras.iter().map(Message::encode_to_vec).collect();
        let era = era.map(Message::encode_to_vec).and_then(|era| find(&encoded, |row| row == era));
        let checkpoint = Checkpoint { epoch: cut.epoch, cut: cut.id() };
        Ok(BackwardProof {
            subnet: cut.subnet,
            checkpoint,
            cut,
            header,
            era,
            epoch: epoch_leaf,
            claim,
        })
    }

    fn pay(&mut self, era: &EraRow, coldkey: Coldkey) -> Result<Leaf, BackwardError> {
        let rows = self.rows(Rows::Pay(era.first), &era.pay_root)?;
        let is_own =
            |row: &[u8]| PayRow::decode(row).is_ok_and(|pay| pay.coldkey == coldkey.as_bytes());
        find(&rows, is_own).ok_or(BackwardError::NoPay {
            first: era.first,
            last: era.last,
            coldkey,
        })
    }

    fn epoch(&mut self, era: &EraRow, epoch: u64) -> Result<(Leaf, EpochRow), BackwardError> {
        let rows =
            self.rows(Rows::Epochs { first: era.first, end: era.last + 1 }, &era.epochs_root)?;
        let leaf = find(&rows, |row| EpochRow::decode(row).is_ok_and(|row| row.epoch == epoch));
        let row = leaf.as_ref().and_then(|leaf| EpochRow::decode(leaf.row.as_slice()).ok());
        leaf.zip(row).ok_or(BackwardError::Undecodable)
    }
}

/// The part of the era from epoch `first` that precedes a header.
fn open_era(header: &Leaf, first: u64) -> Result<EraRow, BackwardError> {
    let header = ResultHeader::from_bytes(&header.row).ok_or(BackwardError::Undecodable)?;
    let roots = header.extensions.history_roots().ok_or(BackwardError::Undecodable)?;
    let epochs_root = roots.epochs.as_bytes().to_vec();
    Ok(EraRow { first, last: header.epoch.previous().get(), epochs_root, ..EraRow::default() })
}
