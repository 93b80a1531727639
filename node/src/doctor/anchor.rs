//! Checks of the anchor settings and the anchor chain.

use std::time::Duration;

use ganglion_api::Client;
use ganglion_api::types::AnchorStatus;
use ganglion_base::diagnostics::Code;
use ganglion_config::settings::AnchorBackend;
use ganglion_runtime::anchors::{chains, stored_parked_reason};
use tokio::time::timeout;

use super::machine::RESPONSE_TIMEOUT;
use super::{Report, Target};

/// Timeout for querying the anchor chain, which takes several requests.
const CHAIN_TIMEOUT: Duration = RESPONSE_TIMEOUT.saturating_mul(6);

pub(super) async fn check(target: &Target, report: &mut Report) {
    match &target.config.anchor.backend {
        AnchorBackend::None => report.note("anchor", "anchoring is disabled in the settings"),
        AnchorBackend::Embedded => {
            report.good("anchor", "epochs are anchored in this node's signed log")
        }
        external => match chains::open(external, target.pair(), chains::Options::CHECK) {
            Ok(chain) => check_chain(target, chain.as_ref(), report).await,
            Err(error) => report.error(Code::ANCHOR_KEY, format!("anchors: {error}")),
        },
    }
}

/// Reports how a running node anchors on an external chain.
pub(super) fn check_running(target: &Target, client: &Client, report: &mut Report) {
    if matches!(target.config.anchor.backend, AnchorBackend::None | AnchorBackend::Embedded) {
        return;
    }

    match client.anchors() {
        Ok(status) => report_status(&status, report),
        Err(error) => report.warning_with_hint(
            Code::ANCHOR_KEY,
            format!("the settings name an anchor chain, but the node reports no anchors: {error}"),
            "Unless the node is still joining, fix the cause in its log and restart it.",
        ),
    }
}

fn report_status(status: &AnchorStatus, report: &mut Report) {
    if let Some(reason) = &status.parked {
        report_parked(reason, report);
    } else if let Some(problem) = status.failure.as_ref().or(status.warning.as_ref()) {
        report.warning_with_hint(
            if status.held { Code::ANCHOR_POOR } else { Code::ANCHOR_CHAIN },
            format!("anchors: {problem}"),
            "See `ganglion anchor status`. The node continues by itself once the cause is gone.",
        );
    }

    let progress = match status.settled.iter().map(|anchor| anchor.last).max() {
        Some(last) => format!("final anchors reach epoch {last} of {}", status.certified),
        None => "this node knows no final anchor yet".into(),
    };
    report.note("anchor", progress);
}

fn report_parked(reason: &str, report: &mut Report) {
    report.warning_with_hint(
        Code::ANCHOR_CHAIN,
        format!("anchoring is parked: {reason}"),
        "Fix the cause, then run `ganglion anchor retry` while the node runs.",
    );
}

/// Checks that the anchor chain responds and that the paying account is funded.
async fn check_chain(target: &Target, chain: &dyn ganglion_chain::Anchor, report: &mut Report) {
    // A node without a key clears this state when it starts.
    let is_read_only =
        matches!(&target.config.anchor.backend, AnchorBackend::Evm(evm) if evm.key_file.is_none());
    if !is_read_only && let Some(reason) = stored_parked_reason(&target.config.data_dir, chain) {
        report_parked(reason.as_str(), report);
    }

    if !target.online {
        return;
    }
    let survey = match timeout(CHAIN_TIMEOUT, chain.survey()).await {
        Ok(Ok(survey)) => survey,
        Ok(Err(error)) => {
            return report
                .error(Code::ANCHOR_CHAIN, format!("cannot query the anchor chain: {error}"));
        }
        Err(_) => {
            return report.error_with_hint(
                Code::ANCHOR_CHAIN,
                "the anchor chain does not respond",
                "Check that the node at anchor_rpc runs and can be reached from here.",
            );
        }
    };

    if let Some(warning) = &survey.warning {
        report.warning(Code::ANCHOR_CHAIN, format!("anchors: {warning}"));
    }

    let price = survey.price;
    match survey.balance {
        None => report.note(
            "anchor",
            "no paying key is set: this node reads anchors but does not publish them",
        ),
        Some(balance) if balance < price => report.error(
            Code::ANCHOR_POOR,
            format!("the paying account has {balance}, and one anchor may cost {price}"),
        ),
        Some(balance) if balance / 20 < price => report.warning(
            Code::ANCHOR_POOR,
            format!(
                "the paying account has {balance}, enough for {} anchors",
                balance / price.max(1)
            ),
        ),
        Some(_) => report.good("anchor", format!("the chain answers at height {}", survey.height)),
    }
}

#[cfg(test)]
mod tests {
    use super::super::Level;
    use super::*;

    fn warnings(change: impl FnOnce(&mut AnchorStatus)) -> Vec<String> {
        let mut status = AnchorStatus::default();
        change(&mut status);

        let mut report = Report::default();
        report_status(&status, &mut report);
        report.findings.retain(|finding| finding.level == Level::Warning);
        report.findings.into_iter().map(|finding| finding.sentence).collect()
    }

    #[test]
    fn a_running_nodes_anchor_problems_are_reported_with_their_cause() {
        let cause = || Some("cause".to_owned());
        assert!(warnings(|_| {}).is_empty());
        assert_eq!(warnings(|status| status.parked = cause()), ["anchoring is parked: cause"]);
        assert_eq!(warnings(|status| status.failure = cause()), ["anchors: cause"]);
        assert_eq!(warnings(|status| status.warning = cause()), ["anchors: cause"]);
    }
}
