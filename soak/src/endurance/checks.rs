//! The requirements of the endurance trial. All checks run and report their figures, even if one
//! fails.

use std::collections::BTreeMap;

use anyhow::ensure;
use ganglion::api::types::{EpochSummary, ResultRow, Status};
use ganglion_testnet::spec::Role;
use serde_json::Value;

use super::operators::ACTIVITY_CUTOFF;
use super::plan::REFERENCE;
use super::{Arrival, Trial, growth};
use crate::history::{PAGE, retry};
use crate::report::Report;

/// An upper bound on the epochs for which work from before an absence is still paid, given
/// commit-reveal and the activity cutoff.
const PAY_LAG: u64 = ACTIVITY_CUTOFF + 4;
/// Every node must be paid within this many epochs of the end.
const FINAL_EPOCHS: u64 = 20;

pub(super) fn all(trial: &Trial, report: &mut Report) {
    let nodes = 0..trial.cluster.nodes.len();
    report.figure("nodes, epochs", format!("{}, {}", nodes.len(), trial.last()));
    let Some(last) = trial.epochs.get(&trial.last()) else { return };
    report.figure("state root of the last epoch", &last.summary.state_root);
    if let Ok(status) = trial.get::<Status>(REFERENCE, "/v1/status") {
        report.figure("missed deadlines", status.missed);
    }
    if let Some((_, epoch)) = &trial.upgrade {
        report.figure("first epoch of the upgrade", epoch);
    }
    for event in &trial.arrivals {
        arrival(trial, event, report);
    }
    jumps(trial, report);
    seats(trial, report);
    offences(trial, report);
    for node in nodes.filter(|node| trial.cluster.pid(*node).is_some()) {
        if let Err(error) = history(trial, node, report).and_then(|()| end(trial, node, report)) {
            let name = trial.name(node);
            let log = trial.cluster.tail(node);
            report.failure(format!("{name}: {error:#}\n{log}"));
        }
    }
    report.figure("epochs compared for growth", format!("{:?}", trial.plan.measured));
    let [.., last_join] = trial.plan.joins;
    for (node, samples) in &trial.samples {
        let mut arrivals = trial.arrivals.iter().filter(|event| event.node == *node);
        if arrivals.all(|event| event.stopped.is_none() && event.due < last_join) {
            growth::check(trial.name(*node), samples, &trial.plan, report);
        }
    }
}

/// Iterates over a node's result rows from epoch `from`.
fn rows(trial: &Trial, node: usize, from: u64) -> impl Iterator<Item = (u64, &ResultRow)> {
    let hotkey = &trial.cluster.nodes[node].record.hotkey;
    trial.epochs.range(from..).filter_map(move |(epoch, detail)| {
        Some((*epoch, detail.rows.iter().find(|row| row.hotkey == *hotkey)?))
    })
}

/// Returns the first epoch from `from` that pays a node for work. Epochs without weights pay by
/// stake, and do not count.
fn first_pay(trial: &Trial, node: usize, from: u64) -> Option<u64> {
    let is_earned =
        |row: &ResultRow| row.paid_rao.0 > 0 && (row.incentive > 0 || row.dividends > 0);
    rows(trial, node, from).find(|(_, row)| is_earned(row)).map(|(epoch, _)| epoch)
}

/// Checks that a node that returned or joined catches up and is paid before it next stops.
fn arrival(trial: &Trial, arrival: &Arrival, report: &mut Report) {
    let (name, Some(started)) = (trial.name(arrival.node), arrival.started) else { return };
    let title = match arrival.stopped {
        Some(stopped) => format!("{name}, absent {stopped} to {started}"),
        None => format!("{name}, joined in {started}"),
    };
    let stops = trial.arrivals.iter().filter(|other| other.node == arrival.node);
    let next_stop = stops.filter_map(|other| other.stopped).find(|epoch| *epoch >= started);
    let from = started.max(arrival.stopped.unwrap_or(0) + PAY_LAG);
    let paid = first_pay(trial, arrival.node, from)
        .filter(|epoch| *epoch <= next_stop.unwrap_or(u64::MAX));
    let [current, earned] = [arrival.caught_up, paid]
        .map(|epoch| epoch.map_or_else(|| "never".into(), |epoch| format!("in {epoch}")));
    let figure = format!("up to date {current}, earned {earned}");
    report.require(arrival.caught_up.and(paid).is_some(), || format!("{title}: {figure}"));
    report.figure(&title, figure);
}

fn jumps(trial: &Trial, report: &mut Report) {
    for role in [Role::Validator, Role::Miner] {
        let mut count = 0;
        for node in trial.cluster.all(role) {
            let mut returns = trial.arrivals.iter().filter(|arrival| arrival.node == node);
            if let Some(text) =
                returns.find_map(|arrival| arrival.stopped.and(arrival.jump.as_ref()))
            {
                report.figure(&format!("notice of {}", trial.name(node)), text);
                count += 1;
            }
        }
        let role = role.name();
        report.figure(&format!("{role}s that jumped"), count);
        report.require((count > 0) == trial.plan.is_full, || match count {
            0 => format!("no {role} used snapshot sync"),
            _ => format!("a {role} used snapshot sync, although no items were pruned"),
        });
    }
}

