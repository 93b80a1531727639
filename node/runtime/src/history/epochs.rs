//! Loads and decodes decided epochs from the store.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use ganglion_consensus::ledger::{EpochResult, ResultHeader, ResultRow, State};
use ganglion_persist::StoredResult;
use ganglion_storage::{EpochSet, Reader};
use ganglion_types::{
    Body, Canonical, Certificate, Coldkey, Cut, CutId, Epoch, EpochBundle, Hotkey, Uid, Weights,
};
use prost::Message;

use super::read_error::ReadError;

/// Maximum number of earlier epochs to search for a weight vector that is still in effect.
const WEIGHTS_AGE_MAX: u64 = 64;

/// One decided epoch.
#[derive(Debug)]
pub struct Decided {
    /// The certified cut.
    pub cut: Cut,
    /// Its id.
    pub id: CutId,
    /// None for genesis.
    pub certificate: Option<Certificate>,
    /// Empty for genesis; `None` if it was pruned, or if the epoch came with a snapshot.
    pub result: Option<EpochResult>,
}

impl Decided {
    /// Takes the result, or fails with status 410 if it is not stored.
    pub fn take_result(&mut self) -> Result<EpochResult, ReadError> {
        self.result.take().ok_or_else(|| not_kept(self.cut.epoch))
    }
}

/// Returns the error for a result that is not stored.
pub fn not_kept(epoch: Epoch) -> ReadError {
    ReadError::Gone(format!(
        "the result of epoch {epoch} is no longer kept by this node, or is older than the \
         snapshot from which it joined or continued"
    ))
}

/// A validator's weight vector as used by Yuma.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EffectiveWeights {
    /// `(uid, weight)` pairs, sorted by uid.
    pub entries: Vec<(u16, u16)>,
    /// The epoch whose cut contains the vector.
    pub epoch: Epoch,
    /// Whether the validator signed two vectors with the same sequence number, which voids both.
    pub equivocated: bool,
}

/// Loads an epoch; returns `None` if this node has not decided it yet.
pub fn load(reader: &Reader, state: &State, epoch: Epoch) -> Result<Option<Decided>, ReadError> {
    load_with(reader, state, epoch, result)
}

/// Like [`load`], without the result's rows.
pub fn load_summary(
    reader: &Reader,
    state: &State,
    epoch: Epoch,
) -> Result<Option<Decided>, ReadError> {
    load_with(reader, state, epoch, |reader, epoch| {
        Ok(header(reader, epoch)?.map(|header| EpochResult { header, rows: Vec::new() }))
    })
}

/// Returns the header of a stored result.
pub fn header(reader: &Reader, epoch: Epoch) -> Result<Option<ResultHeader>, ReadError> {
    let bytes = StoredResult::read_header(reader, epoch)?;
    bytes.map(|bytes| ResultHeader::from_bytes(&bytes).ok_or_else(|| corrupt(epoch))).transpose()
}

fn load_with(
    reader: &Reader,
    state: &State,
    epoch: Epoch,
    result: fn(&Reader, Epoch) -> Result<Option<EpochResult>, ReadError>,
) -> Result<Option<Decided>, ReadError> {
    let Some(cut) = cut(reader, epoch)? else {
        // The genesis cut can be derived from the manifest before it is stored.
        return Ok(state.genesis_cut().filter(|cut| cut.epoch == epoch).map(genesis));
    };
    if epoch == Epoch::GENESIS {
        return Ok(Some(genesis(cut)));
    }
    let certificate = reader.certificate(epoch.get())?.as_deref().map(decode).transpose()?;
    let result = result(reader, epoch)?;
    let id = cut.id();
    Ok(Some(Decided { id, cut, certificate, result }))
}

fn genesis(cut: Cut) -> Decided {
    Decided { id: cut.id(), cut, certificate: None, result: Some(EpochResult::default()) }
}

/// Returns the cut of a stored epoch.
pub fn cut(reader: &Reader, epoch: Epoch) -> Result<Option<Cut>, ReadError> {
    reader.cut(epoch.get())?.as_deref().map(decode).transpose()
}

/// A partial `Cut` message, for decoding only the timestamp.
#[derive(Message)]
struct CutTime {
    #[prost(uint64, tag = "6")]
    time: u64,
}

