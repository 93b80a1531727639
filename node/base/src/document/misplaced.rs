//! Names the table in which a field belongs that was found in another one.

use std::collections::{BTreeMap, BTreeSet};

use super::Problem;

/// The known and the unknown fields of the tables that were read.
#[derive(Debug, Default)]
pub(super) struct Places {
    /// The keys of each table, by its header.
    known: BTreeMap<String, BTreeSet<&'static str>>,
    /// The paths of unknown fields, each with whether a similar name was suggested.
    pub(super) unknown: BTreeMap<String, bool>,
}

impl Places {
    pub(super) fn add_table(&mut self, path: &str, keys: &[&'static str]) {
        self.known.entry(header(path)).or_default().extend(keys);
    }

    /// Corrects the hint for an unknown field that another table has. Removing such a field would
    /// silently select its default.
    pub(super) fn improve(&self, problem: &mut Problem) {
        let Some(has_suggestion) = self.unknown.get(&problem.field) else { return };
        let (table, key) = problem.field.rsplit_once('.').unwrap_or(("", &problem.field));
        let own = header(table);

        let others = self.known.iter().filter(|(name, keys)| **name != own && keys.contains(key));
        let places: Vec<&str> = others.map(|(name, _)| name.as_str()).collect();
        if places.is_empty() {
            return;
        }

        let places = places.join(" or ");
        problem.cure = if *has_suggestion {
            format!("{} Otherwise move it to {places}.", problem.cure)
        } else {
            format!("Move it to {places}.")
        };
    }
}

/// A table's header as it is written in a file: `[[node]]` for the path `node[2]`.
fn header(path: &str) -> String {
    let names: Vec<&str> = path.split('.').filter_map(|part| part.split('[').next()).collect();
    match path {
        "" => "the top level, above the first table".into(),
        _ if path.ends_with(']') => format!("[[{}]]", names.join(".")),
        _ => format!("[{}]", names.join(".")),
    }
}
