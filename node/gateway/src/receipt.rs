//! Builds and verifies receipts: miners' signatures on a request and its output.

mod messages;

use ganglion_openai::request::anthropic::Translation;
use ganglion_openai::{Route, canonical};
use ganglion_types::task::request_digest;
use ganglion_types::{Body, Canonical as _, Digest, Hotkey, Item, Receipt, SubnetId, limits};
use serde::{Deserialize, Serialize};

/// The `ganglion` field of a response, which carries the receipt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Signed {
    /// The miner's uid, which the signature does not cover.
    pub uid: u16,
    /// The miner's hotkey, SS58.
    pub hotkey: String,
    /// The gateway's hotkey, SS58.
    pub caller: String,
    /// The call's nonce, in decimal.
    pub nonce: String,
    /// The subnet id, in hex.
    pub subnet: String,
    /// The encoded receipt item, in hex.
    pub receipt: String,
}

/// The reason why a receipt failed verification.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the error messages document the variants")]
pub enum ReceiptError {
    #[error("the request is not JSON")]
    Request,
    #[error("the response cannot be checked: {0}")]
    Response(String),
    #[error("the receipt is malformed")]
    Malformed,
    #[error("the receipt belongs to another subnet")]
    OtherSubnet,
    #[error("the receipt names another miner")]
    OtherMiner,
    #[error("the receipt was signed for another request")]
    OtherRequest,
    #[error("the receipt was signed for another output")]
    OtherOutput,
    #[error("the receipt's signature does not match")]
    Signature,
}

/// Builds the receipt body that a miner signs. `output` is a task's raw output, or the canonical
/// encoding of a model's.
#[must_use]
pub fn statement(signer: Hotkey, request: Digest, output: &[u8], time: u64) -> Receipt {
    Receipt { signer, request, output: Digest::new(*blake3::hash(output).as_bytes()), time }
}

/// Returns the digest of a gateway call's request.
#[must_use]
pub fn digest(caller: &Hotkey, nonce: u64, route: Route, canonical: &[u8]) -> Digest {
    request_digest(caller, nonce, route.path(), canonical)
}

/// Checks that the hex-encoded `receipt` is validly signed and matches `expected`. Returns its
/// timestamp.
pub(crate) fn check(
    receipt: &str,
    subnet: &SubnetId,
    expected: &Receipt,
) -> Result<u64, ReceiptError> {
    let bytes = hex::decode(receipt).map_err(|_| ReceiptError::Malformed)?;
    let item = Item::from_bytes(&bytes, limits::ITEM_BYTES).map_err(|_| ReceiptError::Malformed)?;
    let Body::Receipt(body) = item.body() else { return Err(ReceiptError::Malformed) };
    let checks = [
        (item.subnet() == subnet, ReceiptError::OtherSubnet),
        (body.signer == expected.signer, ReceiptError::OtherMiner),
        (body.request == expected.request, ReceiptError::OtherRequest),
        (body.output == expected.output, ReceiptError::OtherOutput),
        (item.verify(), ReceiptError::Signature),
    ];
    checks.into_iter().find(|(passed, _)| !passed).map_or(Ok(body.time), |(_, error)| Err(error))
}

/// The contents of a verified receipt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verified {
    /// The route that was called.
    pub route: Route,
    /// The miner that signed.
    pub hotkey: Hotkey,
    /// The subnet.
    pub subnet: SubnetId,
    /// The signing time by the miner's clock, in Unix milliseconds.
    pub time: u64,
}

/// Verifies the receipt of a saved request and response offline. The response may be an event
/// stream. The receipt of a Messages request covers its chat translation, so its route is
/// [`Route::Chat`].
///
/// ```no_run
/// let request = std::fs::read("request.json")?;
/// let response = std::fs::read("response.json")?;
/// let verified = ganglion_gateway::receipt::verify(&request, &response)?;
/// println!("signed by {}", verified.hotkey);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
/// Returns the first check that fails.
pub fn verify(request: &[u8], response: &[u8]) -> Result<Verified, ReceiptError> {
    // Some editors and shells put a byte order mark in front of a saved file.
    let [request, response] =
        [request, response].map(|file| file.strip_prefix(b"\xef\xbb\xbf").unwrap_or(file));
    let json = |bytes: &[u8]| serde_json::from_slice(bytes).map_err(|_| ReceiptError::Request);
    let (request, received) = if messages::is_message(response) {
        let Ok(translation) = Translation::parse(request) else {
            return json(request).and(Err(ReceiptError::OtherRequest));
        };
        (json(&translation.chat)?, messages::parse(response))
    } else {
        (json(request)?, canonical::parse_response(response))
    };
    let received = received.map_err(ReceiptError::Response)?;
    let fields = serde_json::from_value(received.receipt).ok().and_then(|signed: Signed| {
        let subnet = SubnetId::new(hex::decode(signed.subnet).ok()?.try_into().ok()?);
        let keys: (Hotkey, Hotkey) = (signed.hotkey.parse().ok()?, signed.caller.parse().ok()?);
        Some((subnet, keys, signed.nonce.parse().ok()?, signed.receipt))
    });
    let (subnet, (hotkey, caller), nonce, receipt) = fields.ok_or(ReceiptError::Malformed)?;
    let request = digest(&caller, nonce, received.route, &canonical::request(request));
    let time = check(&receipt, &subnet, &statement(hotkey, request, &received.output, 0))?;
    Ok(Verified { route: received.route, hotkey, subnet, time })
}
