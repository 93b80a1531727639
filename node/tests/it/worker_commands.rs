//! Tests of `worker list` and `worker check`.

use std::process::Command;

#[test]
fn json_flag_may_precede_worker_subcommand() {
    let listed = crate::support::run::Ganglion::new().ok(&["worker", "--json", "list"]);
    assert!(listed.contains("ganglion/workers/1"), "{listed}");
}

#[test]
fn the_check_command_measures_a_worker_and_explains_a_failure() {
    let check = |arguments: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_ganglion"));
        command.args(["worker", "check"]).args(arguments).output().expect("runs")
    };
    let good = check(&["--draws", "1", "digits-centroid"]);
    let text = String::from_utf8_lossy(&good.stdout);
    assert!(good.status.success(), "{good:?}");
    assert!(text.contains("digits-centroid") && text.contains("of 297"), "{text}");
    assert!(check(&["--scorer", "digits-scorer"]).status.success());

    let bad = check(&["--", "/bin/sh", "-c", "echo no model here >&2; exit 4"]);
    let text = String::from_utf8_lossy(&bad.stderr);
    assert_eq!(bad.status.code(), Some(1));
    assert!(text.contains("code 4") && text.contains("no model here"), "{text}");
}
