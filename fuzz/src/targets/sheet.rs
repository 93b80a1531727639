//! Target for cross-marking sheets: an arbitrary sheet may penalise only its author, and must
//! conserve the supply.

use std::sync::LazyLock;

use ganglion_types::{Canonical as _, Sheet};

use super::ledger::fixture;

#[path = "../../../consensus/tests/fixture/sheets.rs"]
mod sheets;

use sheets::{ENFORCED, Judge, MarkedSubnet, honest};

const HONEST: [Judge; 4] = [honest; 4];

/// A subnet of four validators and two miners in which marking factors are enforced.
static SETTLED: LazyLock<MarkedSubnet> = LazyLock::new(|| {
    let mut run = MarkedSubnet::new(&[25; 4], 2, |_| ());
    run.run_to(ENFORCED, &HONEST);
    run
});

/// Returns the honest sheet of the last validator.
pub(crate) fn honest_sheet() -> Vec<u8> {
    SETTLED.sheet(3, honest).to_bytes()
}

pub(super) fn sheet(bytes: &[u8]) {
    if let Ok(scores) = ganglion_consensus::ledger::RoundScores::decode(bytes) {
        assert!(scores.fits(&scores.weights(2), 2));
    }
    let Ok(sheet) = Sheet::decode(bytes) else { return };
    assert_eq!(sheet.to_bytes(), bytes, "two encodings of one value");
    let mut run = SETTLED.clone();
    let mut reveals = run.judged(&HONEST[..3]);
    reveals.push(run.reveal(3, bytes.to_vec()));
    run.close(reveals, Vec::new());
    // Execution fails, and so panics here, unless the supply is conserved.
    let result = run.close(Vec::new(), Vec::new()).result;
    for row in &result.rows[..3] {
        assert_eq!(
            row.marking.map(|assessment| assessment.factor),
            Some(u16::MAX),
            "uid {}",
            row.uid
        );
    }
}
