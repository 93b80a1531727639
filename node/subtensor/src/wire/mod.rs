//! SCALE types with the layouts, names and indices that subtensor's clients expect.
//!
//! Subtensor wraps some integers in types such as `NetUid`, which SDKs before 10.3 cannot encode.
//! They are plain integers here; the bytes are the same.

pub(crate) mod calls;
pub(crate) mod events;
pub(crate) mod extrinsic;
pub(crate) mod primitives;
