//! Behaviour that the EVM and Substrate transports share: pacing and URL redaction.

mod endpoint;
mod throttle;

pub(crate) use endpoint::Endpoint;
#[cfg(feature = "substrate")]
pub(crate) use throttle::ThrottledRequest;
pub(crate) use throttle::{Throttle, is_rate_limit};
