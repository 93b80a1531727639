//! The location of each bug in the optional rules, bundles and group commits, and the plans that can
//! expose it. None is modelled on an outside report.

use ganglion_types::Extensions;
use ganglion_types::extensions::Rules;

use super::Bug;
use crate::ages::prunes;
use crate::operators::Epilogue;
use crate::plan::Plan;
use crate::strangers::attack_of;

/// A predicate for the plans that can expose a bug.
pub(super) type Needs = fn(&Plan) -> bool;

#[rustfmt::skip]
const ENTRIES: &[(Bug, &str, Needs)] = &[
    (Bug::RecordsUnlimited, "consensus/src/ledger/records.rs", records),
    (Bug::RecordRewritten, "consensus/src/ledger/records.rs", records),
    (Bug::RecordsInherited, "consensus/src/ledger/state.rs", records),
    (Bug::BurnIgnored, "consensus/src/ledger/contest/claims.rs", burn),
    (Bug::BurnWithoutLeaderPaid, "consensus/src/ledger/contest/claims.rs", leaders),
    (Bug::BurnUidPaid, "consensus/src/ledger/contest/claims.rs", burn_uid),
    (Bug::BurnUidLeads, "consensus/src/ledger/contest/mod.rs", burn_uid),
    (Bug::MarginIgnored, "consensus/src/ledger/contest/streaks.rs", live_leaders),
    (Bug::StreakKept, "consensus/src/ledger/contest/streaks.rs", streaks),
    (Bug::StaleWeightsCount, "consensus/src/ledger/execute/reveals.rs", leaders),
    (Bug::FormerLeaderUnpaid, "consensus/src/ledger/contest/claims.rs", former_leaders),
    (Bug::LeaderPruned, "consensus/src/ledger/pruning.rs", leaders),
    (Bug::TrialDecidedEarly, "consensus/src/ledger/contest/older/rules_1_and_2.rs", competition),
    (Bug::TrialsNotRestarted, "consensus/src/ledger/contest/leaders.rs", competition),
    (Bug::FrozenReplaced, "consensus/src/ledger/contest/queue.rs", competition),
    (Bug::QueueByUid, "consensus/src/ledger/contest/queue.rs", competition),
    (Bug::FetchTimeSkipped, "consensus/src/ledger/contest/older/queue.rs", competition),
    (Bug::AbsentKept, "consensus/src/ledger/seats.rs", Plan::has_seat_rules),
    (Bug::UnseatedReturns, "consensus/src/ledger/seats.rs", Plan::has_seat_rules),
    (Bug::HeartbeatsUnlisted, "consensus/src/ledger/select.rs", Plan::has_seat_rules),
    (Bug::EntryUnlimited, "consensus/src/ledger/entry_limit.rs", Plan::has_seat_rules),
    (Bug::EntryRoomDoubled, "consensus/src/ledger/entry_limit.rs", Plan::has_seat_rules),
    (Bug::DelegationUnadmitted, "consensus/src/ledger/execute/stake.rs", approval),
    (Bug::AdmittedByThird, "consensus/src/ledger/seats.rs", approval),
    (Bug::RestakeIgnored, "consensus/src/ledger/seats.rs", Plan::has_seat_rules),
    (Bug::RestakeSticks, "consensus/src/ledger/execute/seats.rs", Plan::has_seat_rules),
    (Bug::HalvingLate, "consensus/src/ledger/execute/seats.rs", halving),
    (Bug::HalvingRepeated, "consensus/src/ledger/execute/seats.rs", halving),
    (Bug::LinkUnverified, "types/src/link.rs", links),
    (Bug::LinkTooSoon, "consensus/src/ledger/links.rs", links),
    (Bug::LinkLostInRotation, "consensus/src/ledger/execute/membership.rs", links),
    (Bug::LinkInherited, "consensus/src/ledger/stake.rs", links),
    (Bug::SmallValidatorServed, "consensus/src/ledger/serving.rs", serving),
    (Bug::GatewayOfSmallest, "consensus/src/ledger/serving.rs", serving),
    (Bug::GatewaysUnlimited, "consensus/src/ledger/serving.rs", serving),
    (Bug::VectorCountedAgain, "subnet/src/round/supplied.rs", external),
    (Bug::VectorNeverExpires, "subnet/src/round/supplied.rs", external),
    (Bug::EvaluationsForgotten, "consensus/src/ledger/contest/mod.rs", external),
    (Bug::PackageEarly, "consensus/src/ledger/revision.rs", owner),
    (Bug::RevisedByThird, "consensus/src/ledger/revision.rs", Plan::has_optional_rules),
    (Bug::OwnerRevisesAlone, "consensus/src/ledger/revision.rs", owner),
    (Bug::RelaunchDropsEntering, "consensus/src/ledger/relaunch/manifest.rs", Plan::has_seat_rules),
    (Bug::RelaunchKeepsStake, "consensus/src/ledger/relaunch/manifest.rs", any),
    (Bug::RelaunchDelaysRelease, "consensus/src/ledger/relaunch/manifest.rs", any),
    (Bug::BundleUnverified, "types/src/bundle.rs", bundles),
    (Bug::WithheldBundleVoids, "subnet/src/round/counting.rs", bundles),
    (Bug::FetchedBundleDropped, "subnet/src/round/tasks.rs", bundles),
    (Bug::GroupSkipsLogReset, "subnet/src/runner.rs", any),
    (Bug::GroupSpansVotes, "subnet/src/runner.rs", any),
    (Bug::GroupMissesEpoch, "subnet/src/runner.rs", any),
    (Bug::GroupNotSynced, "storage/src/history/certificate_log/mod.rs", any),
    (Bug::GroupKeepsFirstValue, "persist/src/store_writer.rs", any),
    (Bug::ResultsNotSynced, "storage/src/history/results/writer.rs", any),
    (Bug::SampleMisdrawn, "subnet/src/round/marking/mod.rs", Plan::has_marking),
    (Bug::SeedSentEarly, "subnet/src/round/validator.rs", Plan::has_marking),
    (Bug::FalseSeedMarked, "subnet/src/round/marking/target.rs", Plan::has_marking),
    (Bug::LateSheetCompared, "consensus/src/ledger/execute/reveals.rs", Plan::has_marking),
    (Bug::MedianByCount, "consensus/src/ledger/marking/assess.rs", Plan::has_marking),
    (Bug::ObservedFactorApplied, "consensus/src/ledger/marking/assessment.rs", Plan::has_marking),
    (Bug::ClaimedMinerExcused, "consensus/src/ledger/marking/importance.rs", Plan::has_marking),
    (Bug::LowerMeanApproved, "consensus/src/ledger/contest/older/rules_1_and_2.rs", Plan::has_tuned_entries),
    (Bug::SureDespiteNoise, "consensus/src/ledger/contest/older/rules_1_and_2.rs", long_trials),
    (Bug::LeaderFailureCounted, "consensus/src/ledger/contest/older/rules_1_and_2.rs", short_trials),
    (Bug::RevisionKeepsTallies, "consensus/src/ledger/contest/trials.rs", upgraded_trials),
    (Bug::ResubmitKeepsShare, "consensus/src/ledger/contest/queue.rs", short_trials),
    (Bug::DepartedReignCounted, "consensus/src/ledger/contest/leaders.rs", skipped_shares),
    (Bug::OutageNotExcused, "consensus/src/ledger/contest/outage.rs", outages),
    (Bug::QueueOutlastsImmunity, "consensus/src/ledger/pruning/older_rules.rs", Plan::has_long_queue),
    (Bug::ImmunePruned, "consensus/src/ledger/pruning.rs", floods),
    (Bug::PaidPrunedFreely, "consensus/src/ledger/pruning.rs", floods),
    (Bug::ScarcityIgnored, "consensus/src/ledger/scarcity.rs", floods),
    (Bug::DustReserved, "consensus/src/ledger/seats.rs", |plan| attack_of(plan) == Some("dust-validators")),
    (Bug::UnbondingUnmerged, "consensus/src/ledger/growth.rs", |plan| attack_of(plan) == Some("delegations")),
    (Bug::MergedEarly, "consensus/src/ledger/growth.rs", |plan| attack_of(plan) == Some("delegations")),
    (Bug::OpeningFree, "consensus/src/ledger/growth.rs", |plan| attack_of(plan) == Some("accounts")),
    (Bug::StaleApprovalsKept, "consensus/src/ledger/execute/revisions.rs", |plan| attack_of(plan) == Some("stale-approvals")),
    (Bug::RichestFirst, "consensus/src/ledger/turns.rs", |plan| attack_of(plan) == Some("full-pool")),
    (Bug::SwapEndsLead, "consensus/src/ledger/external.rs", |plan| attack_of(plan) == Some("followed-chain")),
    (Bug::VoteCountedTwice, "consensus/src/ledger/revision.rs", |plan| attack_of(plan) == Some("followed-chain")),
    (Bug::MoveDropsLog, "storage/src/signing/transfer.rs", incidents),
    (Bug::OwnListMutes, "subnet/src/close/voting.rs", incidents),
    (Bug::OwnVoteOverlooked, "subnet/src/close/voting.rs", incidents),
    (Bug::ResumeIgnored, "subnet/src/close/voting.rs", incidents),
    (Bug::SyncIgnoresCheckpoint, "subnet/src/catch_up/guard.rs", departures),
    (Bug::SyncUncompared, "subnet/src/catch_up/guard.rs", departures),
    (Bug::JumpIgnoresCheckpoint, "persist/src/snapshots/join/jump/mod.rs", departures),
    (Bug::JumpUncompared, "persist/src/snapshots/join/jump/cross_check.rs", departures),
    (Bug::EraOmitsCut, "consensus/src/ledger/eras.rs", prunes),
    (Bug::EraForgetsPay, "consensus/src/ledger/eras.rs", prunes),
    (Bug::MilestoneUnlinked, "persist/src/snapshots/join/jump/history/skipping.rs", prunes),
    (Bug::MilestonesTooSparse, "persist/src/milestones.rs", prunes),
    (Bug::PrunedWithoutMarker, "storage/src/history/certificate_log/prune.rs", prunes),
    (Bug::OldScoreMeetsNewTasks, "subnet/src/round/turns/mod.rs", any),
    (Bug::SharedZeroDefeats, "consensus/src/ledger/contest/comparisons.rs", any),
    (Bug::StalledTurnExcused, "subnet/src/round/turns/mod.rs", any),
    (Bug::CrashForgotten, "subnet/src/round/queue/failures.rs", any),
    (Bug::MinersVoidRounds, "subnet/src/round/counting.rs", any),
    (Bug::StaleWeightsRenewed, "subnet/src/round/expiry.rs", any),
    (Bug::TrackSharesIgnored, "consensus/src/ledger/tracks/pay.rs", Plan::has_tracks),
    (Bug::TrackShareNotBurned, "consensus/src/ledger/tracks/pay.rs", Plan::has_tracks),
    (Bug::TrackLeastScoreIgnored, "consensus/src/ledger/tracks/pay.rs", live_tracks),
    (Bug::TrackMinorityPays, "consensus/src/ledger/support.rs", live_tracks),
    (Bug::TrackSwitchKeepsWeights, "consensus/src/ledger/tracks/changes.rs", live_tracks),
    (Bug::TrackSwitchKeepsCommits, "consensus/src/ledger/execute/weights.rs", |plan| live_tracks(plan) && plan.hidden),
    (Bug::TrackSwitchKeepsAverage, "subnet/src/round/scores/tracks.rs", live_tracks),
    (Bug::TrackRetiredLeads, "consensus/src/ledger/tracks/changes.rs", competing_tracks),
    (Bug::TrackWinRestartsAll, "consensus/src/ledger/contest/leaders.rs", competing_tracks),
    (Bug::TrackRevisionRestartsAll, "consensus/src/ledger/contest/trials.rs", competing_tracks),
    (Bug::TrackUnscoredCounts, "consensus/src/ledger/contest/mod.rs", |plan| live_tracks(plan) && leaders(plan)),
    (Bug::TrackNeverExpires, "subnet/src/round/scores/tracks.rs", live_tracks),
    (Bug::TrackVoidScoresZero, "subnet/src/round/tracks.rs", live_tracks),
    (Bug::TrackPrunedByPay, "consensus/src/ledger/pruning.rs", |plan| live_tracks(plan) && plan.has_lone_miner()),
    (Bug::TrackOwnerDecides, "consensus/src/ledger/revision.rs", |plan| plan.has_tracks() && !leaders(plan)),
    (Bug::TrackVoidUncovered, "consensus/src/ledger/marking/compare.rs", |plan| plan.has_tracks() && plan.has_marking()),
    (Bug::TrackMedianShared, "consensus/src/ledger/support.rs", live_tracks),
    (Bug::TrackTrialAbandoned, "consensus/src/ledger/tracks/changes.rs", competing_tracks),
    (Bug::TrackLowLeaderPaid, "consensus/src/ledger/contest/recent.rs", competing_tracks),
    (Bug::TrackRevived, "consensus/src/ledger/tracks/changes.rs", Plan::has_tracks),
    (Bug::TrackLostInRelaunch, "consensus/src/ledger/relaunch/manifest.rs", live_tracks),
    (Bug::RevokedByThird, "consensus/src/ledger/revocation.rs", revokes),
    (Bug::ReturnToGenesis, "consensus/src/ledger/revocation.rs", revokes),
    (Bug::WritesBeforeTasks, "subnet/src/runner/timed.rs", any),
    (Bug::JudgedWhenHandled, "subnet/src/runner/timed.rs", any),
    (Bug::LagCharged, "subnet/src/context/timing.rs", any),
    (Bug::WindowOpensLate, "subnet/src/context/timing.rs", any),
    (Bug::TimeoutsIgnoreDisk, "subnet/src/close/engine.rs", any),
    (Bug::ErrorsNeverRestart, "subnet/src/round/queue/failures.rs", any),
    (Bug::BlamedAfterRival, "subnet/src/round/queue/failures.rs", any),
    (Bug::UnmeasuredScoresZero, "subnet/src/round/validator.rs", any),
    (Bug::TrialIgnoresNoise, "consensus/src/ledger/contest/older/rules_4.rs", any),
    (Bug::RareRoundsIgnored, "consensus/src/ledger/contest/older/rules_4.rs", any),
    (Bug::ThirdVetoesTrial, "consensus/src/ledger/contest/older/rules_4.rs", any),
    (Bug::MarginUnreachable, "consensus/src/ledger/contest/terms.rs", any),
    (Bug::CopyOvertakes, "consensus/src/ledger/contest/older/rules_4_and_5.rs", any),
    (Bug::UnprovenLeadForgotten, "consensus/src/ledger/contest/older/rules_4_and_5.rs", any),
    (Bug::LowScoreWins, "consensus/src/ledger/contest/sequential.rs", any),
    (Bug::MarginClearedByLuck, "consensus/src/ledger/contest/older/rules_4.rs", any),
    (Bug::TrialNeverEnds, "consensus/src/ledger/contest/sequential.rs", any),
    (Bug::LeaderFailureIsNoise, "consensus/src/ledger/contest/monotone.rs", any),
    (Bug::RoundsNotCounted, "consensus/src/ledger/contest/monotone.rs", any),
    (Bug::LargeGainIgnored, "consensus/src/ledger/contest/monotone.rs", any),
    (Bug::ReserveDropped, "consensus/src/ledger/contest/monotone.rs", any),
    (Bug::CopyOutlastsPace, "consensus/src/ledger/contest/monotone.rs", any),
    (Bug::PrizeFromVerdict, "consensus/src/ledger/contest/older/back_pay.rs", any),
    (Bug::PrizeSettledEarly, "consensus/src/ledger/contest/older/back_pay.rs", any),
    (Bug::BurnedPrizeNotClaimed, "consensus/src/ledger/contest/older/back_pay.rs", any),
    (Bug::IdleValidatorPaid, "consensus/src/ledger/contest/mod.rs", any),
    (Bug::HeatAdmitsLatecomer, "consensus/src/ledger/contest/heats.rs", any),
    (Bug::HeatFetchedAtOnce, "consensus/src/ledger/contest/heat_terms.rs", any),
    (Bug::PartialRoundCounts, "consensus/src/ledger/contest/heats.rs", any),
    (Bug::HeatRankedByAge, "consensus/src/ledger/contest/heats.rs", any),
    (Bug::BestPlaceRanks, "consensus/src/ledger/contest/ranking.rs", any),
    (Bug::SilentMemberRanks, "consensus/src/ledger/contest/ranking.rs", any),
    (Bug::OnlyPasserWins, "consensus/src/ledger/contest/heats.rs", any),
    (Bug::CrowdDecidedEarly, "consensus/src/ledger/contest/heats.rs", any),
    (Bug::CutEarly, "consensus/src/ledger/contest/heat_terms.rs", any),
    (Bug::NobodyCut, "consensus/src/ledger/contest/heat_terms.rs", any),
    (Bug::LongestHeatIgnored, "consensus/src/ledger/contest/terms.rs", any),
    (Bug::WaitingEntryPruned, "consensus/src/ledger/pruning.rs", any),
    (Bug::LoserResubmitsAtOnce, "consensus/src/ledger/contest/queue.rs", any),
    (Bug::LeavingEndsPause, "consensus/src/ledger/contest/mod.rs", any),
    (Bug::LoserKeepsMerit, "consensus/src/ledger/contest/mod.rs", any),
    (Bug::BackPayEndsAtMove, "consensus/src/ledger/contest/older/back_pay.rs", any),
    (Bug::BackPayOutlastsMove, "consensus/src/ledger/contest/older/back_pay.rs", any),
    (Bug::OldTrialsFormHeat, "consensus/src/ledger/contest/older/queue.rs", any),
    (Bug::TestSizeIgnored, "consensus/src/ledger/contest/sequential.rs", any),
    (Bug::TestSizeKeepsTallies, "consensus/src/ledger/contest/trials.rs", any),
    (Bug::StreakByMedians, "consensus/src/ledger/contest/streaks.rs", any),
    (Bug::UnlistedTrackUnweighed, "consensus/src/ledger/tracks/pay.rs", any),
    (Bug::CrowdDelaysOtherTracks, "subnet/src/round/turns/mod.rs", any),
];

