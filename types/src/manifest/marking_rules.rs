//! Validation rules of the table `[marking]`.

use super::rules::reject;
use super::{Manifest, Violation};
use crate::Marking;

impl Manifest {
    pub(super) fn check_marking(&self, found: &mut Vec<Violation>) {
        let Some(marking) = self.hyperparameters.marking else { return };
        let maximum = Marking::marks_max(self.task.batch_size);
        if marking.marks > maximum {
            let rule = format!("must be at most a quarter of task.batch_size, which is {maximum}");
            reject(found, "marking.marks", &rule, "lower it, or use larger batches");
        }
        if marking.marks > 0 {
            self.check_marking_prerequisites(&marking, found);
        }
    }

    fn check_marking_prerequisites(&self, marking: &Marking, found: &mut Vec<Violation>) {
        let rules = &self.hyperparameters;
        if !rules.commit_reveal_weights_enabled {
            let field = "hyperparameters.commit_reveal_weights_enabled";
            reject(found, field, "must be true with [marking]", "set it to true");
        }
        if rules.weights_rate_limit != 1 {
            let field = "hyperparameters.weights_rate_limit";
            reject(found, field, "must be 1 with [marking]", "use 1");
        }
        if rules.max_validators > Marking::VALIDATORS_MAX {
            let field = "hyperparameters.max_validators";
            reject(found, field, "must be at most 128 with [marking]", "use 64");
        }

        let (field, uids) = match self.registry {
            Some(_) => ("registry.max_uids", rules.registry_limit()),
            None => ("hyperparameters.max_allowed_uids", rules.max_allowed_uids.into()),
        };
        let maximum = marking.uids_max(self.task.batch_size);
        if uids > maximum {
            let rule =
                format!("must be at most {maximum} with [marking], for a sheet to fit a reveal");
            reject(found, field, &rule, "lower it, task.batch_size or marking.marks");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::manifest;
    use super::*;

    #[test]
    fn each_broken_rule_names_its_field() {
        type Change = fn(&mut crate::Hyperparameters, &mut Marking);
        let cases: [(Option<&str>, Change); 11] = [
            (None, |_, _| {}),
            (None, |rules, marking| (rules.weights_rate_limit, marking.marks) = (2, 0)),
            (Some("marks"), |_, marking| marking.marks = 17),
            (Some("tolerance"), |_, marking| marking.tolerance = 0),
            (Some("slack"), |_, marking| marking.slack = 500_001),
            (Some("least_agreement"), |_, marking| marking.least_agreement = 1_000_001),
            (Some("warm_up"), |_, marking| marking.warm_up = 0),
            (Some("commit_reveal_weights_enabled"), |rules, _| {
                rules.commit_reveal_weights_enabled = false;
            }),
            (Some("weights_rate_limit"), |rules, _| rules.weights_rate_limit = 2),
            (Some("max_validators"), |rules, _| rules.max_validators = 129),
            (Some("max_allowed_uids"), |rules, _| rules.max_allowed_uids = 285),
        ];
        for (expected, change) in cases {
            let mut manifest = manifest();
            let mut marking = Marking::for_batch(64);
            change(&mut manifest.hyperparameters, &mut marking);
            manifest.hyperparameters.marking = Some(marking);
            let found = manifest.violations();
            let fields: Vec<_> = found.iter().filter_map(|v| v.field.rsplit('.').next()).collect();
            assert_eq!(fields, Vec::from_iter(expected));
        }
    }
}
