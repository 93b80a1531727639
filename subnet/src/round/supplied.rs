//! A weight vector from the subnet's own code, which replaces the moving average (`docs/spec/weights.md`).
//!
//! ```text
//! bytes = since u64 ‖ valid_until u64 ‖ (hotkey 32 ‖ value u64)*        big-endian
//! ```

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{HotkeyChanges, Inadmissible, RowRules, State};
use ganglion_types::weights::score_leaf;
use ganglion_types::{Digest, Epoch, Hotkey, Item, ItemId, Uid, average, inject};

use super::scores::fitted;
use super::scoring::Weighing;
use super::weight_source::counts_every_vector;
use super::{RoundEnv, Validator, WorkerMode};
use crate::context::Context;
use crate::effect::{Effect, Report};

/// The key of the local value that stores the supplied vector. The value is empty if there is no
/// vector.
pub const LOCAL_SUPPLIED: &str = "weights";
/// The maximum value of an entry in a supplied vector.
pub const VALUE_MAX: u64 = average::ONE;

/// A weight vector computed by the subnet's own code. It is keyed by hotkey, so that a reused uid
/// inherits nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Supplied {
    /// The value for each hotkey, at most [`VALUE_MAX`]. An entry follows its participant to a new
    /// hotkey.
    pub values: BTreeMap<Hotkey, u64>,
    /// The first epoch in which the vector is published. The participant sets this field.
    pub since: Epoch,
    /// The last epoch in which the vector is published.
    pub valid_until: Epoch,
}

impl Supplied {
    /// Creates a vector, dropping zeros and capping values at `VALUE_MAX`.
    #[must_use]
    pub fn new(values: impl IntoIterator<Item = (Hotkey, u64)>, valid_until: Epoch) -> Self {
        let values = values.into_iter().filter(|(_, value)| *value > 0);
        let values = values.map(|(hotkey, value)| (hotkey, value.min(VALUE_MAX))).collect();
        Self { values, since: Epoch::GENESIS, valid_until }
    }

    /// Converts the vector to the weights that `signer` publishes in the next epoch. The result is
    /// empty if the vector contains no other registered participant.
    ///
    /// # Errors
    /// The ledger rule that the weights cannot be made to meet.
    pub fn row(&self, state: &State, signer: Uid) -> Result<Vec<(u16, u16)>, Inadmissible> {
        let rules = RowRules::to_write(state, signer);
        let values = self.values.iter().filter_map(|(hotkey, value)| {
            let uid = state.uid_of(hotkey).filter(|uid| *uid != rules.signer)?;
            Some((uid.get(), *value))
        });
        let row = fitted(average::weights(values, 1, rules.limit), &rules);
        if row.is_empty() { Ok(row) } else { rules.admit(&row).map(|()| row) }
    }

    /// Encodes the vector for the store.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes =
            [self.since, self.valid_until].map(|epoch| epoch.get().to_be_bytes()).concat();
        for (hotkey, value) in &self.values {
            bytes.extend(hotkey.as_bytes());
            bytes.extend(value.to_be_bytes());
        }
        bytes
    }

    /// Decodes the output of [`Self::to_bytes`]. Returns `None` if the bytes are malformed.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (since, rest) = bytes.split_first_chunk()?;
        let (valid_until, rest) = rest.split_first_chunk()?;
        let [since, valid_until] =
            [since, valid_until].map(|bytes| Epoch::new(u64::from_be_bytes(*bytes)));
        let (rows, []) = rest.as_chunks::<40>() else { return None };
        let mut values = Vec::with_capacity(rows.len());
        for row in rows {
            let (hotkey, value) = row.split_last_chunk()?;
            values.push((Hotkey::from_slice(hotkey)?, u64::from_be_bytes(*value)));
        }
        Some(Self { since, ..Self::new(values, valid_until) })
    }
}

impl Validator {
    /// Restores the vector that was stored under [`LOCAL_SUPPLIED`]. Hotkeys may have been rotated
    /// in epochs that the node skipped.
    pub(crate) fn restore_supplied(&mut self, bytes: &[u8], state: &State) {
        self.supplied = Supplied::from_bytes(bytes);
        let Some(supplied) = &mut self.supplied else { return };
        for (hotkey, value) in std::mem::take(&mut supplied.values) {
            let holder = state.uid_behind(&hotkey).and_then(|uid| state.participant(uid));
            supplied.values.insert(holder.map_or(hotkey, |holder| holder.hotkey), value);
        }
    }

    /// Takes a vector from the validator's own program, if the subnet has external weights.
    pub(crate) fn on_supplied(&mut self, env: &mut RoundEnv<'_>, vector: Supplied) {
        if env.ctx.state().hyperparameters().extensions.external_weights {
            self.supply(env.ctx, vector);
        }
    }

