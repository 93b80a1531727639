//! The notices about decisions that await this validator's vote.

use ganglion_consensus::ledger::{Participant, Revision, State, approves};
use ganglion_types::{Coldkey, Hotkey, Rao, Role, Uid};

use super::revisions::{estimate_start, join_truncated, summary};

/// Maximum number of proposals listed in the notice.
const LISTED_MAX: usize = 2;

/// Returns this node's participant record, if it is a committee member.
fn voter(state: &State, me: &Hotkey) -> Option<Participant> {
    state.participant(state.uid_of(me)?).filter(|participant| participant.is_member()).copied()
}

/// Returns the proposals that `voter` has not approved. The newest comes first, because the
/// operator may already have declined older ones.
fn open_proposals(state: &State, voter: Participant) -> impl Iterator<Item = (&u64, &Revision)> {
    let all = state.revisions().iter().rev();
    all.filter(move |(_, revision)| {
        revision.approved_at.is_none() && !approves(state, &voter, revision)
    })
}

fn candidates(state: &State, voter: Coldkey) -> impl Iterator<Item = (Uid, &Participant)> {
    state.participants().filter(move |(uid, participant)| {
        let is_approved = state.seat_of(*uid).is_some_and(|seat| seat.approvals.contains(&voter));
        participant.role == Role::Validator && !is_approved && !state.is_admitted(*uid)
    })
}

fn newest_candidate(state: &State, voter: Coldkey) -> Option<(Uid, &Participant)> {
    candidates(state, voter).max_by_key(|(_, candidate)| candidate.registered_at)
}

/// Returns the newest proposal id and the newest admission candidate's uid that await this node's
/// vote, each with its notice code.
pub(crate) fn newest(state: &State, me: &Hotkey) -> [(&'static str, Option<u64>); 2] {
    let voter = voter(state, me);
    let proposal = voter.and_then(|voter| open_proposals(state, voter).next());
    let candidate = voter.and_then(|voter| newest_candidate(state, voter.coldkey));
    [
        ("vote_wanted", proposal.map(|(id, _)| *id)),
        ("admission_wanted", candidate.map(|(uid, _)| uid.get().into())),
    ]
}

fn percent(state: &State, support: Rao) -> u128 {
    u128::from(support.get()) * 100 / u128::from(state.committee_stake().get().max(1))
}

/// Returns the ids of the open proposals that this validator has not approved, and their notice
/// text.
pub(super) fn proposals(state: &State, me: &Hotkey, wall: u64) -> Option<(Vec<u64>, String)> {
    let voter = voter(state, me)?;
    let key = if state.hotkeys_vote() {
        format!("--hotkey {me}")
    } else {
        format!("--coldkey {}", voter.coldkey)
    };
    let open = open_proposals(state, voter);
    let described = open.map(|(id, revision)| {
        let changes = summary(state, *id, revision);
        let support = percent(state, state.support(revision));
        let lapses = estimate_start(state, state.revision_gone_from(revision), wall);
        (*id, format!("proposal {id} ({changes}) has {support} % of the stake and lapses {lapses}"))
    });
    let (mut ids, parts): (Vec<u64>, Vec<String>) = described.unzip();

    let mut sentences = Vec::new();
    if let Some(id) = ids.first() {
        sentences.push(format!(
            "This validator's vote is wanted: {}. Run `ganglion review`, or if you agree, \
             `ganglion subnet approve {id} {key}`.",
            join_truncated(&parts, LISTED_MAX, "; "),
        ));
    }
    if let Some((id, support)) = open_revocation(state, me) {
        ids.push(id);
        sentences.push(format!(
            "Validators with {} % of the stake vote to undo revision {id}. If you agree, run \
             `ganglion review --undo {id}`.",
            percent(state, support)
        ));
    }
    (!ids.is_empty()).then(|| (ids, sentences.join(" ")))
}

/// Returns the revision that most stake votes to undo without this validator, and that stake.
fn open_revocation(state: &State, me: &Hotkey) -> Option<(u64, Rao)> {
    let upgrade = state.last_upgrade().map(|upgrade| upgrade.revision);
    let numbers = upgrade.into_iter().chain(state.revisions().keys().copied());
    let open = numbers.filter(|id| {
        state.is_revocable(*id) && state.revoking_members(*id).all(|member| member.hotkey != *me)
    });
    let support = |id| state.revoking_members(id).map(|member| member.stake.get()).sum::<u64>();
    let (support, id) = open.map(|id| (support(id), id)).max()?;
    (support > 0).then_some((id, Rao::new(support)))
}

/// Returns the notice text about validators whose admission this node has not approved yet.
pub(super) fn admissions(state: &State, me: &Hotkey) -> Option<String> {
    let coldkey = voter(state, me)?.coldkey;
    let (uid, candidate) = newest_candidate(state, coldkey)?;
    let more = match candidates(state, coldkey).count() - 1 {
        0 => String::new(),
        1 => ", and so does one more".into(),
        count => format!(", and so do {count} more"),
    };
    Some(format!(
        "The validator with uid {uid} waits for this validator's vote on its admission{more}. Run \
         `ganglion review`, or if you agree, `ganglion admit {} --coldkey {coldkey}`.",
        candidate.hotkey
    ))
}