/// Returns the timestamp of an epoch's cut, without decoding the item ids that make up most of it.
pub fn cut_time(reader: &Reader, epoch: Epoch) -> Result<Option<u64>, ReadError> {
    let time = |bytes: Vec<u8>| CutTime::decode(&*bytes).map(|cut| cut.time);
    reader
        .cut(epoch.get())?
        .map(time)
        .transpose()
        .map_err(|error| ReadError::Corrupt(error.to_string()))
}

fn corrupt(epoch: Epoch) -> ReadError {
    ReadError::Corrupt(format!("the stored result of epoch {epoch} is corrupt"))
}

/// Returns one uid's row of a stored result.
pub fn result_row(reader: &Reader, epoch: Epoch, uid: Uid) -> Result<Option<ResultRow>, ReadError> {
    let bytes = reader.result(epoch.get(), uid.get())?;
    bytes.map(|bytes| checked_row(epoch, &bytes)).transpose()
}

/// Returns the stored rows of several uids, by uid and epoch.
pub fn result_rows(
    reader: &Reader,
    epochs: RangeInclusive<u64>,
    uids: &BTreeSet<u16>,
) -> Result<BTreeMap<(u16, u64), ResultRow>, ReadError> {
    if uids.is_empty() {
        return Ok(BTreeMap::new());
    }
    let rows = reader.results_of(epochs, uids)?.into_iter();
    rows.map(|(epoch, (uid, bytes))| Ok(((uid, epoch), checked_row(Epoch::new(epoch), &bytes)?)))
        .collect()
}

/// Returns the rows of a coldkey's uids in a stored result; `None` if the result is not stored.
pub fn rows_of_coldkey(
    reader: &Reader,
    epoch: Epoch,
    coldkey: Coldkey,
) -> Result<Option<EpochResult>, ReadError> {
    let mut stored = StoredResult::read(reader, epoch)?;
    // Filter by byte search first, which is far cheaper than decoding. The match may be the row's
    // hotkey, so the decoded rows are filtered again.
    let key = memchr::memmem::Finder::new(coldkey.as_bytes());
    stored.rows.retain(|(_, bytes)| key.find(bytes).is_some());
    let mut result = checked_result(epoch, stored)?;
    if let Some(result) = &mut result {
        result.rows.retain(|row| row.coldkey == coldkey);
    }
    Ok(result)
}

fn checked_row(epoch: Epoch, bytes: &[u8]) -> Result<ResultRow, ReadError> {
    ResultRow::from_bytes(bytes).ok_or_else(|| corrupt(epoch))
}

/// Returns the ranges of epochs up to `last` whose results are stored, oldest first. There are
/// several if the node has skipped ahead to a snapshot.
pub fn result_runs(reader: &Reader, last: Epoch) -> Result<Vec<RangeInclusive<u64>>, ReadError> {
    let is_stored = |epoch| Ok(StoredResult::read_header(reader, Epoch::new(epoch))?.is_some());
    let begun = reader.runs().into_iter().filter(|run| *run.start() <= last.get());
    let mut found = Vec::new();
    let mut from = 1;
    let kept_from = reader.pruned_before()?;
    for run in begun {
        let end = last.get().min(*run.end());
        let first = first_in_run(from..=end, kept_from.max(*run.start()), is_stored)?;
        found.extend((first <= end).then_some(first..=end));
        from = end + 1;
    }
    Ok(found)
}

/// Returns the first stored epoch, or the one after `epochs`. A repair can leave holes, which mislead
/// a binary search, so this first tries where the results should begin: at `expected`, or one later
/// if that is a snapshot's epoch.
fn first_in_run(
    epochs: RangeInclusive<u64>,
    expected: u64,
    is_stored: impl Fn(u64) -> Result<bool, ReadError>,
) -> Result<u64, ReadError> {
    for epoch in [expected, expected + 1] {
        if epochs.contains(&epoch) && is_stored(epoch)? {
            return first_stored(*epochs.start(), epoch, is_stored);
        }
    }
    first_stored(*epochs.start(), epochs.end() + 1, is_stored)
}

/// Returns the oldest epoch whose result is stored; one after `last` if there is none.
pub fn first_result(reader: &Reader, last: Epoch) -> Result<u64, ReadError> {
    Ok(result_runs(reader, last)?.first().map_or(last.next().get(), |run| *run.start()))
}

