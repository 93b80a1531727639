//! Reads tables whose names the file's author chooses.

use super::{Notes, Section};

/// Returns each `[PARENT.NAME]` with its name, in the order of the file.
pub fn named_tables<'d>(notes: &mut Notes, parent: &Section<'d>) -> Vec<(&'d str, Section<'d>)> {
    let mut sections = Vec::new();
    for (name, item) in parent.table.into_iter().flat_map(|table| table.iter()) {
        let path = parent.path_of(&format!("{name:.64}"));
        notes.at(path.clone(), item.span());

        // TOML reads `[tracks.v1.5]` as the table `5` inside an implicit `v1`.
        let is_split = item.as_table().is_some_and(|own| own.is_implicit() && !own.is_dotted());
        let table = if is_split { None } else { item.as_table_like() };
        if table.is_none() {
            let hint =
                format!("Write [{}.NAME], with NAME in quotes if it has a dot.", parent.path);
            notes.broken(&path, "must be a table with fields".into(), hint);
        }

        let line = notes.line_of(&path);
        sections.push((name, Section { path, table, line, known: vec![], missing: vec![] }));
    }
    sections
}
