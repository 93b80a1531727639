//! A testnet's report has the fields that the newest release gave it.

use crate::support::release::{Files, NEWEST, assert_none, step_differences};

#[test]
fn the_testnet_report_keeps_its_fields() {
    // The verdict is not compared.
    let step = NEWEST.steps("testnet").remove(0);
    let output = Files::unpack(NEWEST).run(step["command"].as_str().unwrap());
    assert_none(&step_differences(&step, &output));

    let report: serde_json::Value = output.out.parse().unwrap();
    assert_eq!(output.code == 0, report["failures"].as_array().unwrap().is_empty(), "{report}");
}
