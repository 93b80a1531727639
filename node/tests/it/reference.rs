//! Generated reference pages and help.

use std::fs;
use std::path::Path;

use crate::support::run::Ganglion;

/// `GANGLION_REFERENCE=1 cargo test -p ganglion --test it reference` regenerates the pages.
#[test]
fn generated_pages_are_up_to_date() {
    let home = Ganglion::new();
    let mut stale = Vec::new();
    for (args, file) in [
        (["reference", "cli"], "docs/CLI.md"),
        (["reference", "settings"], "docs/SETTINGS.md"),
        (["reference", "man"], "docs/man/ganglion.1"),
    ] {
        let path = Path::new("..").join(file);
        let generated = home.ok(&args);
        assert!(generated.len() > 1_000, "{args:?}: {generated}");
        if std::env::var_os("GANGLION_REFERENCE").is_some() {
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, &generated).unwrap();
        } else if fs::read_to_string(&path).ok().as_ref() != Some(&generated) {
            stale.push(file);
        }
    }
    assert!(
        stale.is_empty(),
        "{stale:?} differ from the program; write them with GANGLION_REFERENCE=1 cargo test -p ganglion --test it reference"
    );
}

#[test]
fn short_help_has_the_common_flags_and_long_help_has_all() {
    let home = Ganglion::new();
    let (short, long) = (home.ok(&["join", "-h"]), home.ok(&["join", "--help"]));
    assert!(
        short.contains("Role:\n      --mine ") && !short.contains("--snapshot-every"),
        "{short}"
    );
    assert!(long.contains("\nHistory:\n") && long.contains("--snapshot-every"), "{long}");
}
