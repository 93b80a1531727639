//! What the header of an epoch's result says about each track.

use ganglion_types::extensions::is_record_name;
use ganglion_types::history::{root_from_proto, root_to_proto};
use ganglion_types::{Digest, Rao, TRACKS_MAX, proto};

use super::super::contest::Standings;
use super::super::result::ResultRow;
use super::super::stake::sum;
use super::super::state::State;
use super::TrackState;

/// The results of the active tracks, in order. Headers are `Copy`, which rules out a `Vec`.
pub(in crate::ledger) type TrackResults = [Option<TrackResult>; TRACKS_MAX];

/// One track's result in one epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TrackResult {
    /// Padded with zeros.
    name: [u8; 32],
    /// Its share of the miners' pay, in millionths.
    pub share: u32,
    /// The sum of its miners' pay.
    pub paid: Rao,
    /// The number of its miners, paid or not.
    pub miners: u16,
    /// Its leader and foremost challenger; `None` unless the leader rule is on.
    pub standings: Option<Standings>,
}

impl TrackResult {
    /// The track's name.
    #[must_use]
    pub fn name(&self) -> &str {
        std::str::from_utf8(&self.name).unwrap_or_default().trim_end_matches('\0')
    }

    /// Sums up the `rows` of the epoch being closed. `standings` has one entry per active track.
    pub(in crate::ledger) fn all(
        state: &State,
        rows: &[ResultRow],
        standings: Vec<Option<Standings>>,
    ) -> TrackResults {
        let mut results = state.tracks().active().zip(standings).map(|((id, track), standings)| {
            let own = rows.iter().filter(|row| TrackState::of(state, id).contains(row.uid));
            let mut name = track.name.bytes();
            Self {
                name: std::array::from_fn(|_| name.next().unwrap_or(0)),
                share: track.share,
                paid: sum(own.clone().map(|row| row.paid)),
                miners: own.count().try_into().unwrap_or(u16::MAX),
                standings,
            }
        });
        std::array::from_fn(|_| results.next())
    }

    pub(in crate::ledger) fn to_proto(self) -> proto::TrackResult {
        proto::TrackResult {
            name: Some(root_to_proto(&Digest::new(self.name))),
            share: self.share,
            paid: self.paid.get(),
            miners: self.miners.into(),
            standings: self.standings.map(Standings::to_proto),
        }
    }

    pub(in crate::ledger) fn from_proto(proto: proto::TrackResult) -> Option<Self> {
        let result = Self {
            name: *root_from_proto(proto.name)?.as_bytes(),
            share: proto.share,
            paid: Rao::new(proto.paid),
            miners: proto.miners.try_into().ok()?,
            standings: proto.standings.and_then(Standings::from_proto),
        };
        is_record_name(result.name()).then_some(result)
    }
}
