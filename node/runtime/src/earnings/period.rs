//! Finds the epochs of a time period, and explains why any of them is missing.
//!
//! Cut timestamps are certified and strictly increasing, so every node finds the same epochs.

use std::ops::Range;

use ganglion_api::StatementPeriod;
use ganglion_base::units::show_time;
use ganglion_consensus::ledger::{EpochResult, State};
use ganglion_storage::Reader;
use ganglion_types::Epoch;

use crate::history::epochs::{cut, cut_time, first_stored, result};
use crate::history::read_error::ReadError;

/// Applies the defaults to a period's bounds. Fails if a future epoch could still fall into it.
pub(super) fn times(
    state: &State,
    from_ms: Option<u64>,
    to_ms: Option<u64>,
) -> Result<Range<u64>, ReadError> {
    let earliest = state.manifest().genesis_time.saturating_add(1);
    let latest = state.chain().time.saturating_add(1);
    let from_ms = from_ms.unwrap_or(earliest);
    let to_ms = to_ms.unwrap_or(latest);

    if from_ms.max(to_ms) > latest {
        let message = format!(
            "the period is not over on this node: its last certified epoch is {}, so a period can \
             end at {} at the latest",
            state.epoch(),
            show_time(latest)
        );
        return Err(ReadError::PeriodOpen(message));
    }
    if from_ms > to_ms {
        let start = show_time(from_ms);
        return Err(ReadError::Invalid(format!("the period ends before its start, {start}")));
    }
    if let Some(parent) = &state.manifest().extensions.succession
        && from_ms < earliest
    {
        let message = format!(
            "the period starts before a relaunch: epochs before {} belong to the parent subnet {}",
            show_time(earliest),
            parent.subnet.to_hex()
        );
        return Err(ReadError::BeforeRelaunch(message));
    }
    Ok(from_ms..to_ms)
}

/// Resolves two timestamps to a range of epochs.
pub(super) fn resolve(
    reader: &Reader,
    state: &State,
    from_ms: Option<u64>,
    to_ms: Option<u64>,
) -> Result<StatementPeriod, ReadError> {
    let Range { start: from_ms, end: to_ms } = times(state, from_ms, to_ms)?;
    let first_epoch = first_at(reader, state, from_ms)?;
    let end = first_at(reader, state, to_ms)?;
    let epochs = end.saturating_sub(first_epoch);
    let last = if epochs > 0 { cut(reader, Epoch::new(end - 1))? } else { None };
    let subnet = state.subnet().to_hex();
    let last_cut = last.map(|cut| cut.id().to_hex());
    Ok(StatementPeriod { subnet, from_ms, to_ms, first_epoch, epochs, last_cut })
}

/// Returns the first epoch whose cut has, or will have, a time of at least `time`.
fn first_at(reader: &Reader, state: &State, time: u64) -> Result<u64, ReadError> {
    let time_of =
        |epoch| cut_time(reader, Epoch::new(epoch))?.ok_or_else(|| missing(reader, epoch));
    let last = state.epoch().get();
    let mut next = 1;
    let mut time_before = state.manifest().genesis_time;
    for run in reader.runs().into_iter().filter(|run| *run.start() <= last) {
        let start = next.max(*run.start());
        let end = last.min(*run.end());
        // Stop if `next` is certainly the answer, or if the answer may be in a gap in this node's
        // history.
        if time <= time_before.saturating_add(1) || (next < start && time < time_of(start)?) {
            break;
        }
        (next, time_before) = (end + 1, time_of(end)?);
        if time <= time_before {
            return first_stored(start, end, |epoch| Ok(time <= time_of(epoch)?));
        }
    }
    if time <= time_before.saturating_add(1) { Ok(next) } else { Err(missing(reader, next)) }
}

/// Returns the result of an epoch, checked against the root in its cut.
pub(super) fn certified_result(reader: &Reader, epoch: Epoch) -> Result<EpochResult, ReadError> {
    let damaged = |problem: &str| {
        let message = format!("the stored result of epoch {epoch} {problem}");
        ReadError::Damaged(message)
    };
    let absent = || missing(reader, epoch.get());
    let root = cut(reader, epoch)?.ok_or_else(absent)?.result_root;
    let stored = result(reader, epoch).map_err(|_| damaged("is damaged or cannot be read"))?;
    let stored = stored.ok_or_else(absent)?;
    if stored.root() == root { Ok(stored) } else { Err(damaged("differs from the certified one")) }
}

/// Returns the error for a certified epoch whose result is not stored.
fn missing(reader: &Reader, epoch: u64) -> ReadError {
    let kept_from = match reader.pruned_before() {
        Ok(first) => first,
        Err(error) => return error.into(),
    };
    let runs = reader.runs();
    let before = runs.iter().rfind(|run| *run.end() < epoch).map(|run| *run.end());
    // A stored range that starts at a snapshot has that epoch's cut, but not its result.
    let start = runs.iter().find(|run| epoch <= *run.end()).map(|run| *run.start());
    let (first, last, cause) = match (before, start.filter(|start| epoch.max(2) <= *start)) {
        _ if reader.backfill().lost().range_of(epoch).is_some() => {
            (epoch, epoch, "dropped a damaged cut in a repair")
        }
        (Some(before), Some(start)) => (before + 1, start, "used snapshot sync after an absence"),
        (None, Some(start)) if reader.is_log_pruned() => {
            (1, start.max(kept_from) - 1, "pruned epochs older than history_epochs")
        }
        (None, Some(start)) => (1, start, "joined from a snapshot, or was repaired from one"),
        _ if epoch < kept_from => (1, kept_from - 1, "pruned results older than history_epochs"),
        _ => (epoch, epoch, "dropped damaged results in a repair"),
    };
    let epochs =
        if first == last { format!("epoch {first}") } else { format!("epochs {first} to {last}") };
    let time = cut_time(reader, Epoch::new(last)).ok().flatten();
    let until = time.map_or_default(|time| format!(" (until {})", show_time(time)));
    ReadError::Gone(format!(
        "the period is incomplete: this node lacks {epochs}{until}, because it {cause}"
    ))
}
