//! Judges whether a manifest is fit for strangers (`docs/spec/manifest.md`, "The safety verdict").

pub(crate) mod cheating;
pub(crate) mod marking;
pub(crate) mod periods;

use std::collections::BTreeMap;

use ganglion_config::manifest::Committee;
use ganglion_types::extensions::Rules;
use ganglion_types::package::PackageId;
use ganglion_types::{Coldkey, Manifest, Rao};

use crate::abbreviation::short;
use crate::models::DEFAULT_PACK;

const PUBLIC: &str = "the public preset";
const RULES: &str = "the newest rules";
const APPROVAL: &str = "approval of new validators";
/// Keeps a good verdict from being read as a promise that pay is fair.
const SCOPE: &str = "This is about control of the ledger, not about cheating for pay.";

/// What makes a subnet unsafe, and the default of `subnet new` that prevents it, if there is one.
type Flaw = (&'static str, &'static str);

/// Says what a validator with this stake can do alone.
pub(crate) fn power(stake: u128, total: u128) -> Option<&'static str> {
    if stake * 3 > total * 2 {
        return Some("decides alone");
    }
    ((total - stake) * 3 <= total * 2).then_some("can halt the subnet alone")
}

/// Warns of each founder that gains power by staking its balance. No limit on entry holds it back.
pub(crate) fn takeovers(manifest: &Manifest) -> Vec<String> {
    // Otherwise the other chain has the stakes, or the balances are the parent's pay.
    if manifest.registry.is_some() || manifest.succession().is_some() {
        return Vec::new();
    }
    let committee = Committee::at_genesis(manifest);
    let stakes = BTreeMap::from_iter(committee.holders.iter().copied());
    let total = u128::from(committee.total().get());

    let warning = |(coldkey, balance): &(Coldkey, Rao)| {
        let before = u128::from(stakes.get(coldkey)?.get());
        let more = u128::from(balance.get());
        let gained = power(before + more, total + more);
        let gained = gained.filter(|gained| Some(*gained) != power(before, total))?;
        Some(format!(
            "the founder {} can stake its reserve of {balance} units. It then has {} % of the stake, \
             and {gained}. Lower the reserve, or raise the stakes.",
            short(&coldkey.to_string()),
            (before + more) * 100 / (total + more)
        ))
    };
    manifest.accounts.iter().filter_map(warning).collect()
}

/// Warns if the subnet's only founder has too small a reserve to fund validators that could certify
/// epochs without it.
pub(crate) fn small_reserve(manifest: &Manifest) -> Option<String> {
    // Otherwise the other chain has the stakes, or the balances are the parent's pay.
    if manifest.registry.is_some() || manifest.succession().is_some() {
        return None;
    }
    let [(_, stake)] = Committee::at_genesis(manifest).holders[..] else { return None };
    let balances = manifest.accounts.iter().map(|(_, balance)| balance.get());
    let reserve = Rao::new(balances.fold(0, u64::saturating_add));
    let needed = Rao::new(stake.get().saturating_mul(2));
    (reserve <= needed).then(|| {
        format!(
            "the reserve of {reserve} units cannot fund enough validators for the subnet to run \
             without you, because they need over {needed} units together. Before the launch, you \
             can raise `reserve` in launch.toml, for example to {}.",
            Rao::new(stake.get().saturating_mul(3))
        )
    })
}

/// Says how many founders may fail, whichever they are. Validators of one coldkey are one founder.
pub(crate) fn tolerance(committee: &Committee) -> String {
    let all = committee.holders.len();
    let spare = committee.fewest_holding(committee.to_halt()).saturating_sub(1);
    match (spare, all) {
        (0, 1) => {
            "while the only one is offline, the subnet stops. Four equal ones can lose one".into()
        }
        (0, _) if committee.fewest_holding(committee.to_certify()) == 1 => {
            format!("one of the {all} decides alone, and the subnet stops without it")
        }
        (0, _) => {
            format!("one of the {all} can stop the subnet by failing. Four equal ones can lose one")
        }
        _ => format!("any {spare} of the {all} may fail"),
    }
}

pub(crate) fn verdict(flaws: &[Flaw], rules: Rules, when: &str) -> String {
    let label = format!("Safety {when}");
    let label = label.trim_end();
    if flaws.is_empty() {
        let rest = if rules < Rules::V4 {
            ", but only rules 4 and later can undo a broken upgrade"
        } else {
            ""
        };
        return format!("{label}: fit for strangers{rest}. {SCOPE}");
    }

    let (harms, mut flags): (Vec<&str>, Vec<&str>) = flaws.iter().copied().unzip();
    flags.retain(|flag| !flag.is_empty());
    flags.sort_unstable();
    flags.dedup();
    let remedy = match flags.join(" and ") {
        flags if flags.is_empty() => flags,
        flags => format!(" It lacks {flags}."),
    };
    format!("{label}: UNSAFE for strangers: {}.{remedy}", harms.join("; "))
}

