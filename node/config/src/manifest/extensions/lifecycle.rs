//! The tables `[committee]` and `[rewards]`.

use ganglion_base::document::{Field, Notes, Section, take};
use ganglion_types::Extensions;
use ganglion_types::extensions::{CommitteeRules, RewardRules};

use super::fields::{ABSENCE_EPOCHS, APPROVAL, ENTRY_LIMIT, HALVING_EPOCHS, RESTAKING};
use super::whole;

pub(super) fn read(notes: &mut Notes, root: &mut Section<'_>, extensions: &mut Extensions) {
    let (mut table, rules) = (root.table(notes, "committee"), &mut extensions.committee);
    rules.absence_epochs = whole(notes, &mut table, &ABSENCE_EPOCHS).unwrap_or(0);
    rules.entry_limit = table.read(notes, &ENTRY_LIMIT, take::boolean).unwrap_or(false);
    rules.approval = table.read(notes, &APPROVAL, take::boolean).unwrap_or(false);
    table.finish(notes);
    let (mut table, rules) = (root.table(notes, "rewards"), &mut extensions.rewards);
    rules.halving_epochs = whole(notes, &mut table, &HALVING_EPOCHS).unwrap_or(0);
    rules.restaking = table.read(notes, &RESTAKING, take::boolean).unwrap_or(false);
    table.finish(notes);
}

pub(super) fn committee_values(rules: CommitteeRules) -> Option<Vec<(Field, String)>> {
    (rules != CommitteeRules::default()).then(|| {
        vec![
            (ABSENCE_EPOCHS, rules.absence_epochs.to_string()),
            (ENTRY_LIMIT, rules.entry_limit.to_string()),
            (APPROVAL, rules.approval.to_string()),
        ]
    })
}

pub(super) fn reward_values(rules: RewardRules) -> Option<Vec<(Field, String)>> {
    (rules != RewardRules::default()).then(|| {
        vec![
            (HALVING_EPOCHS, rules.halving_epochs.to_string()),
            (RESTAKING, rules.restaking.to_string()),
        ]
    })
}
