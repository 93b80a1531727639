//! Finds the committee that certified an epoch.

use std::sync::Arc;

use ganglion_consensus::certificate::Committee;
use ganglion_consensus::ledger::State;
use ganglion_persist::committee_of;
use ganglion_persist::snapshots::read_committee;
use ganglion_storage::Reader;
use ganglion_types::{CutId, Epoch, proto};
use prost::Message as _;

use crate::{ApiError, App};

/// The genesis cut id and committee, derived from the manifest.
#[derive(Debug)]
pub(crate) struct Genesis {
    pub(crate) cut: CutId,
    committee: Option<Committee>,
}

/// Returns the genesis data, computing it on first use. `None` only for an invalid manifest.
pub(crate) fn genesis(app: &App) -> Option<&Genesis> {
    let compute = || {
        let state = State::genesis(Arc::clone(app.context.view.state().manifest())).ok()?;
        Some(Genesis { cut: state.head(), committee: committee_of(&state) })
    };
    app.genesis.get_or_init(compute).as_ref()
}

/// Returns the committee that certifies `epoch`; `None` if it is not stored.
pub(crate) fn of_epoch(
    app: &App,
    reader: &Reader,
    epoch: Epoch,
) -> Result<Option<Committee>, ApiError> {
    if epoch == Epoch::GENESIS.next() {
        return Ok(genesis(app).and_then(|genesis| genesis.committee.clone()));
    }
    let stored = reader.committee_of_epoch(epoch.get())?;
    Ok(stored.and_then(|bytes| read_committee(&proto::CommitteeMembers::decode(&*bytes).ok()?)))
}
