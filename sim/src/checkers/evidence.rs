//! Checker: evidence names only nodes that broke a rule.

use std::collections::BTreeSet;

use ganglion_types::proto;
use prost::Message as _;

use super::{Key, wire};

/// The offenders named in the evidence seen so far.
#[derive(Debug, Default)]
pub struct Evidence {
    /// Offenders named by honest nodes or in cuts.
    pub(crate) named: BTreeSet<Key>,
    /// The epochs in which honest keys have lost the record of a vote.
    pub(crate) excused: BTreeSet<(Key, u64)>,
}

/// The item kind of evidence.
const EVIDENCE: u32 = 5;

impl Evidence {
    /// Checks an item from an honest node or a cut. Returns a violation if it accuses an honest
    /// key.
    pub(crate) fn item(&mut self, bytes: &[u8], honest: &BTreeSet<Key>) -> Option<String> {
        let item = proto::Item::decode(bytes).ok()?;
        if item.kind != EVIDENCE {
            return None;
        }
        let evidence = proto::Evidence::decode(item.body.as_slice()).ok()?;
        let offender = wire::key(&evidence.offender);
        self.named.insert(offender);
        let name = wire::short(&offender);
        let kind = evidence.kind;
        let epoch = evidence.epoch;
        (honest.contains(&offender) && !self.excused.contains(&(offender, epoch)))
            .then(|| format!("evidence of kind {kind} accuses honest {name} in epoch {epoch}"))
    }
}