/// Like [`result_runs`], but leaves out the epochs whose cut was lost to damage, and those in
/// `window` whose result was.
pub fn intact_runs(
    reader: &Reader,
    last: Epoch,
    window: RangeInclusive<u64>,
) -> Result<Vec<RangeInclusive<u64>>, ReadError> {
    let stored: EpochSet = result_runs(reader, last)?.into_iter().collect();
    let without_cuts = stored.clone().without(&reader.runs());

    // An unreadable file must fail only the requests that need it.
    let lost = reader.missing_results(window).unwrap_or_default();
    Ok(stored.without(without_cuts.ranges()).without(lost.ranges()).ranges().to_vec())
}

/// Returns the oldest epoch, not before `from`, from which every result through `last` is stored;
/// one after `last` if that epoch has none.
pub fn contiguous_from(reader: &Reader, from: u64, last: Epoch) -> Result<u64, ReadError> {
    let run = intact_runs(reader, last, from..=last.get())?.pop();
    let run = run.filter(|run| *run.end() == last.get());
    Ok(run.map_or(last.next().get(), |run| from.max(*run.start())))
}

/// Binary-searches `from..=last` for the first stored epoch, assuming that `last` is stored. A node
/// that joined or was repaired from a snapshot stores only genesis and the later epochs.
pub fn first_stored(
    from: u64,
    last: u64,
    is_stored: impl Fn(u64) -> Result<bool, ReadError>,
) -> Result<u64, ReadError> {
    if from >= last || is_stored(from)? {
        return Ok(from);
    }
    let mut missing = from;
    let mut present = last;
    while present - missing > 1 {
        let middle = missing.midpoint(present);
        if is_stored(middle)? {
            present = middle;
        } else {
            missing = middle;
        }
    }
    Ok(present)
}

/// Returns the result of a decided epoch, if it is stored.
pub fn result(reader: &Reader, epoch: Epoch) -> Result<Option<EpochResult>, ReadError> {
    checked_result(epoch, StoredResult::read(reader, epoch)?)
}

fn checked_result(epoch: Epoch, stored: StoredResult) -> Result<Option<EpochResult>, ReadError> {
    let StoredResult { header, rows, .. } = stored;
    let broken = || corrupt(epoch);
    let rows: Vec<ResultRow> =
        rows.iter().map(|(_, bytes)| checked_row(epoch, bytes)).collect::<Result<_, _>>()?;
    let header = match header {
        Some(bytes) => ResultHeader::from_bytes(&bytes).ok_or_else(broken)?,
        None if rows.is_empty() => return Ok(None),
        None => return Err(broken()),
    };
    Ok(Some(EpochResult { header, rows }))
}

/// Loads an epoch's bundle; returns `None` for genesis, or if the bundle is not stored.
pub fn bundle(reader: &Reader, epoch: Epoch) -> Result<Option<EpochBundle>, ReadError> {
    if epoch == Epoch::GENESIS {
        return Ok(None);
    }
    reader.bundle(epoch.get())?.as_deref().map(decode).transpose()
}

/// Returns the weight vectors that were in effect in an epoch, by uid. For each active validator
/// this is the vector in the epoch's cut, or else its latest earlier one. With commit-reveal, a
/// vector applies from the cut that reveals it, and is cleared by a later commit that expires
/// unrevealed.
pub fn effective_weights(
    reader: &Reader,
    state: &State,
    result: &EpochResult,
    newest: &EpochBundle,
) -> Result<BTreeMap<Uid, EffectiveWeights>, ReadError> {
    let epoch = newest.cut.epoch;
    let rules = state.hyperparameters();
    let counting = result.rows.iter().filter(|row| row.active && row.stake_weight > 0);
    let mut search = WeightSearch {
        // Commits from this epoch or earlier can no longer be revealed.
        expired: epoch.get().checked_sub(u64::from(rules.reveal_grace) + 1),
        wanted: counting.map(|row| (row.hotkey, row.uid)).collect(),
        revealed: BTreeSet::new(),
        rows: BTreeMap::new(),
    };
    search.take(newest);
    let oldest = epoch.get().saturating_sub(rules.activity_cutoff.min(WEIGHTS_AGE_MAX)).max(1);
    for earlier in (oldest..epoch.get()).rev() {
        if search.wanted.is_empty() {
            break;
        }
        if let Some(bundle) = bundle(reader, Epoch::new(earlier))? {
            search.take(&bundle);
        }
    }
    // A reveal with a score sheet has no entries, so use those that the ledger derived.
    for (uid, entries) in StoredResult::read_weights(reader, epoch)?.unwrap_or_default() {
        if let Some((_, row)) = search.rows.get_mut(&uid) {
            row.entries = entries;
        }
    }
    Ok(search.rows.into_iter().map(|(uid, (_, row))| (uid, row)).collect())
}