fn old_rules(rules: Rules) -> Option<Flaw> {
    (rules < Rules::V3)
        .then_some(("anyone can end a newcomer's immunity and inflate the ledger", RULES))
}

pub(crate) fn flaws(manifest: &Manifest) -> Vec<Flaw> {
    let rules = &manifest.hyperparameters;
    let tables = &rules.extensions;
    let mut flaws = Vec::from_iter(old_rules(tables.rules));

    // With a registry, the other chain decides who validates.
    if manifest.registry.is_none() && !tables.committee.approval {
        flaws.push(match (rules.stake_threshold.is_zero(), tables.rules < Rules::V3) {
            (true, true) => ("anyone can validate with next to no stake", RULES),
            (true, false) => ("anyone can validate with next to no stake", PUBLIC),
            (false, _) => ("miners can buy control with their pay", APPROVAL),
        });
    }
    if !takeovers(manifest).is_empty() {
        flaws.push(("a founder's reserve gives it more power than its stake shows", ""));
    }
    if !periods::too_short(manifest).is_empty() {
        // With approval, the manifest has the public preset, and its author shortened these.
        let flag = if tables.committee.approval { "" } else { PUBLIC };
        flaws.push(("periods are too short for operators to react", flag));
    }
    if tables.has_live_rounds() && tables.least_stake == 0 {
        flaws.push(("miners can pass their tasks to others", PUBLIC));
    }

    let has_package = manifest.task.params.as_ref().and_then(PackageId::of).is_some();
    if has_package && manifest.task.task_type == DEFAULT_PACK.task() {
        flaws.push((
            "its task is the built-in digits for ever, despite its package",
            "a task of its own (--task NAME)",
        ));
    }
    flaws
}

#[cfg(test)]
mod tests {
    use ganglion_types::{GenesisParticipant, Role};

    use super::*;
    use ganglion_config::keys::KeyPair;

    pub(super) fn founded(founders: u8, stake: u64, reserve: u64) -> Manifest {
        let mut manifest = Manifest::clone(ganglion_runtime::fixture::genesis(true).manifest());
        let founder = |number| {
            let pair = KeyPair::from_seed(&[number; 32]);
            let (hotkey, coldkey, stake) = (pair.hotkey(), pair.coldkey(), Rao::new(stake));
            GenesisParticipant { hotkey, coldkey, role: Role::Validator, stake, seed_tail: None }
        };
        manifest.participants = (1..=founders).map(founder).collect();
        manifest.accounts = vec![(manifest.participants[0].coldkey, Rao::new(reserve))];
        manifest.hyperparameters.max_validators = 64;
        manifest
    }

    #[test]
    fn only_a_reserve_that_adds_power_is_a_flaw() {
        for founders in 1..=7 {
            assert_eq!(takeovers(&founded(founders, 1000, 300)), [""; 0], "{founders}");
        }
        for (stake, said) in [(100, "57 % of the stake, and can halt"), (10, "and decides alone")] {
            let manifest = founded(4, stake, 300);
            assert!(takeovers(&manifest)[0].contains(said), "{stake}");
            assert!(verdict(&flaws(&manifest), Rules::V4, "").contains("a founder's reserve"));
        }
    }

    #[test]
    fn a_sole_founder_needs_a_reserve_of_over_twice_its_stake() {
        let warns = |founders, reserve| small_reserve(&founded(founders, 1000, reserve)).is_some();
        assert_eq!(
            [0, 300, 2000, 2001].map(|reserve| warns(1, reserve)),
            [true, true, true, false]
        );
        assert!(!warns(4, 300));
    }

    #[test]
    fn the_founders_that_may_fail_are_under_a_third() {
        let said = |founders| tolerance(&Committee::at_genesis(&founded(founders, 1000, 0)));
        assert!(said(3).starts_with("one of the 3 can stop"));
        assert_eq!([said(6), said(7)], ["any 1 of the 6 may fail", "any 2 of the 7 may fail"]);
    }

    #[test]
    fn validators_of_one_coldkey_count_as_one_founder() {
        let mut manifest = founded(4, 1000, 0);
        let shared = manifest.participants[1].coldkey;
        manifest.participants[2..].iter_mut().for_each(|founder| founder.coldkey = shared);
        let said = tolerance(&Committee::at_genesis(&manifest));
        assert!(said.starts_with("one of the 2 decides alone"), "{said}");
    }
}
