//! What `restore` refuses.

use crate::support::process::{Node, subnet_of_two};
use crate::support::run::Ganglion;

#[test]
fn a_damaged_backup_or_a_used_directory_changes_nothing() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    Node::init(&home, "v", "v", &[]);
    home.ok(&["backup", "--node", "v", "--out", "v.backup"]);
    let whole = std::fs::read(home.path("v.backup")).unwrap();
    let mut flipped = whole.clone();
    flipped[whole.len() - 6] ^= 1;
    for bytes in [&[][..], &whole[..whole.len() / 2], &whole[..whole.len() - 1], &flipped] {
        std::fs::write(home.path("bad"), bytes).unwrap();
        let output = home.run(&["restore", "bad", "--node", "new", "--yes"]);
        assert!(output.err.contains("error[archive-"), "{output:?}");
    }
    assert!(home.run(&["restore", "v.backup", "--node", "v", "--yes"]).err.contains("already has"));
    assert_eq!(
        home.json(&["restore", "v.backup", "--node", "new", "--yes"])["waits_for_peer"],
        false
    );
    home.ok(&["db", "verify", "--node", "new"]);
}
