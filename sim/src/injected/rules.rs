//! The location of each [`RuleBug`], and the plans that can expose it. None is modelled on an
//! outside report.

use ganglion_types::Extensions;
use ganglion_types::internal::Rules;

use super::RuleBug;
use crate::ages::prunes;
use crate::operators::Epilogue;
use crate::plan::Plan;
use crate::strangers::attack_of;

/// A predicate for the plans that can expose a bug.
pub(super) type Needs = fn(&Plan) -> bool;

#[rustfmt::skip]
const ENTRIES: &[(RuleBug, &str, Needs)] = &[
    (RuleBug::RecordsUnlimited, "consensus/src/ledger/records.rs", records),
    (RuleBug::RecordRewritten, "consensus/src/ledger/records.rs", records),
    (RuleBug::RecordsInherited, "consensus/src/ledger/state.rs", records),
    (RuleBug::BurnIgnored, "consensus/src/ledger/contest/claims.rs", burn),
    (RuleBug::BurnWithoutLeaderPaid, "consensus/src/ledger/contest/claims.rs", leaders),
    (RuleBug::BurnUidPaid, "consensus/src/ledger/contest/claims.rs", burn_uid),
    (RuleBug::BurnUidLeads, "consensus/src/ledger/contest/mod.rs", burn_uid),
    (RuleBug::MarginIgnored, "consensus/src/ledger/contest/streaks.rs", live_leaders),
    (RuleBug::StreakKept, "consensus/src/ledger/contest/streaks.rs", streaks),
    (RuleBug::StaleWeightsCount, "consensus/src/ledger/execute/reveals.rs", leaders),
    (RuleBug::FormerLeaderUnpaid, "consensus/src/ledger/contest/claims.rs", former_leaders),
    (RuleBug::LeaderPruned, "consensus/src/ledger/pruning.rs", leaders),
    (RuleBug::TrialDecidedEarly, "consensus/src/ledger/contest/trials.rs", competition),
    (RuleBug::TrialsNotRestarted, "consensus/src/ledger/contest/leaders.rs", competition),
    (RuleBug::FrozenReplaced, "consensus/src/ledger/contest/queue.rs", competition),
    (RuleBug::QueueByUid, "consensus/src/ledger/contest/queue.rs", competition),
    (RuleBug::FetchTimeSkipped, "consensus/src/ledger/contest/queue.rs", competition),
    (RuleBug::AbsentKept, "consensus/src/ledger/seats.rs", Plan::has_seat_rules),
    (RuleBug::UnseatedReturns, "consensus/src/ledger/seats.rs", Plan::has_seat_rules),
    (RuleBug::HeartbeatsUnlisted, "consensus/src/ledger/select.rs", Plan::has_seat_rules),
    (RuleBug::EntryUnlimited, "consensus/src/ledger/entry_limit.rs", Plan::has_seat_rules),
    (RuleBug::EntryRoomDoubled, "consensus/src/ledger/entry_limit.rs", Plan::has_seat_rules),
    (RuleBug::DelegationUnadmitted, "consensus/src/ledger/execute/stake.rs", approval),
    (RuleBug::AdmittedByThird, "consensus/src/ledger/seats.rs", approval),
    (RuleBug::RestakeIgnored, "consensus/src/ledger/seats.rs", Plan::has_seat_rules),
    (RuleBug::RestakeSticks, "consensus/src/ledger/execute/seats.rs", Plan::has_seat_rules),
    (RuleBug::HalvingLate, "consensus/src/ledger/execute/seats.rs", halving),
    (RuleBug::HalvingRepeated, "consensus/src/ledger/execute/seats.rs", halving),
    (RuleBug::LinkUnverified, "types/src/link.rs", links),
    (RuleBug::LinkTooSoon, "consensus/src/ledger/links.rs", links),
    (RuleBug::LinkLostInRotation, "consensus/src/ledger/execute/membership.rs", links),
    (RuleBug::LinkInherited, "consensus/src/ledger/stake.rs", links),
    (RuleBug::SmallValidatorServed, "consensus/src/ledger/serving.rs", serving),
    (RuleBug::GatewayOfSmallest, "consensus/src/ledger/serving.rs", serving),
    (RuleBug::GatewaysUnlimited, "consensus/src/ledger/serving.rs", serving),
    (RuleBug::VectorCountedAgain, "subnet/src/round/supplied.rs", external),
    (RuleBug::VectorNeverExpires, "subnet/src/round/supplied.rs", external),
    (RuleBug::EvaluationsForgotten, "consensus/src/ledger/contest/mod.rs", external),
    (RuleBug::PackageEarly, "consensus/src/ledger/revision.rs", owner),
    (RuleBug::RevisedByThird, "consensus/src/ledger/revision.rs", Plan::has_optional_rules),
    (RuleBug::OwnerRevisesAlone, "consensus/src/ledger/revision.rs", owner),
    (RuleBug::RelaunchDropsEntering, "consensus/src/ledger/relaunch/manifest.rs", Plan::has_seat_rules),
    (RuleBug::RelaunchKeepsStake, "consensus/src/ledger/relaunch/manifest.rs", any),
    (RuleBug::RelaunchDelaysRelease, "consensus/src/ledger/relaunch/manifest.rs", any),
    (RuleBug::BundleUnverified, "types/src/bundle.rs", bundles),
    (RuleBug::WithheldBundleVoids, "subnet/src/round/counting.rs", bundles),
    (RuleBug::FetchedBundleDropped, "subnet/src/round/tasks.rs", bundles),
    (RuleBug::GroupSkipsLogReset, "subnet/src/runner.rs", any),
    (RuleBug::GroupSpansVotes, "subnet/src/runner.rs", any),
    (RuleBug::GroupMissesEpoch, "subnet/src/runner.rs", any),
    (RuleBug::GroupNotSynced, "storage/src/certificate_log/mod.rs", any),
    (RuleBug::GroupKeepsFirstValue, "persist/src/store_writer.rs", any),
    (RuleBug::ResultsNotSynced, "storage/src/results/writer.rs", any),
    (RuleBug::SampleMisdrawn, "subnet/src/round/marking/mod.rs", Plan::has_marking),
    (RuleBug::SeedSentEarly, "subnet/src/round/validator.rs", Plan::has_marking),
    (RuleBug::FalseSeedMarked, "subnet/src/round/marking/target.rs", Plan::has_marking),
    (RuleBug::LateSheetCompared, "consensus/src/ledger/execute/reveals.rs", Plan::has_marking),
    (RuleBug::MedianByCount, "consensus/src/ledger/marking/assess.rs", Plan::has_marking),
    (RuleBug::ObservedFactorApplied, "consensus/src/ledger/marking/assessment.rs", Plan::has_marking),
    (RuleBug::ClaimedMinerExcused, "consensus/src/ledger/marking/importance.rs", Plan::has_marking),
    (RuleBug::LowerMeanApproved, "consensus/src/ledger/contest/verdicts.rs", Plan::has_tuned_entries),
    (RuleBug::SureDespiteNoise, "consensus/src/ledger/contest/verdicts.rs", long_trials),
    (RuleBug::LeaderFailureCounted, "consensus/src/ledger/contest/trials.rs", short_trials),
    (RuleBug::RevisionKeepsTallies, "consensus/src/ledger/contest/trials.rs", upgraded_trials),
    (RuleBug::ResubmitKeepsShare, "consensus/src/ledger/contest/queue.rs", short_trials),
    (RuleBug::DepartedReignCounted, "consensus/src/ledger/contest/leaders.rs", skipped_shares),
    (RuleBug::OutageNotExcused, "consensus/src/ledger/contest/outage.rs", outages),
    (RuleBug::QueueOutlastsImmunity, "consensus/src/ledger/pruning.rs", Plan::has_long_queue),
    (RuleBug::ImmunePruned, "consensus/src/ledger/pruning.rs", floods),
    (RuleBug::PaidPrunedFreely, "consensus/src/ledger/pruning.rs", floods),
    (RuleBug::ScarcityIgnored, "consensus/src/ledger/scarcity.rs", floods),
    (RuleBug::DustReserved, "consensus/src/ledger/seats.rs", |plan| attack_of(plan) == Some("dust-validators")),
    (RuleBug::UnbondingUnmerged, "consensus/src/ledger/growth.rs", |plan| attack_of(plan) == Some("delegations")),
    (RuleBug::MergedEarly, "consensus/src/ledger/growth.rs", |plan| attack_of(plan) == Some("delegations")),
    (RuleBug::OpeningFree, "consensus/src/ledger/growth.rs", |plan| attack_of(plan) == Some("accounts")),
    (RuleBug::StaleApprovalsKept, "consensus/src/ledger/execute/revisions.rs", |plan| attack_of(plan) == Some("stale-approvals")),
    (RuleBug::RichestFirst, "consensus/src/ledger/turns.rs", |plan| attack_of(plan) == Some("full-pool")),
    (RuleBug::SwapEndsLead, "consensus/src/ledger/external.rs", |plan| attack_of(plan) == Some("followed-chain")),
    (RuleBug::VoteCountedTwice, "consensus/src/ledger/revision.rs", |plan| attack_of(plan) == Some("followed-chain")),
    (RuleBug::MoveDropsLog, "storage/src/signing.rs", incidents),
    (RuleBug::OwnListMutes, "subnet/src/close/voting.rs", incidents),
    (RuleBug::OwnVoteOverlooked, "subnet/src/close/voting.rs", incidents),
    (RuleBug::ResumeIgnored, "subnet/src/close/voting.rs", incidents),
    (RuleBug::SyncIgnoresCheckpoint, "subnet/src/catch_up/guard.rs", departures),
    (RuleBug::SyncUncompared, "subnet/src/catch_up/guard.rs", departures),
    (RuleBug::JumpIgnoresCheckpoint, "persist/src/snapshots/join/jump/mod.rs", departures),
    (RuleBug::JumpUncompared, "persist/src/snapshots/join/jump/cross_check.rs", departures),
    (RuleBug::EraOmitsCut, "consensus/src/ledger/eras.rs", prunes),
    (RuleBug::EraForgetsPay, "consensus/src/ledger/eras.rs", prunes),
    (RuleBug::MilestoneUnlinked, "persist/src/snapshots/join/jump/history/skipping.rs", prunes),
    (RuleBug::MilestonesTooSparse, "persist/src/milestones.rs", prunes),
    (RuleBug::PrunedWithoutMarker, "storage/src/certificate_log/prune.rs", prunes),
    (RuleBug::OldScoreMeetsNewTasks, "subnet/src/round/turns/mod.rs", any),
    (RuleBug::SharedZeroDefeats, "consensus/src/ledger/contest/comparisons.rs", any),
    (RuleBug::StalledTurnExcused, "subnet/src/round/turns/mod.rs", any),
    (RuleBug::CrashForgotten, "subnet/src/round/triage/batches.rs", any),
    (RuleBug::MinersVoidRounds, "subnet/src/round/counting.rs", any),
    (RuleBug::StaleWeightsRenewed, "subnet/src/round/expiry.rs", any),
    (RuleBug::TrackSharesIgnored, "consensus/src/ledger/tracks/pay.rs", Plan::has_tracks),
    (RuleBug::TrackShareNotBurned, "consensus/src/ledger/tracks/pay.rs", Plan::has_tracks),
    (RuleBug::TrackLeastScoreIgnored, "consensus/src/ledger/tracks/pay.rs", live_tracks),
    (RuleBug::TrackMinorityPays, "consensus/src/ledger/support.rs", live_tracks),
    (RuleBug::TrackSwitchKeepsWeights, "consensus/src/ledger/tracks/changes.rs", live_tracks),
    (RuleBug::TrackSwitchKeepsCommits, "consensus/src/ledger/execute/weights.rs", |plan| live_tracks(plan) && plan.hidden),
    (RuleBug::TrackSwitchKeepsAverage, "subnet/src/round/scores/tracks.rs", live_tracks),
    (RuleBug::TrackRetiredLeads, "consensus/src/ledger/tracks/changes.rs", competing_tracks),
    (RuleBug::TrackWinRestartsAll, "consensus/src/ledger/contest/leaders.rs", competing_tracks),
    (RuleBug::TrackRevisionRestartsAll, "consensus/src/ledger/contest/trials.rs", competing_tracks),
    (RuleBug::TrackUnscoredCounts, "consensus/src/ledger/contest/mod.rs", |plan| live_tracks(plan) && leaders(plan)),
    (RuleBug::TrackNeverExpires, "subnet/src/round/scores/tracks.rs", live_tracks),
    (RuleBug::TrackVoidScoresZero, "subnet/src/round/tracks.rs", live_tracks),
    (RuleBug::TrackPrunedByPay, "consensus/src/ledger/pruning.rs", |plan| live_tracks(plan) && plan.has_lone_miner()),
    (RuleBug::TrackOwnerDecides, "consensus/src/ledger/revision.rs", |plan| plan.has_tracks() && !leaders(plan)),
    (RuleBug::TrackVoidUncovered, "consensus/src/ledger/marking/compare.rs", |plan| plan.has_tracks() && plan.has_marking()),
    (RuleBug::TrackMedianShared, "consensus/src/ledger/support.rs", live_tracks),
    (RuleBug::TrackTrialAbandoned, "consensus/src/ledger/tracks/changes.rs", competing_tracks),
    (RuleBug::TrackLowLeaderPaid, "consensus/src/ledger/contest/recent.rs", competing_tracks),
    (RuleBug::TrackRevived, "consensus/src/ledger/tracks/changes.rs", Plan::has_tracks),
    (RuleBug::TrackLostInRelaunch, "consensus/src/ledger/relaunch/manifest.rs", live_tracks),
    (RuleBug::RevokedByThird, "consensus/src/ledger/revocation.rs", revokes),
    (RuleBug::ReturnToGenesis, "consensus/src/ledger/revocation.rs", revokes),
    (RuleBug::WritesBeforeTasks, "subnet/src/runner/timed.rs", any),
    (RuleBug::JudgedWhenHandled, "subnet/src/runner/timed.rs", any),
    (RuleBug::LagCharged, "subnet/src/context/timing.rs", any),
    (RuleBug::WindowOpensLate, "subnet/src/context/timing.rs", any),
    (RuleBug::TimeoutsIgnoreDisk, "subnet/src/close/engine.rs", any),
    (RuleBug::ErrorsNeverRestart, "subnet/src/round/triage/batches.rs", any),
    (RuleBug::BlamedAfterRival, "subnet/src/round/triage/search/isolate.rs", any),
    (RuleBug::UnmeasuredScoresZero, "subnet/src/round/validator.rs", any),
    (RuleBug::TrialIgnoresNoise, "consensus/src/ledger/contest/evidence.rs", any),
    (RuleBug::RareRoundsIgnored, "consensus/src/ledger/contest/evidence.rs", any),
    (RuleBug::ThirdVetoesTrial, "consensus/src/ledger/contest/sequential.rs", any),
    (RuleBug::MarginUnreachable, "consensus/src/ledger/contest/evidence.rs", any),
    (RuleBug::CopyOvertakes, "consensus/src/ledger/contest/sequential.rs", any),
    (RuleBug::UnprovenLeadForgotten, "consensus/src/ledger/contest/sequential.rs", any),
    (RuleBug::LowScoreWins, "consensus/src/ledger/contest/sequential.rs", any),
    (RuleBug::MarginClearedByLuck, "consensus/src/ledger/contest/evidence.rs", any),
    (RuleBug::TrialNeverEnds, "consensus/src/ledger/contest/sequential.rs", any),
    (RuleBug::LeaderFailureIsNoise, "consensus/src/ledger/contest/monotone.rs", any),
    (RuleBug::RoundsNotCounted, "consensus/src/ledger/contest/monotone.rs", any),
    (RuleBug::LargeGainIgnored, "consensus/src/ledger/contest/monotone.rs", any),
    (RuleBug::ReserveDropped, "consensus/src/ledger/contest/monotone.rs", any),
    (RuleBug::CopyOutlastsPace, "consensus/src/ledger/contest/monotone.rs", any),
    (RuleBug::PrizeFromVerdict, "consensus/src/ledger/contest/prize.rs", any),
    (RuleBug::PrizeSettledEarly, "consensus/src/ledger/contest/prize.rs", any),
    (RuleBug::BurnedPrizeNotClaimed, "consensus/src/ledger/contest/prize.rs", any),
    (RuleBug::IdleValidatorPaid, "consensus/src/ledger/contest/mod.rs", any),
];

