//! Merges a project's values with those in force, so that `propose` undoes no revision.
//!
//! A value comes from the project only if the project has changed it: since the launch, or since
//! its own last proposal of that value.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access, FileError};
use ganglion_config::manifest::params::render_value;
use ganglion_types::ParamValue::{self, Table};
use ganglion_types::package::PARAM;
use ganglion_types::{TaskParams, Track, Tracks};
use serde::{Deserialize, Serialize};

use crate::cli::steps::subnet::tracks;

const FILE: &str = "proposed.json";
const FILE_BYTES_MAX: u64 = 16 << 20;
const SHARES: &str = "the tracks' shares";

/// A value at the launch, in the project, and in force.
#[derive(Clone, Copy)]
pub(super) struct Versions<T> {
    pub(super) launched: T,
    pub(super) own: T,
    pub(super) current: T,
}

impl<T> Versions<T> {
    pub(super) fn map<U>(self, change: impl Fn(T) -> U) -> Versions<U> {
        let Self { launched, own, current } = self;
        Versions { launched: change(launched), own: change(own), current: change(current) }
    }
}

/// A value that the project has proposed, as text; `None` stands for a missing one.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Change {
    from: Option<String>,
    to: Option<String>,
}

/// A merge, with the node's record of what the project has proposed.
#[derive(Clone)]
pub(super) struct Merge {
    path: PathBuf,
    proposed: BTreeMap<String, Change>,
    /// The names of the values that stay as they are in force, although the project has others.
    kept: Vec<String>,
}

impl Merge {
    pub(super) fn begin(data_dir: &Path) -> Self {
        let path = data_dir.join(FILE);
        let text = files::read_text(&path, FILE_BYTES_MAX).unwrap_or_default();
        Self { path, proposed: serde_json::from_str(&text).unwrap_or_default(), kept: Vec::new() }
    }

    pub(super) fn note_kept(&self) {
        if !self.kept.is_empty() {
            crate::cli::output::note(&format!(
                "Note: these stay as they were revised, since the project has not changed them: {}.",
                ganglion_base::text::line(&self.kept.join(", "))
            ));
        }
    }

    /// Records that the merged values were proposed.
    pub(super) fn record(&self) -> Result<(), FileError> {
        let text = serde_json::json!(self.proposed).to_string();
        files::write_atomic(&self.path, text.as_bytes(), Access::Shared, true)
    }

    /// Returns whether the project's version of a value is the one to propose.
    pub(super) fn takes_own(&mut self, name: &str, value: Versions<Option<String>>) -> bool {
        let Versions { launched, own, current } = value;
        let earlier = self.proposed.get(name);
        let is_changed = match earlier {
            // While the value is the one before that proposal, it has not taken effect.
            Some(Change { from, to }) => *to != own || *from == current,
            None => own != launched,
        };
        if is_changed {
            self.take(name, Versions { launched, own, current });
        } else if own != current {
            self.kept.push(name.into());
        }
        is_changed
    }

    /// Records that the project's version of a value is proposed.
    pub(super) fn take(&mut self, name: &str, value: Versions<Option<String>>) {
        self.proposed.insert(name.into(), Change { from: value.current, to: value.own });
    }

    /// Returns whether the value in force comes from a revision that the project did not propose.
    pub(super) fn is_revised(&self, name: &str, value: &Versions<Option<String>>) -> bool {
        match self.proposed.get(name) {
            Some(Change { from, to }) => ![from, to].contains(&&value.current),
            None => value.launched != value.current,
        }
    }

    /// Merges params key by key. `prefix` begins the name of each.
    pub(super) fn params(&mut self, prefix: &str, all: Versions<&TaskParams>) -> TaskParams {
        let keys: BTreeSet<_> = all.own.0.keys().chain(all.current.0.keys()).collect();
        let empty = TaskParams::default();
        let mut merged = TaskParams::default();

        for key in keys.into_iter().filter(|key| !prefix.is_empty() || *key != PARAM) {
            let name = format!("{prefix}{key}");
            let value = all.map(|params| params.0.get(key));
            let value = match value {
                Versions { launched, own: Some(Table(own)), current: Some(Table(current)) } => {
                    let launched = if let Some(Table(table)) = launched { table } else { &empty };
                    let tables = Versions { launched, own, current };
                    Some(Table(self.params(&format!("{name}."), tables)))
                }
                _ if self.takes_own(&name, value.map(text_of)) => value.own.cloned(),
                _ => value.current.cloned(),
            };
            merged.0.extend(value.map(|value| (key.clone(), value)));
        }
        merged
    }

