//! What a full heat costs a competition: the wait of a newcomer, and a validator's disk and bandwidth.

use ganglion_api::estimate::Period;
use ganglion_api::states::NodeRole;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_bytes;
use ganglion_consensus::ledger::HeatTerms;
use ganglion_types::{Change, Hyperparameters, Manifest, Parameters, Role};

use crate::cli::steps::project::joined::Joined;
use crate::doctor::room;

/// The uids of a launched competition. Each can hold an entry, so they bound the longest wait.
const LAUNCHED_UIDS: u16 = 64;
/// A longest wait above this gets advice.
const LONG_WAIT_MS: u64 = 2 * 86_400_000;

/// Gives a new competition with heats its number of uids, unless its founders or tracks need more.
pub(crate) fn limit_uids(manifest: &mut Manifest) {
    let founders = u16::try_from(manifest.participants.len()).unwrap_or(u16::MAX);
    let tracks = manifest.extensions.tracks.tracks.active().count().max(1) as u16;
    let rules = &mut manifest.hyperparameters;
    let Some(terms) = HeatTerms::of(&rules.extensions) else { return };

    let uids = LAUNCHED_UIDS.max(founders.saturating_mul(2));
    if rules.max_validators == Hyperparameters::default().max_validators {
        rules.max_validators = seats_among(uids, founders);
    }
    // A manifest needs uids for all seats, for one epoch's turns, and two more.
    let needed = rules.max_validators.saturating_add(tracks * (terms.table.trials + 1) + 2);
    lower_uids(rules, uids.max(needed));
}

/// Returns a `max_validators` that leaves most uids to contestants.
fn seats_among(uids: u16, founders: u16) -> u16 {
    founders.max(uids / 4)
}

/// Lowers `max_allowed_uids`, and the parameters that must fit it.
pub(crate) fn lower_uids(rules: &mut Hyperparameters, uids: u16) {
    for limit in
        [&mut rules.max_allowed_uids, &mut rules.max_validators, &mut rules.min_allowed_weights]
    {
        *limit = uids.min(*limit);
    }
    rules.min_non_immune_uids = rules.min_non_immune_uids.min(uids / 2);
}

/// A heat in which every uid but the founders' has an entry of the largest size.
#[derive(Clone, Copy)]
struct FullHeat {
    terms: HeatTerms,
    entries: usize,
    epoch_ms: u64,
}

impl FullHeat {
    fn of(manifest: &Manifest) -> Option<Self> {
        let rules = &manifest.hyperparameters;
        let founders = manifest.participants.iter().filter(|entry| entry.role == Role::Validator);
        Some(Self {
            terms: HeatTerms::of(&rules.extensions)?,
            entries: usize::from(rules.max_allowed_uids).saturating_sub(founders.count()).max(1),
            epoch_ms: manifest.epoch_ms,
        })
    }

    /// An entry that just misses a heat waits for that one, and then plays its own.
    fn longest_wait(self) -> Period {
        Period::new(2 * self.terms.longest_epochs(self.entries), self.epoch_ms)
    }

    fn with_rounds(self, longest: u16) -> Self {
        Self { terms: HeatTerms { longest, ..self.terms }, ..self }
    }

    /// The rate at which a validator must download, to have all entries when the rounds begin.
    fn megabits_per_second(self) -> u64 {
        let size = self.terms.table.max_bytes;
        let epochs = self.terms.fetch_epochs(std::iter::repeat_n(size, self.entries));
        let ms = epochs.saturating_mul(self.epoch_ms).max(1);
        (self.entries as u64 * size * 8).div_ceil(ms.saturating_mul(1_000))
    }
}

/// Returns the rows of a founder's summary; none without heats.
pub(crate) fn rows(manifest: &Manifest) -> Vec<(&'static str, String)> {
    let Some(heat) = FullHeat::of(manifest) else { return Vec::new() };
    let wait = format!("{} to a verdict, with {} entries", heat.longest_wait(), heat.entries);
    let needs = format!(
        "needs {} of each validator's disk, and downloads at {} Mbit/s",
        show_bytes(room::needed(manifest)),
        heat.megabits_per_second()
    );
    vec![("longest wait", wait), ("a full heat", needs)]
}