/// The state of a search for weight vectors, going backwards through the cuts.
struct WeightSearch {
    expired: Option<u64>,
    wanted: BTreeMap<Hotkey, Uid>,
    /// The commits whose reveal was seen in a later cut, by uid and epoch.
    revealed: BTreeSet<(Uid, u64)>,
    /// The newest vector found for each uid, with the epoch in which it was set or committed.
    rows: BTreeMap<Uid, (u64, EffectiveWeights)>,
}

impl WeightSearch {
    /// Collects the vectors in `bundle` of the validators that are still being searched for.
    fn take(&mut self, bundle: &EpochBundle) {
        let cut = bundle.cut.epoch;
        let mut plain: BTreeMap<Uid, Vec<&Weights>> = BTreeMap::new();
        let mut committers = Vec::new();
        for item in &bundle.items {
            let member = self.wanted.get(&Hotkey::new(*item.body().signer())).copied();
            match (member, item.body()) {
                (Some(uid), Body::Weights(row)) => plain.entry(uid).or_default().push(row),
                (Some(uid), Body::WeightReveal(row)) => {
                    self.revealed.insert((uid, row.epoch.get()));
                    self.keep_newest(uid, row.epoch.get(), cut, row.entries.clone(), false);
                }
                (Some(uid), Body::WeightCommit(_)) => committers.push(uid),
                _ => {}
            }
        }
        for (uid, mut rows) in plain {
            rows.sort_by_key(|row| std::cmp::Reverse(row.seq));
            let equivocated = rows.array_windows().any(|[a, b]| a.seq == b.seq);
            let Some(newest) = rows.first() else { continue };
            let entries = if equivocated { Vec::new() } else { newest.entries.clone() };
            self.keep_newest(uid, cut.get(), cut, entries, equivocated);
        }
        for uid in committers {
            let expired = self.expired.is_some_and(|last| cut.get() <= last);
            if expired && !self.revealed.contains(&(uid, cut.get())) {
                self.keep_newest(uid, cut.get(), cut, Vec::new(), false);
            }
        }
        // Earlier cuts can only reveal vectors from two or more epochs before this cut, so stop
        // searching for validators whose vector is at least that recent.
        let rows = &self.rows;
        self.wanted.retain(|_, uid| rows.get(uid).is_none_or(|(set_in, _)| set_in + 2 < cut.get()));
    }

    /// Stores a vector from epoch `set_in`, unless `uid` already has one that is as recent.
    fn keep_newest(
        &mut self,
        uid: Uid,
        set_in: u64,
        epoch: Epoch,
        entries: Vec<(u16, u16)>,
        equivocated: bool,
    ) {
        if self.rows.get(&uid).is_none_or(|(known, _)| *known < set_in) {
            self.rows.insert(uid, (set_in, EffectiveWeights { entries, epoch, equivocated }));
        }
    }
}

/// Decodes a value from this node's own store, without a size limit.
pub fn decode<T: Canonical>(bytes: &[u8]) -> Result<T, ReadError> {
    T::from_bytes(bytes, usize::MAX).map_err(|error| ReadError::Corrupt(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lost_result_hides_no_earlier_ones() {
        for lost in 102..=300 {
            let is_stored = |epoch| Ok(epoch > 100 && epoch != lost);
            assert_eq!(first_in_run(1..=300, 100, is_stored).unwrap(), 101, "{lost}");
        }
    }

    #[test]
    fn finds_the_first_stored_epoch() {
        for begins in [1, 2, 129, 296, 300] {
            let is_stored = |epoch| Ok(epoch == 0 || epoch >= begins);
            for from in [0, 1, 2, 128, 129, 130, 295, 300] {
                let expected = if from == 0 { 0 } else { from.max(begins) };
                assert_eq!(
                    first_stored(from, 300, is_stored).unwrap(),
                    expected,
                    "{from}, {begins}"
                );
            }
        }
        assert_eq!(first_stored(301, 300, |_| Ok(false)).unwrap(), 301);
    }

    #[test]
    fn the_partial_cut_reads_the_time() {
        let cut = ganglion_types::proto::Cut { epoch: 1, time: 2, ..Default::default() };
        assert_eq!(CutTime::decode(&*cut.encode_to_vec()).unwrap().time, 2);
    }
}
