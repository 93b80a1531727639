//! Checker: a successor's genesis state is its parent's, less the stake that is left out
//! (`docs/spec/relaunch.md`, section 1).

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto;
use prost::Message;

use super::ledger::{Rows, table};
use super::wire;

/// Ledger table numbers.
const CHAIN: u8 = 1;
const ACCOUNTS: u8 = 2;
const PARTICIPANTS: u8 = 3;
const DELEGATIONS: u8 = 7;
const ENTERING: u8 = 8;
const LEAVING: u8 = 9;
const UNBONDING: u8 = 10;
const PARAMETERS: u8 = 12;
/// The tables that a relaunch clears: weights, bonds, commits, revisions and cross-marking.
const DROPPED: [u8; 5] = [4, 5, 6, 13, 15];

type Hotkeys = BTreeSet<Vec<u8>>;
/// Identifies an amount by table, release epoch, hotkey and coldkey. An owner's own stake uses the
/// number of the participants table.
type AmountKey = (u8, u64, Vec<u8>, Vec<u8>);

fn decode<T: Message + Default>(bytes: &[u8]) -> T {
    T::decode(bytes).unwrap_or_default()
}

/// Compares the rows of a parent after `epoch` with the genesis rows of its successor.
pub(crate) fn check(
    parent: &Rows,
    epoch: u64,
    without: &Hotkeys,
    successor: &Rows,
) -> Result<(), String> {
    let expected = carried_amounts(parent, epoch, without);
    let found = amounts(successor);
    let differs = |amount_key: &&AmountKey| expected.get(*amount_key) != found.get(*amount_key);
    if let Some(amount_key) = expected.keys().chain(found.keys()).find(differs) {
        let number = amount_key.0;
        let name = wire::short(&amount_key.3);
        let found = found.get(amount_key);
        let expected = expected.get(amount_key);
        return Err(format!("{name} has {found:?} in table {number}, not {expected:?}"));
    }
    let is_empty = |number: &u8| table(successor, *number).next().is_none();
    let chain: proto::ChainRow = decode(&successor[&(CHAIN, Vec::new())]);
    let differences = [
        ("participants", members(parent, without) != members(successor, &Hotkeys::new())),
        ("optional rows", optional(parent, without) != optional(successor, &Hotkeys::new())),
        ("parameters", table(parent, PARAMETERS).ne(table(successor, PARAMETERS))),
        ("weights, bonds or revisions", !DROPPED.iter().all(is_empty)),
        ("counters", (chain.emitted, chain.burned, chain.slashed) != (0, 0, 0)),
    ];
    let difference = differences.into_iter().find(|(_, differs)| *differs);
    difference.map_or(Ok(()), |(what, _)| Err(format!("the successor has unexpected {what}")))
}

fn participants(rows: &Rows) -> BTreeMap<&[u8], proto::ParticipantRow> {
    table(rows, PARTICIPANTS).map(|(uid, row)| (uid.as_slice(), decode(row))).collect()
}

/// Collects every nonzero amount in a state.
fn amounts(rows: &Rows) -> BTreeMap<AmountKey, u64> {
    let participants = participants(rows);
    let own = |participant: &proto::ParticipantRow| {
        (PARTICIPANTS, 0, participant.hotkey.clone(), participant.coldkey.clone())
    };
    let mut all: BTreeMap<AmountKey, u64> =
        participants.values().map(|participant| (own(participant), participant.stake)).collect();
    for (coldkey, row) in table(rows, ACCOUNTS) {
        all.insert(
            (ACCOUNTS, 0, Vec::new(), coldkey.clone()),
            decode::<proto::AccountRow>(row).balance,
        );
    }
    for number in [DELEGATIONS, ENTERING, LEAVING, UNBONDING] {
        for (key, row) in table(rows, number) {
            let amount = decode::<proto::AmountRow>(row).amount;
            let (key, coldkey) = key.split_at(key.len() - 32);
            let (release, hotkey) = match (number, key.split_first_chunk()) {
                (UNBONDING, Some((release, hotkey))) => (u64::from_be_bytes(*release), hotkey),
                (ENTERING, _) => (0, key),
                _ => (0, participants[key].hotkey.as_slice()),
            };
            all.insert((number, release, hotkey.into(), coldkey.into()), amount);
            if number == DELEGATIONS {
                all.entry(own(&participants[key])).and_modify(|stake| *stake -= amount);
            }
        }
    }
    all.retain(|_, amount| *amount > 0);
    all
}

