//! The seat scenarios with the minimum `absence_epochs`. `ganglion-sim seats` uses the default.

use ganglion_sim::seats::{Options, measure};

#[test]
fn four_of_seven_disappear_and_return_and_a_cartel_unseats_nobody() {
    let options = Options { absence_epochs: 8 };
    let report = measure(&options).unwrap();
    assert_eq!((report.unseated_in.len(), report.cartel_epochs), (4, 24), "{report}");
    assert!(report.longest_gap <= 4, "{report}");
}
