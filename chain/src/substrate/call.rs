//! Encodes the calls that carry an anchor, and extracts anchors from other accounts' calls.
//!
//! ```text
//! remark       System.remark_with_event(payload)
//! commitment   Commitments.set_commitment(netuid, { fields: [Raw128(head), Raw56(tail)] })
//! both         Utility.batch_all([remark, commitment])
//! ```
//!
//! A commitment's fields have at most 128 bytes, and runtimes from 2024 support no longer ones; a
//! payload takes two of the three fields. Only atomic batches count, so that the success of the
//! extrinsic implies the success of each call in it.

use subxt::dynamic::{self, Value};
use subxt::ext::scale_decode::DecodeAsType;
use subxt::ext::scale_value::{Composite, Primitive, ValueDef};
use subxt::metadata::Metadata;

use super::account::Call;
use crate::{AnchorPayload, PAYLOAD_BYTES};

/// Maximum size of one field of a commitment.
const FIELD_BYTES: usize = 128;

/// How anchors are published on a Substrate chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// As a remark. This works on any chain without registration, but costs a fee and leaves no
    /// state.
    Remark,
    /// As the hotkey's commitment on a subtensor subnet. This is free for a registered hotkey, and
    /// the newest one is kept in state. The limit is about 16 per tempo.
    Commitment {
        /// The subtensor subnet on which the hotkey is registered.
        netuid: u16,
    },
    /// As a remark and a commitment in one transaction.
    Both {
        /// The subtensor subnet on which the hotkey is registered.
        netuid: u16,
    },
}

impl Place {
    /// Returns the netuid for commitments, or `None` for remarks only.
    #[must_use]
    pub const fn netuid(self) -> Option<u16> {
        match self {
            Self::Remark => None,
            Self::Commitment { netuid } | Self::Both { netuid } => Some(netuid),
        }
    }

    /// Returns the pallet and name of each runtime call that this mode needs.
    pub(super) const fn required_calls(self) -> &'static [(&'static str, &'static str)] {
        const REMARK: (&str, &str) = ("System", "remark_with_event");
        const COMMIT: (&str, &str) = ("Commitments", "set_commitment");
        match self {
            Self::Remark => &[REMARK],
            Self::Commitment { .. } => &[COMMIT],
            Self::Both { .. } => &[REMARK, COMMIT, ("Utility", "batch_all")],
        }
    }

    /// Returns the first required call that `metadata` lacks.
    pub(super) fn missing(self, metadata: &Metadata) -> Option<(&'static str, &'static str)> {
        let has_call = |&&(pallet, call): &&(&str, &str)| {
            let found = metadata.pallet_by_name(pallet);
            found.is_some_and(|pallet| pallet.call_variant_by_name(call).is_some())
        };
        self.required_calls().iter().find(|call| !has_call(call)).copied()
    }
}

/// Builds the call that publishes `payload`.
pub(super) fn anchor(place: Place, payload: &AnchorPayload) -> Call {
    let bytes = payload.to_bytes();
    match place {
        Place::Remark => remark(&bytes),
        Place::Commitment { netuid } => commitment(netuid, &bytes),
        Place::Both { netuid } => {
            let calls = [remark(&bytes).into_value(), commitment(netuid, &bytes).into_value()];
            let calls = Composite::named([("calls", Value::unnamed_composite(calls))]);
            dynamic::tx("Utility", "batch_all", calls)
        }
    }
}

fn remark(bytes: &[u8]) -> Call {
    let fields = Composite::named([("remark", Value::from_bytes(bytes))]);
    dynamic::tx("System", "remark_with_event", fields)
}

