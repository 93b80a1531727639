//! Assigns uids in a testnet with external weights: `uid`, `[[reserved]]` and the burn uid.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_base::document::{Field, Notes, Section, take};
use ganglion_types::{Coldkey, Hotkey, Hyperparameters, Rao, limits};

use super::processes::take_name;
use super::{NodeSpec, Override, Role, Spec, field};
use crate::behaviour::Behaviour;

const UID: Field = field!("uid", "a uid", "0 to 4095", "", "A fixed uid.");
const NAME: Field =
    field!("name", "a word", "such as \"treasury\"", "", "For assertions and placeholders.");
const HOTKEY: Field =
    field!("hotkey", "an address", "SS58, beginning with 5", "", "The hotkey that neurons see.");
const COLDKEY: Field =
    field!("coldkey", "an address", "SS58, beginning with 5", "", "The coldkey that neurons see.");

/// A reserved uid, which has no node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reserved {
    /// The entry's name. If the file gives none, it is empty until the uid is assigned.
    pub(crate) name: String,
    pub(crate) uid: Option<usize>,
    pub(crate) hotkey: Option<Hotkey>,
    pub(crate) coldkey: Option<Coldkey>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Uids {
    /// For each node with a fixed `uid`: that uid, and the field's path in the testnet file.
    pub(super) fixed: BTreeMap<String, (usize, String)>,
    pub(crate) reserved: Vec<Reserved>,
    /// The uids of nodes and reserved names.
    pub(super) by_name: BTreeMap<String, usize>,
    /// Whether the burn uid was chosen by default rather than set in the file.
    pub(crate) is_burn_implied: bool,
}

impl Uids {
    /// Returns whether an epoch that burns everything through `burn_uid` counts as the first of
    /// `--epochs`. It does if the file sets `burn_uid` to a node's uid.
    pub(crate) fn burn_starts_count(&self, burn_uid: u16) -> bool {
        !self.is_burn_implied
            && self.reserved.iter().all(|entry| entry.uid != Some(burn_uid.into()))
    }
}

pub(super) fn read_uid(notes: &mut Notes, table: &mut Section<'_>) -> Option<usize> {
    table.read(notes, &UID, take::number("uid", 0, limits::UIDS as u64 - 1))
}

impl Spec {
    fn number(&self, key: &str) -> Option<usize> {
        self.overrides.iter().find(|entry| entry.key == key)?.value.as_integer()?.try_into().ok()
    }

    /// Returns the validators and miners.
    pub(crate) fn participants(&self) -> impl Iterator<Item = &NodeSpec> {
        self.nodes.iter().filter(|node| matches!(node.role, Role::Validator | Role::Miner))
    }

    /// Returns the burn uid of a subnet with external weights, where it need not belong to a node.
    pub(crate) fn external_burn_uid(&self) -> Option<usize> {
        if self.has_external_weights() { self.number("burn_uid") } else { None }
    }
}

impl Uids {
    pub(super) fn read_reserved(&mut self, notes: &mut Notes, root: &mut Section<'_>) {
        let mut hotkeys = BTreeSet::new();
        for (index, (_, mut table)) in root.tables(notes, "reserved").into_iter().enumerate() {
            let entry = Reserved {
                name: table.read(notes, &NAME, take_name).unwrap_or_default(),
                uid: read_uid(notes, &mut table),
                hotkey: table.read(notes, &HOTKEY, take::parsed),
                coldkey: table.read(notes, &COLDKEY, take::parsed),
            };
            table.finish(notes);
            if entry.hotkey.is_some_and(|hotkey| !hotkeys.insert(hotkey)) {
                let at = format!("reserved[{index}].hotkey");
                let hint = "Remove one of the two.";
                notes.broken(&at, "is already reserved".into(), hint.into());
            }
            self.reserved.push(entry);
        }
    }

    /// Returns the uid of each of [`Spec::participants`]: its fixed uid, or else the lowest free
    /// one.
    pub(crate) fn of_nodes(&self, spec: &Spec) -> Vec<usize> {
        let reserved = self.reserved.iter().filter_map(|entry| entry.uid);
        let taken: BTreeSet<_> = self.fixed.values().map(|(uid, _)| *uid).chain(reserved).collect();
        let mut free = (0..).filter(|uid| !taken.contains(uid));
        let fixed = |node: &NodeSpec| self.fixed.get(&node.name).map(|(uid, _)| *uid);
        spec.participants().filter_map(|node| fixed(node).or_else(|| free.next())).collect()
    }

