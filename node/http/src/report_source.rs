//! The interface behind the leaderboard's reported figures.

use std::sync::Arc;

use futures::future::BoxFuture;
use ganglion_api::Reported;
use ganglion_api::rounds::RoundScore;

/// Provides what validators report. Any visitor can trigger these calls, so implementations must
/// not send peer requests for each one.
pub trait ReportSource: Send + Sync + std::fmt::Debug {
    /// Returns the medians of the validators' reports, after a short wait for new ones.
    fn reported(&self) -> BoxFuture<'_, Arc<Reported>>;

    /// Returns the latest medians at once, unless they are old.
    fn for_scrape(&self) -> Option<Arc<Reported>>;

    /// Returns this miner's stored scores, oldest first.
    fn own_scores(&self) -> Vec<RoundScore>;
}
