//! Tests that errors have a code, a message and a hint, in text and in JSON.

use ganglion_base::diagnostics::Code;
use serde_json::{Value, json};

use crate::support::process::free_port;
use crate::support::run::Ganglion;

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

#[test]
fn explain_prints_the_runbooks_of_pages_and_warnings() {
    let home = Ganglion::new();
    for name in ["GanglionDown", "GanglionGatewayFailing"] {
        let text = home.ok(&["explain", &name.to_lowercase()]);
        let json = home.json(&["explain", name]);
        let runbook = json["alerts"][0]["runbook"].as_str().unwrap();

        let expected = format!("alert[{name}] {runbook}");
        assert!(text.split_whitespace().eq(expected.split_whitespace()), "{text}");
        assert_eq!(json["alerts"][0]["name"], name);
    }
}

#[test]
fn a_mistyped_node_is_reported_with_the_nodes_that_exist() {
    let home = Ganglion::new();
    let closed = format!("127.0.0.1:{}", free_port());
    let status = |flags: &[&str]| {
        let args = [&["status"][..], flags].concat();
        let output = home.run_with(&args, &[("GANGLION_API", &closed)], "");
        let (code, name) =
            if output.err.contains(&closed) { (3, "api-unreachable") } else { (2, "no-such-node") };
        assert!(output.code == code && output.err.contains(name), "{output:?}");
        output.err
    };
    assert!(status(&["--node", "v2"]).contains("Check --home"));

    for name in ["v1", "m1"] {
        std::fs::create_dir_all(home.path(&format!("home/nodes/{name}"))).unwrap();
        home.file(&format!("home/nodes/{name}/node.toml"), "", 0o600);
    }
    let error = status(&["--node", "v2"]);
    assert!(error.contains("no node \"v2\"") && error.contains("one of: m1, v1."), "{error}");
    assert!(!error.contains(&closed), "{error}");
    assert!(status(&[]).contains("one of: m1, v1."));

    // A stopped node and an explicit address are still reported as unreachable.
    assert!(status(&["--node", "v1"]).contains(&closed));
    assert!(status(&["--node", "v2", "--api", &closed]).contains(&closed));
}
