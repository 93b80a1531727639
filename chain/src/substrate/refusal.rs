//! Classifies the errors with which a Substrate node rejects a transaction.
//!
//! | error | meaning | handling |
//! |---|---|---|
//! | 1013 | already in the pool | treat as accepted |
//! | 1010 stale, ancient birth block, bad proof | nonce used, era over, or signed for an older runtime | query the status, prepare again |
//! | 1010 future | a reorganisation lowered the account's nonce | query the status, prepare again |
//! | 1010 payment | the account cannot pay | wait for funds |
//! | 1010 exhausts resources, 1012 banned, 1016 pool full | temporary | retry later |
//! | 1014 | a pooled transaction has this nonce | replace once with a tip, then wait for inclusion or expiry |
//! | 1011, any other code | unknown | query the status later |
//! | 1010 call, custom error, mandatory, bad signer; 1002, 1015, 1018 | permanently invalid | park |
//!
//! The codes are those of polkadot-sdk's `sc-rpc-api`. A real node reports "Invalid Transaction"
//! with the reason as a sentence in `data`, while chopsticks puts the runtime's result in the
//! message as JSON. Both forms are parsed.

use subxt::error::{BackendError, DispatchError, RpcError as SubxtRpcError, TokenError};
use subxt::rpcs::{Error as RpcError, UserError};

use crate::rpc::is_rate_limit;
use crate::{AnchorError, Reason};

/// Subtensor's custom error code for an exceeded rate limit, in all versions.
const CUSTOM_RATE_LIMIT: u8 = 6;

/// The operator's message for the runtime error `FreeCommitmentDisabled`.
pub(super) const FREE_COMMITMENT_DISABLED: &str = "the subnet's owner has disabled free commitments \
    (FreeCommitmentDisabled), and paid ones need the coldkey. Set anchor_place = \"remark\", fund \
    the hotkey and restart the node";

/// The class of a rejected submission.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Refusal {
    /// The transaction is already in the pool.
    Known,
    /// The transaction is invalid in the chain's current state.
    Stale,
    /// The account cannot pay the fee.
    Payment,
    /// A pooled transaction with this nonce has at least the same priority.
    Underpriced,
    /// The rejection is temporary.
    Temporary,
    /// The transaction is permanently invalid.
    Permanent,
    /// The reason is not recognized.
    Unknown,
}

impl Refusal {
    /// Classifies a node's error response.
    pub(super) fn of(error: &UserError) -> Self {
        let data = error.data.as_ref().map_or_default(|data| data.get());
        match error.code {
            1013 => Self::Known,
            1014 => Self::Underpriced,
            1012 | 1016 => Self::Temporary,
            // "Invalid Transaction": the reason is only in the text.
            1010 => Self::from_reason(&error.message, data),
            // An undecodable extrinsic, a dependency cycle, or a transaction that may not be
            // propagated.
            1002 | 1015 | 1018 => Self::Permanent,
            _ => Self::Unknown,
        }
    }

    /// Classifies an invalid transaction by its reason, given as a JSON variant name or as a
    /// sentence.
    fn from_reason(message: &str, data: &str) -> Self {
        const STALE: [&str; 7] = [
            "stale",
            "outdated",
            "ancientbirthblock",
            "ancient birth block",
            "badproof",
            "bad signature",
            "future",
        ];
        const PAYMENT: [&str; 2] = ["payment", "pay some fees"];
        const TEMPORARY: [&str; 2] = ["exhaustsresources", "exhaust the block limits"];
        const PERMANENT: [&str; 6] =
            ["\"call\"", "call is not expected", "custom", "mandatory", "badsigner", "bad signer"];

        let text = format!("{message} {data}").to_ascii_lowercase();
        let has_any = |words: &[&str]| words.iter().any(|word| text.contains(word));
        match custom_code(&text) {
            Some(CUSTOM_RATE_LIMIT) => Self::Temporary,
            Some(_) => Self::Permanent,
            None if has_any(&PAYMENT) => Self::Payment,
            None if has_any(&STALE) => Self::Stale,
            None if has_any(&TEMPORARY) => Self::Temporary,
            None if has_any(&PERMANENT) => Self::Permanent,
            None => Self::Unknown,
        }
    }
}

/// Parses the code of a custom error from `{"invalid":{"custom":6}}` or `Custom error: 6`.
fn custom_code(text: &str) -> Option<u8> {
    let (_, after) = text.split_once("custom")?;
    let digits = after.trim_start_matches(|c: char| !c.is_ascii_digit());
    let end = digits.find(|c: char| !c.is_ascii_digit()).unwrap_or(digits.len());
    digits.get(..end)?.parse().ok()
}