    /// Gives every reserved entry a uid and a name, and reserves the burn uid if it is unassigned.
    pub(super) fn assign(&mut self, notes: &mut Notes, spec: &Spec) {
        let names = spec.participants().map(|node| node.name.clone());
        self.by_name = names.zip(self.of_nodes(spec)).collect();

        let reserved = self.reserved.iter().filter_map(|entry| entry.uid);
        let mut taken: BTreeSet<_> = self.by_name.values().copied().chain(reserved).collect();
        let burn = spec.external_burn_uid().filter(|uid| taken.insert(*uid));
        let mut free = (0..).filter(|uid| !taken.contains(uid));
        let mut claims: Vec<_> = self.fixed.values().cloned().collect();
        let listed = self.reserved.len();
        self.reserved.extend(burn.map(|uid| Reserved { uid: Some(uid), ..Reserved::default() }));

        let mut names: BTreeSet<_> = spec.nodes.iter().map(|node| node.name.clone()).collect();
        for (index, entry) in self.reserved.iter_mut().enumerate() {
            let at = |key| {
                if index < listed {
                    format!("reserved[{index}].{key}")
                } else {
                    "payout.burn_uid".into()
                }
            };
            let uid = *entry.uid.get_or_insert_with(|| free.next().unwrap_or_default());
            if entry.name.is_empty() {
                entry.name = format!("uid-{uid}");
            }
            let is_repeat = self.by_name.insert(entry.name.clone(), uid) == Some(uid);
            if !names.insert(entry.name.clone()) && !is_repeat {
                let rule = format!("the name {} is already used", entry.name);
                notes.broken(&at("name"), rule, "Choose another name.".into());
            }
            claims.push((uid, at("uid")));
        }

        check_claims(notes, spec, &claims, self.by_name.len());
    }

    /// Makes uid 0 the burn uid unless a miner has it. On Bittensor, uid 0 is the subnet owner's
    /// and burns its incentive.
    pub(super) fn imply_burn(&mut self, spec: &mut Spec) {
        let mut miners = spec.nodes.iter().filter(|node| node.role == Role::Miner);
        self.is_burn_implied = miners.all(|node| self.by_name.get(&node.name) != Some(&0));
        if self.is_burn_implied {
            spec.overrides.push(Override {
                table: "payout",
                key: "burn_uid",
                value: 0.into(),
                line: 1,
            });
        }
    }
}

impl Reserved {
    /// Represents the reserved uid as a miner that is never started.
    pub(crate) fn as_node(&self) -> NodeSpec {
        NodeSpec {
            name: self.name.clone(),
            role: Role::Miner,
            stake: Rao::ZERO,
            model: None,
            behaviour: Behaviour::Honest,
        }
    }
}

/// Checks that requested uids are distinct and within the subnet's limit. `claims` pairs each uid
/// with the field that requests it, and `count` is the number of uids in use.
fn check_claims(notes: &mut Notes, spec: &Spec, claims: &[(usize, String)], count: usize) {
    let default = Hyperparameters::default().max_allowed_uids.into();
    let limit = spec.number("max_allowed_uids").unwrap_or(default).min(limits::UIDS);
    let hint = "Raise max_allowed_uids in [manifest.hyperparameters], to at most 4096.";
    if claims.is_empty() && count > limit.max(default) {
        notes.broken(
            "testnet",
            format!("needs {count} uids, and the subnet has {limit}"),
            hint.into(),
        );
    }
    let mut taken = BTreeSet::new();
    for (uid, at) in claims {
        let needed = count.max(uid + 1);
        if needed > limit {
            let rule = format!("needs {needed} uids, and the subnet has {limit}");
            return notes.broken(at, rule, hint.into());
        }
        if !taken.insert(uid) && !notes.has_problem(at) {
            notes.broken(at, format!("uid {uid} is given twice"), "Choose another uid.".into());
        }
    }
}
