//! Checks a successor's manifest against a copy of the parent's state.

use std::collections::BTreeSet;
use std::sync::Arc;

use ganglion_types::{CutId, Epoch, Manifest, Parameter, Parameters, SubnetId};

use super::super::rows::Table;
use super::super::state::State;
use super::RelaunchError;

/// Why a manifest is not the successor of a state.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SuccessorError {
    /// The manifest has no `[relaunch]` table.
    #[error("the manifest is not a successor: it has no [relaunch] table")]
    NotSuccessor,
    /// The manifest continues another subnet.
    #[error("the manifest continues subnet {named}, not {ours}")]
    OtherParent {
        /// The parent subnet named in the manifest.
        named: SubnetId,
        /// The subnet of the state.
        ours: SubnetId,
    },
    /// The manifest continues from another epoch.
    #[error("the manifest continues epoch {named}, but the last certified epoch here is {ours}")]
    OtherEpoch {
        /// The parent epoch named in the manifest.
        named: Epoch,
        /// The epoch of the state.
        ours: Epoch,
    },
    /// The manifest continues from another cut of the same epoch.
    #[error("the manifest continues cut {named}, but the certified cut here is {ours}")]
    OtherCut {
        /// The parent cut named in the manifest.
        named: CutId,
        /// The last cut of the state.
        ours: CutId,
    },
    /// No successor can be built without the hotkeys that the manifest leaves out.
    #[error(transparent)]
    Relaunch(#[from] RelaunchError),
    /// The manifest differs from the expected successor. Each string describes one difference, and
    /// there is at least one.
    #[error("the manifest differs from the parent's last certified state")]
    Differs(Vec<String>),
}

impl State {
    /// Checks that `manifest` is [the successor](Self::successor) of this state. Its author chooses only the
    /// genesis time and the validators that are left out.
    ///
    /// # Errors
    /// A [`SuccessorError`] if the manifest does not continue this subnet, epoch and cut, leaves
    /// out an invalid set of hotkeys, or differs from the expected successor.
    pub fn check_successor(&self, manifest: &Manifest) -> Result<(), SuccessorError> {
        let succession = manifest.succession().ok_or(SuccessorError::NotSuccessor)?;
        if succession.subnet != self.subnet {
            return Err(SuccessorError::OtherParent {
                named: succession.subnet,
                ours: self.subnet,
            });
        }
        if succession.epoch != self.epoch() {
            return Err(SuccessorError::OtherEpoch { named: succession.epoch, ours: self.epoch() });
        }
        let named = manifest.parent.unwrap_or_default();
        if named != self.head {
            return Err(SuccessorError::OtherCut { named, ours: self.head });
        }

        let without = succession.without.iter().copied().collect();
        let expected = self.successor(&without, manifest.genesis_time)?;
        if expected == *manifest {
            return Ok(());
        }

        let mut found = field_differences(manifest, &expected);
        found.extend(ledger_differences(manifest, &expected));
        if found.is_empty() {
            found.push("the carried ledger is listed in another form".into());
        }
        Err(SuccessorError::Differs(found))
    }
}

fn field_differences(given: &Manifest, expected: &Manifest) -> Vec<String> {
    let has_same_queue = given.succession().map(|succession| &succession.queue)
        == expected.succession().map(|succession| &succession.queue);
    let has_same_age = given.age_at(Epoch::GENESIS) == expected.age_at(Epoch::GENESIS);
    let has_same_founders = given
        .participants_by_uid()
        .all(|(uid, _)| given.has_founder(uid) == expected.has_founder(uid));

    let ours = Parameters::of(expected);
    let theirs = Parameters::of(given);
    let parameters = Parameter::ALL.iter().filter_map(|parameter| {
        let ours = ours.get(parameter.number)?;
        let theirs = theirs.get(parameter.number)?;
        (ours != theirs).then(|| format!("{} is {theirs} instead of {ours}", parameter.name))
    });

    let fields = [
        ("name", given.name == expected.name),
        ("salt", given.salt == expected.salt),
        ("owner", given.owner == expected.owner),
        ("[task]", given.task == expected.task),
        ("[registry]", given.registry == expected.registry),
        ("the order of the queued submissions", has_same_queue),
        ("the age, from which halvings are counted,", has_same_age),
        ("the list of the founders", has_same_founders),
    ];
    let fields = fields.into_iter().filter(|(_, is_equal)| !is_equal);
    fields.map(|(field, _)| format!("{field} differs")).chain(parameters).collect()
}

/// Describes the differences between two manifests' genesis states: account totals first, then
/// rows.
fn ledger_differences(given: &Manifest, expected: &Manifest) -> Vec<String> {
    let theirs = State::genesis(Arc::new(given.clone()));
    let ours = State::genesis(Arc::new(expected.clone()));
    let (theirs, ours) = match (theirs, ours) {
        (Ok(theirs), Ok(ours)) => (theirs, ours),
        (Err(broken), _) | (_, Err(broken)) => {
            return broken
                .into_iter()
                .map(|violation| format!("{} {}", violation.field, violation.rule))
                .collect();
        }
    };

    let mut found = Vec::new();
    let their_totals = theirs.totals();
    let our_totals = ours.totals();
    for coldkey in their_totals.keys().chain(our_totals.keys()).collect::<BTreeSet<_>>() {
        let [theirs, ours] =
            [&their_totals, &our_totals].map(|all| all.get(coldkey).copied().unwrap_or_default());
        if theirs != ours {
            found.push(format!("account {coldkey} owns {theirs} units instead of {ours}"));
        }
    }

    for (number, key, value) in theirs.changed_rows(&ours) {
        let Some(table) = Table::from_number(number) else { continue };
        let change = if value.is_some() { "is added or changed" } else { "is missing" };
        found.push(format!(
            "the row of {} in table {} {change}",
            table.show_key(&key),
            table.name()
        ));
    }
    found
}
