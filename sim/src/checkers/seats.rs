//! Checker: the rules of `[committee]` and `[rewards]` (`docs/spec/seats.md`).
//!
//! Heartbeats are counted from the items of the cuts. An honest member whose precommits keep reaching
//! certificates is connected to a quorum, and must never be unseated.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto::{self, extension_op, registry_op::Op};
use prost::Message as _;

use super::ledger::{Rows, table};
use super::{Key, wire};
use crate::host::Committed;
use crate::report::Contests;

const PARTICIPANTS: u8 = 3;
const PARAMETERS: u8 = 12;
const OPERATION: u32 = 4;
const VALIDATOR: u32 = 1;
/// A member counts as connected if it signed this many certificates since its heartbeat was due.
const CONNECTED: u64 = 3;

/// Returns the signer of an item, if it is a heartbeat.
pub(crate) fn heartbeat_of(item: &proto::Item) -> Option<Key> {
    let op = proto::RegistryOp::decode(item.body.as_slice()).ok()?;
    (item.kind == OPERATION && is_heartbeat(&op)).then(|| wire::key(&op.signer))
}

fn is_heartbeat(op: &proto::RegistryOp) -> bool {
    let Some(Op::Extension(extension)) = &op.op else { return false };
    matches!(extension.op, Some(extension_op::Op::Heartbeat(_)))
}

/// The rows of a state that the seat rules read.
#[derive(Debug, Default)]
struct View {
    rules: proto::Hyperparameters,
    /// Participants by uid and registration epoch, which together identify a membership.
    participants: BTreeMap<(Vec<u8>, u64), proto::ParticipantRow>,
}

fn is_staked(row: &proto::ParticipantRow) -> bool {
    row.role == VALIDATOR && row.stake > 0
}

fn is_member(row: &proto::ParticipantRow) -> bool {
    row.permit && is_staked(row)
}

impl View {
    fn of(rows: &Rows) -> Self {
        let row = rows.get(&(PARAMETERS, Vec::new())).map_or_default(Vec::as_slice);
        let rules = proto::ParametersRow::decode(row).unwrap_or_default().hyperparameters;
        let participants = table(rows, PARTICIPANTS).filter_map(|(uid, row)| {
            let row = proto::ParticipantRow::decode(row.as_slice()).ok()?;
            Some(((uid.clone(), row.registered_at), row))
        });
        Self { rules: rules.unwrap_or_default(), participants: participants.collect() }
    }

    fn committee(&self) -> proto::CommitteeRules {
        self.rules.extensions.and_then(|all| all.committee).unwrap_or_default()
    }

    fn committee_stake(&self) -> u64 {
        self.participants.values().filter(|row| is_member(row)).map(|row| row.stake).sum()
    }
}

/// The signs of activity of one participant.
#[derive(Clone, Copy, Debug, Default)]
struct Presence {
    /// The epoch from which absence is counted, usually that of the last heartbeat.
    last_heartbeat: Option<u64>,
    /// The number of certificates that the participant signed since its heartbeat was due.
    signed: u64,
    is_founder: bool,
}

#[derive(Debug)]
pub(crate) struct Seats {
    epoch: u64,
    view: View,
    presence: BTreeMap<(Vec<u8>, u64), Presence>,
    pub(crate) events: Contests,
}

impl Seats {
    pub(crate) fn new(genesis: &Rows) -> Self {
        let view = View::of(genesis);
        let founders = view.participants.iter().filter(|(_, row)| is_member(row));
        let founder = Presence { last_heartbeat: Some(0), signed: 0, is_founder: true };
        let presence = founders.map(|(id, _)| (id.clone(), founder)).collect();
        Self { epoch: 0, view, presence, events: Contests::default() }
    }

    fn find(&self, hotkey: &Key) -> Option<(&proto::ParticipantRow, Presence)> {
        let (id, row) = self.view.participants.iter().find(|(_, row)| row.hotkey == hotkey)?;
        Some((row, self.presence.get(id).copied().unwrap_or_default()))
    }

