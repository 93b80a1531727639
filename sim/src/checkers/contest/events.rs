//! Counts what the checkers of the optional rules have seen, so that a report shows what a run covered.

use ganglion_types::proto::{self, registry_op};

use super::count::EXCUSED;
use super::step::{LEADING, LOST, ON_TRIAL, Step};
use super::{revisions, staking, tracks};
use crate::report::Contests;

pub(super) fn count(step: &Step, events: &mut Contests) {
    let by_track = step.by_track();
    for step in &by_track {
        count_leads(step, events);
        count_submissions(step, events);
        count_rules_2(step, events);
    }
    tracks::count(step, &by_track, events);
    count_links(step, events);
    count_stake(step, events);
    count_callers(step, events);
    events.count("epochs with burned pay", (step.burned_pay() > 0).into());
    events.count("epochs with evidence", step.evaluations.is_none().into());
    let before = &step.before;
    let after = &step.after;
    let set = after.records.values().filter(|record| record.epoch == step.epoch);
    events.count("records set", set.count());
    for (uid, _) in before.records.keys().filter(|key| !after.records.contains_key(key)) {
        events.count(if step.stays(*uid) { "records deleted" } else { "records ended" }, 1);
    }
    let pruned = before.participants.keys().filter(|uid| step.is_pruned(**uid));
    events.count("uids pruned", pruned.count());
    events.count("revisions approved", revisions::approved(step).count());
    for _ in revisions::approved(step).filter(|revision| revisions::is_of_owner(step, revision)) {
        events.count(
            if before.payout().leader {
                "packages that were voted on"
            } else {
                "packages of the owner alone"
            },
            1,
        );
    }
}

fn count_leads(step: &Step, events: &mut Contests) {
    let before = &step.before;
    let after = &step.after;
    let was_on = before.payout().leader;
    let is_on = after.payout().leader;
    let changes = step.winner().is_some() && step.incumbent().is_some();
    let rotates = after.leader().is_some_and(|uid| {
        before
            .participants
            .get(&uid)
            .is_some_and(|row| row.hotkey != after.participants[&uid].hotkey)
    });
    let pays_former = step.former().first().copied().flatten().is_some_and(|uid| {
        before.payout().share_2 > 0 && step.paid_leader().is_some() && step.results[&uid].paid > 0
    });
    let burn_uid = before.payout().burn_uid;
    let burns =
        burn_uid.and_then(|uid| step.results.get(&uid)).is_some_and(|row| row.incentive > 0);
    let counted = step.standings().map(|standings| standings.counted);
    for (event, occurred) in [
        ("epochs that burn a uid's pay", burns),
        ("leaders made the burn uid", burn_uid.is_some() && burn_uid == before.leader()),
        ("evaluations carried over", !after.lead.evaluated.is_empty()),
        ("epochs counted", counted == Some(true)),
        ("epochs not counted", counted == Some(false)),
        ("former leaders paid", pays_former),
        ("leader rule switched on", is_on && !was_on),
        ("leader rule switched off", was_on && !is_on),
        ("leads of a first leader", step.winner().is_some() && !changes),
        ("leads won by a streak", changes && !before.is_competition()),
        ("leads won by a trial", changes && before.is_competition()),
        ("leaders that left", step.paid_leader() != after.leader()),
        ("leaders that rotated", rotates),
    ] {
        events.count(event, occurred.into());
    }
}

fn count_submissions(step: &Step, events: &mut Contests) {
    for (uid, after) in &step.after.submissions {
        let before = step.before.submissions.get(uid).map(|before| before.status);
        let is_new = after.submitted_at == step.epoch;
        let submits = step.submits(*uid);
        let is_frozen = matches!(before, Some(ON_TRIAL | LEADING)) && !is_new;
        let is_lost = before == Some(ON_TRIAL) && after.status == LOST;
        for (event, occurred) in [
            ("submissions", is_new),
            ("submissions replaced", is_new && before.is_some()),
            ("submissions refused as frozen", submits && is_frozen),
            ("trials begun", after.status == ON_TRIAL && before != Some(ON_TRIAL)),
            ("trials lost", is_lost),
            ("trials lost early", is_lost && after.epochs < step.before.payout().hold),
        ] {
            events.count(event, occurred.into());
        }
    }
    let ended = step.before.queue().into_iter().filter(|(uid, _)| !step.stays_miner(*uid));
    events.count("submissions withdrawn", ended.count());
}

fn count_rules_2(step: &Step, events: &mut Contests) {
    let is_upgrade = step.after.has_rules_2() && !step.before.has_rules_2();
    events.count("revisions to rules 2", is_upgrade.into());
    events.count(
        "revisions to rules 4",
        (step.after.has_rules_4() && !step.before.has_rules_4()).into(),
    );
    events.count("leaders that submitted again", step.leader_resubmits().into());
    for (uid, before) in step.before.submissions.iter().filter(|(_, row)| row.status == ON_TRIAL) {
        let Some(after) = step.after.submissions.get(uid) else { continue };
        let restarts = step.restarts() && after.status == ON_TRIAL;
        let fails = after.leader_failures > before.leader_failures;
        for (event, occurred) in [
            (
                "trials won early",
                after.status == LEADING && after.epochs < step.before.payout().hold,
            ),
            ("trials restarted by a revision", restarts && !is_upgrade),
            ("trials restarted by rules 2", restarts && is_upgrade),
            ("leader failures skipped", fails && after.leader_failures <= EXCUSED),
            ("leader failures counted", fails && after.leader_failures > EXCUSED),
        ] {
            events.count(event, occurred.into());
        }
    }
}

fn count_links(step: &Step, events: &mut Contests) {
    for (hotkey, after) in &step.after.links {
        let before =
            step.before.links.get(hotkey).map(|row| &row.key).filter(|key| !key.is_empty());
        let event = match (after.epoch == step.epoch, before, after.key.is_empty()) {
            (true, None, _) => "links made",
            (true, Some(_), false) => "links replaced",
            (true, Some(_), true) => "links revoked",
            (false, Some(_), true) => "links ended",
            (false, Some(key), false) if *key != after.key => "links rotated",
            _ => continue,
        };
        events.count(event, 1);
    }
}

fn count_stake(step: &Step, events: &mut Contests) {
    for (uid, row) in &step.after.participants {
        let before = step.before.seat(*uid);
        let after = step.after.seat(*uid);
        let stakes = |op: &proto::RegistryOp| match &op.op {
            Some(registry_op::Op::Stake(op)) => op.hotkey == row.hotkey,
            Some(registry_op::Op::Delegate(op)) => op.hotkey == row.hotkey,
            _ => false,
        };
        for (event, occurred) in [
            ("validators admitted", after.admitted && !before.admitted),
            (
                "stake refused as not admitted",
                staking::awaits_admission(step, *uid) && step.signed.iter().any(stakes),
            ),
            ("payments restaked", staking::restaked(step, *uid).is_some_and(|pay| pay > 0)),
            ("restaking switched off", step.stays(*uid) && before.restakes && !after.restakes),
        ] {
            events.count(event, occurred.into());
        }
    }
}

fn count_callers(step: &Step, events: &mut Contests) {
    let Some(callers) = &step.callers else { return };
    let participants = &step.after.participants;
    let is_gateway = |(key, uid): &(&[u8; 32], &u32)| participants[*uid].hotkey != **key;
    let gateways = callers.iter().filter(is_gateway).count();
    let members = participants.keys().filter(|uid| step.after.stake(**uid) > 0).count();
    events.count("gateways served", gateways);
    events.count("members not served", members.saturating_sub(callers.len() - gateways));
}
