//! Axon addresses and commitments as records of the ledger.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use parity_scale_codec::{DecodeAll as _, Encode as _};
use serde::Deserialize;

use crate::state::State;
use crate::wire::calls::Data;
use crate::wire::primitives::AxonInfo;

pub(crate) const AXON: &str = "axon";
pub(crate) const COMMITMENT: &str = "commitment";
pub(crate) const FIELDS_MAX: usize = 3;
/// The first byte of a commitment stored as SCALE-encoded fields. No UTF-8 text contains this byte.
const ENCODED: u8 = 0xff;
/// Number of epochs after which an uncertified record counts as lost. An operation sent after epoch
/// `e` is normally in the cut of `e + 1` or `e + 2`.
const PENDING_EPOCHS: u64 = 4;

/// A record that the node has accepted.
#[derive(Clone, Debug)]
pub(crate) struct SentRecord {
    pub(crate) name: &'static str,
    pub(crate) value: Vec<u8>,
    /// The last certified epoch when the record was sent.
    pub(crate) epoch: u64,
}

impl SentRecord {
    pub(crate) fn is_certified(&self, state: &State, key: [u8; 32]) -> bool {
        state.by_key(key).is_some_and(|own| own.record(self.name) == self.value)
    }

    pub(crate) const fn has_expired(&self, state: &State) -> bool {
        state.epoch >= self.epoch + PENDING_EPOCHS
    }
}

#[derive(Debug, Deserialize)]
struct Axon {
    ip: IpAddr,
    port: u16,
    #[serde(default)]
    version: u32,
    #[serde(default = "default_protocol")]
    protocol: u8,
    #[serde(default)]
    placeholders: [u8; 2],
}

const fn default_protocol() -> u8 {
    4
}

/// Validates an axon's IP address. A miner must not be able to direct validators to their own
/// machines, and a testnet neuron must not direct others to the internet.
fn check_ip(ip: IpAddr, loopback: bool) -> Result<IpAddr, String> {
    let ip = ip.to_canonical();
    let is_link_local = match ip {
        IpAddr::V4(ip) => ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    };
    if ip.is_unspecified() || ip.is_multicast() || is_link_local {
        return Err(format!("{ip} is not the address of a host"));
    }
    match (ip.is_loopback(), loopback) {
        (true, false) => Err(format!("{ip} is a loopback address, which needs --loopback")),
        (false, true) => Err(format!("{ip} is not a loopback address, but --loopback is on")),
        _ => Ok(ip),
    }
}

/// Encodes an axon record. The JSON spacing matches release 0.2.0, so that an unchanged address is
/// not sent again.
pub(crate) fn encode_axon(axon: &AxonInfo, loopback: bool) -> Result<Vec<u8>, String> {
    let AxonInfo { port, version, protocol, placeholder1, placeholder2, .. } = *axon;
    let ip = match (axon.ip_type, u32::try_from(axon.ip)) {
        (4, Ok(ip)) => Ipv4Addr::from(ip).into(),
        (4, Err(_)) => return Err("an IPv4 address has 32 bits".into()),
        _ => Ipv6Addr::from(axon.ip).into(),
    };
    let ip = check_ip(ip, loopback)?;

    let rest = if (protocol, placeholder1, placeholder2) == (default_protocol(), 0, 0) {
        String::new()
    } else {
        format!(r#", "protocol": {protocol}, "placeholders": [{placeholder1}, {placeholder2}]"#)
    };
    Ok(format!(r#"{{"ip": "{ip}", "port": {port}, "version": {version}{rest}}}"#).into_bytes())
}

/// Decodes an axon record. Returns `None` if it is invalid, which clients see as not serving.
pub(crate) fn decode_axon(record: &[u8], block: u64, loopback: bool) -> Option<AxonInfo> {
    let Axon { ip, port, version, protocol, placeholders: [placeholder1, placeholder2] } =
        serde_json::from_slice(record).ok()?;
    let (ip, ip_type) = match check_ip(ip, loopback).ok()? {
        IpAddr::V4(ip) => (ip.to_bits().into(), 4),
        // The SDK prints a number of up to 32 bits as an IPv4 address, which would evade the check.
        IpAddr::V6(ip) if !loopback && ip.to_bits() <= u32::MAX.into() => return None,
        IpAddr::V6(ip) => (ip.to_bits(), 6),
    };
    let axon = AxonInfo { block, version, ip, port, ip_type, protocol, placeholder1, placeholder2 };
    (port != 0).then_some(axon)
}

/// Encodes a commitment record. A single raw field is stored as plain bytes, so that
/// `ganglion record` reads and writes the same value.
pub(crate) fn encode_commitment(fields: &[Data]) -> Vec<u8> {
    match fields {
        [] => Vec::new(),
        [Data::Raw(bytes) | Data::BigRaw(bytes)] if decode_commitment(bytes) == fields => {
            bytes.clone()
        }
        _ => (ENCODED, fields).encode(),
    }
}

/// Decodes a commitment record. Participants can publish arbitrary bytes, so anything invalid
/// becomes one raw field.
pub(crate) fn decode_commitment(record: &[u8]) -> Vec<Data> {
    let encoded = record.strip_prefix(&[ENCODED]);
    let fields = encoded.and_then(|mut bytes| Vec::<Data>::decode_all(&mut bytes).ok());
    let is_valid = |fields: &Vec<Data>| {
        (1..=FIELDS_MAX).contains(&fields.len()) && !fields.iter().any(Data::is_timelock)
    };
    fields.filter(is_valid).unwrap_or_else(|| vec![Data::of_bytes(record)])
}

/// For fuzzing: returns whether decoding, encoding and decoding again preserves a record, both as
/// an axon and as a commitment.
#[must_use]
pub fn record_round_trips(record: &[u8]) -> bool {
    let axon = decode_axon(record, 0, false);
    let fields = decode_commitment(record);
    axon.and_then(|axon| decode_axon(&encode_axon(&axon, false).ok()?, 0, false)) == axon
        && decode_commitment(&encode_commitment(&fields)) == fields
}