/// The bugs that `leader::strategies` must find, in place of a simulated network.
pub(super) const OF_STRATEGIES: [Bug; 3] =
    [Bug::OldScoreMeetsNewTasks, Bug::SharedZeroDefeats, Bug::StalledTurnExcused];

/// Likewise for `leader::promises`.
pub(super) const OF_PROMISES: [Bug; 9] = [
    Bug::TrialIgnoresNoise,
    Bug::RareRoundsIgnored,
    Bug::ThirdVetoesTrial,
    Bug::MarginUnreachable,
    Bug::CopyOvertakes,
    Bug::UnprovenLeadForgotten,
    Bug::LowScoreWins,
    Bug::MarginClearedByLuck,
    Bug::TrialNeverEnds,
];

/// Likewise for the promises of rules 5.
pub(super) const OF_RULES_5: [Bug; 6] = [
    Bug::LeaderFailureIsNoise,
    Bug::RoundsNotCounted,
    Bug::LargeGainIgnored,
    Bug::ReserveDropped,
    Bug::CopyOutlastsPace,
    Bug::IdleValidatorPaid,
];

/// Likewise for the strategies under rules 5.
pub(super) const OF_PRIZES: [Bug; 3] =
    [Bug::PrizeFromVerdict, Bug::PrizeSettledEarly, Bug::BurnedPrizeNotClaimed];

