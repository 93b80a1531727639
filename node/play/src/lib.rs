//! Runs rounds without a network, for the author's commands, reviews and a node's test rounds.
//!
//! A `Plan` is the subnet that is imitated. `rounds` runs workers in it, and `evaluating` a
//! competition's entries. A `Lineup` runs either on every track, and gives `Standings`.
//! `comparison` says whether one entry is better than another.
//!
//! A node's own rounds share `replies`, so that a local run predicts them.

mod advice;
mod answer_log;
mod comparison;
mod distinct;
mod episodes;
mod evaluating;
mod exposure;
mod fingerprint;
mod forecast;
mod forks;
mod headroom;
mod least_score;
mod limits;
mod lineup;
mod metric_advice;
mod noise;
mod plan;
mod reasons;
mod repeating;
mod replies;
mod report;
mod rounds;
mod sample;
mod scoring;
mod standings;
mod starting;
mod submission;
mod target;
mod test_set;
mod weighing;

pub use answer_log::AnswerLog;
pub use comparison::{Comparison, Rival, RivalFiles, compare};
pub use evaluating::evaluate;
pub use fingerprint::Fingerprint;
pub use headroom::Reader;
pub use limits::size_hint;
pub use lineup::{Entry, Lineup, Player, check_track};
pub use plan::{PLAY_TIME, Plan};
pub use repeating::Obstacle;
pub use replies::{disqualification_text, is_forking, record_call, replies_of};
pub use report::{DECLARE_LIVE_DATA, Started};
pub use rounds::play;
pub use standings::Standings;
pub use starting::{command_of, failed, first_start, start_hint, started, with_package_hint};
pub use submission::{Contestant, require_entry};
pub use target::Target;
pub use test_set::TestSet;
pub use weighing::check_weigh;
