//! `[marking]` of a testnet file, and the behaviours and metrics that need it.

use ganglion_base::document::{Notes, Section};
use ganglion_config::manifest::{declared_in, field_of};

use super::{NodeSpec, Override, Role, read_overrides};
use crate::assertions::Assertion;
use crate::behaviour::Behaviour;
use crate::measure::Metric;

/// The table's name, in a testnet file and in a manifest.
pub(crate) const TABLE: &str = "marking";
/// Hint for errors caused by a missing `[marking]` table.
const ADD_TABLE: &str = "Add a [marking] table; it may be empty.";

/// Adds the values of `[marking]` to `overrides`. Returns the table's line number, if present.
pub(super) fn read(
    notes: &mut Notes,
    root: &mut Section<'_>,
    overrides: &mut Vec<Override>,
) -> Option<usize> {
    let mut section = root.table(notes, TABLE);
    let line = section.is_there().then(|| notes.line_of(TABLE));
    let fields: Vec<_> = declared_in(TABLE).map(field_of).collect();
    overrides.extend(read_overrides(notes, &mut section, ("", TABLE), &fields));
    section.finish(notes);
    line
}

/// Validates the cross-marking behaviours. `groups` has the nodes of each `[[node]]` table.
pub(super) fn check_behaviours(notes: &mut Notes, groups: &[Vec<NodeSpec>], has_table: bool) {
    // Validators get the first uids, in the order of the file.
    let validators: Vec<&NodeSpec> =
        groups.iter().flatten().filter(|node| node.role == Role::Validator).collect();
    for (index, group) in groups.iter().enumerate() {
        let Some(node) = group.first() else { continue };
        let field = format!("node[{index}].behaviour");
        if node.behaviour.needs_marking() && !has_table {
            notes.broken(&field, "needs cross-marking".into(), ADD_TABLE.into());
        }
        let Behaviour::Framer { victim } = node.behaviour else { continue };
        if validators.get(usize::from(victim)).is_none_or(|victim| group.contains(victim)) {
            let hint = "Validators have the uids from 0, in the order of the file.".into();
            notes.broken(&field, "must name the uid of another validator".into(), hint);
        }
    }
}

/// Reports an error for each assertion that needs the missing `[marking]` table.
pub(super) fn reject_assertions(notes: &mut Notes, assertions: &[Assertion]) {
    for assertion in assertions.iter().filter(|assertion| assertion.metric == Metric::Factor) {
        let field = format!("assert {:?}: metric", assertion.name);
        notes.problem(
            assertion.line,
            &field,
            None,
            "factor needs cross-marking".into(),
            ADD_TABLE.into(),
        );
    }
}
