//! Types and client for the node's HTTP API.
//!
//! [`types`] is the contract shared by the server, the command line and the testnet. [`Client`]
//! uses it to query a node.

pub mod about;
pub mod account_history;
mod accounts;
pub mod address;
mod amount;
mod anchors;
mod client;
pub mod competition;
pub mod condition;
mod downloads;
#[cfg(feature = "consensus")]
pub mod dump;
#[cfg(feature = "consensus")]
mod entry_scores;
pub mod estimate;
mod explanation;
pub mod fixed_set;
pub mod gateways;
pub mod heat;
pub mod history;
pub mod invitation;
mod lead_risks;
#[cfg(feature = "consensus")]
mod leaderboard;
mod ledger;
pub mod links;
mod marking;
#[cfg(feature = "consensus")]
mod marking_reason;
mod miners;
mod no_answer;
mod outcome_kind;
mod outcomes;
pub mod own_weights;
pub mod package;
mod package_readme;
mod parameter_descriptions;
mod payout_text;
#[cfg(feature = "consensus")]
mod privacy;
mod prizes;
mod proof_cut;
pub mod ranking;
mod ranking_text;
#[cfg(feature = "consensus")]
mod ranks;
mod registry;
mod revisions;
pub mod room;
pub mod rounds;
#[cfg(feature = "consensus")]
mod row_report;
mod score_text;
pub mod scoreboard;
pub mod seats;
pub mod shares;
mod stages;
mod statement;
pub mod states;
pub mod submissions;
mod task_params;
mod token;
mod track_text;
mod tracks;
pub mod types;
#[cfg(feature = "consensus")]
mod verdict;

pub use address::{announce, announced};
pub use client::{ApiError, Client, reachable};
pub use downloads::{Download, Downloads, LeaderDownload, PackageDownload};
#[cfg(feature = "consensus")]
pub use entry_scores::{EntryId, Medians, Reported, TrackReports, entry_scores};
pub use explanation::{ExplainedRow, Explanation};
pub use lead_risks::{LeadAtRisk, RevisionRisks, RiskyRevision};
#[cfg(feature = "consensus")]
pub use leaderboard::track_result;
pub use ledger::Ledger;
pub use marking::show_fraction;
pub use miners::{AskMiners, LeaderAnswer};
pub use no_answer::{NoAnswer, NoAnswerCause};
pub use outcome_kind::{FINAL_REFUSALS, OutcomeKind};
pub use outcomes::{IntendedRole, OwnOutcomes};
pub use package_readme::{PackageReadme, ReadmeElement};
pub use parameter_descriptions::ParameterDescription;
#[cfg(feature = "consensus")]
pub use payout_text::describe_challenger;
pub use payout_text::{describe_pay, show_progress};
#[cfg(feature = "consensus")]
pub use privacy::{
    Privacy, former_winners, has_private_entries, leading_submission, private_epochs, reads_all,
    reigns,
};
pub use prizes::{
    PayLine, PayeesReport, PrizeFit, PrizePay, PrizePayReport, PrizeRow, PrizesReport, RefereeRow,
};
pub use proof_cut::ProofCut;
pub use ranking_text::{
    METRICS_WITHHELD, MetricColumns, RankingTable, show_marked_score, source_of_figures,
};
#[cfg(feature = "consensus")]
pub use ranks::{TrackPay, present_best, ranking};
pub use registry::Seen;
pub use revisions::{HotkeyVoter, LastUpgrade, Revocable};
pub use score_text::{show_capped_lead, show_metric, show_score, show_true_lead};
pub use statement::{
    StatementPage, StatementPeriod, StatementQuery, StatementRow, StatementTotals, UnsettledEpochs,
};
pub use task_params::{params_json, worker_params};
pub use token::{ApiToken, TokenError};
pub use track_text::track_changes;
pub use tracks::{
    MinerTrack, OwnTrack, ProposedTracks, TrackOutcome, TrackRow, TrackRule, TracksReport,
};
