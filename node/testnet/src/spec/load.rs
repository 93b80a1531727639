//! `[load]`: random operations while the testnet runs.

use ganglion_base::document::{Field, Notes, Section, take};

use super::{EPOCH_MAX, field};
use crate::load::{OPERATIONS_MAX, Plan};

const OPERATIONS: Field =
    field!("operations", "operations", "1 to 1000", "50", "Operations per epoch.");
const EPOCHS: Field = field!(
    "epochs",
    "epochs",
    "1 to 1000000",
    "10",
    "Number of epochs under load, starting with the first."
);
const SEED: Field =
    field!("seed", "number", "from 0", "1", "Seed for the random choice of operations.");

/// Parses the `[load]` table, if present.
pub(super) fn read(notes: &mut Notes, root: &mut Section<'_>) -> Option<Plan> {
    let mut table = root.table(notes, "load");
    if !table.is_there() {
        return None;
    }
    let default = Plan::default();
    let operations = take::number::<u32>("operations", 1, OPERATIONS_MAX.into());
    let epochs = take::number::<u64>("epochs", 1, EPOCH_MAX);
    let seed = take::number::<u64>("number", 0, i64::MAX.unsigned_abs());
    let plan = Plan {
        operations: table.read(notes, &OPERATIONS, operations).unwrap_or(default.operations),
        epochs: table.read(notes, &EPOCHS, epochs).unwrap_or(default.epochs),
        seed: table.read(notes, &SEED, seed).unwrap_or(default.seed),
    };
    table.finish(notes);
    Some(plan)
}
