//! Decides which stored entries count (`docs/spec/yuma.md`, "Weights" and "Prior bonds").

use ganglion_types::inject;

use super::input::EpochInput;

/// A filter for stored entries. An entry is kept if its target uid was registered before
/// `registered_before` and is not `excluded`.
#[derive(Debug)]
pub(super) struct Mask<'a> {
    /// Block of registration by uid.
    pub(super) registrations: &'a [u64],
    pub(super) registered_before: u64,
    pub(super) excluded: Option<u16>,
}

impl<'a> Mask<'a> {
    /// The mask for the weights of `uid`. A weight is kept if its target was registered before the
    /// weights were set, and no later than their commit. Only the owner needs no permit. A weight
    /// on `uid` itself is kept only for the owner, or if `keeps_self` is set.
    pub(super) fn for_weights(input: &EpochInput<'a>, uid: u16, keeps_self: bool) -> Self {
        let at = usize::from(uid);
        let owner = input.is_owner(uid);
        let permitted = owner || input.validator_permit.get(at) == Some(&true);
        // No target is registered before block 0, so a uid without a permit keeps no weight.
        let updated = if permitted { input.last_update.get(at).copied().unwrap_or(0) } else { 0 };
        let committed = input.commit_blocks.and_then(|blocks| blocks.get(at));
        Self {
            registrations: input.block_at_registration,
            registered_before: committed.unwrap_or(&u64::MAX).saturating_add(1).min(updated),
            excluded: (!owner && !keeps_self).then_some(uid),
        }
    }

    /// The mask for prior bonds. A bond is kept unless its target was registered since the previous
    /// epoch.
    pub(super) fn for_bonds(input: &EpochInput<'a>) -> Self {
        let registered_before = match input.last_mechanism_step_block {
            0 => input.current_block.saturating_sub(u64::from(input.parameters.tempo)),
            block => block.saturating_add(1),
        };
        inject!(Bug::BondsInherited, registered_before = u64::MAX);
        Self { registrations: input.block_at_registration, registered_before, excluded: None }
    }

    pub(super) fn keeps(&self, uid: u16) -> bool {
        let registered = self.registrations.get(usize::from(uid));
        registered.is_some_and(|block| *block < self.registered_before)
            && self.excluded != Some(uid)
    }
}
