//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::described::{ParameterDescription, ParametersReport};
pub use crate::statement::{StatementPage, StatementPeriod, StatementRow, StatementTotals};
