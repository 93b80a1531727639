//! A testnet's report has the fields that each release gave it.

use crate::support::release::{FIRST, Files, RELEASES, assert_none, step_differences};

#[test]
fn the_testnet_report_keeps_its_fields() {
    // The verdict is not compared.
    let steps = RELEASES.map(|release| release.steps("testnet").remove(0));
    for step in &steps {
        assert_eq!(step["command"], steps[0]["command"], "one run serves all releases");
    }
    let output = Files::unpack(FIRST).run(steps[0]["command"].as_str().unwrap());
    let found: Vec<_> = steps.iter().flat_map(|step| step_differences(step, &output)).collect();
    assert_none(&found);

    let report: serde_json::Value = output.out.parse().unwrap();
    assert_eq!(output.code == 0, report["failures"].as_array().unwrap().is_empty(), "{report}");
}
