//! What a scorer replies about one answer, and what that answer finally counts for.

/// A scorer's reply about one answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reply {
    /// A score in millionths.
    Score(i64),
    /// The scorer caught an exception on the answer, gave it 0 and went on with the others.
    Raised,
    /// Null or an invalid number. A scorer with `weigh` also says this to judge the answer later.
    NoScore,
    /// A call with only this answer returned an error.
    Failed,
}

impl Reply {
    /// Converts a score that the scorer may have left out.
    #[must_use]
    pub fn of(score: Option<i64>) -> Self {
        score.map_or(Self::NoScore, Self::Score)
    }

    /// Whether the scorer raised an exception, or returned an error.
    #[must_use]
    pub const fn is_error(self) -> bool {
        matches!(self, Self::Raised | Self::Failed)
    }

    /// The score in millionths, if the scorer gave one.
    #[must_use]
    pub const fn score(self) -> Option<i64> {
        match self {
            Self::Score(score) => Some(score),
            Self::Raised => Some(0),
            Self::NoScore | Self::Failed => None,
        }
    }
}

/// What happened to one miner's answer to one task.
///
/// An answer without a score counts as 0 in its miner's mean, unless it is
/// [`Unmeasured`](Self::Unmeasured).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnswerOutcome {
    /// The scorer gave it this score, in millionths.
    Scored(i64),
    /// The miner gave no answer, or did not serve the one that it announced.
    Missing {
        /// What the scorer gave for the gap, which should be 0.
        score: Option<i64>,
    },
    /// The scorer saw it, and gave it no score.
    NoScore,
    /// The scorer returned an error on it.
    ScorerError,
    /// The scorer caught the miner cheating in this round, so all its answers score 0.
    Disqualified,
    /// The miner is suspended, because one of its answers crashed or stalled the scorer. It counts
    /// as 0 like a disqualified one, but has no score that a sheet could publish.
    Barred,
    /// The scorer did not get to it, but it still counts. For example, its miner has used up its turn.
    Skipped,
    /// The validator did not get to measure it, through no fault of its miner. It leaves the divisor.
    Unmeasured,
}

impl AnswerOutcome {
    /// The score in millionths, if the answer has one.
    #[must_use]
    pub const fn score(self) -> Option<i64> {
        match self {
            Self::Scored(score) => Some(score),
            Self::Missing { score } => score,
            Self::Disqualified => Some(0),
            Self::NoScore | Self::ScorerError | Self::Barred | Self::Skipped | Self::Unmeasured => {
                None
            }
        }
    }

    /// Whether the answer counts in the divisor of its miner's mean.
    #[must_use]
    pub const fn is_measured(self) -> bool {
        !matches!(self, Self::Unmeasured)
    }
}
