//! Runs a worker once for each track (`docs/spec/worker.md`, "Tracks").
//!
//! The node's handle serves the first of its tracks, and owns the handles of the others. They share
//! only their program, so that no track can crash or block another.
//!
//! If one process got the track with every call, a track's only miner could crash it in every
//! round, with no other answer to prove that by. Workers that read their params at the start would
//! also use the wrong ones. The cost is that libraries, and a model that the tracks share, are in
//! memory once for each track.

use std::collections::BTreeMap;
use std::sync::MutexGuard;

use ganglion_base::lock;
use serde_json::Value;
use serde_json::value::RawValue;

use super::WorkerHandle;
use crate::protocol::Role;
use crate::spec::WorkerSpec;

/// What one process is told about its track.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrackSetup {
    /// `None` in a subnet without tracks.
    pub name: Option<String>,
    /// The subnet's task params, merged with the track's.
    pub params: Option<Value>,
    /// Whether it keeps its state in `track-NAME` below the worker's directory.
    pub has_own_dir: bool,
}

/// Takes one track's input out of a published task. Without a track, the task is the input.
#[must_use]
pub fn track_input(task: Vec<u8>, track: Option<&str>) -> Option<Vec<u8>> {
    let Some(track) = track else { return Some(task) };
    let inputs: BTreeMap<&str, &RawValue> = serde_json::from_slice(&task).ok()?;
    Some(inputs.get(track)?.get().into())
}

impl WorkerHandle {
    /// Returns the role in which the worker runs.
    pub fn role(&self) -> Role {
        self.shared.assignment.borrow().role
    }

    /// Returns the directory for the worker's state.
    pub fn dir(&self) -> Option<&std::path::Path> {
        self.spec().dir.as_deref()
    }

    /// Returns the track of this handle's process.
    pub fn track(&self) -> Option<String> {
        self.shared.assignment.borrow().track.name.clone()
    }

    /// Returns the handle of a track's process, if the track has one.
    pub fn in_track(&self, name: Option<&str>) -> Option<Self> {
        let others = self.other_tracks();
        let mut all = std::iter::once(self).chain(others.iter());
        let found = all.find(|worker| worker.track().as_deref() == name)?;
        Some(Self { epoch: self.epoch, ..found.clone() })
    }

    /// Starts, configures and stops processes, so that there is one for each of `tracks`.
    pub fn set_tracks(&self, tracks: &[TrackSetup]) {
        let mut others = self.other_tracks();
        let Some((first, later)) = tracks.split_first() else { return };
        self.assign(first);

        let is_unwanted = |other: &mut Self| later.iter().all(|track| track.name != other.track());
        for unwanted in others.extract_if(.., is_unwanted) {
            unwanted.shared.stop.send_replace(true);
        }

        let _runtime = self.shared.runtime.enter();
        for track in later {
            if let Some(other) = others.iter().find(|other| other.track() == track.name) {
                other.assign(track);
            } else if !*self.shared.stop.borrow() {
                let spec = WorkerSpec { role: self.role(), ..self.spec().clone() };
                let other =
                    Self::spawn_tracks(spec, Some(self.launch()), std::slice::from_ref(track));
                other.link().health().every = self.link().health().every;
                others.push(other);
            }
        }
    }

    fn assign(&self, track: &TrackSetup) {
        let has_switched = self.track() != track.name;
        self.shared.assignment.send_if_modified(|current| {
            std::mem::replace(&mut current.track, track.clone()) != *track
        });

        // Do not wait for the old track's model to load, or for the end of its backoff.
        if has_switched {
            self.shared.launch.send_modify(|_| {});
        }
    }

    pub(crate) fn other_tracks(&self) -> MutexGuard<'_, Vec<Self>> {
        lock(&self.shared.other_tracks)
    }
}