    /// Returns the epoch of a hotkey's last heartbeat.
    pub(crate) fn last_heartbeat(&self, hotkey: &Key) -> u64 {
        self.find(hotkey).and_then(|(_, presence)| presence.last_heartbeat).unwrap_or(0)
    }

    /// Returns whether a validator with stake needs a heartbeat before it can have a permit.
    pub(crate) fn is_unseated(&self, hotkey: &Key) -> bool {
        let period = u64::from(self.view.committee().absence_epochs);
        self.find(hotkey).is_some_and(|(row, presence)| {
            let is_overdue = presence
                .last_heartbeat
                .is_none_or(|last_heartbeat| last_heartbeat + period <= self.epoch);
            period > 0 && is_staked(row) && !row.permit && is_overdue
        })
    }

    /// Checks an epoch against the state `rows` after it.
    pub(super) fn committed(
        &mut self,
        committed: &Committed,
        rows: &Rows,
        honest: &BTreeSet<Key>,
    ) -> Vec<String> {
        if committed.epoch != self.epoch + 1 {
            return Vec::new();
        }
        self.epoch = committed.epoch;
        let before = std::mem::replace(&mut self.view, View::of(rows));
        self.record_heartbeats(&before, committed);
        let mut facts = self.absence(&before, honest);
        facts.extend(self.entry(&before));
        facts.extend(self.halving(&before));
        if before.committee().absence_epochs != self.view.committee().absence_epochs {
            for (id, _) in self.view.participants.iter().filter(|(_, row)| row.permit) {
                let presence = self.presence.entry(id.clone()).or_default();
                presence.last_heartbeat = Some(self.epoch);
                presence.signed = 0;
            }
        }
        facts.into_iter().map(|facts| format!("epoch {}: {facts}", self.epoch)).collect()
    }

    fn record_heartbeats(&mut self, before: &View, committed: &Committed) {
        let items = committed.items.iter().map(|item| proto::Item::decode(item.as_slice()));
        let last_heartbeat: BTreeSet<Key> =
            items.filter_map(|item| heartbeat_of(&item.ok()?)).collect();
        let certificate = proto::Certificate::decode(committed.certificate.as_slice());
        let signatures = certificate.unwrap_or_default().signatures;
        let interval = u64::from(before.committee().absence_epochs.div_ceil(4));
        for (id, row) in &before.participants {
            let presence = self.presence.entry(id.clone()).or_default();
            // Genesis counts as a first heartbeat only until the validator loses its permit.
            presence.last_heartbeat =
                presence.last_heartbeat.filter(|last_heartbeat| *last_heartbeat > 0 || row.permit);
            let is_due = presence
                .last_heartbeat
                .is_some_and(|last_heartbeat| last_heartbeat + interval <= self.epoch);
            presence.signed +=
                u64::from(is_due && signatures.iter().any(|by| by.signer == row.hotkey));
            if last_heartbeat.contains(&wire::key(&row.hotkey)) {
                presence.last_heartbeat = Some(self.epoch);
                presence.signed = 0;
                self.events.count("heartbeats", 1);
            }
        }
    }

