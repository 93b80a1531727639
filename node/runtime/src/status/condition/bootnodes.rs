//! The notice about bootnodes that cannot be reached.

use std::time::Duration;

use ganglion_base::hint_for_exhaustion;
use ganglion_p2p::BootnodeFailure;

use super::revisions::join_truncated;
use crate::status::notices::{Level, Notices};

/// Outages shorter than this are not reported, since the bootnode may still be starting.
const GRACE: Duration = Duration::from_secs(5);
/// Maximum number of addresses listed in the notice.
const LISTED_MAX: usize = 3;

/// Sets or clears the notice `bootnode_unreachable`.
pub fn report_bootnodes(notices: &Notices, failures: &[BootnodeFailure], has_peers: bool) {
    let lasting = failures.iter().filter(|failure| failure.duration >= GRACE);
    let parts: Vec<String> =
        lasting.map(|failure| format!("{}: {}", failure.address, failure.cause)).collect();
    let notice = (!parts.is_empty()).then(|| {
        let causes = join_truncated(&parts, LISTED_MAX, "; ");
        let level = if has_peers { Level::Info } else { Level::Warning };
        let remedy = if has_peers {
            "The node has other peers; if that one is gone for good, replace it in `bootnodes`."
        } else {
            "Check this machine's network and name servers, then ask its operator, or run \
             `ganglion join` with a fresh invitation."
        };
        let remedy = hint_for_exhaustion(&causes).unwrap_or(remedy);
        (level, format!("Cannot reach the bootnode {causes}. {remedy}"))
    });
    notices.update("bootnode_unreachable", notice);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_lasting_outage_is_reported_and_only_a_lone_node_warns() {
        let notices = Notices::default();
        let report = |duration, has_peers| {
            let address = "/dns/a/tcp/1".into();
            let cause = "refused".into();
            report_bootnodes(
                &notices,
                &[BootnodeFailure { hotkey: crate::fixture::hotkey(1), address, cause, duration }],
                has_peers,
            );
            notices.list().pop()
        };
        let alone = report(GRACE, false).unwrap();
        assert!(alone.level == Level::Warning && alone.text.contains("/dns/a/tcp/1: refused"));
        assert_eq!(report(GRACE, true).unwrap().level, Level::Info);
        assert!(report(Duration::ZERO, false).is_none());
    }
}
