//! The fields that `[payout]` adds to the header of an epoch's result.

use ganglion_types::history::{root_from_proto, root_to_proto};
use ganglion_types::{Rao, Uid, proto};

use super::super::eras::HistoryRoots;
use super::super::tracks::{TrackResult, TrackResults};
use super::older::back_pay::PrizeTerms;

/// The part of a result's header that comes from optional rules. The default adds no bytes to it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ResultExtensions {
    /// Miners' pay that was burned. It is part of both `emitted` and `burned`.
    pub burned_pay: Rao,
    /// The leader and the foremost challenger; `None` unless the leader rule is on.
    pub standings: Option<Standings>,
    pub(in crate::ledger) history: Option<HistoryRoots>,
    pub(in crate::ledger) tracks: TrackResults,
}

impl ResultExtensions {
    /// The result of each active track; empty in a subnet without tracks.
    pub fn track_results(&self) -> impl Iterator<Item = &TrackResult> {
        self.tracks.iter().flatten()
    }

    /// The roots over all earlier epochs; `None` before `rules = 3`.
    #[must_use]
    pub const fn history_roots(&self) -> Option<HistoryRoots> {
        self.history
    }

    /// Whether `[payout]` burned pay or chose a leader.
    #[must_use]
    pub fn has_payout(&self) -> bool {
        !self.burned_pay.is_zero() || self.standings.is_some()
    }
}

/// The state of the contest when an epoch was paid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Standings {
    /// Whether the epoch counted: over half of the committee's stake had a new evaluation.
    pub counted: bool,
    /// The lead that a challenger must exceed, in millionths; 0 without a leader.
    pub margin: u32,
    /// The counted epochs that a challenger needs; in a trial under `rules = 4`, at most.
    pub hold: u16,
    /// The leader.
    pub leader: Option<Contender>,
    /// The live miner with the longest streak, or the foremost submission on trial.
    pub challenger: Option<Contender>,
    pub(in crate::ledger) prize: Option<PrizeTerms>,
}

/// A leader or a challenger. Its keys are in the result row of its uid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contender {
    /// Its uid.
    pub uid: Uid,
    /// For a leader, the number of epochs in the lead, including this one. For a challenger, the
    /// number of counted epochs.
    pub epochs: u64,
    /// In millionths: the lead by which a leader won, or a challenger's lead over the leader.
    pub lead: i32,
}

impl Standings {
    pub(in crate::ledger) fn to_proto(self) -> proto::Standings {
        proto::Standings {
            counted: self.counted,
            margin: self.margin,
            hold: self.hold.into(),
            leader: self.leader.map(contender_to_proto),
            challenger: self.challenger.map(contender_to_proto),
            prize: self.prize.map(PrizeTerms::to_proto),
        }
    }

    pub(in crate::ledger) fn from_proto(proto: proto::Standings) -> Option<Self> {
        Some(Self {
            counted: proto.counted,
            margin: proto.margin,
            hold: proto.hold.try_into().ok()?,
            leader: proto.leader.and_then(read_contender),
            challenger: proto.challenger.and_then(read_contender),
            prize: proto.prize.map(PrizeTerms::from_proto),
        })
    }
}

fn contender_to_proto(contender: Contender) -> proto::Contender {
    proto::Contender {
        uid: contender.uid.get().into(),
        epochs: contender.epochs,
        lead: contender.lead,
    }
}

fn read_contender(proto: proto::Contender) -> Option<Contender> {
    let uid = Uid::new(proto.uid.try_into().ok()?);
    Some(Contender { uid, epochs: proto.epochs, lead: proto.lead })
}

impl ResultExtensions {
    pub(in crate::ledger) fn to_proto(self) -> Option<proto::ResultExtensions> {
        let mut tracks = self.track_results().map(|track| track.to_proto());
        (self != Self::default()).then(|| proto::ResultExtensions {
            burned_pay: self.burned_pay.get(),
            standings: self.standings.map(Standings::to_proto),
            eras_root: self.history.map(|roots| root_to_proto(&roots.eras)),
            epochs_root: self.history.map(|roots| root_to_proto(&roots.epochs)),
            track_1: tracks.next(),
            track_2: tracks.next(),
            track_3: tracks.next(),
            track_4: tracks.next(),
            track_5: tracks.next(),
            track_6: tracks.next(),
            track_7: tracks.next(),
            track_8: tracks.next(),
        })
    }

    /// Drops any field that is out of range. The caller re-encodes the value and compares the
    /// bytes, and so rejects such input.
    pub(in crate::ledger) fn from_proto(proto: proto::ResultExtensions) -> Self {
        let roots = root_from_proto(proto.eras_root).zip(root_from_proto(proto.epochs_root));
        let tracks = [
            proto.track_1,
            proto.track_2,
            proto.track_3,
            proto.track_4,
            proto.track_5,
            proto.track_6,
            proto.track_7,
            proto.track_8,
        ];
        Self {
            burned_pay: Rao::new(proto.burned_pay),
            standings: proto.standings.and_then(Standings::from_proto),
            history: roots.map(|(eras, epochs)| HistoryRoots { eras, epochs }),
            tracks: tracks.map(|track| track.and_then(TrackResult::from_proto)),
        }
    }
}
