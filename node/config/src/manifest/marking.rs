//! The optional table `[marking]` (`docs/spec/marking.md`).
//!
//! Its fields may be omitted. Their defaults therefore affect subnet ids, and must never change.

use ganglion_base::document::{Field, Notes, Section};
use ganglion_types::parameters::default_parameters;
use ganglion_types::{Marking, Parameters};

use super::declared;

/// Reads the table into `values`, if the file has it.
pub(super) fn read(
    notes: &mut Notes,
    root: &mut Section<'_>,
    batch_size: u32,
    values: &mut Parameters,
) {
    let mut table = root.table(notes, "marking");
    if table.is_absent() {
        return;
    }
    let default = Marking::for_batch(batch_size);
    values.hyperparameters.marking = Some(default);
    let keys = declared::read(notes, &mut table, "marking", values);
    table.finish(notes);
    if !keys.contains(&"marks") && default.marks == 0 {
        let rule = "needs a task.batch_size of at least 4".into();
        notes.broken("marking", rule, "Raise task.batch_size, or remove [marking].".into());
    }
}

/// Returns each field of `[marking]` with its value as TOML.
#[must_use]
pub fn values(marking: &Marking) -> [(Field, String); 7] {
    let mut values = default_parameters();
    values.hyperparameters.marking = Some(*marking);
    let fields = declared::table_values(&values, "marking");
    std::array::from_fn(|index| fields[index].clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str, batch_size: u32) -> Result<Option<Marking>, String> {
        let (document, mut notes) = Notes::parse("m.toml", text).unwrap();
        let mut values = default_parameters();
        read(&mut notes, &mut Section::root(&document), batch_size, &mut values);
        let marking = values.hyperparameters.marking;
        if notes.is_clean() { Ok(marking) } else { Err(notes.into_problems("m.toml").to_string()) }
    }

    #[test]
    fn the_defaults_are_frozen_because_subnet_ids_depend_on_them() {
        let frozen = Marking {
            marks: 16,
            tolerance: 150_000,
            slack: 250_000,
            least_agreement: 100_000,
            warm_up: 64,
            enforce: false,
            service_factors: false,
        };
        assert_eq!(parse("", 64), Ok(None));
        assert_eq!(parse("[marking]", 80), Ok(Some(frozen)));
        assert_eq!(parse("[marking]", 15), Ok(Some(Marking { marks: 3, ..frozen })));
        for (field, value) in values(&frozen) {
            assert_eq!(field.default, value, "{}", field.key);
        }
    }

    #[test]
    fn fractions_are_read_exactly_from_their_digits() {
        let tolerance = |text: &str| {
            parse(&format!("[marking]\ntolerance = {text}"), 64)
                .map(|marking| marking.unwrap().tolerance)
        };
        for (text, millionths) in [
            ("0.01", 10_000),
            ("\"0.01\"", 10_000),
            ("0.010_000_00", 10_000),
            ("0.29", 290_000),
            ("0.000001", 1),
            ("0", 0),
            ("1", 1_000_000),
        ] {
            assert_eq!(tolerance(text), Ok(millionths), "{text}");
        }
        for text in ["0.0000001", "1.5", "10000", "-0.1", "1e-2", "nan", "true", "\"1%\"", "[]"] {
            let error = tolerance(text).unwrap_err();
            assert!(error.starts_with("m.toml:2: marking.tolerance"), "{error}");
            assert!(error.contains("must be a decimal from 0 to 1"), "{error}");
        }
    }

    #[test]
    fn rejects_a_batch_too_small_for_the_default_marks() {
        let error = parse("[marking]\nenforce = true", 3).unwrap_err();
        assert_eq!(error, "m.toml:1: marking: needs a task.batch_size of at least 4");
        assert_eq!(parse("[marking]\nmarks = 0", 3), Ok(Some(Marking::OFF)));
    }
}
