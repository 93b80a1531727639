//! Generates `docs/ERRORS.md` from the error table.

use std::fmt::Write as _;

use super::Code;

const HEAD: &str = "\
# Errors

Every user-facing error has a code, a message and a hint. For each problem, a command prints `error[code]: message` and
`  help: hint` on standard error. With `--json` it prints one line of JSON there instead, with the hint in `cure`:
`{\"errors\": [{\"code\", \"message\", \"cure\"}], \"exit\"}`. The message describes the specific case; the code is stable
across releases. `ganglion explain CODE` prints an entry of this page, and `ganglion explain` lists all codes.

The [API](API.md#refusals) writes codes with `_` instead of `-`, and reports a ledger rule in the `rule` field without the `rule-` prefix.
The hints below are general; where it can, the program prints one that names the file, node or value.

Generated from `node/base/src/diagnostics/table` by `GANGLION_REFERENCE=1 cargo test --workspace --lib --test it -- reference`.
";

/// Renders the error reference as Markdown.
#[must_use]
pub fn page() -> String {
    let mut page = HEAD.to_owned();
    for area in Code::areas() {
        let _ = write!(page, "\n## {}\n\n| code | meaning | hint |\n|---|---|---|\n", area.title);
        for code in area.codes {
            let _ = writeln!(page, "| `{}` | {} | {} |", code.name(), code.meaning(), code.hint());
        }
    }
    page
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_reference_is_current() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/ERRORS.md");
        let wanted = page();
        if std::env::var_os("GANGLION_REFERENCE").is_some() {
            std::fs::write(path, &wanted).unwrap();
        }
        let found = std::fs::read_to_string(path).unwrap_or_default();
        let differs = found.lines().zip(wanted.lines()).find(|(found, wanted)| found != wanted);
        assert!(
            found == wanted,
            "docs/ERRORS.md is out of date, first at {differs:?}; regenerate it with\n\
             GANGLION_REFERENCE=1 cargo test --workspace --lib --test it -- reference"
        );
    }
}