/// Computes the amounts that the successor must have.
fn carried_amounts(parent: &Rows, epoch: u64, without: &Hotkeys) -> BTreeMap<AmountKey, u64> {
    let parameters: proto::ParametersRow = decode(&parent[&(PARAMETERS, Vec::new())]);
    let wait = parameters.hyperparameters.unwrap_or_default().unbonding_epochs;
    let mut carried = BTreeMap::new();
    for ((number, release, hotkey, coldkey), amount) in amounts(parent) {
        let amount_key = match number {
            UNBONDING => (UNBONDING, release - epoch, hotkey, coldkey),
            _ if !without.contains(&hotkey) => (number, 0, hotkey, coldkey),
            LEAVING => continue,
            PARTICIPANTS | DELEGATIONS if wait > 0 => (UNBONDING, wait, hotkey, coldkey),
            _ => (ACCOUNTS, 0, Vec::new(), coldkey),
        };
        *carried.entry(amount_key).or_default() += amount;
    }
    carried
}

/// Returns the participant fields that a relaunch preserves, by uid.
fn members(rows: &Rows, without: &Hotkeys) -> Vec<(Vec<u8>, proto::ParticipantRow)> {
    let kept = participants(rows).into_iter().map(|(uid, participant)| {
        let permit = participant.permit && !without.contains(&participant.hotkey);
        let proto::ParticipantRow { hotkey, coldkey, role, take, .. } = participant;
        (
            uid.to_vec(),
            proto::ParticipantRow { hotkey, coldkey, role, take, permit, ..Default::default() },
        )
    });
    kept.collect()
}

/// Returns the parts of the optional rules' rows that a relaunch preserves, omitting empty ones.
fn optional(rows: &Rows, without: &Hotkeys) -> BTreeMap<Vec<u8>, Vec<u8>> {
    let participants = participants(rows);
    let kept = table(rows, CHAIN).map(|(key, row)| {
        let kept = match key.as_slice() {
            [3] | [13, _] => {
                let mut lead: proto::LeadRow = decode(row);
                for reign in lead.leader.iter_mut().chain(&mut lead.former) {
                    reign.since = 0;
                    reign.until = 0;
                    reign.entry.iter_mut().for_each(|entry| entry.submitted_at = 0);
                }
                lead.recent.clear();
                (lead.streaks, lead.incentives, lead.evaluated) = Default::default();
                (lead.score, lead.outages) = Default::default();
                (lead.pauses, lead.back_pay_through) = Default::default();
                lead.encode_to_vec()
            }
            [4, ..] => decode::<proto::SubmissionRow>(row).commitment,
            [5, ..] => decode::<proto::RecordRow>(row).value,
            [6, ..] => decode::<proto::LinkRow>(row).key,
            [7, uid @ ..] => {
                let mut seat: proto::SeatRow = decode(row);
                seat.heard = 0;
                if without.contains(&participants[uid].hotkey) {
                    seat.admitted = false;
                    seat.approvals = Vec::new();
                }
                seat.encode_to_vec()
            }
            [10] => decode::<proto::TracksRow>(row).tracks.unwrap_or_default().encode_to_vec(),
            [12, ..] => decode::<proto::PlacementRow>(row).track.encode_to_vec(),
            _ => Vec::new(),
        };
        (key.clone(), kept)
    });
    kept.filter(|(_, kept)| !kept.is_empty()).collect()
}