/// The bugs that `leader::strategies` must find, in place of a simulated network.
pub(super) const OF_STRATEGIES: [RuleBug; 3] =
    [RuleBug::OldScoreMeetsNewTasks, RuleBug::SharedZeroDefeats, RuleBug::StalledTurnExcused];

/// Likewise for `leader::promises`.
pub(super) const OF_PROMISES: [RuleBug; 9] = [
    RuleBug::TrialIgnoresNoise,
    RuleBug::RareRoundsIgnored,
    RuleBug::ThirdVetoesTrial,
    RuleBug::MarginUnreachable,
    RuleBug::CopyOvertakes,
    RuleBug::UnprovenLeadForgotten,
    RuleBug::LowScoreWins,
    RuleBug::MarginClearedByLuck,
    RuleBug::TrialNeverEnds,
];

/// Likewise for the promises of rules 5.
pub(super) const OF_RULES_5: [RuleBug; 6] = [
    RuleBug::LeaderFailureIsNoise,
    RuleBug::RoundsNotCounted,
    RuleBug::LargeGainIgnored,
    RuleBug::ReserveDropped,
    RuleBug::CopyOutlastsPace,
    RuleBug::IdleValidatorPaid,
];

/// Likewise for the strategies under rules 5.
pub(super) const OF_PRIZES: [RuleBug; 3] =
    [RuleBug::PrizeFromVerdict, RuleBug::PrizeSettledEarly, RuleBug::BurnedPrizeNotClaimed];

