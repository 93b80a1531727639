//! The list of injected bugs.

macro_rules! bugs {
    ($(#[doc = $what:literal] $bug:ident = $name:literal,)+) => {
        /// A bug that can be injected.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Bug {
            $(#[doc = $what] $bug,)+
        }

        impl Bug {
            /// All bugs.
            pub const ALL: &[Self] = &[$(Self::$bug,)+];

            /// The bug's short name.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$bug => $name,)+
                }
            }

            /// A one-sentence description of the faulty behaviour.
            #[must_use]
            pub fn what(self) -> &'static str {
                match self {
                    $(Self::$bug => $what.trim_ascii(),)+
                }
            }
        }
    };
}

bugs! {
    /// A quorum is more than half of the stake.
    SimpleMajority = "simple-majority",
    /// Exactly 2/3 of the stake counts as a quorum.
    QuorumTwoThirds = "quorum-two-thirds",
    /// A signer that a certificate names twice counts twice.
    SignerCountedTwice = "signer-counted-twice",
    /// The signature of a vote is not verified.
    VoteUnverified = "vote-unverified",
    /// Signatures do not cover the subnet.
    SubnetUnsigned = "subnet-unsigned",
    /// A locked node prevotes for whatever valid cut is proposed.
    LockIgnored = "lock-ignored",
    /// Timers are not set after round 0.
    RoundTimerLost = "round-timer-lost",
    /// Own votes are not written to the agreement log.
    OwnVoteNotLogged = "own-vote-not-logged",
    /// Votes are sent before their records are synced.
    SentBeforeSync = "sent-before-sync",
    /// A restart does not replay the agreement log.
    LogNotReplayed = "log-not-replayed",
    /// A restart leaves out the last record of the log.
    LogEndNotReplayed = "log-end-not-replayed",
    /// A restart replays only the node's own votes, and so loses its lock.
    LockNotRestored = "lock-not-restored",
    /// Item sequence numbers start at 0 again after a restart.
    NumbersFromZero = "numbers-from-zero",
    /// A restart loses the weight vectors that were committed to.
    SealedLost = "sealed-lost",
    /// A restarted node commits to different weights for the same epoch.
    CommitMadeAnew = "commit-made-anew",
    /// A restart in the first epoch does not resume agreement from the log.
    FirstHeightNotResumed = "first-height-not-resumed",
    /// Own votes from before a restart are mistaken for those of another process.
    OwnVotesForeign = "own-votes-foreign",
    /// The items of a list or of a voted cut are not written to the agreement log.
    ItemsNotLogged = "items-not-logged",
    /// The agreement log is written and not synced.
    RecordNotSynced = "record-not-synced",
    /// The directory entry of a new file is not synced.
    NameNotSynced = "name-not-synced",
    /// A failed sync is retried, and the second result is trusted.
    SyncTriedAgain = "sync-tried-again",
    /// The certificate log is written and not synced.
    CertificateNotSynced = "certificate-not-synced",
    /// The tables are written before the certificate log.
    TablesBeforeLog = "tables-before-log",
    /// A torn tail stays in the agreement log, and new records are appended after it.
    TornTailKept = "torn-tail-kept",
    /// The watermark is always written to the same slot.
    WatermarkOneSlot = "watermark-one-slot",
    /// A snapshot omits the open commits.
    SnapshotIncomplete = "snapshot-incomplete",
    /// A joining node accepts a peer's cuts without verifying their certificates.
    CutsUnverified = "cuts-unverified",
    /// The chunks of a snapshot are not verified against its header.
    ChunkUnverified = "chunk-unverified",
    /// A peer that has pruned the data it offered is penalized.
    PrunedBlamed = "pruned-blamed",
    /// A cut may cite two lists of one member.
    MemberCitedTwice = "member-cited-twice",
    /// A cut may cite lists of another epoch.
    StaleListCounted = "stale-list-counted",
    /// A member's third list is refused even if a proposal cites it.
    ThirdListRefused = "third-list-refused",
    /// A cut is not checked for omitted mandatory items.
    OmissionUnseen = "omission-unseen",
    /// Only the first four mandatory items are required.
    MandatoryCapped = "mandatory-capped",
    /// A cut's time is that of the fastest clock instead of the median.
    TimeOfFastest = "time-of-fastest",
    /// The signatures in evidence are not verified.
    EvidenceUnverified = "evidence-unverified",
    /// Two statements with different sequence numbers count as an equivocation.
    EvidenceOfNone = "evidence-of-none",
    /// Conflicting votes or proposals are detected, but no evidence is submitted.
    EquivocatorSpared = "equivocator-spared",
    /// A peer that forwards a stale message is penalized.
    LateBlamed = "late-blamed",
    /// A transfer to oneself adds the amount to the balance from before the debit.
    SelfTransfer = "self-transfer",
    /// An unbonded amount is paid out and also stays in the queue.
    UnbondedTwice = "unbonded-twice",
    /// The remainder of a split amount is lost.
    RemainderLost = "remainder-lost",
    /// Registration fees are not added to the burned total.
    BurnUncounted = "burn-uncounted",
    /// Slashed stake is counted as slashed but not deducted.
    SlashKept = "slash-kept",
    /// All queued stake enters and leaves at once.
    ChurnUnbounded = "churn-unbounded",
    /// The bonds on a uid pass to its next participant.
    BondsInherited = "bonds-inherited",
    /// Remainders are assigned in hash map order.
    UnstableOrder = "unstable-order",
    /// A weight vector is revealed together with its commit.
    ShownEarly = "shown-early",
    /// The certificate of a fetched epoch is not verified.
    CertificateUnverified = "certificate-unverified",
    /// A fetched cut need not be the one that its certificate names.
    CutUnbound = "cut-unbound",
    /// A syncing node never switches from a peer that does not deliver the epochs it claims.
    LiarAskedForever = "liar-asked-forever",
    /// List bodies that gossip lost are not requested.
    BodiesNotFetched = "bodies-not-fetched",
    /// Missing data is requested only once.
    FetchedOnce = "fetched-once",
    /// Messages are sent once, and never resent or reconciled with peers.
    SaidOnce = "said-once",
    /// The committee is not updated until a restart.
    CommitteeKept = "committee-kept",
    /// Agreement starts only once the lists of all members have arrived.
    WaitsForAll = "waits-for-all",
    /// `records.per_uid` does not limit new records.
    RecordsUnlimited = "records-unlimited",
    /// A record can be changed again in the epoch in which it was set.
    RecordRewritten = "record-rewritten",
    /// Records outlive the membership.
    RecordsInherited = "records-inherited",
    /// `payout.burn` burns nothing.
    BurnIgnored = "burn-ignored",
    /// Without a leader, the miners' part is split by incentive instead of burned.
    BurnWithoutLeaderPaid = "burn-without-leader-paid",
    /// The incentive of the burn uid is paid.
    BurnUidPaid = "burn-uid-paid",
    /// The burn uid can take the lead.
    BurnUidLeads = "burn-uid-leads",
    /// A streak grows with any lead, whatever the margin.
    MarginIgnored = "margin-ignored",
    /// A streak survives an epoch in which the miner is not ahead.
    StreakKept = "streak-kept",
    /// A reveal without a score root counts as a new evaluation.
    StaleWeightsCount = "stale-weights-count",
    /// The leader gets the shares of former leaders.
    FormerLeaderUnpaid = "former-leader-unpaid",
    /// A registration can prune the leader.
    LeaderPruned = "leader-pruned",
    /// A trial is decided one counted epoch before `hold`.
    TrialDecidedEarly = "trial-decided-early",
    /// The other trials keep their tallies when the leader changes.
    TrialsNotRestarted = "trials-not-restarted",
    /// A submission can be replaced while it is on trial.
    FrozenReplaced = "frozen-replaced",
    /// The queue is ordered by uid instead of by the epoch of the record.
    QueueByUid = "queue-by-uid",
    /// A trial begins without time to fetch the submission.
    FetchTimeSkipped = "fetch-time-skipped",
    /// An absent member keeps its seat.
    AbsentKept = "absent-kept",
    /// An unseated validator regains its permit without a heartbeat.
    UnseatedReturns = "unseated-returns",
    /// Lists leave out heartbeats.
    HeartbeatsUnlisted = "heartbeats-unlisted",
    /// Entering amounts above the limit are not refunded.
    EntryUnlimited = "entry-unlimited",
    /// The entry limit is the others' whole stake instead of half of it.
    EntryRoomDoubled = "entry-room-doubled",
    /// A validator that was not admitted can receive delegations.
    DelegationUnadmitted = "delegation-unadmitted",
    /// Over a third of the stake admits a validator.
    AdmittedByThird = "admitted-by-third",
    /// Pay becomes balance although restaking is on.
    RestakeIgnored = "restake-ignored",
    /// Restaking cannot be switched off.
    RestakeSticks = "restake-sticks",
    /// The emission halves one epoch late.
    HalvingLate = "halving-late",
    /// The emission halves in every epoch after the first halving.
    HalvingRepeated = "halving-repeated",
    /// The wallet's signature of a link is not verified.
    LinkUnverified = "link-unverified",
    /// A link can change again at once.
    LinkTooSoon = "link-too-soon",
    /// A link stays with the old key after a rotation.
    LinkLostInRotation = "link-lost-in-rotation",
    /// A link outlives the membership.
    LinkInherited = "link-inherited",
    /// Miners serve members below `serving.least_stake`.
    SmallValidatorServed = "small-validator-served",
    /// A gateway that several validators list belongs to the one with the least stake.
    GatewayOfSmallest = "gateway-of-smallest",
    /// A validator can authorise more than eight gateways.
    GatewaysUnlimited = "gateways-unlimited",
    /// A supplied vector has a score root each time that it is published.
    VectorCountedAgain = "vector-counted-again",
    /// A supplied vector is published after its last epoch.
    VectorNeverExpires = "vector-never-expires",
    /// With external weights, new vectors of different epochs do not add up.
    EvaluationsForgotten = "evaluations-forgotten",
    /// A revision of the task params, which name the package, skips `revision_delay`.
    PackageEarly = "package-early",
    /// Over a third of the stake approves a revision.
    RevisedByThird = "revised-by-third",
    /// Under the leader rule, the owner revises the task params alone.
    OwnerRevisesAlone = "owner-revises-alone",
    /// A successor loses entering amounts.
    RelaunchDropsEntering = "relaunch-drops-entering",
    /// A validator that is left out of a successor keeps its stake.
    RelaunchKeepsStake = "relaunch-keeps-stake",
    /// A successor releases unbonding amounts in the parent's epochs.
    RelaunchDelaysRelease = "relaunch-delays-release",
    /// The body of a bundle is not compared with its index.
    BundleUnverified = "bundle-unverified",
    /// A miner that withholds its bundle counts as silent, and so can void the round.
    WithheldBundleVoids = "withheld-bundle-voids",
    /// A bundle that arrives intact is not scored.
    FetchedBundleDropped = "fetched-bundle-dropped",
    /// After a group commit, the agreement log of the next height is not begun.
    GroupSkipsLogReset = "group-skips-log-reset",
    /// A group commit includes epochs whose votes are still to be logged.
    GroupSpansVotes = "group-spans-votes",
    /// A group commit leaves out an epoch in its middle.
    GroupMissesEpoch = "group-misses-epoch",
    /// A group commit does not sync the certificate log.
    GroupNotSynced = "group-not-synced",
    /// A group commit stores the first change of each row instead of the last.
    GroupKeepsFirstValue = "group-keeps-first-value",
    /// The tables apply an epoch whose results are not synced.
    ResultsNotSynced = "results-not-synced",
    /// A marker selects its sample with the task seed in place of its chain element.
    SampleMisdrawn = "sample-misdrawn",
    /// A validator publishes its task seed together with its tasks.
    SeedSentEarly = "seed-sent-early",
    /// A marker scores a batch although the author's seed gives other tasks.
    FalseSeedMarked = "false-seed-marked",
    /// A sheet that is revealed late is compared with those of a later epoch.
    LateSheetCompared = "late-sheet-compared",
    /// The medians of cross-marking count validators, not stake.
    MedianByCount = "median-by-count",
    /// Factors that are only observed are applied to the dividends.
    ObservedFactorApplied = "observed-factor-applied",
    /// A miner without a score is excused even as far as the validator's weights claim it.
    ClaimedMinerExcused = "claimed-miner-excused",
    /// A validator approves a submission whose mean score is not above the leader's.
    LowerMeanApproved = "lower-mean-approved",
    /// A validator is sure of a trial's result however much the scores vary.
    SureDespiteNoise = "sure-despite-noise",
    /// A trial counts the first epochs in which the leader fails.
    LeaderFailureCounted = "leader-failure-counted",
    /// Trials keep their tallies when the task or the limits are revised.
    RevisionKeepsTallies = "revision-keeps-tallies",
    /// A leader that submits again is paid as a former leader.
    ResubmitKeepsShare = "resubmit-keeps-share",
    /// A former leader that has left still takes up a share.
    DepartedReignCounted = "departed-reign-counted",
    /// With marking, a live leader's outage is never excused.
    OutageNotExcused = "outage-not-excused",
    /// An immune uid is pruned although the queue fills most of the subnet.
    QueueOutlastsImmunity = "queue-outlasts-immunity",
    /// Under rules 3, a registration in a full subnet prunes an immune uid.
    ImmunePruned = "immune-pruned",
    /// A paid uid is pruned however many newcomers are immune.
    PaidPrunedFreely = "paid-pruned-freely",
    /// The last uids cost as little as the first.
    ScarcityIgnored = "scarcity-ignored",
    /// A validator below the stake threshold keeps its uid against registrations.
    DustReserved = "dust-reserved",
    /// A staker's unbonding amounts are never merged.
    UnbondingUnmerged = "unbonding-unmerged",
    /// Merged unbonding amounts are released at the earlier of their epochs.
    MergedEarly = "merged-early",
    /// New accounts and delegations cost nothing in a large ledger.
    OpeningFree = "opening-free",
    /// Approvals outlive the package that they were given for.
    StaleApprovalsKept = "stale-approvals-kept",
    /// A full pool and a full list serve only the richest accounts.
    RichestFirst = "richest-first",
    /// A moved validator does not take its agreement log along.
    MoveDropsLog = "move-drops-log",
    /// A validator without its log stays mute after it has seen only its own list.
    OwnListMutes = "own-list-mutes",
    /// A validator without its log resumes although peers show its votes.
    OwnVoteOverlooked = "own-vote-overlooked",
    /// The operator's command does not resume a mute validator.
    ResumeIgnored = "resume-ignored",
    /// Sync stores cuts that do not lead to the checkpoint.
    SyncIgnoresCheckpoint = "sync-ignores-checkpoint",
    /// A node that was away for longer than unbonding syncs from the first peer.
    SyncUncompared = "sync-uncompared",
    /// Snapshot sync starts from the node's last cut although it has a later checkpoint.
    JumpIgnoresCheckpoint = "jump-ignores-checkpoint",
    /// Snapshot sync does not look for a second history.
    JumpUncompared = "jump-uncompared",
    /// A hotkey swap on a followed chain ends a miner's lead.
    SwapEndsLead = "swap-ends-lead",
    /// A member whose hotkey and coldkey both approve a revision counts twice.
    VoteCountedTwice = "vote-counted-twice",
    /// An era does not commit to its cuts.
    EraOmitsCut = "era-omits-cut",
    /// An era has only the last payment for mining.
    EraForgetsPay = "era-forgets-pay",
    /// A milestone is accepted from any committee.
    MilestoneUnlinked = "milestone-unlinked",
    /// Milestones are chosen without regard to their signers.
    MilestonesTooSparse = "milestones-too-sparse",
    /// Segments are deleted without recording where the log starts.
    PrunedWithoutMarker = "pruned-without-marker",
    /// After a missed turn, scores from different tasks are compared.
    OldScoreMeetsNewTasks = "old-score-meets-new-tasks",
    /// A round in which both score 0 counts as the challenger's defeat.
    SharedZeroDefeats = "shared-zero-defeats",
    /// A submission that stalls the environment is excused, and runs first again.
    StalledTurnExcused = "stalled-turn-excused",
    /// The search for an answer that crashes the scorer starts over in each round.
    CrashForgotten = "crash-forgotten",
    /// A round is void if the miners that answered have under half of the averages.
    MinersVoidRounds = "miners-void-rounds",
    /// A validator that cannot score signs its old averages for ever.
    StaleWeightsRenewed = "stale-weights-renewed",
    /// A few failed rounds of the leader decide a trial.
    TrialIgnoresNoise = "trial-ignores-noise",
    /// An entry wins before its rare failures can show.
    RareRoundsIgnored = "rare-rounds-ignored",
    /// A verdict always needs over two thirds of the stake.
    ThirdVetoesTrial = "third-vetoes-trial",
    /// The margin can require a score above 1.
    MarginUnreachable = "margin-unreachable",
    /// An entry wins while an earlier one is undecided.
    CopyOvertakes = "copy-overtakes",
    /// A copy wins when its original runs out of time.
    UnprovenLeadForgotten = "unproven-lead-forgotten",
    /// A submission below `least_score` takes the lead.
    LowScoreWins = "low-score-wins",
    /// A lead wins as soon as noise lifts it over the margin.
    MarginClearedByLuck = "margin-cleared-by-luck",
    /// A trial without a verdict has no time limit.
    TrialNeverEnds = "trial-never-ends",
    /// All tracks get equal shares of the pay.
    TrackSharesIgnored = "track-shares-ignored",
    /// The share of a track without paid miners goes to the others.
    TrackShareNotBurned = "track-share-not-burned",
    /// Miners below `least_score` get weight.
    TrackLeastScoreIgnored = "track-least-score-ignored",
    /// A track is paid although at most half of the stake weighs it.
    TrackMinorityPays = "track-minority-pays",
    /// A miner keeps its weights and bonds when it switches tracks.
    TrackSwitchKeepsWeights = "track-switch-keeps-weights",
    /// A commit from before a switch gives weight on the new track.
    TrackSwitchKeepsCommits = "track-switch-keeps-commits",
    /// A validator keeps a miner's average when it switches tracks.
    TrackSwitchKeepsAverage = "track-switch-keeps-average",
    /// A retired track keeps its leader and queue.
    TrackRetiredLeads = "track-retired-leads",
    /// A win restarts the trials of all tracks.
    TrackWinRestartsAll = "track-win-restarts-all",
    /// Any revision of the tracks restarts all trials.
    TrackRevisionRestartsAll = "track-revision-restarts-all",
    /// Repeated weights for a track count as a new evaluation.
    TrackUnscoredCounts = "track-unscored-counts",
    /// A validator weighs a track for ever after its last scores.
    TrackNeverExpires = "track-never-expires",
    /// A track's void round counts as a score of 0.
    TrackVoidScoresZero = "track-void-scores-zero",
    /// Pruning compares the pay of miners on different tracks.
    TrackPrunedByPay = "track-pruned-by-pay",
    /// The owner revises the tracks alone.
    TrackOwnerDecides = "track-owner-decides",
    /// A track that nobody could score lowers the validators' coverage.
    TrackVoidUncovered = "track-void-uncovered",
    /// Validators that skip a track count in its median.
    TrackMedianShared = "track-median-shared",
    /// A miner switches tracks during its trial.
    TrackTrialAbandoned = "track-trial-abandoned",
    /// A leading submission is paid below `least_score`.
    TrackLowLeaderPaid = "track-low-leader-paid",
    /// A revision may rename a track, or bring back a retired one.
    TrackRevived = "track-revived",
    /// A relaunch puts all miners on the first track.
    TrackLostInRelaunch = "track-lost-in-relaunch",
    /// Over a third of the stake revokes a revision.
    RevokedByThird = "revoked-by-third",
    /// A rollback restores the manifest's task params instead of the former ones.
    ReturnToGenesis = "return-to-genesis",
    /// A validator finishes all writes of a decision before it sends tasks.
    WritesBeforeTasks = "writes-before-tasks",
    /// A message counts from the time at which it is handled.
    JudgedWhenHandled = "judged-when-handled",
    /// A round counts although the validator's own lag cost answers.
    LagCharged = "lag-charged",
    /// A validator's window opens after its writes.
    WindowOpensLate = "window-opens-late",
    /// The timeouts of agreement ignore the time that syncs take.
    TimeoutsIgnoreDisk = "timeouts-ignore-disk",
    /// A scorer that raises on every answer keeps running.
    ErrorsNeverRestart = "errors-never-restart",
    /// An answer is blamed for a failure in a process that has handled a rival's.
    BlamedAfterRival = "blamed-after-rival",
    /// A task that was not scored for lack of time counts as 0.
    UnmeasuredScoresZero = "unmeasured-scores-zero",
    /// Rounds in which the leader fails count as noise against its challenger.
    LeaderFailureIsNoise = "leader-failure-is-noise",
    /// A gain wins, however few rounds it comes from.
    RoundsNotCounted = "rounds-not-counted",
    /// An entry that wins half of its rounds never passes, however large its gain.
    LargeGainIgnored = "large-gain-ignored",
    /// Under rules 5, an entry wins before its rare failures can show.
    ReserveDropped = "reserve-dropped",
    /// An entry that wins no rounds stays on trial.
    CopyOutlastsPace = "copy-outlasts-pace",
    /// A prize follows the ledger's pay while the winner waits.
    PrizeFromVerdict = "prize-from-verdict",
    /// A prize is given out while earlier entries still wait.
    PrizeSettledEarly = "prize-settled-early",
    /// A winner gets no prize for epochs whose pay was burned.
    BurnedPrizeNotClaimed = "burned-prize-not-claimed",
    /// A validator that has stopped evaluating is paid while entries wait.
    IdleValidatorPaid = "idle-validator-paid",
    /// An entry joins a heat that is already running.
    HeatAdmitsLatecomer = "heat-admits-latecomer",
    /// A crowded heat gets no more time for fetching than its largest entry.
    HeatFetchedAtOnce = "heat-fetched-at-once",
    /// An evaluation counts although it omits an entry of the heat.
    PartialRoundCounts = "partial-round-counts",
    /// The oldest entry of a heat ranks first.
    HeatRankedByAge = "heat-ranked-by-age",
    /// One validator's favourite ranks first.
    BestPlaceRanks = "best-place-ranks",
    /// A member without sums gives every entry the last place.
    SilentMemberRanks = "silent-member-ranks",
    /// Only an entry that passes can win its heat.
    OnlyPasserWins = "only-passer-wins",
    /// A heat with several entries ends before `hold` rounds.
    CrowdDecidedEarly = "crowd-decided-early",
    /// Entries are cut before they can pass.
    CutEarly = "cut-early",
    /// A heat keeps all of its undecided entries to the end.
    NobodyCut = "nobody-cut",
    /// A heat outlasts `competition.longest_heat`.
    LongestHeatIgnored = "longest-heat-ignored",
    /// An entry that waits for a heat is pruned.
    WaitingEntryPruned = "waiting-entry-pruned",
    /// A loser submits again without a pause.
    LoserResubmitsAtOnce = "loser-resubmits-at-once",
    /// A miner avoids its pause by leaving the heat.
    LeavingEndsPause = "leaving-ends-pause",
    /// A loser's last weights protect it from pruning.
    LoserKeepsMerit = "loser-keeps-merit",
    /// Entries that wait lose their back pay when the rules rise to 6.
    BackPayEndsAtMove = "back-pay-ends-at-move",
    /// Standings carry the terms of back pay for ever.
    BackPayOutlastsMove = "back-pay-outlasts-move",
    /// The first heat leaves out the entries that were queued under older rules.
    OldTrialsFormHeat = "old-trials-form-heat",
    /// Luck on a fixed test set counts as a gain.
    TestSizeIgnored = "test-size-ignored",
    /// A revision of `test_size` keeps the tallies.
    TestSizeKeepsTallies = "test-size-keeps-tallies",
    /// A streak compares consensus weights under rules 6.
    StreakByMedians = "streak-by-medians",
    /// A sheet of one track removes its validator's weights for the others.
    UnlistedTrackUnweighed = "unlisted-track-unweighed",
    /// A track's round waits for that of a crowded one.
    CrowdDelaysOtherTracks = "crowd-delays-other-tracks",
}
