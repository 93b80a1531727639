//! Tracks participants across hotkey changes, for data that nodes keep outside the ledger.

use std::collections::BTreeMap;

use ganglion_types::{Body, ExternalRegistry, Hotkey, Item, Operation, RegistryOp, Uid};

use super::state::{Participant, State};

/// The hotkeys that were replaced, or whose registration ended, between two states.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HotkeyChanges {
    /// The new hotkey of the same participant, or `None` if the participant left.
    successors: BTreeMap<Hotkey, Option<Hotkey>>,
}

impl HotkeyChanges {
    /// Compares a state with any later one.
    ///
    /// In the subnet's own registry, a participant is a uid and the epoch of its registration, which
    /// a rotation keeps. In an external registry, a new hotkey at the same uid and with the same
    /// coldkey is a hotkey swap, unless the imported snapshot, if it is among `items`, shows a new
    /// registration.
    #[must_use]
    pub fn between(before: &State, after: &State, items: &[Item]) -> Self {
        let snapshot = adopted(before, after, items);
        let all = before
            .participants()
            .map(|(uid, old)| (old.hotkey, next_hotkey(before, after, snapshot, uid, old)));
        Self { successors: all.filter(|(old, new)| Some(*old) != *new).collect() }
    }

    /// Moves each entry to its participant's new hotkey, and removes those of participants that left.
    /// Returns whether `entries` changed.
    pub fn apply<V>(&self, entries: &mut BTreeMap<Hotkey, V>) -> bool {
        let removed: Vec<(Option<Hotkey>, V)> = self
            .successors
            .iter()
            .filter_map(|(old, new)| Some((*new, entries.remove(old)?)))
            .collect();
        let changed = !removed.is_empty();
        entries.extend(removed.into_iter().filter_map(|(new, value)| Some((new?, value))));
        changed
    }
}

/// Returns the hotkey that `old`, the holder of `uid` in `before`, has in `after`, or `None` if it
/// has left.
fn next_hotkey(
    before: &State,
    after: &State,
    snapshot: Option<&ExternalRegistry>,
    uid: Uid,
    old: &Participant,
) -> Option<Hotkey> {
    let new = after.participant(uid);
    if !after.follows() {
        return new.filter(|new| new.registered_at == old.registered_at).map(|new| new.hotkey);
    }

    if after.uid_of(&old.hotkey).is_some() {
        return Some(old.hotkey);
    }
    let new = new.filter(|new| new.coldkey == old.coldkey)?;
    // Genesis uids are unrelated to the chain's, so the first snapshot has no swaps.
    let since = before.external()?.point.height;
    let is_swap = before.uid_of(&new.hotkey).is_none()
        && !snapshot.is_some_and(|snapshot| registered_since(snapshot, uid, since));
    is_swap.then_some(new.hotkey)
}

/// The snapshot that `after` has imported since `before`, if one of `items` provides it.
fn adopted<'a>(before: &State, after: &State, items: &'a [Item]) -> Option<&'a ExternalRegistry> {
    let digest = Some(after.registry_digest()).filter(|new| *new != before.registry_digest())?;
    items.iter().find_map(|item| match item.body() {
        Body::RegistryOp(RegistryOp {
            operation: Operation::ProvideRegistry { registry }, ..
        }) if registry.digest() == digest => Some(registry),
        _ => None,
    })
}

/// Whether the chain registered `uid` after block `since`, up to the snapshot's block.
pub(super) fn registered_since(snapshot: &ExternalRegistry, uid: Uid, since: u64) -> bool {
    let member = snapshot.members().iter().find(|member| member.uid == uid);
    member.is_some_and(|member| {
        since < member.registered_at && member.registered_at <= snapshot.height()
    })
}
