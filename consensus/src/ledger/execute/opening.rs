//! Charges for new accounts and positions under `rules = 3`.

use ganglion_types::extensions::Rules;
use ganglion_types::{Coldkey, Hotkey, Rao};

use super::super::growth::Entries;
use super::super::receipt::{Failure, Refusal};
use super::Execution;

/// An entry that an operation is about to open.
#[derive(Clone, Copy)]
pub(super) struct Opening {
    /// `None` for an account.
    position: Option<(Hotkey, Coldkey)>,
    fee: Rao,
}

/// The smallest amount that leaves `least` after the fee, if there is one.
pub(super) fn with_fee(least: Rao, opening: Option<Opening>) -> Rao {
    Rao::new(least.get().saturating_add(opening.map_or(0, |opening| opening.fee.get())))
}

/// What is left of `amount` after the fee, if there is one.
pub(super) fn after_fee(amount: Rao, opening: Option<Opening>) -> Rao {
    Rao::new(amount.get().saturating_sub(opening.map_or(0, |opening| opening.fee.get())))
}

impl Execution {
    /// The opening of a coldkey's account; `None` if it has one, or the rules count none.
    pub(super) fn account_opening(
        &mut self,
        coldkey: &Coldkey,
    ) -> Result<Option<Opening>, Failure> {
        if self.state.rules() < Rules::V3 || self.state.accounts().contains_key(coldkey) {
            return Ok(None);
        }
        self.opening(None).map(Some)
    }

    /// The opening of a coldkey's position on a hotkey; `None` if it has one, or the rules count none.
    pub(super) fn position_opening(
        &mut self,
        hotkey: Hotkey,
        coldkey: Coldkey,
    ) -> Result<Option<Opening>, Failure> {
        if self.state.rules() < Rules::V3 || self.entries().has_position(hotkey, coldkey) {
            return Ok(None);
        }
        // A rotation earlier in this cut may have moved the position here.
        let is_staked = |uid| !self.state.staked_by(uid, &coldkey).is_zero();
        if self.state.entering().contains_key(&(hotkey, coldkey))
            || self.state.uid_of(&hotkey).is_some_and(is_staked)
        {
            return Ok(None);
        }
        self.opening(Some((hotkey, coldkey))).map(Some)
    }

    fn opening(&mut self, position: Option<(Hotkey, Coldkey)>) -> Result<Opening, Failure> {
        let fee = self.entries().fee().ok_or(Failure::Extension(Refusal::LedgerFull))?;
        Ok(Opening { position, fee })
    }

    /// Counts a new entry without charging its fee.
    pub(super) fn count_opening(&mut self, opening: Option<Opening>) {
        if let Some(opening) = opening {
            self.entries().open(opening.position);
        }
    }

    /// Counts a new entry, and burns its fee out of an `amount` that was taken from a balance.
    /// Returns the rest.
    pub(super) fn charge_opening(&mut self, amount: Rao, opening: Option<Opening>) -> Rao {
        self.count_opening(opening);
        let opening = opening.map(|opening| Opening { fee: opening.fee.min(amount), ..opening });
        self.state.chain.burned = with_fee(self.state.chain.burned, opening);
        after_fee(amount, opening)
    }

    fn entries(&mut self) -> &mut Entries {
        self.entries.get_or_insert_with(|| Entries::of(&self.state))
    }
}