/// Likewise for `scoring`.
pub(super) const OF_SCORING: [RuleBug; 6] = [
    RuleBug::CrashForgotten,
    RuleBug::MinersVoidRounds,
    RuleBug::StaleWeightsRenewed,
    RuleBug::ErrorsNeverRestart,
    RuleBug::BlamedAfterRival,
    RuleBug::UnmeasuredScoresZero,
];

/// Likewise for `lag`.
pub(super) const OF_LAG: [RuleBug; 5] = [
    RuleBug::WritesBeforeTasks,
    RuleBug::JudgedWhenHandled,
    RuleBug::LagCharged,
    RuleBug::WindowOpensLate,
    RuleBug::TimeoutsIgnoreDisk,
];

/// Returns a bug's source file and its predicate for plans. A test fails if a bug has no entry.
pub(super) fn entry(bug: RuleBug) -> (&'static str, Needs) {
    let entry = ENTRIES.iter().find(|entry| entry.0 == bug);
    entry.map_or(("", any), |(_, place, needs)| (*place, *needs))
}

const fn any(_: &Plan) -> bool {
    true
}

fn live_tracks(plan: &Plan) -> bool {
    plan.has_tracks() && !competition(plan)
}

fn competing_tracks(plan: &Plan) -> bool {
    plan.has_tracks() && competition(plan)
}

