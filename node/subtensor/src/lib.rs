//! A subtensor endpoint.