    /// Takes the result of the scorer's `weigh`. Marking has no use for it.
    pub(super) fn on_weighed(&mut self, env: &mut RoundEnv<'_>, weighing: Weighing) {
        if env.ctx.is_marking() {
            return;
        }
        self.current.worker = WorkerMode::Weighs;

        let cutoff = env.ctx.state().hyperparameters().activity_cutoff;
        let valid_until = Epoch::new(env.ctx.closing().get().saturating_add(cutoff));
        let is_renewal = weighing == Weighing::Renewed;
        match weighing {
            Weighing::New(values) => self.supply(env.ctx, Supplied::new(values, valid_until)),
            Weighing::Renewed => {
                self.supplied.get_or_insert_default().valid_until = valid_until;
                self.save_supplied(env.ctx);
            }
            Weighing::Failed => {
                // An empty vector keeps the moving average from being published.
                if self.supplied.is_none() {
                    self.supply(env.ctx, Supplied::default());
                }
                return;
            }
        }
        self.has_new_scores = true;

        let is_empty = self.supplied.as_ref().is_some_and(|own| own.values.is_empty());
        let cannot_repeat = is_renewal && counts_every_vector(env.ctx.state());
        let has_answers = !env.round.responses(&env.ctx.miners()).is_empty();
        self.is_deferring = (is_empty || cannot_repeat) && has_answers;
    }

    pub(super) fn supply(&mut self, ctx: &mut Context, vector: Supplied) {
        let is_late = self.current.is_published || self.sealed.contains(ctx.closing());
        let since = if is_late { ctx.closing().next() } else { ctx.closing() };
        self.supplied = Some(Supplied { since, ..vector });
        self.save_supplied(ctx);
    }

    /// Reverts to the moving average, after a round whose scorer does not implement `weigh`.
    pub(super) fn drop_supplied(&mut self, ctx: &mut Context) {
        if self.supplied.take().is_some() {
            self.save_supplied(ctx);
        }
    }

    /// Applies the hotkey changes of the cut that leads to `after` to the supplied vector.
    pub(super) fn remap_supplied(&mut self, ctx: &mut Context, after: &State, items: &[Item]) {
        let Some(vector) = self.supplied.as_mut() else { return };
        if HotkeyChanges::between(ctx.state(), after, items).apply(&mut vector.values) {
            self.save_supplied(ctx);
        }
    }

    pub(super) fn save_supplied(&self, ctx: &mut Context) {
        let value = self.supplied.as_ref().map_or_default(Supplied::to_bytes);
        ctx.send(Effect::SaveLocal { key: LOCAL_SUPPLIED, value });
    }

    /// The weights to publish in this epoch; empty if there are none. They have a score root only
    /// until a cut has included them, so that the leader rule counts each vector once.
    pub(super) fn supplied_row(&mut self, env: &mut RoundEnv<'_>, uid: Uid) -> Vec<(u16, u16)> {
        let closing = env.ctx.closing();
        let Some(vector) = self.supplied.as_ref().filter(|vector| !vector.values.is_empty()) else {
            return Vec::new();
        };
        if closing == vector.valid_until.next() {
            let note = "the supplied weights have expired, so they are no longer renewed: check \
                        that the program or worker that computes them is running";
            env.ctx.report(Report::Odd(note.into()));
            return Vec::new();
        }
        // A restart repeats the epoch's publication. A vector that arrived after the first one must
        // still wait, or it would count as new both now and in its first epoch.
        if closing.next() == vector.since {
            return Vec::new();
        }

        let is_new = env.ctx.state().last_statement(uid) < vector.since;
        inject!(Bug::VectorCountedAgain, is_new = true);
        let is_expired = closing > vector.valid_until;
        inject!(Bug::VectorNeverExpires, is_expired = false);
        if is_expired || (counts_every_vector(env.ctx.state()) && !is_new) {
            return Vec::new();
        }

        let row = vector.row(env.ctx.state(), uid);
        let row = self.admissible_or_empty(env.ctx, row);
        let leaves = row.iter().map(|(uid, value)| {
            score_leaf(&ItemId::default(), 0, Uid::new(*uid), &Digest::ZERO, (*value).into())
        });
        env.round.scored = if is_new { leaves.collect() } else { Vec::new() };
        row
    }

    /// Returns the weights, or an empty vector if they are inadmissible. The reason is reported
    /// only when it changes.
    fn admissible_or_empty(
        &mut self,
        ctx: &mut Context,
        row: Result<Vec<(u16, u16)>, Inadmissible>,
    ) -> Vec<(u16, u16)> {
        let name = row.as_ref().err().map(Inadmissible::name);
        if let Err(reason) = &row
            && self.unfit != name
        {
            ctx.report(Report::Odd(format!("the supplied weights are not published: {reason}")));
        }
        self.unfit = name;
        row.unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_vector_survives_a_restart_and_damage_is_noticed() {
        let values = [(Hotkey::new([1; 32]), u64::MAX), (Hotkey::new([2; 32]), 0)];
        let vector = Supplied { since: Epoch::new(3), ..Supplied::new(values, Epoch::new(9)) };
        assert_eq!(vector.values, [(Hotkey::new([1; 32]), VALUE_MAX)].into());
        let bytes = vector.to_bytes();
        assert_eq!(Supplied::from_bytes(&bytes), Some(vector));
        assert_eq!(Supplied::from_bytes(&bytes[1..]), None);
        assert_eq!(Supplied::from_bytes(&[]), None);
    }
}