fn commitment(netuid: u16, bytes: &[u8]) -> Call {
    let field = |piece: &[u8]| {
        Value::unnamed_variant(format!("Raw{}", piece.len()), [Value::from_bytes(piece)])
    };
    let fields = Value::unnamed_composite(bytes.chunks(FIELD_BYTES).map(field));
    let info = Value::named_composite([("fields", fields)]);
    let netuid = Value::u128(u128::from(netuid));
    dynamic::tx(
        "Commitments",
        "set_commitment",
        Composite::named([("netuid", netuid), ("info", info)]),
    )
}

/// A call that can carry an anchor. Other calls fail to decode as this type.
#[derive(DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
enum AnchorCall {
    System(SystemCall),
    Commitments(CommitmentsCall),
    Utility(UtilityCall),
}

/// A call inside a batch. Nested batches are excluded, so that block data cannot make the decoder
/// recurse.
#[derive(DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
enum BatchedCall {
    System(SystemCall),
    Commitments(CommitmentsCall),
}

#[derive(DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
#[allow(non_camel_case_types, reason = "must match the runtime's call name")]
enum SystemCall {
    remark_with_event { remark: Vec<u8> },
}

#[derive(DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
#[allow(non_camel_case_types, reason = "must match the runtime's call name")]
enum CommitmentsCall {
    set_commitment { info: Commitment },
}

#[derive(DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
#[allow(non_camel_case_types, reason = "must match the runtime's call name")]
enum UtilityCall {
    batch_all { calls: Vec<BatchedCall> },
}

/// The data of a commitment, as encoded in calls and in state.
#[derive(Debug, DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
pub(super) struct Commitment {
    fields: Vec<Value>,
}

impl Commitment {
    /// Concatenates the raw fields. Returns `None` if a field is not raw or the total exceeds a
    /// payload's size.
    fn bytes(&self) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        for field in &self.fields {
            let ValueDef::Variant(field) = &field.value else { return None };
            if !field.name.starts_with("Raw") && field.name != "BigRaw" {
                return None;
            }
            flatten_bytes(field.values.values(), &mut bytes)?;
        }
        Some(bytes)
    }

    /// Decodes the commitment as an anchor payload.
    pub(super) fn payload(&self) -> Option<AnchorPayload> {
        AnchorPayload::from_bytes(&self.bytes()?).ok()
    }
}

/// Appends the bytes in `values` to `to`, unwrapping nested runtime types such as arrays and
/// bounded vectors.
fn flatten_bytes<'a>(values: impl Iterator<Item = &'a Value>, to: &mut Vec<u8>) -> Option<()> {
    for value in values {
        match &value.value {
            ValueDef::Primitive(Primitive::U128(byte)) => to.push(u8::try_from(*byte).ok()?),
            // Stop once the data is too long for an anchor. Real types nest two or three levels
            // deep.
            ValueDef::Composite(inner) if to.len() <= PAYLOAD_BYTES => {
                flatten_bytes(inner.values(), to)?;
            }
            _ => return None,
        }
        if to.len() > PAYLOAD_BYTES {
            return None;
        }
    }
    Some(())
}

/// Extracts the anchors from an encoded call, at most one per call in a batch.
pub(super) fn payloads(call: &[u8], metadata: &Metadata) -> Vec<AnchorPayload> {
    let call_type = metadata.outer_enums().call_enum_ty();
    let Ok(call) = AnchorCall::decode_as_type(&mut &*call, call_type, metadata.types()) else {
        return Vec::new();
    };
    let inner = match call {
        AnchorCall::System(call) => vec![BatchedCall::System(call)],
        AnchorCall::Commitments(call) => vec![BatchedCall::Commitments(call)],
        AnchorCall::Utility(UtilityCall::batch_all { calls }) => calls,
    };
    inner.iter().filter_map(payload).collect()
}

fn payload(call: &BatchedCall) -> Option<AnchorPayload> {
    match call {
        BatchedCall::System(SystemCall::remark_with_event { remark }) => {
            AnchorPayload::from_bytes(remark).ok()
        }
        BatchedCall::Commitments(CommitmentsCall::set_commitment { info }) => info.payload(),
    }
}
