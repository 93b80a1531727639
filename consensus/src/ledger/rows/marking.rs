//! The rows of the table `marking`, as canonical protobuf.

use ganglion_types::{Epoch, Uid, average, proto};

use super::super::marking::{Distances, MarkingRecord, PairSums};
use super::values::Value;

impl Value for MarkingRecord {
    type Proto = proto::MarkingRow;

    fn to_proto(&self) -> proto::MarkingRow {
        let pairs = self.pairs.iter().map(|(marker, sums)| {
            let PairSums { due, done, all: Distances { miss, chance }, majority } = *sums;
            let majority =
                majority.map(|Distances { miss, chance }| proto::Distances { miss, chance });
            proto::MarkingPair { marker: marker.get().into(), due, done, miss, chance, majority }
        });
        proto::MarkingRow {
            since: self.since.get(),
            completion: self.completion.into(),
            miners: self.averages.keys().map(|uid| uid.get().into()).collect(),
            averages: self.averages.values().copied().collect(),
            pairs: pairs.collect(),
        }
    }

    /// Repeated, unordered or unpaired entries re-encode to different bytes, so `from_bytes`
    /// refuses them.
    fn from_proto(proto: proto::MarkingRow) -> Option<Self> {
        let averages = proto.miners.into_iter().zip(proto.averages).map(|(miner, value)| {
            let miner = Uid::new(miner.try_into().ok()?);
            (1..=average::ONE).contains(&value.into()).then_some((miner, value))
        });
        let pairs = proto.pairs.into_iter().map(|pair| {
            let proto::MarkingPair { marker, due, done, miss, chance, majority } = pair;
            let marker = Uid::new(marker.try_into().ok()?);
            let all = Distances { miss, chance };
            let majority = majority.map(|it| Distances { miss: it.miss, chance: it.chance });
            (done <= due).then_some((marker, PairSums { due, done, all, majority }))
        });
        Some(Self {
            since: Epoch::new(proto.since),
            completion: proto.completion.try_into().ok()?,
            averages: averages.collect::<Option<_>>()?,
            pairs: pairs.collect::<Option<_>>()?,
        })
    }
}
