//! Adapts the block range of `eth_getLogs` to the endpoint.
//!
//! Providers refuse a range with any of several codes and statuses, so every refusal other than a
//! rate limit or a lag is answered with a smaller range. That range is kept only if it is accepted.
//! An answer that is late or too large halves the range at once.
//!
//! A JSON-RPC error other than a rate limit, and the statuses 400, 403, 413, 416 and 422, reduce
//! the range: to a limit that the message names, or else to the next of 1,000, 500, 100, 50, 10, 5,
//! 2 and 1 blocks. A timeout (the node's 10 s, an error that names one, or the status 408, 504 or
//! 524) and an answer over 16 MiB halve the range. After 32 accepted requests of the full range,
//! the next larger one is tried. An error which says that the range ends above the endpoint's head
//! is transient and reduces nothing. A range that was accepted is given up only at its second
//! refusal.

use alloy::transports::{TransportError, TransportErrorKind};

use super::transport::TimeoutOrOversize;
use crate::limits::LOG_BLOCKS;

/// Ranges that are tried if a refusal names no limit.
const STEPS: [u64; 9] = [LOG_BLOCKS, 1_000, 500, 100, 50, 10, 5, 2, 1];
/// Units, without a plural `s`, that mark a number in an error message as not being a block count.
/// The leading empty entry matches `s` for seconds.
const OTHER_UNITS: &str =
    " m sec second millisecond min minute byte kb kib mb mib result log event";
/// Number of successful full-range requests after which a larger range is tried.
const GROW_AFTER: u32 = 32;

/// The number of blocks per log request that an endpoint accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LogRange {
    pub(super) blocks: u64,
    accepted: u32,
    /// The largest range accepted since the last refusal.
    proven: u64,
}

impl LogRange {
    pub(super) const fn new(blocks: u64) -> Self {
        let known = blocks > 0 && blocks < LOG_BLOCKS;
        Self { blocks: if known { blocks } else { LOG_BLOCKS }, accepted: 0, proven: 0 }
    }

    /// Records a successful request for `blocks`. `reduced` is true if a larger request was refused
    /// just before.
    pub(super) fn accept(&mut self, blocks: u64, reduced: bool) {
        if reduced {
            // One refusal does not outweigh a larger range that worked: it may have another cause.
            *self = Self::new(self.proven.max(blocks));
            return;
        }

        self.proven = self.proven.max(blocks);
        if blocks == self.blocks {
            self.accepted = self.accepted.saturating_add(1);
            if self.accepted >= GROW_AFTER {
                *self = Self::new(STEPS.into_iter().rfind(|step| *step > blocks).unwrap_or(0));
            }
        }
    }
}

/// Returns whether the response was too large, or the request timed out locally, at the endpoint or
/// at its proxy.
pub(super) fn is_timeout_or_oversize(error: &TransportError) -> bool {
    match error {
        TransportError::Transport(TransportErrorKind::Custom(cause)) => {
            cause.is::<TimeoutOrOversize>()
        }
        // 524 is Cloudflare's status for a slow origin.
        TransportError::Transport(kind) => {
            kind.as_http_error().is_some_and(|error| matches!(error.status, 408 | 504 | 524))
        }
        TransportError::ErrorResp(rpc_error) => {
            let text = rpc_error.message.to_lowercase();
            ["timeout", "timed out", "deadline exceeded"].iter().any(|words| text.contains(words))
        }
        _ => false,
    }
}

/// Returns whether the endpoint has not reached the requested blocks, as behind a load balancer.
pub(super) fn is_beyond_head(error: &TransportError) -> bool {
    let TransportError::ErrorResp(rpc_error) = error else { return false };
    let text = rpc_error.message.to_lowercase();
    ["beyond current head", "after last accepted block"].iter().any(|words| text.contains(words))
}

/// Returns the error's text if it may mean that the block range was refused.
pub(super) fn refusal(error: &TransportError) -> Option<String> {
    match error {
        _ if is_timeout_or_oversize(error) || is_beyond_head(error) => None,
        TransportError::ErrorResp(rpc_error) if rpc_error.code != -32_601 => Some(format!(
            "{} {}",
            rpc_error.message,
            rpc_error.data.as_ref().map_or_default(|data| data.get())
        )),
        TransportError::Transport(kind) => {
            let error = kind.as_http_error()?;
            matches!(error.status, 400 | 403 | 413 | 416 | 422).then(|| error.body.clone())
        }
        _ => None,
    }
}

/// Returns the range to try after one of `refused` blocks: the limit named in `text`, or else the
/// next smaller step.
pub(super) fn smaller(refused: u64, text: &str) -> Option<u64> {
    let text = text.replace(',', "").to_lowercase();
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '.');
    let words = words.map(|word| word.trim_matches('.')).filter(|word| !word.is_empty());
    let pairs = words.clone().zip(words.skip(1).chain([""]));
    let is_blocks =
        |unit: &str| !OTHER_UNITS.split(' ').any(|other| other == unit.trim_end_matches('s'));
    let numbers = pairs
        .filter(|(_, unit)| unit.is_empty() || is_blocks(unit))
        .filter_map(|(n, _)| n.parse().ok());
    // Skip large numbers: messages often quote the refused range, sometimes off by one.
    let named = numbers.filter(|limit| (1..=refused / 2).contains(limit)).max();
    named.or_else(|| STEPS.into_iter().find(|step| *step < refused))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uses_the_range_limit_named_in_an_error() {
        for (text, next) in [
            ("up to a 10 block range. This should work: [0x1, 0xa]", 10),
            ("eth_getLogs is limited to a 5 range", 5),
            ("limited to a 2,000 range", 2_000),
            ("range 4999 exceeds limit of 25", 25),
            ("query returned more than 10000 results", 1_000),
            ("block range too high", 1_000),
            ("query timeout of 10 seconds exceeded", 1_000),
            ("took over 2.5 s, or has more than 100 results or 16 MB", 1_000),
            ("at most 20 s and 300 blocks.", 300),
            ("the limit is 25.", 25),
        ] {
            assert_eq!(smaller(5_000, text), Some(next), "{text}");
        }
        assert_eq!((smaller(7, ""), smaller(2, "0"), smaller(1, "1")), (Some(5), Some(1), None));
    }

    #[test]
    fn an_endpoints_timeout_is_not_taken_for_pruned_logs() {
        let rpc_error = r#"{"code":-32603,"message":"query timeout of 10 seconds exceeded"}"#;
        let rpc_error = TransportError::ErrorResp(serde_json::from_str(rpc_error).unwrap());
        for error in [rpc_error, TransportErrorKind::http_error(504, String::new())] {
            assert!(is_timeout_or_oversize(&error) && refusal(&error).is_none(), "{error}");
        }
    }

    #[test]
    fn a_lagging_endpoint_refuses_no_range() {
        let lag = r#"{"code":-32602,"message":"block range extends beyond current head block"}"#;
        assert_eq!(refusal(&TransportError::ErrorResp(serde_json::from_str(lag).unwrap())), None);
    }

    #[test]
    fn a_range_that_worked_survives_one_refusal() {
        let mut range = LogRange::new(0);
        range.accept(100, false);
        range.accept(1, true);
        assert_eq!(range.blocks, 100);

        range.accept(10, true);
        assert_eq!(range.blocks, 10);
    }

    #[test]
    fn a_reduced_range_grows_again() {
        let mut range = LogRange::new(0);
        range.accept(10, true);
        for _ in 0..GROW_AFTER {
            assert_eq!(range.blocks, 10);
            range.accept(3, false);
            range.accept(10, false);
        }
        assert_eq!(range.blocks, 50);
    }
}
