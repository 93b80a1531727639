//! Locates the cut, certificate and items within a certificate log payload, so that the tables need
//! no copy of them.
//!
//! `EpochBundle` and `CertifiedCut` both begin with the cut (field 1) and the certificate (field
//! 2). Field 3 contains the items in an `EpochBundle` and the committee in a `CertifiedCut`. If a
//! payload has any other form, the tables store these parts instead.

use ganglion_types::proto;
use prost::Message as _;

use crate::files::codec::{Context, check};

static PREFIX_CONTEXT: Context = Context::new("ganglion storage bundle prefix");
/// The protobuf wire type of nested messages and byte strings.
const LENGTH_DELIMITED: u8 = 2;

/// Length and checksum of a payload up to the end of its certificate. They allow the cut and
/// certificate to be verified without reading the items, which may be a hundred times as large.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Prefix {
    pub(crate) length: u32,
    pub(crate) check: [u8; 16],
}

impl Prefix {
    pub(crate) fn of(bytes: &[u8]) -> Option<Self> {
        Some(Self { length: bytes.len().try_into().ok()?, check: check(&PREFIX_CONTEXT, &[bytes]) })
    }
}

/// The fields of a payload or of its prefix, as borrowed bytes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Parts<'a> {
    pub(crate) cut: &'a [u8],
    pub(crate) certificate: &'a [u8],
    prefix: &'a [u8],
    rest: &'a [u8],
}

impl<'a> Parts<'a> {
    pub(crate) fn decode(payload: &'a [u8]) -> Option<Self> {
        let mut rest = payload;
        let cut = decode_field(&mut rest, 1)?;
        let certificate = decode_field(&mut rest, 2)?;
        Some(Self { cut, certificate, prefix: payload.get(..payload.len() - rest.len())?, rest })
    }

    /// Decodes a payload; `None` unless it contains exactly this cut and certificate.
    pub(crate) fn matching(payload: &'a [u8], cut: &[u8], certificate: &[u8]) -> Option<Self> {
        Self::decode(payload).filter(|parts| parts.cut == cut && parts.certificate == certificate)
    }

    pub(crate) fn prefix(&self) -> Option<Prefix> {
        Prefix::of(self.prefix)
    }

    /// The committee of a `CertifiedCut`.
    pub(crate) fn committee(mut self) -> Option<&'a [u8]> {
        decode_field(&mut self.rest, 3)
    }

    /// The items of an `EpochBundle`, each paired with its id from the cut.
    pub(crate) fn items(mut self) -> impl Iterator<Item = ([u8; 32], &'a [u8])> {
        let items = std::iter::from_fn(move || decode_field(&mut self.rest, 3));
        item_ids(self.cut).into_iter().zip(items)
    }
}

/// The item ids that an encoded cut lists.
pub(crate) fn item_ids(cut: &[u8]) -> Vec<[u8; 32]> {
    let ids = proto::Cut::decode(cut).map_or_default(|cut| cut.items);
    ids.into_iter().map_while(|id| id.try_into().ok()).collect()
}

/// The `next_committee_root` field of an encoded cut.
pub(crate) fn next_committee_root(cut: &[u8]) -> Option<[u8; 32]> {
    proto::Cut::decode(cut).ok()?.next_committee_root.try_into().ok()
}

/// Consumes the next protobuf field of `bytes` if it is length-delimited and has this number.
fn decode_field<'a>(bytes: &mut &'a [u8], number: u8) -> Option<&'a [u8]> {
    let mut rest = bytes.strip_prefix(&[number << 3 | LENGTH_DELIMITED])?;
    let length = prost::decode_length_delimiter(&mut rest).ok()?;
    let (field, rest) = rest.split_at_checked(length)?;
    *bytes = rest;
    Some(field)
}