/// Names the values that would shorten the longest wait, if it is over two days.
pub(crate) fn advice(manifest: &Manifest) -> Option<String> {
    let heat = FullHeat::of(manifest).filter(|heat| heat.longest_wait().ms > LONG_WAIT_MS)?;
    let fewest = heat.terms.first_cut();
    let choices = Vec::from_iter(fewest..heat.terms.longest);
    let fitting = choices
        .partition_point(|rounds| heat.with_rounds(*rounds).longest_wait().ms <= LONG_WAIT_MS);
    let rounds = choices[..fitting].last().copied().unwrap_or(fewest);
    let halved = FullHeat { entries: heat.entries.div_ceil(2), ..heat };
    let founders = manifest.hyperparameters.max_allowed_uids.saturating_sub(heat.entries as u16);
    let uids = founders + halved.entries as u16;
    let seats = seats_among(uids, founders);

    let mut text =
        format!("the longest wait is {}. These would shorten it:", heat.longest_wait().text);
    if rounds < heat.terms.longest {
        text += &format!(
            "\n  longest_heat = {rounds} in launch.toml, to {}; small gains can then not be proven",
            heat.with_rounds(rounds).longest_wait().text
        );
    }
    Some(format!(
        "{text}\n  max_allowed_uids = {uids} and max_validators = {seats} under [manifest.hyperparameters] \
         in testnet.toml, to {}\n  \
         a lower time_limit or load_time in testnet.toml, which shortens every epoch",
        halved.longest_wait().text
    ))
}

/// Refuses a validator's vote for changes after which its machine would lack disk for a full heat.
pub(crate) fn require_room(node: &Joined, changes: &[Change]) -> Result<(), Failure> {
    let mut values = Parameters::of(&node.manifest);
    // The ledger refuses a change that cannot be set.
    changes.iter().for_each(|change| _ = values.set(change));
    let after = Manifest { hyperparameters: values.hyperparameters, ..node.manifest.clone() };

    let status = node.client().and_then(|client| client.status().ok());
    let validates = status.is_some_and(|status| status.role == NodeRole::Validator);
    if validates && room::needed(&after) > room::needed(&node.manifest) {
        room::require(&node.config, &after)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use ganglion_testnet::spec::{Flags, Spec};

    use super::*;

    /// Returns a competition with one founder and the values of the template's launch.
    fn launched(epoch_ms: u64) -> Manifest {
        let text = "runner = 'r'\n[competition]\ntrials = 2";
        let spec = Spec::parse("t.toml", text, &Flags::default()).unwrap();
        let mut manifest =
            Manifest { epoch_ms, ..ganglion_testnet::genesis::base_manifest(&spec).unwrap() };
        limit_uids(&mut manifest);
        manifest
    }

    #[test]
    fn a_launched_competition_is_valid_with_64_uids() {
        let manifest = launched(60_000);
        assert_eq!(manifest.hyperparameters.max_allowed_uids, 64);
        assert_eq!(manifest.violations(), []);
    }

    #[test]
    fn the_summary_has_the_wait_and_the_cost_of_a_full_heat() {
        let manifest = launched(22_000);
        let [(_, wait), (_, needs)] = &rows(&manifest)[..] else { panic!() };
        assert!(wait.contains("hours") && wait.ends_with("63 entries"), "{wait}");
        assert!(needs.contains("18 GiB") && needs.contains("70 Mbit/s"), "{needs}");
        assert_eq!(advice(&manifest), None);
    }

    #[test]
    fn the_advised_longest_heat_ends_the_advice() {
        let mut manifest = launched(50_000);
        let text = advice(&manifest).unwrap();
        assert!(text.contains("max_allowed_uids = 33"), "{text}");

        let rounds = text.split("longest_heat = ").nth(1).unwrap().split(' ').next().unwrap();
        let table = manifest.hyperparameters.extensions.competition.as_mut().unwrap();
        table.longest_heat = rounds.parse().unwrap();
        assert_eq!(advice(&manifest), None);
    }
}