/// Checks that exactly the validators with a long absence lose their seats, and that they later
/// vote again.
fn seats(trial: &Trial, report: &mut Report) {
    for node in trial.cluster.all(Role::Validator) {
        let record = &trial.cluster.nodes[node].record;
        let name = &record.name;
        let mut absences = trial.plan.absences.iter().filter(|absence| absence.node == node);
        let is_expected = absences.any(|absence| absence.epochs > trial.plan.absence_epochs);
        let unseated = rows(trial, node, 1).filter(|(_, row)| !row.validator_permit);
        let unseated: Vec<u64> = unseated.map(|(epoch, _)| epoch).collect();
        let (Some(first), Some(last)) = (unseated.first(), unseated.last()) else {
            report.require(!is_expected, || format!("{name} never left the committee"));
            continue;
        };
        let later = trial.epochs.range(last + 1..);
        let signed = later.filter(|(_, epoch)| epoch.signed_by.contains(&record.hotkey)).count();
        let figure = format!("epochs {first} to {last}; in {signed} certificates afterwards");
        report.figure(&format!("{name} outside the committee"), figure);
        report.require(is_expected, || format!("{name} left the committee without a long absence"));
        report.require(signed > 0, || {
            format!("{name} did not vote again after leaving the committee")
        });
    }
}

fn offences(trial: &Trial, report: &mut Report) {
    let found: Vec<_> = trial.epochs.values().flat_map(|epoch| &epoch.evidence).collect();
    report.figure("equivocations", found.len());
    for evidence in found {
        report.failure(format!(
            "{} equivocated in epoch {}: {}",
            evidence.offender, evidence.epoch, evidence.kind
        ));
    }
}

/// Checks that a node serves every epoch as the reference node did, except those that a snapshot
/// replaced.
fn history(trial: &Trial, node: usize, report: &mut Report) -> anyhow::Result<()> {
    let client = trial.cluster.client(node)?;
    retry(&trial.cluster, || {
        let status = client.get_value("/v1/status")?;
        let epoch = &status["epoch"];
        let notices = &status["notices"];
        ensure!(epoch.as_u64() >= Some(trial.last()), "it is at epoch {epoch}, with {notices}");
        Ok(())
    })?;
    let may_lack = |epoch: u64| {
        let own = trial.arrivals.iter().filter(|arrival| arrival.node == node);
        own.filter(|arrival| arrival.jump.is_some() || arrival.stopped.is_none())
            .any(|arrival| arrival.last_epoch < epoch && Some(epoch) <= arrival.caught_up)
    };
    let outcome = |summary: &EpochSummary| {
        (summary.cut.clone(), summary.state_root.clone(), summary.emitted_rao)
    };
    let mut listed = BTreeMap::new();
    for from in (1..=trial.last()).step_by(PAGE) {
        let page: Vec<EpochSummary> =
            trial.get(node, &format!("/v1/epochs?from={from}&limit={PAGE}"))?;
        listed.extend(page.iter().map(|summary| (summary.epoch, outcome(summary))));
    }
    let mut missing = Vec::new();
    for (epoch, expected) in &trial.epochs {
        if let Some(served) = listed.remove(epoch) {
            let expected = outcome(&expected.summary);
            ensure!(served == expected, "its epoch {epoch} is {served:?}, not {expected:?}");
        } else {
            ensure!(may_lack(*epoch), "it lacks epoch {epoch}");
            missing.push(epoch);
        }
    }
    let mut figure = format!("{} epochs with the same root", trial.epochs.len() - missing.len());
    if let (Some(first), Some(last)) = (missing.first(), missing.last()) {
        figure += &format!(", {} missing from {first} to {last}", missing.len());
    }
    report.figure(&format!("history of {}", trial.name(node)), figure);
    Ok(())
}

/// Checks that a node reports no fork, runs the upgraded package and is being paid.
fn end(trial: &Trial, node: usize, report: &mut Report) -> anyhow::Result<()> {
    let name = trial.name(node);
    let forks = trial.get::<Status>(node, "/v1/status")?.forks;
    report.require(forks.is_empty(), || format!("{name} reports forks: {forks:?}"));
    let package = &trial.get::<Value>(node, "/v1/package")?["current"];
    let is_upgraded =
        trial.upgrade.as_ref().is_some_and(|(digest, _)| package["digest"] == *digest);
    report.require(is_upgraded && package["state"] == "ready", || {
        format!("{name} does not run the upgrade: {package}")
    });
    let paid = first_pay(trial, node, (trial.last() + 1).saturating_sub(FINAL_EPOCHS));
    ensure!(paid.is_some(), "it earned nothing in the last {FINAL_EPOCHS} epochs");
    Ok(())
}
