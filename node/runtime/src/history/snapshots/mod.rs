//! Joining from a snapshot at a trusted cut. Snapshots are defined in [`ganglion_persist::snapshots`],
//! which this module re-exports.

pub mod join;

use ganglion_persist::snapshots::Checkpoint;