    /// Merges tracks. The shares are one value, because they have a fixed sum.
    pub(super) fn tracks(&mut self, all: Versions<&Tracks>) -> Result<Tracks, Failure> {
        let shares = |tracks: &Tracks| {
            let shares = tracks.active().map(|(_, track)| (track.name.clone(), track.share));
            Some(serde_json::json!(BTreeMap::from_iter(shares)).to_string())
        };
        let earlier = self.proposed.get(SHARES).and_then(|change| change.to.clone());
        let mut merged = if self.takes_own(SHARES, all.map(shares)) {
            let was_own = |name: &str| {
                all.launched.id_of(name).is_some()
                    || earlier.as_ref().is_some_and(|text| text.contains(&format!("{name:?}:")))
            };
            let is_unknown = |name: &&str| all.own.id_of(name).is_none() && !was_own(name);
            let mut names = all.current.active().map(|(_, track)| track.name.as_str());
            if let Some(name) = names.find(is_unknown) {
                let message =
                    format!("testnet.toml lacks the track {name}, which a revision added");
                return Err(Failure::input(Code::UPGRADE_CONFLICT, message).with_hint(
                    "Add it there, or retire it with `ganglion subnet revise --track`.",
                ));
            }
            tracks::of_project(all.current, all.own)
        } else {
            all.current.clone()
        };

        let new = Track::default();
        for track in &mut merged.0 {
            let found = all.map(|tracks| tracks.0.iter().find(|it| it.name == track.name));
            let (Some(own), Some(current)) = (found.own, found.current) else { continue };
            let versions = Versions { launched: found.launched.unwrap_or(&new), own, current };

            let prefix = format!("tracks.{}.", track.name);
            let least = versions.map(|it| Some(it.least_score.to_string()));
            let is_own = self.takes_own(&format!("{prefix}least_score"), least);
            track.least_score = if is_own { own } else { current }.least_score;
            let size = versions.map(|it| Some(it.test_size.to_string()));
            let is_own = own.test_size > 0 && self.takes_own(&format!("{prefix}test_size"), size);
            track.test_size = if is_own { own } else { current }.test_size;
            track.params = self.params(&format!("{prefix}params."), versions.map(|it| &it.params));
        }
        Ok(merged)
    }
}

fn text_of(value: Option<&ParamValue>) -> Option<String> {
    value.map(render_value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ganglion_config::manifest::params::{parse, render};

    /// Proposes from a project of a subnet that was launched with `a = 1` and `t.b = 1`.
    fn propose(dir: &Path, own: &str, current: &str) -> String {
        let [launched, own, current] =
            ["a = 1\nt.b = 1", own, current].map(|text| parse("params", text).unwrap());
        let mut merge = Merge::begin(dir);
        let merged =
            merge.params("", Versions { launched: &launched, own: &own, current: &current });
        merge.record().unwrap();
        render(&merged)
    }

    fn params(text: &str) -> String {
        render(&parse("params", text).unwrap())
    }

    #[test]
    fn a_revised_value_stays_unless_the_project_changes_it() {
        for (own, current, merged) in [
            ("a = 1\nt.b = 1", "a = 2\nt.b = 2\nnew = 1", "a = 2\nt.b = 2\nnew = 1"),
            ("a = 1\nt.b = 1", "t.b = 1", "t.b = 1"),
            ("a = 3\nt.b = 1\nt.c = 1", "a = 2\nt.b = 2", "a = 3\nt.b = 2\nt.c = 1"),
            ("t.b = 1", "a = 2\nt.b = 1", "t.b = 1"),
        ] {
            let dir = tempfile::tempdir().unwrap();
            assert_eq!(propose(dir.path(), own, current), params(merged), "{own} with {current}");
        }
    }

    #[test]
    fn the_projects_earlier_change_does_not_undo_a_later_revision() {
        let dir = tempfile::tempdir().unwrap();
        // Each step has the project's value, the one in force, and the one to propose.
        for [own, current, merged] in [[2, 1, 2], [2, 1, 2], [2, 2, 2], [2, 3, 3], [1, 3, 1]] {
            let [own, current, merged] = [own, current, merged].map(|it| format!("a = {it}"));
            assert_eq!(propose(dir.path(), &own, &current), params(&merged), "{own}, {current}");
        }
    }

    #[test]
    fn a_counted_test_size_stays_unless_the_project_states_one() {
        let tracks = |test_size| {
            Tracks(vec![Track {
                name: "a".into(),
                share: 1_000_000,
                test_size,
                ..Track::default()
            }])
        };
        let counted = tracks(5_000);
        for (own, merged) in [(0, 5_000), (7_000, 7_000)] {
            let all = Versions { launched: &counted, own: &tracks(own), current: &counted };
            assert_eq!(Merge::begin(Path::new("/missing")).tracks(all).ok(), Some(tracks(merged)));
        }
    }

    #[test]
    fn revised_tracks_stay_and_an_added_one_is_not_retired() {
        let tracks = |rows: &[(&str, u32, u32)]| {
            let track = |&(name, share, least_score): &(&str, u32, u32)| Track {
                name: name.into(),
                share,
                least_score,
                ..Track::default()
            };
            Tracks(rows.iter().map(track).collect())
        };
        let launched = tracks(&[("a", 500_000, 0), ("b", 500_000, 0)]);
        let current = tracks(&[("a", 400_000, 7), ("b", 400_000, 0), ("c", 200_000, 0)]);
        let merge = |own: &Tracks| {
            let all = Versions { launched: &launched, own, current: &current };
            Merge::begin(Path::new("/missing")).tracks(all).ok()
        };

        assert_eq!(merge(&launched), Some(current.clone()));
        assert_eq!(
            merge(&tracks(&[("a", 500_000, 0), ("b", 500_000, 9)])),
            Some(tracks(&[("a", 400_000, 7), ("b", 400_000, 9), ("c", 200_000, 0)]))
        );
        assert_eq!(merge(&tracks(&[("a", 700_000, 0), ("b", 300_000, 0)])), None);
    }
}
