//! The rows of the chain table for revoking revisions.

use std::collections::BTreeSet;

use ganglion_types::{Coldkey, Epoch, TaskParams, Tracks, proto};

use super::super::revocation::Upgrade;
use super::super::state::State;
use super::extensions::ExtensionKey;
use super::values::Value;
use super::{Cell, StateError};

impl State {
    /// The rows in ascending order of key.
    pub(super) fn revocation_rows(&self) -> impl Iterator<Item = (ExtensionKey, Cell<'_>)> {
        let upgrade = self.revocations.upgrade.iter();
        let votes = self.revocations.votes.iter();
        upgrade.map(|upgrade| (ExtensionKey::Upgrade, Cell::Upgrade(upgrade))).chain(
            votes.map(|(number, keys)| (ExtensionKey::Revocation(*number), Cell::Revocation(keys))),
        )
    }

    pub(super) fn check_revocations(&self) -> Result<(), StateError> {
        let upgrade = self.revocations.upgrade.as_ref();
        let upgraded = upgrade.map(|upgrade| upgrade.revision);
        if upgrade.is_some_and(|it| it.former_tracks.is_empty()) && self.task_params.is_none() {
            return Err(ExtensionKey::Upgrade.error("is in a subnet without task params"));
        }
        for number in self.revocations.votes.keys() {
            if upgraded != Some(*number) && !self.revisions.contains_key(number) {
                return Err(ExtensionKey::Revocation(*number).error("belongs to no revision"));
            }
        }
        Ok(())
    }
}

impl Value for Upgrade {
    type Proto = proto::UpgradeRow;

    fn to_proto(&self) -> proto::UpgradeRow {
        proto::UpgradeRow {
            revision: self.revision,
            since: self.since.get(),
            until: self.until.get(),
            former: Some(self.former.to_proto()),
            former_tracks: (!self.former_tracks.is_empty()).then(|| self.former_tracks.to_proto()),
            returns_at: self.returns_at.map_or(0, Epoch::get),
        }
    }

    fn from_proto(proto: proto::UpgradeRow) -> Option<Self> {
        Some(Self {
            revision: proto.revision,
            since: Epoch::new(proto.since),
            until: Epoch::new(proto.until),
            former: TaskParams::from_proto(proto.former?)?,
            former_tracks: match proto.former_tracks {
                Some(table) => Tracks::from_proto(table)?,
                None => Tracks::default(),
            },
            returns_at: (proto.returns_at > 0).then_some(Epoch::new(proto.returns_at)),
        })
    }
}

impl Value for BTreeSet<Coldkey> {
    type Proto = proto::RevocationRow;

    fn to_proto(&self) -> proto::RevocationRow {
        proto::RevocationRow { voters: self.iter().map(|key| key.as_bytes().to_vec()).collect() }
    }

    fn from_proto(proto: proto::RevocationRow) -> Option<Self> {
        proto.voters.iter().map(|key| Coldkey::from_slice(key)).collect()
    }
}