    fn absence(&mut self, before: &View, honest: &BTreeSet<Key>) -> Vec<String> {
        let period = u64::from(before.committee().absence_epochs);
        let staked = before.participants.values().filter(|row| is_staked(row)).count();
        let has_capacity = staked <= before.rules.max_validators as usize;
        let mut facts = Vec::new();
        let mut unseated = 0;
        let mut spared = Vec::new();
        let mut present = Vec::new();
        for (id, was) in before.participants.iter().filter(|(_, row)| period > 0 && is_staked(row))
        {
            let Some(now) = self.view.participants.get(id).filter(|now| is_staked(now)) else {
                continue;
            };
            let presence = self.presence[id];
            let name = wire::short(&was.hotkey);
            let has_stake = was.stake.min(now.stake) >= before.rules.stake_threshold;
            let is_overdue = presence
                .last_heartbeat
                .is_none_or(|last_heartbeat| last_heartbeat + period <= self.epoch);
            if was.permit && !is_overdue {
                present.push(was.stake);
            }
            match (was.permit, now.permit, is_overdue) {
                (true, false, true) => {
                    unseated += was.stake;
                    self.events.count("validators unseated", 1);
                    if presence.signed >= CONNECTED && honest.contains(&wire::key(&was.hotkey)) {
                        facts.push(format!("{name} left the committee while connected"));
                    }
                }
                (true, true, true) => spared.push((was.stake, name)),
                (false, true, true) => {
                    facts.push(format!("{name} joined the committee without a heartbeat"))
                }
                (false, true, false) => self.events.count("validators seated", 1),
                // Compare nonces, since switching to miner and back in one cut also ends a permit.
                (_, false, false) if has_capacity && has_stake && was.nonce == now.nonce => {
                    facts.push(format!("{name} is not absent, but is outside the committee"))
                }
                _ => {}
            }
        }
        // Skip this check if members left or were slashed, since their stake also counts against
        // the limit on unseating.
        let stay = |id| self.view.participants.get(id).is_some_and(is_staked);
        if before.participants.iter().all(|(id, row)| !is_member(row) || stay(id)) {
            let spare = |total: u64| present.iter().filter(|stake| *stake * 3 < total).count();
            let left = spare(present.iter().sum());
            let is_useful = before.rules.extensions.is_none_or(|all| all.rules < 5)
                || present.len() > 3
                || (left > 0 && left == spare(before.committee_stake()));
            if !is_useful && unseated > 0 {
                facts.push("a member is unseated, although that buys no tolerance".into());
            }
            let fits = |stake: u64| is_useful && (unseated + stake) * 3 < before.committee_stake();
            let kept = spared.into_iter().filter(|(stake, _)| fits(*stake));
            facts.extend(
                kept.map(|(_, name)| format!("{name} is absent, but stays in the committee")),
            );
        }
        facts
    }

    /// Checks that a validator that joined after genesis gains stake only while it has less than
    /// half as much as all other members together.
    fn entry(&mut self, before: &View) -> Vec<String> {
        if !before.committee().entry_limit {
            return Vec::new();
        }
        let mut facts = Vec::new();
        for (id, now) in &self.view.participants {
            let was = before.participants.get(id).map_or(0, |row| row.stake);
            if now.stake <= was || self.presence.get(id).is_some_and(|presence| presence.is_founder)
            {
                continue;
            }
            let seated = |other| self.view.participants.get(other).is_some_and(|row| row.permit);
            let others =
                before.participants.iter().filter(|(other, _)| *other != id && seated(*other));
            let others: u64 = others.map(|(_, row)| row.stake).sum();
            self.events.count("newcomers' stake entered", 1);
            self.events.count("newcomers at the limit", usize::from(now.stake * 2 + 2 >= others));
            if now.stake * 2 >= others {
                facts.push(format!(
                    "{} exceeds the entry limit with stake {}; the other members have {others}",
                    wire::short(&now.hotkey),
                    now.stake
                ));
            }
        }
        facts
    }

    /// Checks that the emission halves exactly when due. Revisions draw a random emission, which is
    /// assumed to equal neither the previous value nor its half.
    fn halving(&mut self, before: &View) -> Option<String> {
        let rewards = before.rules.extensions.and_then(|all| all.rewards).unwrap_or_default();
        let is_due = self.epoch.checked_rem(rewards.halving_epochs.into()) == Some(0);
        let was = before.rules.emission;
        let now = self.view.rules.emission;
        self.events.count("halvings", usize::from(is_due && now == was / 2));
        let is_wrong = if is_due { now == was } else { now == was / 2 };
        (is_wrong && was > 0).then(|| format!("the emission went from {was} to {now}"))
    }
}
