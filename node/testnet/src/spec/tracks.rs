//! The tracks of a testnet file, and the miners on them.

use std::collections::BTreeMap;

use ganglion_base::document::{Notes, Section};
use ganglion_config::manifest::{list_shares, read_tracks, render_tracks};
use ganglion_types::{Hotkey, Manifest, Track, TrackId, Tracks};
use toml_edit::DocumentMut;

use super::{Model, NodeSpec, Override, Role, Spec};
use crate::events::{Action, Event, joins_late};

const PATH: &str = "manifest.tracks";

#[derive(Clone, Debug, Default)]
pub(crate) struct TrackPlan {
    pub(crate) genesis: Tracks,
    /// The tracks at genesis, and then those that events add, each with its first params.
    pub(crate) all: Tracks,
    /// The `track` of each node that has one.
    pub(crate) nodes: BTreeMap<String, Choice>,
}

#[derive(Clone, Debug)]
pub(crate) struct Choice {
    pub(crate) track: String,
    pub(crate) line: usize,
}

impl TrackPlan {
    pub(super) fn list(&mut self, mut tracks: Tracks, events: &[Event]) {
        self.genesis = tracks.clone();
        self.all = tracks.clone();
        for event in events {
            if let Action::Revise(revision) = &event.action {
                // `events::check` reports a change that does not apply.
                let _ = revision.tracks.apply(&mut tracks, 0);
                self.all.0.extend_from_slice(&tracks.0[self.all.0.len()..]);
            }
        }
    }

    pub(crate) fn name_of(&self, node: &str) -> Option<&str> {
        Some(&self.nodes.get(node)?.track)
    }

    /// Returns the track on which a node starts.
    pub(crate) fn of(&self, node: &str) -> Option<&Track> {
        let Some(name) = self.name_of(node) else { return self.genesis.0.first() };
        self.all.get(self.all.id_of(name)?)
    }

    /// Adds a node for each further process that a validator's command has at genesis.
    pub(crate) fn add_scorers(&mut self, nodes: &mut Vec<NodeSpec>) {
        let mut scorers = nodes.clone();
        scorers.retain(|node| {
            node.role == Role::Validator && matches!(node.model, Some(Model::Command(_)))
        });

        for track in self.genesis.0.iter().skip(1) {
            for node in &scorers {
                let name = format!("{} on track {}", node.name, track.name);
                self.nodes.insert(name.clone(), Choice { track: track.name.clone(), line: 0 });
                nodes.push(NodeSpec { name, ..node.clone() });
            }
        }
    }

    /// Puts a genesis miner on its track. One that the manifest lacks means the default.
    pub(crate) fn place(&self, manifest: &mut Manifest, node: &str, hotkey: Hotkey) {
        let genesis = &mut manifest.extensions.tracks;
        let id = self.name_of(node).and_then(|name| genesis.tracks.id_of(name));
        genesis.miners.extend(id.filter(|id| *id != TrackId::FIRST).map(|id| (hotkey, id)));
    }
}

/// Reads `[manifest.tracks]`, and adds it to `overrides` as one value.
pub(super) fn read(
    notes: &mut Notes,
    manifest: &mut Section<'_>,
    overrides: &mut Vec<Override>,
) -> Tracks {
    let tracks = read_tracks(notes, manifest, PATH);
    for Track { name, .. } in tracks.0.iter().filter(|track| track.share == 0) {
        let hint = "Remove the track, or retire it with an event.".into();
        notes.broken(&format!("{PATH}.{name}.share"), "must be above 0".into(), hint);
    }

    let document = render_tracks(&tracks).parse::<DocumentMut>().ok();
    if let Some(value) = document.and_then(|mut all| all.remove("tracks")?.into_value().ok()) {
        overrides.push(Override { table: "", key: "tracks", value, line: notes.line_of(PATH) });
    }
    tracks
}

/// Checks the tracks that nodes and assertions name.
pub(super) fn check(notes: &mut Notes, spec: &Spec) {
    let TrackPlan { genesis, all, nodes } = &spec.tracks;
    let mut check = |known: &Tracks, name: &str, line| {
        if known.id_of(name).is_none() {
            let rule = format!("there is no track {name:?}");
            notes.problem(line, "track", None, rule, list_shares(known));
        }
    };
    for (node, Choice { track, line }) in nodes {
        check(if joins_late(&spec.events, node) { all } else { genesis }, track, *line);
    }
    for assertion in &spec.assertions {
        if let Some(track) = &assertion.track {
            check(all, track, assertion.line);
        }
    }
}

#[cfg(test)]
mod tests;
