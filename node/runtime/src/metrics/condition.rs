//! Metrics for notices, the stake online and whether the node is up to date.
//!
//! These must be absent while unknown, so they bypass the recorder, which cannot remove a series.

use std::collections::BTreeSet;

use ganglion_worker::WorkerState;

use super::float64;
use super::text::{Text, label_value};
use crate::rounds::report::own_scores::own_score;
use crate::status::notices::{CODES, Level};
use crate::status::view::View;

pub(super) fn write(text: &mut Text, view: &View) {
    let state = view.state();
    let name = label_value(&state.manifest().name);
    let subnet = state.subnet().to_hex();
    text.sample("ganglion_subnet_info", &format!("subnet=\"{subnet}\",name=\"{name}\""), 1.0);

    let condition = view.condition();
    text.sample("ganglion_current", "", condition.current.into());
    if let Some(presence) = condition.presence {
        let share = |stake: u64| float64(stake) / float64(presence.total_rao.0.max(1));
        text.sample("ganglion_stake_online_ratio", "", share(presence.online_rao.0));
        for (uid, _) in state.participants().filter(|(_, participant)| participant.is_member()) {
            let missing = presence.missing.iter().find(|validator| validator.uid == uid.get());
            let value = missing.map_or(0.0, |validator| share(validator.stake_rao.0));
            text.sample("ganglion_validator_missing_ratio", &format!("uid=\"{uid}\""), value);
        }
    }
    if let Some(scoring) = condition.scoring {
        let share = float64(scoring.stopped_rao.0) / float64(scoring.total_rao.0.max(1));
        text.sample("ganglion_stake_not_scoring_ratio", "", share);
    }
    for (id, scoring) in &condition.track_scoring {
        let Some(track) = state.tracks().get(*id) else { continue };
        let share = 1.0 - float64(scoring.stopped_rao.0) / float64(scoring.total_rao.0.max(1));
        let labels = format!("track=\"{}\"", track.name);
        text.sample("ganglion_track_scoring_stake_ratio", &labels, share);
    }
    if let Some(score) = own_score(view) {
        text.sample("ganglion_own_score", "", score);
    }

    // A worker that is down gets few or no calls, so the counter of failed calls would not reveal
    // it.
    if let Some(worker) = view.worker() {
        let is_up =
            worker.fault().is_none() && matches!(*worker.state().borrow(), WorkerState::Ready(_));
        text.sample("ganglion_worker_up", "", is_up.into());
    }
    for (code, id) in
        view.read(|now| crate::status::condition::votes::newest(&now.state, &now.hotkey))
    {
        text.sample("ganglion_vote_newest", &format!("code=\"{code}\""), id.map_or(-1.0, float64));
    }

    let notices = view.notices().list();
    let set: BTreeSet<&str> = notices.iter().map(|notice| notice.code.as_str()).collect();
    let all: BTreeSet<&str> = CODES.iter().chain(&set).copied().collect();
    for code in all {
        text.sample("ganglion_notice", &format!("code=\"{code}\""), set.contains(code).into());
    }
    for notice in &notices {
        let level = match notice.level {
            Level::Info => "info",
            Level::Warning => "warning",
            Level::Problem => "problem",
        };
        let labels = format!("code=\"{}\",level=\"{level}\"", notice.code);
        text.sample("ganglion_notice_level", &labels, 1.0);
    }
}
