//! Checks of the anchor settings and the anchor chain.

use std::time::Duration;

use tokio::time::timeout;

use super::machine::RESPONSE_TIMEOUT;
use super::{Report, Target};
use crate::anchors::chains;
use crate::config::AnchorBackend;
use crate::diagnostics::Code;

/// Timeout for querying the anchor chain, which takes several requests.
const CHAIN_TIMEOUT: Duration = RESPONSE_TIMEOUT.saturating_mul(6);

pub(super) async fn check(target: &Target, report: &mut Report) {
    match &target.config.anchor.backend {
        AnchorBackend::None => report.note("anchor", "anchoring is disabled in the settings"),
        AnchorBackend::Embedded => {
            report.good("anchor", "epochs are anchored in this node's signed log")
        }
        external => match chains::open_with(external, target.pair(), chains::Options::CHECK) {
            Ok(chain) => check_chain(target, chain.as_ref(), report).await,
            Err(error) => report.error(Code::ANCHOR_KEY, format!("anchors: {error}")),
        },
    }
}

/// Checks that the anchor chain responds and that the paying account is funded.
async fn check_chain(target: &Target, chain: &dyn ganglion_chain::Anchor, report: &mut Report) {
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
