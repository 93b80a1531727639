//! Tests that errors have a code, a message and a hint, in text and in JSON.

use ganglion::diagnostics::Code;
use serde_json::{Value, json};

use crate::run::Ganglion;

#[test]
fn a_failure_with_json_is_one_line_that_a_script_can_read() {
    let home = Ganglion::new();
    let output = home.run(&["keys", "show", "nobody", "--json"]);
    assert_eq!((output.code, &output.out[..]), (2, ""), "{output:?}");
    let report: Value = serde_json::from_str(&output.err).expect("one value");
    assert_eq!(output.err.lines().count(), 1);
    assert_eq!(report["exit"], 2);
    let error = &report["errors"][0];
    assert_eq!(error["code"], "no-such-key");
    assert!(error["message"].as_str().unwrap().contains("nobody"), "{report}");
    assert_eq!(error["cure"], Code::NO_SUCH_KEY.hint());
}

#[test]
fn a_wrong_command_line_has_a_code_and_help_has_none() {
    let home = Ganglion::new();
    let output = home.run(&["status", "--nope"]);
    assert_eq!((output.code, &output.out[..]), (2, ""), "{output:?}");
    assert!(output.err.starts_with("error[usage]: unexpected argument '--nope'"), "{output:?}");
    let output = home.run(&["status", "--nope", "--json"]);
    let report: Value = serde_json::from_str(&output.err).expect("one value");
    assert_eq!((output.code, &report["errors"][0]["code"]), (2, &json!("usage")), "{output:?}");
    assert!(home.ok(&["status", "--help"]).contains("Usage: ganglion status"));
    let bare = home.run(&["keys"]);
    assert_eq!(bare.code, 2, "{bare:?}");
    assert!(bare.err.contains("Usage: ganglion keys"), "{bare:?}");
}

#[test]
fn explain_prints_one_code_or_all() {
    let home = Ganglion::new();
    let single = home.ok(&["explain", "port-taken"]);
    let code = Code::PORT_TAKEN;
    assert_eq!(single, format!("error[port-taken]\n{}\n  help: {}\n", code.meaning(), code.hint()));
    let (all, listed) = (home.ok(&["explain"]), home.json(&["explain"]));
    let listed = listed["codes"].as_array().unwrap();
    assert_eq!(listed.len(), Code::all().count());
    for (code, shown) in Code::all().zip(listed) {
        assert_eq!(shown["code"], code.name());
        assert!(all.contains(&format!("  {} ", code.name())), "{}", code.name());
    }
    let unknown = home.run(&["explain", "port-takn"]);
    assert!(
        unknown.err.contains("error[usage]") && unknown.err.contains("port-taken"),
        "{unknown:?}"
    );
}
