//! Determines the callers that miners serve under `[serving]` (`docs/spec/serving.md`). The ledger
//! only stores this information; no reward depends on it.

use std::collections::BTreeMap;

use ganglion_types::extensions::MILLION;
use ganglion_types::{Hotkey, Uid, inject};

use super::state::State;

/// The record in which a validator lists its gateways' hotkeys, separated by spaces.
pub const GATEWAYS_RECORD: &str = "gateways";
/// The maximum number of gateways per validator; later entries are ignored.
pub const GATEWAYS_MAX: usize = 8;

/// Parses the hotkeys in the value of a [`GATEWAYS_RECORD`], ignoring invalid entries.
#[must_use]
pub fn gateways_in(record: &[u8]) -> Vec<Hotkey> {
    let words = str::from_utf8(record).unwrap_or_default().split_ascii_whitespace();
    let gateways = words.filter_map(|word| word.parse::<Hotkey>().ok());
    inject!(Bug::GatewaysUnlimited, return gateways.collect());
    gateways.take(GATEWAYS_MAX).collect()
}

impl State {
    /// The gateways that a participant has authorised, whatever its stake.
    #[must_use]
    pub fn gateways(&self, uid: Uid) -> Vec<Hotkey> {
        let record = self.records(uid).find(|(name, _)| *name == GATEWAYS_RECORD);
        record.map_or_default(|(_, record)| gateways_in(&record.value))
    }

    /// Maps each hotkey whose calls miners serve to the validator that authorises it; `None` if
    /// miners serve every caller.
    ///
    /// A validator with enough stake maps to itself. A gateway authorised by several validators
    /// maps to the one with the most stake, so that a smaller one cannot lower its share of a
    /// miner's capacity.
    #[must_use]
    pub fn callers(&self) -> Option<BTreeMap<Hotkey, Uid>> {
        let min_share = self.hyperparameters().extensions.least_stake;
        if min_share == 0 {
            return None;
        }

        let stakes =
            self.participants().map(|(_, participant)| u128::from(participant.stake_weight()));
        let needed = stakes.fold(0, u128::saturating_add).saturating_mul(min_share.into());
        inject!(Bug::SmallValidatorServed, needed = 0);
        let has_enough = |stake: u64| u128::from(stake).saturating_mul(MILLION.into()) >= needed;
        let mut validators: Vec<_> = (self.participants())
            .filter(|(_, participant)| {
                participant.is_member() && has_enough(participant.stake_weight())
            })
            .collect();

        // Later entries overwrite earlier ones in the map, so the largest validator goes last.
        validators.sort_by_key(|(_, validator)| validator.stake_weight());
        inject!(Bug::GatewayOfSmallest, validators.reverse());

        let gateways = validators
            .iter()
            .flat_map(|(uid, _)| self.gateways(*uid).into_iter().map(|gateway| (gateway, *uid)));
        let mut callers = BTreeMap::new();
        callers.extend(gateways);
        callers.extend(validators.iter().map(|(uid, validator)| (validator.hotkey, *uid)));
        Some(callers)
    }
}
