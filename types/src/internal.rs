//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::accumulator::Accumulator;
pub use crate::extensions::rules::Rules;
pub use crate::inject;
pub use crate::parameters::catalogue::DECLARATIONS;
pub use crate::parameters::declaration::{Bounds, Declaration, Topic, default_parameters};
pub use crate::parameters::unit::Unit;
pub use crate::tracks::{GenesisTracks, TRACKS_MAX, Track, TrackFlags, TrackId, Tracks};

pub use crate::history::{asks_for_rows, root_from_proto, root_to_proto};
pub use crate::ids::distance;
pub use crate::marking::UNMEASURED;
pub use crate::{history, refused};
