//! Encoding of an epoch's result as rows of the store.
//!
//! ```text
//! (epoch, uid)      result row of that uid
//! (epoch, u16::MAX) header of the result
//! (epoch, u16::MAX - 1)  per state table: number u8 | digest 32
//!                        then 0xff, and per item that had no effect: id 32 | length u16 | outcome
//! (epoch, u16::MAX - 2)  with cross-marking, per validator: uid u16 | count u16 | (uid u16 | weight u16)*
//! ```
//!
//! The last three numbers are never valid uids. The digests are the inputs of the cut's state root,
//! so a re-executed epoch can be compared table by table long after its state rows were
//! overwritten. Weights that stem from sheets are stored because no item contains them.
//! The outcomes share the digests' row, because release 0.7.0 takes any further row for a uid's, and
//! operators may go back to it.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{Outcome, Receipt, State, Table};
use ganglion_consensus::proof::row_owner;
use ganglion_consensus::yuma::SparseRow;
use ganglion_storage::{Reader, StoreError};
use ganglion_subnet::Commit;
use ganglion_types::{Digest, Epoch, ItemId, Uid};

const HEADER: u16 = u16::MAX;
const STAGES: u16 = u16::MAX - 1;
const WEIGHTS: u16 = u16::MAX - 2;
const STAGE_BYTES: usize = 33;
/// Ends the digests, and is no table's number.
const OUTCOMES: u8 = 0xff;

/// The outcomes of one cut's items, as the API words them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcomes {
    not_applied: BTreeMap<ItemId, String>,
}

impl Outcomes {
    /// Collects the outcomes of an executed epoch.
    #[must_use]
    pub fn new(receipts: &[Receipt]) -> Self {
        let others = receipts.iter().filter(|receipt| receipt.outcome != Outcome::Applied);
        Self { not_applied: others.map(|it| (it.item, it.outcome.to_string())).collect() }
    }

    /// Reads an epoch's outcomes; `None` if its result was pruned, fetched from a peer, or stored
    /// by a release that kept none.
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn read(reader: &Reader, epoch: Epoch) -> Result<Option<Self>, StoreError> {
        Ok(reader.result(epoch.get(), STAGES)?.and_then(|row| Self::decode(&row)))
    }

    /// The outcome of an item, which must be in the epoch's cut.
    #[must_use]
    pub fn of(&self, item: &ItemId) -> String {
        self.not_applied.get(item).cloned().unwrap_or_else(|| Outcome::Applied.to_string())
    }

    fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![OUTCOMES];
        for (item, text) in &self.not_applied {
            let length = u16::try_from(text.len()).unwrap_or(u16::MAX);
            bytes.extend(item.as_bytes());
            bytes.extend(length.to_be_bytes());
            bytes.extend(text.bytes().take(length.into()));
        }
        bytes
    }

    fn decode(row: &[u8]) -> Option<Self> {
        let mut rest = row.get(decode_tables(row).len() * STAGE_BYTES + 1..)?;
        let mut not_applied = BTreeMap::new();
        while let Some((item, after)) = rest.split_first_chunk() {
            let (length, after) = after.split_first_chunk()?;
            let (text, after) = after.split_at_checked(u16::from_be_bytes(*length).into())?;
            not_applied.insert(ItemId::new(*item), String::from_utf8_lossy(text).into());
            rest = after;
        }
        Some(Self { not_applied })
    }
}

/// An epoch's stored result, split into header, rows and table digests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoredResult {
    /// The encoded header; `None` if the rows were pruned.
    pub header: Option<Vec<u8>>,
    /// Encoded result rows, in ascending order of uid.
    pub rows: Vec<(u16, Vec<u8>)>,
    /// Number and digest of each state table after the epoch, in ascending order. Empty if the
    /// epoch came from a snapshot or was stored by an earlier release.
    pub tables: Vec<(u8, Digest)>,
}

impl StoredResult {
    /// Reads the result of an epoch. It is empty if the epoch is not applied or was pruned.
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn read(reader: &Reader, epoch: Epoch) -> Result<Self, StoreError> {
        let mut rows = reader.results(epoch.get())?.unwrap_or_default();
        let header = rows.pop_if(|(uid, _)| *uid == HEADER).map(|(_, header)| header);
        let tables = rows.pop_if(|(uid, _)| *uid == STAGES).map(|(_, tables)| tables);
        let tables = tables.as_deref().map_or_default(decode_tables);
        rows.pop_if(|(uid, _)| *uid == WEIGHTS);
        Ok(Self { header, rows, tables })
    }

    /// Reads only the encoded header, which costs one row instead of one per uid.
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn read_header(reader: &Reader, epoch: Epoch) -> Result<Option<Vec<u8>>, StoreError> {
        reader.result(epoch.get(), HEADER)
    }

