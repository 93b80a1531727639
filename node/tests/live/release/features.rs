//! A lone validator continues with the features of release 3beb3b8f.

use serde_json::{Value, json};

use crate::support::release::{Files, SECOND, start};

/// The first epoch that today's node certifies.
const NEXT: u64 = SECOND.last_epoch + 1;

#[test]
fn marking_round_format_2_and_revised_task_params_stay_in_force() {
    let files = Files::unpack(SECOND);
    let manifest = files.home.json(&["subnet", "show", "subnet.toml"]);
    assert_eq!(manifest["round"]["format"], 2);
    assert_eq!(manifest["task"]["params"], json!({"model": "first"}));

    let binary = env!("CARGO_BIN_EXE_ganglion");
    let worker = format!("sh -c 'tee calls | \"{binary}\" worker digits-scorer'");
    let node = start(&files, &["--worker-command", &worker]);
    node.until_epoch(NEXT);
    assert_eq!(node.get("/v1/subnet").unwrap()["subnet"], manifest["subnet"]);
    // No marks are compared without the other validator, so the stored measures carry over.
    let [stored, continued] =
        [NEXT - 1, NEXT].map(|epoch| node.get(&format!("/v1/epochs/{epoch}")).unwrap());
    assert_eq!(continued["prev"], stored["cut"]);
    let [stored, continued] = [&stored, &continued].map(|epoch| &epoch["rows"][1]["marking"]);
    assert_eq!(continued["status"], "enforced");
    assert!(stored["agreement"]["as_marker"].is_number(), "{stored}");
    assert_eq!(continued["agreement"], stored["agreement"]);

    let hello = || {
        let calls = std::fs::read_to_string(files.home.path("calls")).ok()?;
        calls.lines().next()?.parse::<Value>().ok()
    };
    node.until("the first call to the worker", |_| hello().is_some());
    let hello = hello().unwrap();
    assert_eq!(hello["params"]["params"], json!({"model": "second"}));
    assert_eq!(hello["params"]["max_output_bytes"], 4096);
}

#[test]
fn pruned_history_serves_old_cuts_kept_results_and_new_anchors() {
    let files = Files::unpack(SECOND);
    let node = start(&files, &[]);
    let about = node.get("/v1/node").unwrap();
    assert!(about["first_epoch"].as_u64().unwrap() > 64, "{about}");
    assert_eq!(about["items_from"], 321);

    let first = node.get("/v1/epochs/1/cut").unwrap();
    assert_eq!(first["prev"], node.get("/v1/subnet").unwrap()["genesis_cut"]);
    assert!(first["signed_by"][0].is_string(), "{first}");
    assert_eq!(node.page("/v1/epochs/1").unwrap().0, 410);
    let payouts = |epoch: u64| node.page(&format!("/v1/epochs/{epoch}/payouts")).unwrap();
    assert_eq!(payouts(1).0, 410);
    // This epoch's items were pruned, but its results were kept.
    assert_eq!(payouts(300).1["emitted_rao"], 100_000_000_000_u64);
    node.until("an anchor after the pruned witness log", |node| {
        let found = node.get(&format!("/v1/anchors/find/{NEXT}"));
        found.is_some_and(|found| found[0]["truth"] == "same")
    });
}