/// Converts a submission error. Returns `Ok` if the node already has the transaction.
///
/// # Errors
/// The classified error. In `Funds`, `have` is 0, and the caller must fetch the balance.
pub(super) fn submission(error: RpcError, fee: u128) -> Result<(), AnchorError> {
    if is_rate_limit_error(&error) {
        let reason = Reason::new(error.to_string());
        return Err(AnchorError::RateLimited { wait: None, reason });
    }
    let RpcError::User(error) = error else { return Err(unreachable(&error)) };
    let reason = describe(&error);
    Err(match Refusal::of(&error) {
        Refusal::Known => return Ok(()),
        Refusal::Stale => AnchorError::Stale(reason),
        Refusal::Payment => AnchorError::Funds { have: 0, need: fee },
        Refusal::Underpriced => AnchorError::Underpriced(reason),
        Refusal::Temporary => AnchorError::RateLimited { wait: None, reason },
        Refusal::Permanent => AnchorError::Refused(reason),
        Refusal::Unknown => AnchorError::Unreachable(reason),
    })
}

/// Formats a node's error with its code and data.
fn describe(error: &UserError) -> Reason {
    match &error.data {
        Some(data) => Reason::new(format!("{} ({}): {}", error.message, error.code, data.get())),
        None => Reason::new(format!("{} ({})", error.message, error.code)),
    }
}

/// Converts a failed request into a transient error.
pub(super) fn unreachable(error: &(dyn std::error::Error + 'static)) -> AnchorError {
    // Include the source chain: outer errors name the request, and the innermost names the cause.
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let cause_text = cause.to_string();
        if !text.contains(&cause_text) {
            text = format!("{text}: {cause_text}");
        }
        source = cause.source();
    }
    let reason = Reason::new(&text);
    if names_rate_limit(&text) {
        return AnchorError::RateLimited { wait: None, reason };
    }
    AnchorError::Unreachable(reason)
}

fn names_rate_limit(text: &str) -> bool {
    // A rate-limited WebSocket handshake is reported only by its status code.
    is_rate_limit(0, text) || text.contains("status code: 429")
}

/// Returns whether the endpoint rate-limited a request. Codes 1000 to 1999 are transaction pool
/// errors and never count.
pub(super) fn is_rate_limit_error(error: &RpcError) -> bool {
    match error {
        RpcError::User(error) if (1_000..2_000).contains(&error.code) => false,
        RpcError::User(error) => {
            error.code == -32_005 || is_rate_limit(error.code.into(), describe(error).as_str())
        }
        other => names_rate_limit(&other.to_string()),
    }
}

/// Returns whether the node reports a block's state as pruned. All its database errors share one
/// code, so the message decides. Any other error is transient.
pub(super) fn is_pruned(error: &BackendError) -> bool {
    let BackendError::Rpc(SubxtRpcError::ClientError(error)) = error else { return false };
    mentions(error, &["discarded", "pruned", "state not available", "state is not available"])
}

/// Returns whether a request for a block failed because the node does not have it.
pub(super) fn lacks_block(error: &RpcError) -> bool {
    mentions(error, &["discarded", "pruned", "unknown block", "unknownblock", "block not found"])
}

fn mentions(error: &RpcError, phrases: &[&str]) -> bool {
    let RpcError::User(error) = error else { return false };
    let text = describe(error).as_str().to_lowercase();
    phrases.iter().any(|phrase| text.contains(phrase))
}

/// Classifies the error of a call that was included but failed.
pub(super) fn dispatch(error: &DispatchError, fee: u128) -> AnchorError {
    let reason = Reason::new(error.to_string());
    match error {
        DispatchError::Module(module) => pallet_error(&module.details_string(), reason),
        DispatchError::Token(TokenError::FundsUnavailable | TokenError::Frozen) => {
            AnchorError::Funds { have: 0, need: fee }
        }
        DispatchError::Exhausted | DispatchError::Unavailable => {
            AnchorError::RateLimited { wait: None, reason }
        }
        _ => AnchorError::Refused(reason),
    }
}

