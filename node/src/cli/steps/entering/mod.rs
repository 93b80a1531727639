//! Enters a submission into a competition, and shows or downloads it.

pub(crate) mod download;
pub(crate) mod fetching;
pub(crate) mod figures;
pub(crate) mod preflight;
pub(crate) mod record;
pub(crate) mod recording;
pub(crate) mod rewards;
pub(crate) mod status;
pub(crate) mod submit;
pub(crate) mod terms;
pub(crate) mod upload;
