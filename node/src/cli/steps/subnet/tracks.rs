//! Tracks in the commands of `ganglion subnet`.

use ganglion_api::types::{InForce, Revisions};
use ganglion_api::{Client, LastUpgrade, TrackRule, track_changes};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_config::TrackChanges;
use ganglion_config::manifest::{list_shares, render_tracks};
use ganglion_types::{Track, TrackId, Tracks};

use crate::cli::output;
use crate::cli::steps::voting::task_params::{difference, from_json};
use crate::cli::steps::voting::voter::Voter;

/// Fetches the tracks in force.
pub(crate) fn in_force(client: &Client) -> Result<Tracks, Failure> {
    from_rules(client.tracks()?.tracks.iter().map(|row| &row.rule))
}

/// The tracks after all revisions that are already decided.
pub(crate) fn decided(client: &Client, report: &Revisions) -> Result<Tracks, Failure> {
    let mut rows: Vec<_> = report.revisions.iter().collect();
    rows.sort_by_key(|row| (row.effective, row.id));

    let mut tracks = in_force(client)?;
    if let Some(last) = report.last_upgrade.as_ref().filter(|last| last.returns_at.is_some()) {
        tracks = restored(&tracks, last)?;
    }
    for row in rows.into_iter().filter(|row| row.decided_at.is_some()) {
        if let Some(next) = proposed(report, row.id)?.filter(|next| next.follows(&tracks)) {
            tracks = next;
        }
    }
    Ok(tracks)
}

fn from_rules<'a>(rules: impl Iterator<Item = &'a TrackRule>) -> Result<Tracks, Failure> {
    let mut tracks = Tracks::default();
    for rule in rules {
        tracks.0.push(Track {
            name: line(&rule.name).to_string(),
            share: rule.share_ppm,
            least_score: rule.least_score_ppm,
            params: from_json(&rule.params)?,
            test_size: rule.test_size.unwrap_or(0),
        });
    }
    Ok(tracks)
}

pub(crate) fn require_active(tracks: &Tracks, name: &str) -> Result<TrackId, Failure> {
    let message = match tracks.iter().find(|(_, track)| track.name == name) {
        Some((id, track)) if track.share > 0 => return Ok(id),
        Some(_) => format!("the track {name} is retired"),
        None => format!("the subnet has no track {name:?}"),
    };
    Err(Failure::input(Code::RULE_NO_TRACK, message).with_hint(list_shares(tracks)))
}

pub(crate) fn changed(
    mut tracks: Tracks,
    changes: &TrackChanges,
    least_score: u32,
) -> Result<Tracks, Failure> {
    changes.apply(&mut tracks, least_score).map_err(|error| {
        let hint = format!("Check the --track flags. Their result: {}", list_shares(&tracks));
        Failure::input(Code::CHANGE_VALUE, error.to_string()).with_hint(hint)
    })?;
    Ok(tracks)
}

/// Builds the table to propose on top of the decided ones, and prints what it changes.
pub(crate) fn proposal(
    voter: &Voter<'_>,
    in_force: &InForce,
    changes: &TrackChanges,
) -> Result<Tracks, Failure> {
    let current = decided(&voter.sender.client, &voter.report)?;
    let row = in_force.parameters.iter().find(|row| row.name == "rewards.least_score");
    let least_score = row.and_then(|row| u32::try_from(row.value.0).ok()).unwrap_or(0);
    let proposed = changed(current.clone(), changes, least_score)?;

    output::note(&format!("Tracks:\n{}", describe(&current, &proposed).trim_end()));
    for pending in &voter.report.proposed_tracks {
        output::note(&format!(
            "Warning: revision {} also replaces the tracks. The later of the two undoes the \
             other, or is dropped if the other added or retired a track. If it is decided, this \
             one includes its changes.",
            pending.id
        ));
    }
    Ok(proposed)
}

/// Returns the tracks that a pending revision proposes, if any.
pub(crate) fn proposed(report: &Revisions, id: u64) -> Result<Option<Tracks>, Failure> {
    let own = report.proposed_tracks.iter().find(|own| own.id == id);
    own.map(|own| from_rules(own.tracks.iter())).transpose()
}

/// Returns the tracks in force, with the params that a rollback of `last` would give them.
pub(crate) fn restored(now: &Tracks, last: &LastUpgrade) -> Result<Tracks, Failure> {
    Ok(now.with_params_of(&from_rules(last.former_tracks.iter())?))
}

/// Describes a pending revision, if it replaces the tracks.
pub(crate) fn pending(
    client: &Client,
    report: &Revisions,
    id: u64,
) -> Result<Option<String>, Failure> {
    let Some(tracks) = proposed(report, id)? else { return Ok(None) };
    Ok(Some(describe(&in_force(client)?, &tracks)))
}

/// Returns the subnet's table with a project's tracks in it. Those that the project lacks are retired.
pub(crate) fn of_project(current: &Tracks, project: &Tracks) -> Tracks {
    let mut tracks = current.clone();
    for track in &mut tracks.0 {
        let own = project.0.iter().find(|own| own.name == track.name);
        let own = own.cloned().unwrap_or(Track { share: 0, ..track.clone() });
        // A project usually leaves it to `launch` to count a test set.
        let test_size = if own.test_size > 0 { own.test_size } else { track.test_size };
        *track = Track { test_size, ..own };
    }
    tracks.0.extend(project.0.iter().filter(|own| current.id_of(&own.name).is_none()).cloned());
    tracks
}

pub(crate) fn describe(from: &Tracks, to: &Tracks) -> String {
    if !to.follows(from) {
        return "    (no effect: a track was added or retired since it was proposed)\n".into();
    }

    let mut lines = track_changes(from, to);
    for (id, new) in to.iter() {
        let old = from.get(id).cloned().unwrap_or_default();
        let name = &new.name;
        if old.params != new.params {
            let params = difference(&old.params, &new.params, &format!("params of {name}: "));
            lines.extend(params.lines().map(String::from));
        }
        if old.share > 0 && new.share == 0 {
            lines
                .push(format!("{name} cannot return, and its miners are unpaid until they switch"));
        } else if from.is_empty() && id == TrackId::FIRST {
            lines.push(format!("{name} takes over all miners, and any leader and trials"));
        }
    }
    lines.extend((from == to).then(|| "(no change)".into()));
    lines.iter().map(|line| format!("    {line}\n")).collect()
}

/// Returns a section with the tracks; empty if there are none.
pub(crate) fn section(tracks: &Tracks, when: &str) -> String {
    let Some(default) = tracks.get(tracks.default_id()) else { return String::new() };
    format!("\nTracks {when}; newcomers start on {}:{}", default.name, render_tracks(tracks))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_projects_tracks_keep_the_subnets_order() {
        let table = |all: &[(&str, u32)]| {
            let track = |(name, share): &(&str, u32)| Track {
                name: (*name).into(),
                share: *share,
                ..Track::default()
            };
            Tracks(all.iter().map(track).collect())
        };
        let current = table(&[("a", 500_000), ("b", 500_000)]);
        let merged = of_project(&current, &table(&[("c", 300_000), ("b", 700_000)]));
        assert_eq!(merged, table(&[("a", 0), ("b", 700_000), ("c", 300_000)]));
        assert!(merged.follows(&current));
    }
}