/// Classifies a pallet error by name, because indices change between runtime versions.
fn pallet_error(name: &str, reason: Reason) -> AnchorError {
    match name {
        "Commitments::SpaceLimitExceeded" | "Commitments::CommitmentSetRateLimitExceeded" => {
            AnchorError::RateLimited { wait: None, reason }
        }
        "Commitments::FreeCommitmentDisabled" => {
            AnchorError::Refused(Reason::new(FREE_COMMITMENT_DISABLED))
        }
        "Balances::InsufficientBalance" => AnchorError::Funds { have: 0, need: 1 },
        _ => AnchorError::Refused(reason),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses a JSON-RPC error object.
    fn parse_error(json: &str) -> UserError {
        serde_json::from_str(json).unwrap()
    }

    #[test]
    fn classifies_submission_errors() {
        let cases = [
            // Errors from chopsticks.
            (r#"{"code":1010,"message":"{\"invalid\":{\"stale\":null}}"}"#, Refusal::Stale),
            (r#"{"code":1010,"message":"{\"invalid\":{\"payment\":null}}"}"#, Refusal::Payment),
            (r#"{"code":1010,"message":"{\"invalid\":{\"badProof\":null}}"}"#, Refusal::Stale),
            (r#"{"code":1010,"message":"{\"invalid\":{\"custom\":6}}"}"#, Refusal::Temporary),
            (r#"{"code":1010,"message":"{\"invalid\":{\"custom\":10}}"}"#, Refusal::Permanent),
            (r#"{"code":1010,"message":"{\"invalid\":{\"call\":null}}"}"#, Refusal::Permanent),
            (
                r#"{"code":1010,"message":"{\"invalid\":{\"ancientBirthBlock\":null}}"}"#,
                Refusal::Stale,
            ),
            (
                r#"{"code":1010,"message":"{\"invalid\":{\"exhaustsResources\":null}}"}"#,
                Refusal::Temporary,
            ),
            (r#"{"code":1010,"message":"{\"invalid\":{\"future\":null}}"}"#, Refusal::Stale),
            // Errors from polkadot-sdk.
            (
                r#"{"code":1010,"message":"Invalid Transaction","data":"Transaction is outdated"}"#,
                Refusal::Stale,
            ),
            (
                r#"{"code":1010,"message":"Invalid Transaction","data":"Transaction has a bad signature"}"#,
                Refusal::Stale,
            ),
            (
                r#"{"code":1010,"message":"Invalid Transaction","data":"Transaction has an ancient birth block"}"#,
                Refusal::Stale,
            ),
            (
                r#"{"code":1010,"message":"Invalid Transaction","data":"Inability to pay some fees (e.g. account balance too low)"}"#,
                Refusal::Payment,
            ),
            (
                r#"{"code":1010,"message":"Invalid Transaction","data":"Custom error: 6"}"#,
                Refusal::Temporary,
            ),
            (
                r#"{"code":1010,"message":"Invalid Transaction","data":"Custom error: 1"}"#,
                Refusal::Permanent,
            ),
            (
                r#"{"code":1010,"message":"Invalid Transaction","data":"Transaction call is not expected"}"#,
                Refusal::Permanent,
            ),
            (r#"{"code":1010,"message":"Invalid Transaction"}"#, Refusal::Unknown),
            (r#"{"code":1011,"message":"Unknown Transaction Validity"}"#, Refusal::Unknown),
            (r#"{"code":1012,"message":"Transaction is temporarily banned"}"#, Refusal::Temporary),
            (r#"{"code":1013,"message":"Transaction Already Imported"}"#, Refusal::Known),
            (r#"{"code":1014,"message":"Priority is too low: (1 vs 1)"}"#, Refusal::Underpriced),
            (r#"{"code":1016,"message":"Immediately Dropped"}"#, Refusal::Temporary),
            (r#"{"code":1002,"message":"Verification Error"}"#, Refusal::Permanent),
            (r#"{"code":-32601,"message":"Method not found"}"#, Refusal::Unknown),
        ];
        for (json, meaning) in cases {
            assert_eq!(Refusal::of(&parse_error(json)), meaning, "{json}");
        }
    }

    #[test]
    fn only_discarded_state_counts_as_pruned() {
        for (code, message, pruned) in [
            (4_003, "Client error: UnknownBlock: State already discarded for 0x12", true),
            (4_003, "Client error: UnknownBlock: Header was not found in the database", false),
            (-32_999, "RPC rate limit exceeded", false),
            (-32_603, "Internal error", false),
        ] {
            let error = RpcError::User(UserError { code, message: message.into(), data: None });
            let error = BackendError::Rpc(SubxtRpcError::ClientError(error));
            assert_eq!(is_pruned(&error), pruned, "{message}");
        }
    }

    #[test]
    fn known_transaction_succeeds_and_unpaid_one_is_held() {
        let known = parse_error(r#"{"code":1013,"message":"Transaction Already Imported"}"#);
        assert_eq!(submission(RpcError::User(known), 7), Ok(()));
        let unfunded = parse_error(r#"{"code":1010,"message":"{\"invalid\":{\"payment\":null}}"}"#);
        let unfunded = submission(RpcError::User(unfunded), 7).unwrap_err();
        assert_eq!(unfunded, AnchorError::Funds { have: 0, need: 7 });
        assert!(!unfunded.is_transient() && !unfunded.is_permanent());
    }

    #[test]
    fn classifies_pallet_errors_by_name() {
        let kind = |name| pallet_error(name, Reason::new(name)).kind();
        assert_eq!(kind("Commitments::SpaceLimitExceeded"), "rate_limited");
        assert_eq!(kind("Commitments::CommitmentSetRateLimitExceeded"), "rate_limited");
        assert_eq!(kind("Commitments::AccountNotAllowedCommit"), "refused");
        assert_eq!(kind("Balances::InsufficientBalance"), "funds");
        let disabled = pallet_error("Commitments::FreeCommitmentDisabled", Reason::new("raw"));
        assert!(disabled.is_permanent());
        assert!(disabled.to_string().ends_with(FREE_COMMITMENT_DISABLED), "{disabled}");
        let exhausted = dispatch(&DispatchError::Exhausted, 1);
        assert_eq!(exhausted.kind(), "rate_limited");
        assert_eq!(dispatch(&DispatchError::BadOrigin, 1).kind(), "refused");
        let token = DispatchError::Token(TokenError::FundsUnavailable);
        assert_eq!(dispatch(&token, 9), AnchorError::Funds { have: 0, need: 9 });
    }
}
