//! Checker: tracks change only by an approved revision, a miner's track only by its own operation,
//! and the result's header describes each track (`docs/spec/tracks.md`).

use ganglion_types::proto::{self, extension_op::Op};

use super::step::{ON_TRIAL, Step, View, extension};
use super::{Check, require};
use crate::plan::EPOCH_MS;
use crate::report::Contests;

impl Step {
    /// Returns the epoch as each active track sees it: with only its own lead, submissions,
    /// standings and incentives.
    pub(super) fn by_track(&self) -> Vec<Self> {
        if !self.before.layout.has_tracks() {
            return vec![self.clone()];
        }

        let mut steps = Vec::new();
        for (track, result) in self.before.layout.active().into_iter().zip(self.track_results()) {
            let mut step = Self { track, ..self.clone() };
            for view in [&mut step.before, &mut step.after] {
                view.lead = view.layout.leads.get(&track).cloned().unwrap_or_default();
                view.submissions.retain(|uid, _| view.layout.track_of(*uid) == track);
            }
            for row in step.results.values_mut() {
                if self.before.layout.track_of(row.uid) != track {
                    row.consensus = 0;
                    row.server_emission = 0;
                }
            }
            step.header.extensions.get_or_insert_default().standings = result.standings;
            steps.push(step);
        }
        steps
    }

    fn track_results(&self) -> Vec<proto::TrackResult> {
        let all = self.header.extensions.unwrap_or_default();
        let first = [all.track_1, all.track_2, all.track_3, all.track_4];
        let last = [all.track_5, all.track_6, all.track_7, all.track_8];
        first.into_iter().chain(last).flatten().collect()
    }

    pub(super) fn least_score(&self) -> u32 {
        self.before.layout.least_score(self.track)
    }

    /// Returns whether this track is retired at the end of the epoch.
    pub(super) fn retires(&self) -> bool {
        self.after.layout.share(self.track) == 0
    }

    /// Returns whether a participant left its track, even if it came back.
    pub(super) fn switches(&self, uid: u32) -> bool {
        self.stays(uid) && self.after.layout.placed_at(uid) == self.epoch
    }

    /// Returns the active tracks that a uid's operations ask for.
    pub(super) fn asked_tracks(&self, uid: u32) -> Vec<u32> {
        let mut tracks = self.before.layout.active();
        tracks.retain(|track| {
            let name = self.before.layout.get(*track).map(|track| &track.name);
            self.extension_ops(uid)
                .any(|op| matches!(op, Op::SetTrack(op) if Some(&op.track) == name))
        });
        tracks
    }
}

pub(super) fn check(step: &Step) -> Check {
    header(step)?;
    proposals(step)?;
    table(step)?;
    way_back(step)?;
    step.after.participants.keys().try_for_each(|uid| placement(step, *uid))?;

    let layout = &step.after.layout;
    let led = layout.leads.iter().filter(|(_, of)| of.leader.is_some() || !of.streaks.is_empty());
    let queued = step.after.queue().into_iter().map(|(uid, _)| layout.track_of(uid));
    led.map(|(track, _)| *track).chain(queued).try_for_each(|track| {
        require(layout.share(track) > 0, || format!("the retired track {track} has a contest"))
    })
}

fn header(step: &Step) -> Check {
    let layout = &step.before.layout;
    let results = step.track_results();
    let active: Vec<_> = (0..).zip(&layout.table).filter(|(_, track)| track.share > 0).collect();
    let repeats_first = results.first().is_none_or(|first| first.standings == step.standings());
    require(results.len() == active.len() && repeats_first, || {
        format!("the header has {results:?} for {} tracks", active.len())
    })?;

    active.into_iter().zip(results).try_for_each(|((id, track), result)| {
        let words = result.name.unwrap_or_default();
        let words = [words.a, words.b, words.c, words.d].into_iter().flatten();
        let name = words.flat_map(u64::to_le_bytes).take_while(|byte| *byte != 0);

        let rows = step.results.values();
        let own =
            rows.filter(|row| step.before.is_miner(row.uid) && layout.track_of(row.uid) == id);
        let is_right = name.eq(track.name.bytes())
            && result.share == track.share
            && result.miners as usize == own.clone().count()
            && result.paid == own.map(|row| row.paid).sum::<u64>();
        require(is_right, || format!("the header has {result:?} for track {id}"))
    })
}

