//! Turns a failed operation check into an error with a hint.

use crate::api::types::OpCheck;
use crate::cli::common::pace::Pace;
use crate::cli::exit::Failure;
use crate::diagnostics::Code;

/// What a check says, as a failure with its next step.
pub(crate) fn refusal(check: &OpCheck, pace: Pace) -> Failure {
    let would = if check.admissible {
        "the operation would fail"
    } else {
        "the operation would be refused"
    };
    let message = check.message.as_deref().unwrap_or("the node gave no reason");
    let code = Code::of_rule(check.rule.as_deref().unwrap_or_default());
    // Of a rule that only the node knows, its word counts.
    let hint = match &check.cure {
        Some(hint) if code == Code::RULE_UNKNOWN => hint,
        _ => code.hint(),
    };
    let hint = match check.passes_from_epoch {
        Some(epoch) => {
            format!("The check passes from {}, if nothing else changes. {hint}", pace.from(epoch))
        }
        None => hint.to_owned(),
    };
    Failure::check(code, format!("{would}: {message}")).with_hint(hint)
}
