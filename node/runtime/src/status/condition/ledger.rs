//! The notices about a ledger that one member could halt, or that is too large for a snapshot.

use std::cmp::Reverse;

use ganglion_base::units::show_bytes;
use ganglion_consensus::ledger::State;
use ganglion_types::extensions::Rules;
use ganglion_types::limits;

use crate::status::notices::{Level, Notices};

/// With fewer members than this, one of them always has a third of the stake.
const MEMBERS_MIN: usize = 4;
const SHARE_PERCENT_MAX: u128 = 30;
/// The most bytes that one row takes in a snapshot: an account's, and any amount's.
const ACCOUNT_BYTES: usize = 60;
const AMOUNT_BYTES: usize = 90;
const SNAPSHOT_BYTES: usize = limits::SNAPSHOT_CHUNKS * limits::SNAPSHOT_CHUNK_BYTES;

/// Sets or clears the notices `stake_concentrated` and `state_large`.
pub(super) fn report(notices: &Notices, state: &State) {
    notices.update("stake_concentrated", concentration(state));
    notices.update("state_large", size(state));
}

fn concentration(state: &State) -> Option<(Level, String)> {
    let total = u128::from(state.committee_stake().get());
    let mut members: Vec<_> = state.participants().filter(|(_, other)| other.is_member()).collect();
    if members.len() < MEMBERS_MIN {
        return None;
    }
    members.retain(|(_, member)| u128::from(member.stake.get()) * 100 > total * SHARE_PERCENT_MAX);
    members.sort_by_key(|(_, member)| Reverse(member.stake));
    let percent = |rao: u64| rao as f64 * 100.0 / total as f64;
    let named = members.iter().map(|(uid, member)| {
        let delegated = match state.delegated(*uid).get() {
            0 => String::new(),
            rao => format!(" ({:.1} % is delegated)", percent(rao)),
        };
        format!("uid {uid} has {:.1} %{delegated}", percent(member.stake.get()))
    });
    let named: Vec<String> = named.collect();
    let text = format!(
        "Of the committee's stake, {}. With a third, one validator's absence halts the subnet. \
         Add stake to the others, or ask delegators to move.",
        named.join(", ")
    );
    (!named.is_empty()).then_some((Level::Warning, text))
}

fn size(state: &State) -> Option<(Level, String)> {
    let delegations: usize =
        state.participants().map(|(uid, _)| state.delegations(uid).count()).sum();
    let amounts =
        delegations + state.entering().len() + state.leaving().len() + state.unbonding().len();
    size_notice(state.hyperparameters().extensions.rules, state.accounts().len(), amounts)
}

fn size_notice(rules: Rules, accounts: usize, amounts: usize) -> Option<(Level, String)> {
    let bytes = accounts * ACCOUNT_BYTES + amounts * AMOUNT_BYTES;
    // Under rules 3 the ledger stops growing by itself.
    if rules >= Rules::V3 || bytes < SNAPSHOT_BYTES / 4 {
        return None;
    }
    let text = format!(
        "The ledger's {accounts} accounts and {amounts} staked or unbonding amounts take about {}. \
         At {}, snapshots and pruning stop. `ganglion subnet revise rules={}` ends the growth.",
        show_bytes(bytes as u64),
        show_bytes(SNAPSHOT_BYTES as u64),
        Rules::LATEST.number()
    );
    Some((if bytes < SNAPSHOT_BYTES / 4 * 3 { Level::Warning } else { Level::Problem }, text))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::staked;

    #[test]
    fn a_member_above_30_percent_is_named_among_four_or_more() {
        assert_eq!(concentration(&staked(&[80, 10, 10])), None);
        assert_eq!(concentration(&staked(&[20, 30, 30, 20])), None);
        let (_, text) = concentration(&staked(&[20, 31, 29, 20])).unwrap();
        assert!(text.starts_with("Of the committee's stake, uid 1 has 31.0 %. With"), "{text}");
    }

    #[test]
    fn several_large_members_share_one_sentence_without_addresses() {
        let (_, text) = concentration(&staked(&[31, 33, 32, 4])).unwrap();
        let shares = "stake, uid 1 has 33.0 %, uid 2 has 32.0 %, uid 0 has 31.0 %. With";
        assert!(text.contains(shares), "{text}");
    }

    #[test]
    fn an_older_subnet_is_warned_at_a_quarter_of_the_snapshot_limit() {
        let level = |rules, amounts| size_notice(rules, 1_000, amounts).map(|(level, _)| level);
        assert_eq!(level(Rules::V2, 700_000), None);
        assert_eq!(level(Rules::V1, 750_000), Some(Level::Warning));
        assert_eq!(level(Rules::V2, 2_300_000), Some(Level::Problem));
        assert_eq!(level(Rules::V3, 750_000), None);
    }
}
