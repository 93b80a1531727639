//! Validation rules of a successor's manifest. The ledger checks the carried rows when it builds the genesis state.

use std::collections::{BTreeMap, BTreeSet};

use super::rules::reject;
use super::{AmountKind, CarriedRow, Manifest, Role, Succession, Violation};
use crate::{Epoch, Hotkey, Rao, limits};

const HINT: &str = "do not edit a successor: write it again with `ganglion subnet relaunch`";

impl Manifest {
    pub(super) fn check_succession(&self, found: &mut Vec<Violation>) {
        let Some(succession) = self.succession() else { return };
        let Succession { without, members, amounts, rows, queue, .. } = succession;
        let rules = &self.hyperparameters;

        let pairs = self.participants.iter().zip(members);
        let seated = pairs
            .filter(|(participant, member)| {
                member.permit && participant.role == Role::Validator && !participant.stake.is_zero()
            })
            .count();
        let has_uids = members.len() == self.participants.len()
            && members.is_sorted_by(|a, b| a.uid < b.uid)
            && members.iter().all(|member| member.uid.get() < rules.max_allowed_uids);
        let has_amounts = amounts
            .is_sorted_by(|a, b| (a.kind, a.hotkey, a.coldkey) < (b.kind, b.hotkey, b.coldkey))
            && amounts.iter().all(|carried| {
                !carried.amount.is_zero() && carried.kind != AmountKind::Unbonding(Epoch::GENESIS)
            });
        let has_rows = rows.is_sorted_by(|a, b| (a.table, &a.key) < (b.table, &b.key))
            && rows.iter().all(|row| CarriedRow::is_allowed(row.table, &row.key));

        for (field, is_met, rule) in [
            ("parent", self.parent.is_some(), "is required with [relaunch]"),
            ("registry", self.registry.is_none(), "cannot be combined with [relaunch]"),
            ("relaunch.without", without.is_sorted_by(|a, b| a < b), "must name no hotkey twice"),
            ("participants", has_uids, "must have ascending uids below max_allowed_uids"),
            (
                "participants",
                (1..=limits::COMMITTEE).contains(&seated),
                "must include 1 to 256 validators with a permit and stake",
            ),
            (
                "relaunch.amount",
                has_amounts,
                "must list each amount once, above 0, and released after epoch 0",
            ),
            (
                "relaunch.amount",
                self.covers_amounts(succession),
                "must belong to participants whose stake covers what is delegated to them",
            ),
            ("relaunch.row", has_rows, "must list only rows that carry over, each once"),
            (
                "relaunch.queue",
                queue.iter().collect::<BTreeSet<_>>().len() == queue.len(),
                "must name no uid twice",
            ),
        ] {
            if !is_met {
                reject(found, field, rule, HINT);
            }
        }
    }

    fn covers_amounts(&self, succession: &Succession) -> bool {
        let mut stakes: BTreeMap<Hotkey, Rao> = self
            .participants
            .iter()
            .map(|participant| (participant.hotkey, participant.stake))
            .collect();

        for carried in &succession.amounts {
            match (carried.kind, stakes.get_mut(&carried.hotkey)) {
                (AmountKind::Delegated, Some(stake)) => {
                    let Some(rest) = stake.checked_sub(carried.amount) else { return false };
                    *stake = rest;
                }
                // Stake can still be unbonding after its hotkey has left.
                (AmountKind::Unbonding(_), _) | (_, Some(_)) => {}
                (_, None) => return false,
            }
        }
        true
    }
}
