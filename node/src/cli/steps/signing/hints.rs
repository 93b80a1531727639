//! Turns a failed operation check into an error with a hint.

use ganglion_api::Client;
use ganglion_api::types::OpCheck;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::keys::KeyKind;
use ganglion_types::Operation;

use super::receiver::account;
use crate::cli::Global;
use crate::cli::common::address::local_name;
use crate::cli::common::clock::EpochClock;

/// Converts a failed `/v1/ops/check` result to an error with a hint.
pub(crate) fn refusal(check: &OpCheck, clock: EpochClock) -> Failure {
    let would = if check.admissible {
        "the operation would fail"
    } else {
        "the operation would be refused"
    };
    let message = check.message.as_deref().unwrap_or("the node gave no reason");
    let code = Code::of_rule(check.rule.as_deref().unwrap_or_default());
    // For a rule unknown to this release, use the node's own hint.
    let hint = match &check.cure {
        Some(hint) if code == Code::RULE_UNKNOWN => hint,
        _ => code.hint(),
    };
    let hint = match check.passes_from_epoch {
        Some(epoch) => {
            format!("The check passes from {}, if nothing else changes. {hint}", clock.from(epoch))
        }
        None => hint.to_owned(),
    };
    Failure::check(code, format!("{would}: {message}")).with_hint(hint)
}

/// Returns the failure for an operation whose hotkey is not registered because the address is a
/// coldkey.
pub(crate) fn coldkey_as_hotkey(
    global: &Global,
    client: &Client,
    operation: &Operation,
    check: &OpCheck,
) -> Option<Failure> {
    let (Operation::Stake { hotkey, .. }
    | Operation::Unstake { hotkey, .. }
    | Operation::Delegate { hotkey, .. }
    | Operation::Undelegate { hotkey, .. }
    | Operation::SetTake { hotkey, .. }
    | Operation::RotateHotkey { from: hotkey, .. }) = operation
    else {
        return None;
    };
    if check.rule.as_deref() != Some("not_registered") {
        return None;
    }
    let is_coldkey = local_name(global, KeyKind::Coldkey, hotkey.as_bytes()).is_some()
        || account(client, &hotkey.to_string()).ok()?.is_some();
    is_coldkey.then(|| {
        let message = format!(
            "the operation would fail: {hotkey} is not registered: it is a coldkey, not a hotkey"
        );
        Failure::check(Code::RULE_NOT_REGISTERED, message).with_hint(format!(
            "Give a hotkey; `ganglion wallet {hotkey} --long` lists this coldkey's."
        ))
    })
}
