//! Response types of `GET /v1/epochs/N/explain`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::types::{Amount, MarkingReport};

/// Plain-text explanation of an epoch's rewards.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Explanation {
    /// The epoch.
    pub epoch: u64,
    /// The epoch's cut id.
    pub cut: String,
    /// Paragraphs about the epoch as a whole.
    pub summary: Vec<String>,
    /// One explanation per participant, ordered by uid.
    pub rows: Vec<ExplainedRow>,
}

/// One participant's reward.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ExplainedRow {
    /// Uid.
    pub uid: u16,
    /// Hotkey, SS58.
    pub hotkey: String,
    /// Amount paid.
    pub paid_rao: Amount,
    /// Explanation of the amount.
    pub text: String,
    /// With cross-marking, a committee member's factor and measures.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub marking: Option<MarkingReport>,
}

impl Explanation {
    /// Returns the summary and all rows as text, one paragraph per line.
    #[must_use]
    pub fn to_text(&self) -> String {
        let rows = self.rows.iter().map(|row| &row.text);
        let paragraphs: Vec<&str> = self.summary.iter().chain(rows).map(String::as_str).collect();
        format!("{}\n", paragraphs.join("\n"))
    }
}