fn floods(plan: &Plan) -> bool {
    attack_of(plan).is_some_and(|name| name.starts_with("flood"))
}

fn incidents(plan: &Plan) -> bool {
    plan.epilogue() == Some(Epilogue::Incident)
}

fn departures(plan: &Plan) -> bool {
    plan.epilogue() == Some(Epilogue::Departure)
}

fn tables(plan: &Plan) -> Extensions {
    plan.contest().map(|contest| contest.extensions).unwrap_or_default()
}

fn records(plan: &Plan) -> bool {
    tables(plan).records_per_uid > 0
}

fn burn(plan: &Plan) -> bool {
    tables(plan).payout.is_some_and(|rules| rules.burn > 0)
}

fn burn_uid(plan: &Plan) -> bool {
    plan.extras().burn_uid.is_some()
}

fn leaders(plan: &Plan) -> bool {
    tables(plan).leader_rule().is_some()
}

fn live_leaders(plan: &Plan) -> bool {
    leaders(plan) && !competition(plan)
}

fn streaks(plan: &Plan) -> bool {
    live_leaders(plan) && tables(plan).payout.is_some_and(|rules| rules.hold > 1)
}

fn former_leaders(plan: &Plan) -> bool {
    tables(plan).leader_rule().is_some_and(|rules| rules.shares[1] > 0)
}

