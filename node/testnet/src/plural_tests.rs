//! Counts of one in the testnet's output.

use ganglion_api::types::OperationOutcome;
use ganglion_base::text::counted;

use crate::report::Report;
use crate::table;
use crate::table::tests::observation;

#[test]
fn only_a_count_of_one_is_singular() {
    assert_eq!([0, 1, 2].map(|count| counted(count, "epoch")), ["0 epochs", "1 epoch", "2 epochs"]);
}

#[test]
fn report_of_one_epoch_uses_the_singular() {
    let text = Report::of(&observation(), 1, Vec::new(), Vec::new()).text();
    assert!(text.contains("\n1 epoch certified, ") && !text.contains("between two"), "{text}");
}

#[test]
fn summary_of_one_operation_uses_the_singular() {
    let seen = observation();
    let mut detail = seen.epochs[&1].clone();
    for ending in ["Of 1 operation, 1 succeeded.", "Of 2 operations, 2 succeeded."] {
        detail.operations.push(OperationOutcome {
            id: String::new(),
            operation: "transfer".into(),
            signer: String::new(),
            target: None,
            amount_rao: None,
            outcome: "done".into(),
        });
        let summary = table::sentence(&seen, &detail);
        assert!(summary.ends_with(ending), "{summary}");
    }
}
