//! The tables `[tracks.NAME]`, and a miner's `track`.

use std::fmt::Write as _;

use ganglion_base::document::{Field, Notes, Section, named_tables, take};
use ganglion_base::units::show_millionths;
use ganglion_types::extensions::is_record_name;
use ganglion_types::{ParamValue, Track, Tracks};

use super::relaunch::field;
use super::{fields, params};

const SHARE: Field = field("share", "a decimal", "0.01 to 1, or 0 for a retired track");
const LEAST_SCORE: Field = field("least_score", "a decimal", "0 or more, and below 1");
const TEST_SIZE: Field = field("test_size", "tasks", "0 for the competition's, or more");
/// The field that puts a miner on a track.
pub const TRACK: Field = field("track", "a name in quotes", "one of the subnet's tracks");

/// Reads the tracks under `parent`. `path` is the full name of their table.
pub fn read_tracks(notes: &mut Notes, parent: &mut Section<'_>, path: &str) -> Tracks {
    let all = parent.table(notes, "tracks");
    let mut tracks = Tracks::default();
    let mut is_readable = all.is_there();
    for (name, mut table) in named_tables(notes, &all) {
        let path = format!("{path}.{name:.64}");
        if !is_record_name(name) {
            let hint = "Use 1 to 32 characters from a-z, 0-9, _, . and -.".into();
            notes.broken(&path, "is not a valid name".into(), hint);
        }

        let share = table.require(notes, &SHARE, take::millionths);
        is_readable &= share.is_some() && is_record_name(name);
        tracks.0.push(Track {
            name: name.into(),
            share: share.unwrap_or(1),
            least_score: table.read(notes, &LEAST_SCORE, take::millionths).unwrap_or(0),
            params: params::read(notes, &mut table, &path, &fields::TASK_PARAMS)
                .unwrap_or_default(),
            test_size: table
                .read(notes, &TEST_SIZE, take::number("tasks", 0, u32::MAX.into()))
                .unwrap_or(0),
        });
        table.finish(notes);
    }

    if is_readable && let Some(rule) = tracks.violation() {
        let hint = format!("Correct the tables [{path}.NAME]. {}", list_shares(&tracks));
        notes.problem(notes.line_of(path), path, None, rule.into(), hint);
    }
    tracks
}

/// Returns a sentence with the active tracks and their shares.
#[must_use]
pub fn list_shares(tracks: &Tracks) -> String {
    let shares = tracks
        .active()
        .map(|(_, track)| format!("{:.32} ({})", track.name, show_millionths(track.share.into())));
    match shares.collect::<Vec<_>>().join(", ") {
        list if list.is_empty() => "There are no tracks.".into(),
        list => format!("The tracks are {list}."),
    }
}

/// Renders the tracks as TOML that is safe to print.
#[must_use]
pub fn render_tracks(tracks: &Tracks) -> String {
    let mut text = String::new();
    for track in &tracks.0 {
        let _ = writeln!(text, "\n[tracks.{}]", params::render_key(&track.name));
        let remark = if track.share == 0 { " # retired" } else { "" };
        let _ = writeln!(text, "share = {}{remark}", show_millionths(track.share.into()));
        let _ = writeln!(text, "least_score = {}", show_millionths(track.least_score.into()));
        if track.test_size > 0 {
            let _ = writeln!(text, "test_size = {}", track.test_size);
        }
        let own = ParamValue::Table(track.params.clone());
        let _ = writeln!(text, "params = {}", params::render_value(&own));
    }
    text
}
