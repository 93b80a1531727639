//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::downloads::{Download, Downloads, LeaderDownload, PackageDownload};
#[cfg(feature = "consensus")]
pub use crate::entry_scores::{EntryId, Medians, Reported, TrackReports, entry_scores};
#[cfg(feature = "consensus")]
pub use crate::estimate::{projection::Duel, queue::entry_estimate, rules::TrialRules};
pub use crate::lead_risks::{LeadAtRisk, RevisionRisks, RiskyRevision};
#[cfg(feature = "consensus")]
pub use crate::leaderboard::track_result;
pub use crate::no_answer::{NoAnswer, NoAnswerCause};
pub use crate::outcome_kind::OutcomeKind;
pub use crate::outcomes::{IntendedRole, OwnOutcomes};
pub use crate::package_readme::{PackageReadme, ReadmeElement};
pub use crate::parameter_descriptions::ParameterDescription;
#[cfg(feature = "consensus")]
pub use crate::payout_text::describe_challenger;
pub use crate::payout_text::{describe_pay, show_progress};
#[cfg(feature = "consensus")]
pub use crate::privacy::{
    Privacy, former_winners, leading_submission, private_epochs, reads_all, reigns,
};
pub use crate::prizes::{
    PayLine, PayeesReport, PrizeFit, PrizePay, PrizePayReport, PrizeRow, PrizesReport, RefereeRow,
};
pub use crate::proof_cut::ProofCut;
pub use crate::ranking_text::{
    METRICS_WITHHELD, MetricColumns, RankingTable, show_marked_score, source_of_figures,
};
#[cfg(feature = "consensus")]
pub use crate::ranks::{TrackPay, present_best, ranking};
pub use crate::revisions::{HotkeyVoter, LastUpgrade, Revocable};
pub use crate::score_text::{show_capped_lead, show_metric, show_score, show_true_lead};
pub use crate::statement::{
    StatementPage, StatementPeriod, StatementRow, StatementTotals, UnsettledEpochs,
};
pub use crate::track_text::track_changes;
pub use crate::tracks::{
    MinerTrack, OwnTrack, ProposedTracks, TrackOutcome, TrackRow, TrackRule, TracksReport,
};