/// Returns whether `new` keeps every name in its place, and revives no track.
fn extends(new: &[proto::Track], old: &[proto::Track]) -> bool {
    let mut pairs = old.iter().zip(new);
    new.len() >= old.len()
        && pairs.all(|(old, new)| old.name == new.name && (old.share > 0 || new.share == 0))
}

/// Returns whether a competition has the uids and the time for the contestants of all tracks.
fn fits(view: &View, table: &[proto::Track]) -> bool {
    let Some(rules) = view.extensions().competition else { return true };
    let turns = (rules.trials + 1) * table.iter().filter(|track| track.share > 0).count() as u32;
    view.rules.max_validators + turns + 2 <= view.rules.max_allowed_uids
        && u64::from(turns) * rules.time_limit_ms <= EPOCH_MS * 35 / 100
}

/// Checks the pending revisions of tracks. The checker `revisions` checks their approvals.
fn proposals(step: &Step) -> Check {
    for proposal in &step.after.layout.proposals {
        let revision = &proposal.revision;
        let is_signed = step.signed.iter().any(|op| {
            matches!(extension(op), Some(Op::ReviseTracks(op))
                if op.effective <= revision.effective
                    && op.tracks.as_ref().is_some_and(|table| table.tracks == proposal.table))
        });
        let is_valid =
            step.before.has_rules_4() && extends(&proposal.table, &step.before.layout.table);
        let is_old = step.before.layout.proposals.iter().any(|old| old.table == proposal.table);
        require(is_old || (is_signed && is_valid), || format!("{proposal:?} is pending"))?;

        let earliest = step.epoch + step.before.rules.revision_delay;
        require(revision.approved_at != step.epoch || revision.effective >= earliest, || {
            format!("tracks are to apply before epoch {earliest}")
        })?;
    }
    Ok(())
}

fn decided_return(step: &Step) -> Option<&proto::UpgradeRow> {
    step.before.upgrade.iter().chain(&step.after.upgrade).find(|upgrade| upgrade.returns_at > 0)
}

/// Returns the tracks whose params a rollback restores at the end of this epoch.
fn due_return(step: &Step) -> Option<&[proto::Track]> {
    let upgrade = step.before.upgrade.as_ref().filter(|it| it.returns_at == step.epoch + 1)?;
    Some(&upgrade.former_tracks.as_ref()?.tracks)
}

/// Checks that under rules 5 the committee can roll back every change of a track's params.
fn way_back(step: &Step) -> Check {
    let before = &step.before.layout.table;
    let mut pairs = before.iter().zip(&step.after.layout.table);
    let is_revised =
        pairs.any(|(old, new)| old.params != new.params) && decided_return(step).is_none();
    let former = step.after.upgrade.as_ref().and_then(|upgrade| upgrade.former_tracks.as_ref());
    let is_recorded = former.is_some_and(|former| former.tracks == *before);
    require(!is_revised || is_recorded == (step.after.extensions().rules >= 5), || {
        format!("a rollback would restore {former:?}, and not {before:?}")
    })
}

fn table(step: &Step) -> Check {
    let before = &step.before.layout;
    let after = &step.after.layout;
    let mut expected = &before.table;
    let mut is_proposed = after.table == before.table;

    // Under rules 5, tracks wait for a decided rollback, which restores their params.
    let waits = decided_return(step).is_some() && step.before.extensions().rules >= 5;
    let mut restored = before.table.clone();
    if let Some(former) = due_return(step) {
        restored.iter_mut().zip(former).for_each(|(own, old)| own.params.clone_from(&old.params));
        expected = &restored;
    }

    for proposal in &before.proposals {
        let is_due =
            proposal.revision.approved_at > 0 && proposal.revision.effective <= step.epoch + 1;
        if is_due && !waits {
            is_proposed |= after.table == proposal.table && extends(&after.table, &before.table);
            if extends(&proposal.table, expected) && fits(&step.after, &proposal.table) {
                expected = &proposal.table;
            }
        }
    }

    // A revision may be withdrawn in its last epoch.
    let may_fail = step.signed.iter().any(|op| matches!(extension(op), Some(Op::Withdraw(_))));
    require(after.table == *expected || (may_fail && is_proposed), || {
        format!("the tracks are {:?}, not {expected:?}", after.table)
    })?;

    let changed_at = if after.active() == before.active() { before.changed_at } else { step.epoch };
    require(after.changed_at == changed_at, || {
        format!("the active tracks last changed in {changed_at}, not in {}", after.changed_at)
    })
}

