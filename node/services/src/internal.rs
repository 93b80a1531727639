//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use ganglion_p2p::internal::is_public as is_public_address;

pub use crate::anchors::task::{limit_publishers, stored_parked_reason};
pub use crate::anchors::trusted::open_for_reading;
pub use crate::condition::bootnodes::report_bootnodes;
pub use crate::connectivity::{connectivity, reached_text, record_connectivity, unreachable_text};
pub use crate::history::{Fetcher, RowsError, Sources, decode_pay, history_peers};
pub use crate::lag::{LAGGING, LagMeter, ScorerCall, StoreWrite, stall_reason};
pub use crate::memory::{Memory, largest_child_bytes};
pub use crate::metrics::leaderboard::leaderboard_metrics;
pub use crate::outcomes::file::{load_outcomes, store_outcomes};
pub use crate::outcomes::own_outcomes;
pub use crate::own_track::{merit, own_track};
pub use crate::proof::backward::build::{BackwardError, Payee};
pub use crate::proof::backward::{BackwardProof, Claim};
pub use crate::proof::build::forward_remedy;
pub use crate::proof::header::explains_pay;
pub use crate::rounds::assignment::{assign_worker, track_setups};
pub use crate::rounds::dropped::on_answers_dropped;
pub use crate::rounds::lagged::on_lagged;
pub use crate::rounds::measured::{Measured, take_measured};
pub use crate::rounds::own_scores::own_medians;
pub use crate::telemetry::journal::logs_to_journal;

/// Prizes in an escrow.
pub mod prizes {
    pub use crate::metrics::prizes::prize_metrics;
    pub use crate::prizes::Refereed;
    pub use crate::prizes::key::{keep_referee_key, referee_key_copy};
    pub use crate::prizes::names::{Token, chain_text, round_tokens};
    pub use crate::prizes::notes::Notes;
    pub use crate::prizes::pay::{Miner, Stretch, Unsettled, pay_report};
    pub use crate::prizes::record::{Offer, REFEREE_RECORD, RefereeRecord};
    pub use crate::prizes::report::{default_slice, fit, offer_text, prizes_report, show_span};
    pub use crate::prizes::review::{
        Doubt, can_stop, doubts, gas_budget, short_grace_text, unfit_text, validator_of,
    };
    pub use crate::prizes::setup::{
        Accepted, RefereeSettings, SetupError, prize_file, write_prize_file,
    };
}

pub use crate::rounds::CAUSE_CODES;