    /// The committee's weight vectors in an epoch with cross-marking or heats; `None` for any other, and
    /// for one that was pruned.
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn read_weights(
        reader: &Reader,
        epoch: Epoch,
    ) -> Result<Option<Vec<(Uid, SparseRow)>>, StoreError> {
        Ok(reader.result(epoch.get(), WEIGHTS)?.as_deref().map(decode_weights))
    }
}

/// The rows under which a decided epoch's result is stored.
pub(crate) fn result_rows(commit: &Commit) -> Vec<(u16, Vec<u8>)> {
    let rows = commit.result.rows.iter().map(|row| (row.uid.get(), row.to_bytes()));
    let outcomes = Outcomes::new(&commit.receipts).encode();
    let tables = (STAGES, [encode_tables(&commit.state), outcomes].concat());
    let header = (HEADER, commit.result.header.to_bytes());
    let weights = (!commit.weights.is_empty()).then(|| (WEIGHTS, encode_weights(&commit.weights)));
    rows.chain(weights).chain([tables, header]).collect()
}

/// The rows under which the verified leaves of a result are stored. No root covers the tables'
/// digests, the outcomes and the weight vectors, so a fetched result has none of them.
pub(crate) fn rows_of_leaves(leaves: Vec<Vec<u8>>) -> Option<Vec<(u16, Vec<u8>)>> {
    let mut leaves = leaves.into_iter();
    let header = (HEADER, leaves.next()?);
    leaves.map(|row| Some((row_owner(&row)?.0.get(), row))).chain([Some(header)]).collect()
}

/// Encodes the weight vectors. At most 256 vectors of 4,096 entries take half of the value size
/// limit.
fn encode_weights(vectors: &[(Uid, SparseRow)]) -> Vec<u8> {
    let pairs = vectors.iter().flat_map(|(uid, entries)| {
        let count = u16::try_from(entries.len()).unwrap_or(u16::MAX);
        std::iter::once((uid.get(), count)).chain(entries.iter().copied())
    });
    pairs.flat_map(|(first, second)| [first, second]).flat_map(u16::to_be_bytes).collect()
}

fn decode_weights(bytes: &[u8]) -> Vec<(Uid, SparseRow)> {
    let pair = |&[a, b, c, d]: &[u8; 4]| (u16::from_be_bytes([a, b]), u16::from_be_bytes([c, d]));
    let mut pairs = bytes.as_chunks().0.iter().map(pair);
    let mut vectors = Vec::new();
    while let Some((uid, count)) = pairs.next() {
        vectors.push((Uid::new(uid), pairs.by_ref().take(count.into()).collect()));
    }
    vectors
}

fn encode_tables(state: &State) -> Vec<u8> {
    let digests = state.stage_digests();
    let numbered = Table::ALL.iter().zip(&digests);
    numbered
        .flat_map(|(table, (_, digest))| {
            [table.number()].into_iter().chain(digest.as_bytes().iter().copied())
        })
        .collect()
}

fn decode_tables(bytes: &[u8]) -> Vec<(u8, Digest)> {
    let stages = bytes.as_chunks::<STAGE_BYTES>().0.iter().take_while(|stage| stage[0] != OUTCOMES);
    stages.map(|[number, digest @ ..]| (*number, Digest::new(*digest))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn weight_vectors_round_trip_in_the_specified_layout() {
        let vectors = [(Uid::new(1), vec![]), (Uid::new(258), vec![(3, 65_535), (4, 7)])];
        let bytes = encode_weights(&vectors);
        assert_eq!(bytes, [0, 1, 0, 0, 1, 2, 0, 2, 0, 3, 255, 255, 0, 4, 0, 7]);
        assert_eq!(decode_weights(&bytes), vectors);
    }

    #[test]
    fn outcomes_follow_the_digests_and_a_row_without_them_is_not_a_success() {
        let id = |number| ItemId::new([number; 32]);
        let gap = Outcome::Gap { next: 3 };
        let receipts = [(1, Outcome::Applied), (2, gap), (0xff, Outcome::Equivocated)];
        let receipts = receipts.map(|(number, outcome)| Receipt { item: id(number), outcome });
        let digests = [[1; STAGE_BYTES], [2; STAGE_BYTES]].concat();
        assert_eq!(Outcomes::decode(&digests), None);

        for count in 1..=receipts.len() {
            let row = [digests.clone(), Outcomes::new(&receipts[..count]).encode()].concat();
            assert_eq!(decode_tables(&row), decode_tables(&digests));
            let outcomes = Outcomes::decode(&row).unwrap();
            for Receipt { item, outcome } in &receipts[..count] {
                assert_eq!(outcomes.of(item), outcome.to_string());
            }
        }
    }
}