fn placement(step: &Step, uid: u32) -> Check {
    let before = &step.before;
    let now = &step.after.participants[&uid];
    let track = step.after.layout.track_of(uid);
    let asked = step.asked_tracks(uid);
    if !step.stays(uid) {
        let is_new = asked.is_empty() || before.participants[&uid].hotkey != now.hotkey;
        return require(is_new && track == before.layout.active()[0], || {
            format!("uid {uid} starts as a newcomer on track {track}")
        });
    }

    let old = before.layout.track_of(uid);
    if step.switches(uid) {
        let was_away = asked.iter().any(|asked| *asked != old);
        require(asked.contains(&track) && was_away, || {
            format!("uid {uid} moves to track {track}, but asked for {asked:?}")
        })?;
        require(!step.after.weighed.contains(&uid), || {
            format!("uid {uid} keeps a weight or a bond after its switch")
        })?;
    } else {
        let is_same = step.after.layout.placed_at(uid) == before.layout.placed_at(uid);
        require(is_same && track == old, || format!("uid {uid} moves without a switch"))?;
    }

    // The rows show that an operation ran only if it was the uid's only one.
    let has_run = step.operations.iter().filter(|(by, _)| *by == uid).count() == 1
        && now.hotkey == before.participants[&uid].hotkey
        && now.nonce > before.participants[&uid].nonce;
    let is_on_trial = before.submissions.get(&uid).is_some_and(|row| row.status == ON_TRIAL);
    let expected = if before.is_miner(uid) { asked.first().copied().unwrap_or(old) } else { old };
    require(!has_run || is_on_trial || track == expected, || {
        format!("uid {uid} is on track {track}, not on {expected}")
    })
}

/// Counts what has happened to the tracks.
pub(super) fn count(step: &Step, tracks: &[Step], events: &mut Contests) {
    let before = &step.before.layout;
    let after = &step.after.layout;
    if !after.has_tracks() {
        return;
    }
    if !before.has_tracks() {
        let has_trial = step.after.queue().iter().any(|(_, row)| row.status == ON_TRIAL);
        events.count("tracks gained during a trial", has_trial.into());
        return events.count("tracks gained", 1);
    }

    events.count("tracks added", after.table.len().saturating_sub(before.table.len()));
    for (old, new) in before.table.iter().zip(&after.table) {
        events.count("tracks retired", usize::from(old.share > 0 && new.share == 0));
        events.count("tracks reweighed", usize::from(new.share > 0 && new.share != old.share));
        events.count("tracks with new params", usize::from(new.params != old.params));
    }
    events.count("returns of tracks' params", due_return(step).is_some().into());
    let waiting = after.proposals.iter().map(|proposal| &proposal.revision).filter(|revision| {
        revision.proposed_at == step.epoch && super::revisions::is_of_owner(step, revision)
    });
    events.count("tracks proposed by the owner", waiting.count());

    for uid in step.before.participants.keys().copied() {
        let old = before.track_of(uid);
        let switches = step.switches(uid);
        let is_refused = !switches && step.asked_tracks(uid).iter().any(|track| *track != old);
        let is_tried = step.after.submissions.get(&uid).is_some_and(|row| row.status == ON_TRIAL);
        events.count("switches", switches.into());
        events.count("switches of a leader", (switches && before.leader(old) == Some(uid)).into());
        events.count("switches refused on trial", (is_refused && is_tried).into());
    }

    let paid = step.track_results().iter().filter(|track| track.paid > 0).count();
    let leaders = tracks.iter().filter_map(Step::paid_leader).count();
    events.count("epochs with tracks", 1);
    events.count("epochs that pay several tracks", usize::from(paid > 1));
    events.count("epochs that pay only some tracks", usize::from(paid > 0 && paid < tracks.len()));
    events.count("epochs with several leaders", usize::from(leaders > 1));
}