/// Likewise for `leader::heats::promises`.
pub(super) const OF_HEATS: [Bug; 23] = [
    Bug::HeatAdmitsLatecomer,
    Bug::HeatFetchedAtOnce,
    Bug::PartialRoundCounts,
    Bug::HeatRankedByAge,
    Bug::BestPlaceRanks,
    Bug::SilentMemberRanks,
    Bug::OnlyPasserWins,
    Bug::CrowdDecidedEarly,
    Bug::CutEarly,
    Bug::NobodyCut,
    Bug::LongestHeatIgnored,
    Bug::WaitingEntryPruned,
    Bug::LoserResubmitsAtOnce,
    Bug::LeavingEndsPause,
    Bug::LoserKeepsMerit,
    Bug::BackPayEndsAtMove,
    Bug::BackPayOutlastsMove,
    Bug::OldTrialsFormHeat,
    Bug::TestSizeIgnored,
    Bug::TestSizeKeepsTallies,
    Bug::StreakByMedians,
    Bug::UnlistedTrackUnweighed,
    Bug::CrowdDelaysOtherTracks,
];

/// Likewise for `scoring`.
pub(super) const OF_SCORING: [Bug; 6] = [
    Bug::CrashForgotten,
    Bug::MinersVoidRounds,
    Bug::StaleWeightsRenewed,
    Bug::ErrorsNeverRestart,
    Bug::BlamedAfterRival,
    Bug::UnmeasuredScoresZero,
];

/// Likewise for `lag`.
pub(super) const OF_LAG: [Bug; 5] = [
    Bug::WritesBeforeTasks,
    Bug::JudgedWhenHandled,
    Bug::LagCharged,
    Bug::WindowOpensLate,
    Bug::TimeoutsIgnoreDisk,
];

/// Returns a bug's source file and its predicate for plans, unless the catalogue has the bug.
pub(super) fn entry(bug: Bug) -> Option<(&'static str, Needs)> {
    ENTRIES.iter().find(|entry| entry.0 == bug).map(|(_, place, needs)| (*place, *needs))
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
    plan.contest().map_or_default(|contest| contest.extensions)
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
