//! Released names, kept so that existing programs still compile.

#[deprecated(note = "renamed to `registry_watcher`")]
pub use crate::registry_watcher as observer;
#[deprecated(note = "renamed to `shared_reader`")]
pub use crate::shared_reader as library;

/// Former name of [`crate::diagnostics`], with the former names of its items.
#[deprecated(note = "renamed to `diagnostics`")]
pub mod fault {
    #[allow(deprecated, reason = "released names")]
    pub use ganglion_base::diagnostics::deprecated::{Curable, Told};

    pub use crate::diagnostics::{Code, Fault, code, failed, inadmissible, page, store};
}

/// Former name of [`Location`](crate::yuma::Location).
#[deprecated(note = "renamed to `Location`")]
pub type Place = crate::yuma::Location;
