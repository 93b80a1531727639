//! The rows of the open era and of the closed ones.

use ganglion_types::history::{EraRow, OpenEraRow};
use ganglion_types::{Accumulator, Coldkey, Digest, Epoch};
use prost::Message as _;

use super::super::eras::{ERA_EPOCHS, Eras, OpenEra};
use super::values::Value;

/// Returns the number of an era's epochs, if it is valid and each hash has `hash_bytes`.
fn length(era: &EraRow, hash_bytes: usize) -> Option<u64> {
    let epochs = era.last.checked_sub(era.first.checked_sub(1)?)?;
    let hashes = [&era.last_cut, &era.epochs_root, &era.pay_root];
    let has_hashes = hashes.iter().all(|hash| hash.len() == hash_bytes);
    (has_hashes && (1..=ERA_EPOCHS).contains(&epochs)).then_some(epochs)
}

impl Value for EraRow {
    type Proto = Self;

    fn to_proto(&self) -> Self {
        self.clone()
    }

    fn write(&self, bytes: &mut Vec<u8>) {
        self.encode_raw(bytes);
    }

    fn from_proto(proto: Self) -> Option<Self> {
        length(&proto, 32).map(|_| proto)
    }
}

impl Value for OpenEra {
    type Proto = OpenEraRow;

    fn to_proto(&self) -> OpenEraRow {
        OpenEraRow {
            era: Some(self.row.clone()),
            peaks: self.epochs.peaks().iter().map(|peak| peak.as_bytes().to_vec()).collect(),
            pay: self.pay.values().cloned().collect(),
        }
    }

    fn from_proto(proto: OpenEraRow) -> Option<Self> {
        let row = proto.era?;
        let peaks = proto.peaks.iter().map(|peak| Digest::from_slice(peak));
        let count = length(&row, 0)?.try_into().ok()?;
        let epochs = Accumulator::new(count, peaks.collect::<Option<_>>()?)?;
        let pay = proto.pay.into_iter().map(|pay| Some((Coldkey::from_slice(&pay.coldkey)?, pay)));
        Some(Self { row, epochs, pay: pay.collect::<Option<_>>()? })
    }
}

impl Eras {
    /// Whether the eras follow each other without a gap, up to the state's `epoch`.
    pub(super) fn are_consecutive(&self, epoch: Epoch) -> bool {
        let Some(open) = &self.open else { return self.closed.is_empty() };
        let all = self.closed.iter().chain([&open.row]);
        open.row.last == epoch.get()
            && all.is_sorted_by(|era, next| era.last.checked_add(1) == Some(next.first))
    }
}
