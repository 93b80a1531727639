//! What a node knows of prizes (`docs/spec/prizes.md`): payout notes, the validators' records,
//! and, if it has a referee's setup, its own reading of the chain.

mod alerts;
pub(crate) mod collecting;
pub(crate) mod headline;
pub(crate) mod key;
mod ledger;
pub(crate) mod names;
pub(crate) mod notes;
pub(crate) mod pay;
pub(crate) mod record;
mod referee;
pub(crate) mod report;
pub(crate) mod review;
pub(crate) mod setup;
pub(crate) mod task;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use ganglion_base::lock;
use ganglion_chain::prize::{Account, Summary};

use crate::status::view::View;

pub use key::{keep_referee_key, referee_key_copy};
pub use names::{Token, chain_text, round_tokens};
pub use notes::Notes;
pub use pay::{Miner, Stretch, Unsettled, pay_report};
pub use record::{Offer, REFEREE_RECORD, RefereeRecord};
pub use report::{default_slice, fit, has_back_pay, offer_text, prizes_report, show_span};
pub use review::{
    Doubt, can_stop, doubts, gas_budget, long_heats_text, short_grace_text, unfit_text,
    validator_of,
};
pub use setup::{Accepted, RefereeSettings, SetupError, prize_file, write_prize_file};

/// What this node's referee last read from the chain.
#[derive(Clone, Debug, Default)]
pub struct Refereed {
    /// The prizes, each with its token's decimal places.
    pub prizes: BTreeMap<Account, (Summary, u8)>,
    /// The chain's time.
    pub time: u64,
    /// The referee's balance, in wei. It is not read once every prize is finished.
    pub coins: Option<u128>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Prizes {
    notes: Arc<Mutex<Notes>>,
    refereed: Arc<Mutex<Option<Refereed>>>,
}

impl View {
    /// Locks the node's payout notes.
    pub fn kept_notes(&self) -> MutexGuard<'_, Notes> {
        lock(&self.prizes.notes)
    }

    /// Locks the referee's last reading, which is `None` without an accepted prize, and once the chain
    /// has stopped answering.
    pub fn refereed(&self) -> MutexGuard<'_, Option<Refereed>> {
        lock(&self.prizes.refereed)
    }
}