fn competition(plan: &Plan) -> bool {
    tables(plan).competition.is_some()
}

fn rules_2(plan: &Plan) -> bool {
    plan.rules >= Rules::V2
}

fn short_trials(plan: &Plan) -> bool {
    rules_2(plan) && competition(plan) && !long_trials(plan)
}

fn long_trials(plan: &Plan) -> bool {
    plan.contest().is_some_and(|contest| contest.has_long_trials)
}

fn upgraded_trials(plan: &Plan) -> bool {
    plan.upgrade.is_some() && competition(plan)
}

fn skipped_shares(plan: &Plan) -> bool {
    rules_2(plan) && former_leaders(plan)
}

fn outages(plan: &Plan) -> bool {
    rules_2(plan) && streaks(plan) && plan.has_marking()
}

fn approval(plan: &Plan) -> bool {
    plan.seat_rules().is_some_and(|rules| rules.committee.approval)
}

fn halving(plan: &Plan) -> bool {
    plan.seat_rules().is_some_and(|rules| rules.rewards.halving_epochs > 0)
}

fn links(plan: &Plan) -> bool {
    plan.extras().has_links
}

fn serving(plan: &Plan) -> bool {
    plan.extras().least_stake > 0
}

fn external(plan: &Plan) -> bool {
    plan.extras().is_external
}

fn owner(plan: &Plan) -> bool {
    plan.extras().has_owner
}

fn revokes(plan: &Plan) -> bool {
    plan.rules >= Rules::V4 && bundles(plan) && plan.revokes()
}

const fn bundles(plan: &Plan) -> bool {
    plan.bundles.is_some()
}
