//! `GET /v1/revisions`.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use axum::Json;
use axum::extract::State;
use ganglion_api::states::Authority;
use ganglion_api::types::{Amount, Approver, ChangeRow, RevisionRow, Revisions};
use ganglion_api::{
    HotkeyVoter, LastUpgrade, ProposedTracks, Revocable, params_json, track_changes,
};
use ganglion_config::parameters;
use ganglion_consensus::ledger::{Participant, Revision, State as Ledger, approves, class_of};
use ganglion_runtime::status::quorum::stake_to_certify;
use ganglion_types::{Change, Coldkey, Parameter};

use crate::Shared;

/// Pending revisions, with their approvals and approving stake.
#[utoipa::path(
    get, path = "/revisions", operation_id = "revisions", tag = "subnet",
    responses((status = 200, description = "Each revision with its approvals.", body = Revisions))
)]
pub(crate) async fn get(State(app): Shared) -> Json<Revisions> {
    let state = app.now().state;
    let committee = state.committee_stake().get();
    let rows = state.revisions().iter().map(|(id, revision)| row(&state, *id, revision));

    let hotkey_voters = if state.hotkeys_vote() { hotkey_voters(&state) } else { Vec::new() };
    let proposed_tracks = state.revisions().keys().filter_map(|id| proposed(&state, *id)).collect();
    Json(Revisions {
        epoch: state.next_epoch().get(),
        owner: state.manifest().owner.map(|owner| owner.to_string()),
        revision_delay: state.hyperparameters().revision_delay,
        owner_delay: state.owner_delay(),
        committee_rao: Amount(committee),
        needed_rao: Amount(stake_to_certify(committee)),
        approvers: approvers(&state, |_| true),
        revisions: rows.collect(),
        follows_registry: state.follows(),
        hotkey_voters,
        proposed_tracks,
        revocable: revocable(&state),
        lead_risks: super::lead_risks::risky_revisions(&state),
        last_upgrade: state.last_upgrade().map(|upgrade| LastUpgrade {
            id: upgrade.revision,
            since: upgrade.since.get(),
            until: upgrade.until.get(),
            former_task_params: params_json(&upgrade.former),
            former_tracks: upgrade.former_tracks.0.iter().map(Into::into).collect(),
            returns_at: upgrade.returns_at.map(|epoch| epoch.get()),
        }),
    })
}

fn revocable(state: &Ledger) -> Vec<Revocable> {
    let upgrade = state.last_upgrade().map(|upgrade| upgrade.revision);
    let numbers = upgrade.into_iter().chain(state.revisions().keys().copied());
    let mut all = Vec::new();
    for id in numbers.filter(|id| state.is_revocable(*id)) {
        let mut row = Revocable { id, voters: Vec::new(), support_rao: Amount(0) };
        for member in state.revoking_members(id) {
            row.voters.extend([member.hotkey.to_string(), member.coldkey.to_string()]);
            row.support_rao.0 += member.stake.get();
        }
        all.push(row);
    }
    all
}

fn proposed(state: &Ledger, id: u64) -> Option<ProposedTracks> {
    let table = state.proposed_tracks(id)?;
    let changes = track_changes(state.tracks(), table);
    Some(ProposedTracks { id, tracks: table.0.iter().map(Into::into).collect(), changes })
}

fn members(state: &Ledger) -> impl Iterator<Item = &Participant> {
    state.participants().map(|(_, member)| member).filter(|member| member.is_member())
}

fn hotkey_voters(state: &Ledger) -> Vec<HotkeyVoter> {
    let voter = |member: &Participant| {
        let approved =
            state.revisions().iter().filter(|(_, revision)| approves(state, member, revision));
        HotkeyVoter {
            hotkey: member.hotkey.to_string(),
            coldkey: member.coldkey.to_string(),
            stake_rao: Amount(member.stake.get()),
            approves: approved.map(|(id, _)| *id).collect(),
        }
    };
    let mut voters: Vec<_> = members(state).map(voter).collect();
    voters.sort_by_key(|voter| Reverse(voter.stake_rao.0));
    voters
}

/// Returns the stake of the committee members that satisfy `wanted`, summed by coldkey, largest
/// first.
fn approvers(state: &Ledger, wanted: impl Fn(&Participant) -> bool) -> Vec<Approver> {
    let mut stakes = BTreeMap::new();
    for member in members(state).filter(|member| wanted(member)) {
        let stake: &mut u64 = stakes.entry(member.coldkey).or_default();
        *stake = stake.saturating_add(member.stake.get());
    }
    let mut found: Vec<_> = stakes.into_iter().collect();
    found.sort_by_key(|(coldkey, stake)| (Reverse(*stake), *coldkey));
    let row = |(coldkey, stake): (Coldkey, u64)| Approver {
        coldkey: coldkey.to_string(),
        stake_rao: Amount(stake),
    };
    found.into_iter().map(row).collect()
}

fn row(state: &Ledger, id: u64, revision: &Revision) -> RevisionRow {
    RevisionRow {
        id,
        proposer: revision.proposer.to_string(),
        proposed_at: revision.proposed_at.get(),
        effective: revision.effective.get(),
        class: Authority::named(class_of(state, id, revision).name()),
        decided_at: revision.approved_at.map(|epoch| epoch.get()),
        lapses_at: state.lapses_at(revision).get(),
        changes: revision.changes.iter().map(|change| changed(state, change)).collect(),
        approvals: approvers(state, |member| approves(state, member, revision)),
        support_rao: Amount(state.support(revision).get()),
        task_params: revision.task_params.as_ref().map(params_json),
    }
}

fn changed(state: &Ledger, change: &Change) -> ChangeRow {
    let now = state.parameters().get(change.parameter).unwrap_or_default();
    let (name, show): (String, Box<dyn Fn(u64) -> String>) = match Parameter::of(change.parameter) {
        Some(parameter) => {
            (parameter.name.into(), Box::new(|value| parameters::show(parameter, value)))
        }
        None => (format!("parameter {}", change.parameter), Box::new(|value| value.to_string())),
    };
    ChangeRow { number: change.parameter, name, to: show(change.value), from: show(now) }
}
