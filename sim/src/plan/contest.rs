//! The optional rules of a plan: records, burn, the leader rule and competitions. They use a
//! separate random stream, so they do not affect the plans of other seeds.

use std::fmt;

use ganglion_types::extensions::{MILLION, Rules};
use ganglion_types::{Competition, Extensions, PayoutRules};

use super::{Mode, Plan};
use crate::random::Random;

/// Makes this random stream independent of the others.
const SALT: u64 = 0x3_5b5d_0000_0000;
/// The share of [`Mode::Bounded`] seeds with optional rules, in thousandths.
const SHARE: u64 = 400;
/// Epochs of a run with the leader rule, enough for several changes of leader.
const EPOCHS: u64 = 28;
/// Epochs of a run with long trials.
const LONG_EPOCHS: u64 = 48;
/// Epochs of a competition with tracks, enough for a first leader to lose a trial.
const TRACK_TRIAL_EPOCHS: u64 = 36;

/// The main feature of a run with optional rules. Any of them may also have records and a burn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Feature {
    Records,
    Burn,
    /// The leader rule for live miners, from genesis on.
    Leader,
    /// Revisions switch the leader rule on and off.
    Switched,
    Competition,
}

impl Feature {
    /// Returns the label under which reports count runs with this feature.
    pub(crate) const fn runs(self) -> &'static str {
        match self {
            Self::Records => "runs with records",
            Self::Burn => "runs with a burn",
            Self::Leader => "runs with live leaders",
            Self::Switched => "runs that switch the rule",
            Self::Competition => "runs with a competition",
        }
    }
}

/// The optional rules of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Contest {
    pub(crate) feature: Feature,
    /// The manifest's optional tables.
    pub(crate) extensions: Extensions,
    /// Whether the subnet is so full that registrations prune other participants.
    pub(crate) is_crowded: bool,
    /// Whether a revision makes `hold` so long that trials can be decided early under rules 2.
    pub(crate) has_long_trials: bool,
}

impl Contest {
    /// Returns whether miners answer tasks under the leader rule, at least for a time.
    pub(crate) const fn has_live_leaders(&self) -> bool {
        matches!(self.feature, Feature::Leader | Feature::Switched)
    }

    fn draw(plan: &Plan, random: &mut Random) -> Self {
        let feature = match random.below(10) {
            0 => Feature::Records,
            // Most subnets with tracks pay in proportion.
            5 | 6 if plan.has_tracks() => Feature::Records,
            1 => Feature::Burn,
            2..4 => Feature::Leader,
            4..6 => Feature::Switched,
            _ => Feature::Competition,
        };
        let mut extensions = Extensions::default();
        if feature == Feature::Records || random.permille(600) {
            extensions.records_per_uid = random.between(1, 3) as u16;
        }
        let mut payout = draw_leader_rule(random);
        if feature == Feature::Burn || random.permille(400) {
            payout.burn = random.between(1, 1_200_000).min(MILLION.into()) as u32;
        }
        payout.leader = feature != Feature::Burn;
        let has_table = match feature {
            Feature::Records => false,
            Feature::Switched => random.permille(400),
            _ => true,
        };
        extensions.payout = has_table.then_some(payout);
        if feature == Feature::Competition {
            let mut rules = Competition::DEFAULT;
            rules.work = 2;
            rules.time_limit_ms = 100;
            rules.trials = random.between(1, 3) as u16;
            rules.fetch_epochs = random.between(1, 2) as u16;
            extensions.competition = Some(rules);
        }
        let is_crowded = random.permille(600) || plan.has_lone_miner();
        if is_crowded && plan.has_tracks() {
            // Each trial of each track needs a uid.
            extensions.competition.iter_mut().for_each(|rules| rules.trials = 1);
        }
        let has_long_trials = feature == Feature::Competition
            && plan.rules >= Rules::V2
            && !plan.has_tracks()
            && random.permille(400);
        Self { feature, extensions, is_crowded, has_long_trials }
    }
}

/// Draws a leader rule whose `hold` is short enough for leaders to change within a run.
pub(crate) fn draw_leader_rule(random: &mut Random) -> PayoutRules {
    const SHARES: [[u32; 4]; 4] = [
        [MILLION, 0, 0, 0],
        [800_000, 150_000, 50_000, 0],
        [600_000, 0, 0, 0],
        [400_000, 200_000, 100_000, 100_000],
    ];
    let mut rules = PayoutRules::LEADER;
    // Only a trial of more than four epochs can be lost early.
    rules.hold = if random.permille(150) { 5 } else { random.between(1, 3) as u16 };
    rules.margin = random.between(10_000, 200_000) as u32;
    rules.margin_decay = if random.permille(500) { random.between(1, 10) as u32 } else { 0 };
    rules.shares = SHARES[random.index(SHARES.len())];
    rules
}

impl fmt::Display for Contest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let uids = if self.is_crowded { "few" } else { "many" };
        write!(f, "{:?} with {uids} uids and {:?}", self.feature, self.extensions)
    }
}

impl Plan {
    /// Draws the seed's optional rules, if it has any.
    pub(crate) fn contest(&self) -> Option<Contest> {
        let mut random = Random::new(self.seed ^ SALT);
        ((random.permille(SHARE) || self.has_tracks()) && self.mode == Mode::Bounded)
            .then(|| Contest::draw(self, &mut random))
    }

    /// Returns whether the subnet has records, a burn, the leader rule or a competition.
    #[must_use]
    pub fn has_optional_rules(&self) -> bool {
        self.contest().is_some()
    }

    /// Returns whether the queue for long trials fills over half of the uids. Runs with working
    /// miners are excluded, since each miner would need a node.
    pub(crate) fn has_long_queue(&self) -> bool {
        !self.working
            && self.contest().is_some_and(|contest| contest.has_long_trials && contest.is_crowded)
    }

    /// Returns whether some challengers win the capped per-round comparisons despite a lower mean
    /// score.
    pub(crate) fn has_tuned_entries(&self) -> bool {
        let is_short =
            |contest: Contest| contest.feature == Feature::Competition && !contest.has_long_trials;
        self.seed.is_multiple_of(4)
            && !self.has_tracks()
            && self.rules >= Rules::V2
            && self.contest().is_some_and(is_short)
    }

    /// Adds the miners and epochs that the optional rules need.
    pub(super) fn fitted_to_contest(mut self) -> Self {
        let Some(contest) = self.contest() else { return self };
        let is_competition = contest.feature == Feature::Competition;
        self.miners = self.miners.max(if is_competition { 5 } else { 3 });
        let is_external = self.extras().is_external;
        self.working |= contest.has_live_leaders() && !is_external;
        self.hidden |= is_competition || (contest.has_live_leaders() && is_external);
        if is_competition || contest.has_live_leaders() {
            self.epochs = self.epochs.max(EPOCHS);
        }
        if contest.has_long_trials {
            self.epochs = self.epochs.max(LONG_EPOCHS);
        }
        if self.has_tracks() {
            self.miners = if is_competition { 8 } else { 4 };
            self.working |= !is_competition;
            self.epochs = self.epochs.max(if is_competition { TRACK_TRIAL_EPOCHS } else { 0 });
        }
        if self.has_long_queue() {
            self.miners = self.validators.len() + 9;
        }
        self
    }
}
