//! Unsupported: these items serve Ganglion's own crates and may change in any release.

pub use crate::intended_track::{intend_track, intended_track};
pub use crate::manifest::declared::{declared_in, duration_ms, field_of, table_values};
pub use crate::manifest::parse::parse_participants;
pub use crate::manifest::tracks::{TRACK, list_shares, read_tracks, render_tracks};
pub use crate::package::project::{PythonVersion, SAMPLE_FILE};
pub use crate::package::requirements::{NamedIndex, local_paths, named_indexes, names_own_package};
pub use crate::pasted::{LineForm, address_warning};
pub use crate::settings::edit::write_settings;
pub use crate::settings::host_args::HostArgs;
pub use crate::settings::package::{PackageSettings, is_variable_name};
pub use crate::track_changes::{TrackChanges, TrackError};
