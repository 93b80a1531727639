//! `[marking]` of a testnet file, and the behaviours and metrics that need it.

use ganglion_base::document::{Notes, Section};
use ganglion_config::manifest::{declared_in, field_of};
use ganglion_config::package::Project;
use ganglion_package::{check_pinned, pack_of};
use ganglion_packs::Pack;
use ganglion_types::extensions::Rules;
use ganglion_types::{Manifest, Marking};

use super::{NodeSpec, Override, Role, Spec, read_overrides};
use crate::assertions::Assertion;
use crate::behaviour::Behaviour;
use crate::measure::Metric;

/// The table's name, in a testnet file and in a manifest.
pub(crate) const TABLE: &str = "marking";
/// Hint for errors caused by a missing `[marking]` table.
const ADD_TABLE: &str = "Add a [marking] table; it may be empty.";

/// Cross-marking is not worth a subnet with fewer uids than this.
const UIDS_MIN: u16 = 128;

impl Spec {
    /// Returns whether `marking.marks` is chosen to suit the project, because the file leaves it open.
    #[must_use]
    pub fn fits_marking(&self) -> bool {
        let value = |key| self.overrides.iter().find(|entry| entry.key == key);
        let rules = value("rules").and_then(|entry| entry.value.as_integer());
        self.marking_line.is_some()
            && value("marks").is_none()
            && rules.is_none_or(|rules| rules >= i64::from(Rules::V6.number()))
    }

    /// Switches cross-marking on in a manifest of this file if it can work there, and otherwise off.
    /// Returns a note on what the file's author would not expect.
    pub fn fit_marking(&self, manifest: &mut Manifest) -> Option<String> {
        if !self.fits_marking() {
            return None;
        }
        let wanted = manifest.hyperparameters.max_allowed_uids;
        manifest.hyperparameters.marking.as_mut()?.marks = 0;
        *manifest = match self.marked(manifest) {
            Ok(marked) => marked,
            Err(why) => {
                return Some(format!(
                    "cross-marking is off, because {why}, so copying weights pays."
                ));
            }
        };
        let uids = manifest.hyperparameters.max_allowed_uids;
        (uids < wanted).then(|| {
            format!(
                "max_allowed_uids is {uids}, so that cross-marking's scores fit into a reveal. A \
                 smaller batch_size allows more."
            )
        })
    }

    /// Returns `unmarked` with cross-marking, or the reason why it cannot have it.
    fn marked(&self, unmarked: &Manifest) -> Result<Manifest, String> {
        if let Some(name) = self.unmarkable_feature {
            return Err(format!("the validator has the feature `{name}`"));
        }
        if pack_of(&unmarked.task).is_some_and(Pack::needs_reference) {
            return Err("the scorer verifies only a sample of the answers".into());
        }
        let project = self.package.as_ref().and_then(|source| Project::read(&source.dir).ok());
        if project.is_some_and(|project| check_pinned(&project).is_err()) {
            return Err(
                "ganglion.toml has no test_data_id to give all validators one test set".into()
            );
        }

        let batch_size = unmarked.task.batch_size;
        let marks = Marking::for_batch(batch_size).marks;
        if marks == 0 {
            return Err("a batch has fewer than 4 tasks".into());
        }
        let mut manifest = unmarked.clone();
        let rules = &mut manifest.hyperparameters;
        let marking = Marking { marks, ..rules.marking.unwrap_or(Marking::OFF) };
        rules.marking = Some(marking);
        let room = u16::try_from(marking.uids_max(batch_size)).unwrap_or(u16::MAX);
        if room < rules.max_allowed_uids.min(UIDS_MIN) {
            return Err(format!(
                "batches of {batch_size} tasks leave it room for only {room} uids"
            ));
        }
        rules.max_allowed_uids = rules.max_allowed_uids.min(room);

        let unrelated = unmarked.violations();
        match manifest.violations().into_iter().find(|it| !unrelated.contains(it)) {
            Some(violation) => Err(format!("{} {}", violation.field, violation.rule)),
            None => Ok(manifest),
        }
    }
}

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
