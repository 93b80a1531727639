//! Former names and wrappers that remain for programs written against earlier releases.

use crate::StoreWriter;

#[deprecated(note = "renamed to `store_writer`")]
pub use crate::store_writer as keeper;

/// Former name of [`StoreWriter`].
#[deprecated(note = "renamed to `StoreWriter`")]
pub type Keeper = StoreWriter;
