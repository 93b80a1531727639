//! Reads slices and winners for a referee, from this node's store and those of its parents.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use ganglion_chain::prize::{Cursor, Owner, Part, Queue, Reading, Slice, Wanted, Win};
use ganglion_config::manifest;
use ganglion_config::settings::MANIFEST_NAME;
use ganglion_consensus::ledger::{Entrant, HeatTerms, State, TrackState, waiting};
use ganglion_persist::restart;
use ganglion_storage::files::layout::parent_dir;
use ganglion_storage::{Reader, Store};
use ganglion_types::Manifest;

use super::task::Prizes;
use crate::earnings::slice::{SlicePart, divide_slice, winners_after};

/// The most relaunches that a prize is followed through at once.
const ANCESTORS_MAX: usize = 16;

/// The stopped store of a subnet that this node has left for a verified successor.
pub(super) struct Parent {
    store: Store,
    pub state: State,
    successor: String,
}

impl Parent {
    /// Opens the ancestor of `newest` that has this id.
    fn open(data_dir: &Path, newest: &Manifest, id: &str) -> Result<Self, String> {
        let failed =
            |error: &dyn std::fmt::Display| format!("cannot read the subnet {id}: {error}");
        let mut child = newest.clone();
        for _ in 0..ANCESTORS_MAX {
            let Some(subnet) = child.succession().map(|succession| succession.subnet) else {
                break;
            };
            let dir = parent_dir(data_dir, subnet.as_bytes());
            let manifest =
                manifest::load(&dir.join(MANIFEST_NAME)).map_err(|error| failed(&error))?;
            if subnet.to_hex() != id {
                child = manifest;
                continue;
            }

            let (mut store, found) =
                Store::open(&dir, *subnet.as_bytes()).map_err(|error| failed(&error))?;
            let state = restart::recover(&mut store, &found, &Arc::new(manifest));
            let state = state.map_err(|error| failed(&error))?;
            // Anybody can write a successor, and would then decide who is paid.
            state.check_successor(&child).map_err(|error| {
                format!("this node cannot verify the relaunch of {id}, so it does not follow it: {error}")
            })?;
            return Ok(Self { store, state, successor: child.subnet_id().to_hex() });
        }
        Err(format!("the prize is for the subnet {id}, which is neither this one nor its parent"))
    }
}

fn date(state: &State, cursor: &Cursor, entry: &Entrant) -> u64 {
    if entry.submitted_at.get() == 0
        && let Some(carried) = cursor.carried.get(&entry.uid.get())
    {
        return *carried;
    }
    state.manifest().age_at(entry.submitted_at)
}

fn queues(state: &State, cursor: &Cursor) -> BTreeMap<u8, Queue> {
    let rules = state.hyperparameters().extensions;
    let Some((table, payout)) = rules.competition.zip(rules.leader_rule()) else {
        return BTreeMap::new();
    };
    let tracks = TrackState::active(state).count() as u64;
    let (fetching, contestants) = match HeatTerms::of(&rules) {
        // All entries from rules 5 are in the first heat.
        Some(heat) => {
            let entries = waiting(state).count();
            let sizes = std::iter::repeat_n(table.max_bytes, entries);
            (heat.fetch_epochs(sizes), entries as u64 + tracks)
        }
        None => (table.fetch_epochs.into(), (u64::from(table.trials) + 1) * tracks),
    };
    // Entries are fetched, void rounds are excused `hold` times, and each contestant can add six
    // epochs to a round.
    let patience = fetching + u64::from(payout.hold.max(8)) + 6 * contestants + 8;

    let mut queues = BTreeMap::new();
    for entry in waiting(state) {
        let queue =
            queues.entry(entry.track.0).or_insert(Queue { oldest: u64::MAX, rounds: 0, patience });
        queue.oldest = queue.oldest.min(date(state, cursor, &entry));
        queue.rounds += state.submissions().get(&entry.uid).map_or(0, |row| row.epochs.into());
    }
    queues
}

fn is_over(state: &State, slice: Slice) -> bool {
    slice.to * 1_000 <= state.chain().time + 1
}

fn parts(
    reader: &Reader,
    state: &State,
    wanted: Wanted<'_>,
    slice: Slice,
) -> Result<Vec<Part>, String> {
    // The slice in which a subnet begins counts only that subnet's epochs.
    let span = (slice.from * 1_000).max(state.manifest().genesis_time + 1)..slice.to * 1_000;
    if span.is_empty() {
        return Ok(Vec::new());
    }
    let divided = divide_slice(reader, state, (span, slice.share), wanted.terms.from_submission);

    let part = |SlicePart { unsettled, coldkey, share }| {
        let waits_for = unsettled.and_then(|(track, epoch)| {
            let earlier = waiting(state).filter(|it| it.track == track && it.submitted_at <= epoch);
            Some((track.0, earlier.map(|entry| date(state, wanted.cursor, &entry)).max()?))
        });
        Part { waits_for, owner: coldkey.map(Owner), share: share.into() }
    };
    Ok(divided.map_err(|error| error.to_string())?.into_iter().map(part).collect())
}

/// Reads one subnet as of `state`.
fn read_subnet(reader: &Reader, state: &State, wanted: Wanted<'_>) -> Result<Reading, String> {
    let cursor = wanted.cursor;
    if state.epoch().get() < cursor.epoch {
        return Err("this node has not caught up with its book yet".into());
    }

    let mut wins = Vec::new();
    if wanted.has_claims {
        let winners =
            winners_after(reader, state, cursor.epoch).map_err(|error| error.to_string())?;
        wins.extend(winners.into_iter().map(|(entry, coldkey)| Win {
            track: entry.track.0,
            date: date(state, cursor, &entry),
            owner: Owner(coldkey),
        }));
    }

    let slice = wanted.slice.filter(|slice| wanted.is_due && is_over(state, *slice));
    Ok(Reading {
        cursor: Cursor { epoch: state.epoch().get(), ..cursor.clone() },
        wins,
        queues: queues(state, cursor),
        parts: slice.map(|slice| parts(reader, state, wanted, slice)).transpose()?,
    })
}

/// Reads what a referee wants. `parent` keeps a parent's store open between calls.
pub(super) fn read(
    node: &Prizes,
    parent: &mut Option<Parent>,
    wanted: Wanted<'_>,
) -> Result<Reading, String> {
    let (state, is_forked) = node.view.read(|now| (now.state.clone(), !now.forks.is_empty()));
    if is_forked {
        return Err("the node is frozen, because an epoch has two certified cuts".into());
    }
    let id = wanted.cursor.successor.clone().unwrap_or_else(|| wanted.terms.subnet.to_hex());
    if id == state.subnet().to_hex() {
        let reader = node.reader.reader().ok_or("the store is being reopened")?;
        return read_subnet(&reader, &state, wanted);
    }

    let open = match parent.take().filter(|open| open.state.subnet().to_hex() == id) {
        Some(open) => open,
        None => Parent::open(&node.data_dir, state.manifest(), &id)?,
    };
    let Parent { store, state, successor } = parent.insert(open);
    let mut reading = read_subnet(store.reader(), state, wanted)?;

    if wanted.slice.is_none_or(|slice| !is_over(state, slice)) {
        let carried = waiting(state).map(|it| (it.uid.get(), date(state, wanted.cursor, &it)));
        reading.cursor =
            Cursor { successor: Some(successor.clone()), epoch: 0, carried: carried.collect() };
    }
    Ok(reading)
}
