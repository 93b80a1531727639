//! The declaration of every parameter, ascending by number.
//!
//! An entry begins with the number, name, class and topic, and the field that stores the value. The
//! rest are members of [`Declaration`]. Values are written as in a manifest file. The subnet id covers
//! the defaults of omitted fields, so a released default never changes.

use super::access::{Access, Word as _, competition, extension, field, marking, payout};
use super::declaration::{Bounds, Declaration, Topic, bounds, declare};
use super::unit::Unit::{
    Amount, Decimal, Duration, Epochs, Flag, Mode, Number, Size, Thousandths, Uid,
};
use super::{Parameter, ParameterClass};
use crate::extensions::Rules;
use crate::{Marking, PayoutRules};

declare! {
    1 "emission" Committee Rewards => field!(hyperparameters.emission) {
        unit: Amount, bounds: bounds!("0" to "1000000"), default: "100",
        about: "Amount paid out per epoch, either in full or not at all.",
        origin: "block emission of the subnet's alpha",
        hint: "lower it",
    }
    2 "kappa" Owner Rewards => field!(hyperparameters.kappa) {
        unit: Number("u16 fraction, 32767 = 0.5"), bounds: bounds!("0" to "65535"),
        default: "32767",
        about: "Share of stake that must support a weight for it to count (Yuma's majority \
            threshold).",
        origin: "kappa 32767",
    }
    3 "yuma3_enabled" Owner Rewards => field!(hyperparameters.yuma3_enabled) {
        unit: Flag, default: "true",
        about: "Whether each validator-miner bond changes independently (Yuma3) or bonds are \
            normalised (Yuma2).",
        origin: "yuma3_enabled, true on new subnets",
    }
    4 "liquid_alpha_enabled" Owner Rewards => field!(hyperparameters.liquid_alpha_enabled) {
        unit: Flag, default: "false",
        about: "Whether the bond adjustment rate depends on a validator's distance from consensus. \
            Requires yuma3_enabled.",
        origin: "liquid_alpha_enabled false",
    }
    5 "alpha_low" Owner Rewards => field!(hyperparameters.alpha_low) {
        unit: Number("u16 fraction, 45875 = 0.7"),
        bounds: bounds!("0" to "65535", "at most alpha_high"), default: "45875",
        about: "Lowest bond adjustment rate under liquid alpha.",
        origin: "alpha_low 45875",
    }
    6 "alpha_high" Owner Rewards => field!(hyperparameters.alpha_high) {
        unit: Number("u16 fraction, 58982 = 0.9"),
        bounds: bounds!("0" to "65535", "at least alpha_low"), default: "58982",
        about: "Highest bond adjustment rate under liquid alpha.",
        origin: "alpha_high 58982",
    }
    7 "alpha_sigmoid_steepness" Owner Rewards => field!(hyperparameters.alpha_sigmoid_steepness) {
        unit: Number("hundredths"), bounds: bounds!("0" to "32767"), default: "1000",
        about: "Steepness of the liquid alpha transition from alpha_low to alpha_high.",
        origin: "alpha_sigmoid_steepness 1000",
    }
    8 "bonds_moving_avg" Owner Rewards => field!(hyperparameters.bonds_moving_avg) {
        unit: Number("millionths"), bounds: bounds!("0" to "975000"), default: "900000",
        about: "Share of the previous bonds retained each epoch.",
        origin: "bonds_moving_avg 900000",
    }
    9 "bonds_penalty" Owner Rewards => field!(hyperparameters.bonds_penalty) {
        unit: Number("u16 fraction, 65535 = 1"), bounds: bounds!("0" to "65535"), default: "65535",
        about: "How strongly weights above consensus are penalised in bonds.",
        origin: "bonds_penalty 65535",
    }
    10 "activity_cutoff" Owner Weights => field!(hyperparameters.activity_cutoff) {
        unit: Epochs, bounds: bounds!("1" or more), default: "14",
        about: "A validator that sets no weights for longer than this is inactive and ignored by \
            Yuma.",
        origin: "activity_cutoff 5000 blocks, / 360 rounded up",
    }
    11 "stake_threshold" Committee Governance => field!(hyperparameters.stake_threshold) {
        unit: Amount, bounds: bounds!("0" or more), default: "0",
        about: "Yuma ignores stakes below this amount.",
        origin: "stake_threshold 0",
    }
    12 "max_validators" Committee Governance => field!(hyperparameters.max_validators) {
        unit: Number("validators"), bounds: bounds!("1" to "256", "at most max_allowed_uids"),
        default: "64",
        about: "Number of validator permits. The validators with the most stake receive them and \
            form the committee.",
        origin: "max_validators 64",
    }
    13 "max_allowed_uids" Committee Registration => field!(hyperparameters.max_allowed_uids) {
        unit: Number("participants"), bounds: bounds!("1" to "4096"), default: "256",
        about: "Maximum number of uids in the subnet.",
        origin: "max_allowed_uids 256",
    }
    14 "min_allowed_weights" Owner Weights => field!(hyperparameters.min_allowed_weights) {
        unit: Number("entries"), bounds: bounds!("0" to "65535"), default: "1",
        about: "Minimum number of miners in a weight vector, or all miners if there are fewer.",
        origin: "min_allowed_weights 1",
    }
    15 "max_weights_limit" Owner Weights => field!(hyperparameters.max_weights_limit) {
        unit: Number("u16 fraction, 65535 = no limit"), bounds: bounds!("1" to "65535"),
        default: "65535",
        about: "Maximum share of a weight vector that one miner may receive.",
        origin: "max_weights_limit 65535",
        hint: "use 65535 for no limit",
    }
    16 "commit_reveal_weights_enabled" Owner Weights
        => field!(hyperparameters.commit_reveal_weights_enabled) {
        unit: Flag, default: "true",
        about: "Whether weights use commit-reveal, which hides them until they can no longer be \
            copied.",
        origin: "commit_reveal_weights_enabled true",
    }
    17 "registration_allowed" Owner Registration => field!(hyperparameters.registration_allowed) {
        unit: Flag, default: "true",
        about: "Whether new participants may register after genesis.",
        origin: "registration_allowed true",
    }
    18 "max_registrations_per_epoch" Owner Registration
        => field!(hyperparameters.max_registrations_per_epoch) {
        unit: Number("registrations"), bounds: bounds!("0" to "64"), default: "8",
        about: "Maximum number of registrations per epoch.",
        origin: "max_regs_per_block 1",
    }
    19 "min_difficulty" Owner Registration => field!(hyperparameters.min_difficulty) {
        unit: Number("expected hashes"), bounds: bounds!("1" to "2^62"), default: "10000000",
        about: "Minimum proof-of-work difficulty of a registration. Ten million hashes take about \
            2 s on one core.",
        origin: "min_difficulty 10000000",
    }
    20 "max_difficulty" Owner Registration => field!(hyperparameters.max_difficulty) {
        unit: Number("expected hashes"), bounds: bounds!("1" to "2^62", "at least min_difficulty"),
        default: "4611686018427387904",
        about: "Maximum proof-of-work difficulty of a registration, regardless of demand.",
        origin: "max_difficulty 2^62",
    }
    // If it exceeded every account's funds, no account could send the revision that lowers it.
    21 "min_balance" Committee Governance => field!(hyperparameters.min_balance) {
        unit: Amount, bounds: bounds!("0" to "1"), default: "0.001",
        about: "Minimum balance and stake that an account needs to send operations.",
        origin: "existential deposit",
    }
    22 "reveal_grace" Committee Weights => field!(hyperparameters.reveal_grace) {
        unit: Epochs, bounds: bounds!("1" to "3"), default: "1",
        about: "How long committed weights may still be revealed after the epoch that follows the \
            commit.",
        origin: "reveal_period 1 tempo",
    }
    23 "weights_rate_limit" Committee Weights => field!(hyperparameters.weights_rate_limit) {
        unit: Epochs, bounds: bounds!("1" to "1000"), default: "1",
        about: "Minimum interval between a validator's weight vectors or commits.",
        origin: "weights_rate_limit 100 blocks, / 360 rounded up",
    }
    24 "immunity_period" Owner Registration => field!(hyperparameters.immunity_period) {
        unit: Epochs, bounds: bounds!("0" to "1000000", "at most 100000 with rules = 1"),
        default: "14",
        about: "How long a new participant cannot be replaced by another registration. Before \
            rules 3, it can be replaced if few other participants can.",
        origin: "immunity_period 5000 blocks, / 360 rounded up",
    }
    25 "min_non_immune_uids" Owner Registration => field!(hyperparameters.min_non_immune_uids) {
        unit: Number("participants"), bounds: bounds!("0" to "4096"), default: "10",
        about: "Has no effect under rules 3 or later. Under older rules, a participant in its \
            immunity period can be replaced once at most this many are outside theirs.",
        origin: "min_non_immune_uids 10",
    }
    26 "min_burn" Owner Registration => field!(hyperparameters.min_burn) {
        unit: Amount, bounds: bounds!("0.000000001" to "1000000"), default: "0.0005",
        about: "Minimum cost of a registration by burn.",
        origin: "min_burn 0.0005",
    }
    27 "max_burn" Owner Registration => field!(hyperparameters.max_burn) {
        unit: Amount, bounds: bounds!("0.000000001" to "1000000", "at least min_burn"),
        default: "100",
        about: "Maximum cost of a registration by burn, regardless of demand.",
        origin: "max_burn 100",
    }
    28 "unbonding_epochs" Committee Governance => field!(hyperparameters.unbonding_epochs) {
        unit: Epochs, bounds: bounds!("0" to "1000000", "at most 100000 with rules = 1"),
        default: "100",
        about: "How long unstaked amounts stay locked and slashable before they return to the \
            balance.",
    }
    29 "slash_fraction" Committee Governance => field!(hyperparameters.slash_fraction) {
        unit: Number("u16 fraction, 3277 = 0.05"), bounds: bounds!("0" to "65535"), default: "3277",
        about: "Share of its stake that a validator loses for equivocation (conflicting votes or \
            proposals).",
    }
    30 "revision_delay" Committee Governance => field!(hyperparameters.revision_delay) {
        unit: Epochs, bounds: bounds!("2" to "1000000", "at most 100000 with rules = 1"),
        default: "10",
        about: "Minimum delay between the committee's approval of a revision and its activation.",
    }
    31 "liquid_alpha_consensus_mode" Owner Rewards
        => field!(hyperparameters.liquid_alpha_consensus_mode) {
        unit: Mode, bounds: bounds!("current, previous or auto"), default: "current",
        about: "Which epoch's consensus liquid alpha uses; auto is previous if bonds_penalty is \
            65535, otherwise current. Can be revised later only if the manifest has this \
            field.",
        origin: "liquid alpha's consensus mode, auto",
    }
    100 "epoch_length" Committee Timing => field!(timing.epoch_ms) {
        unit: Duration, bounds: bounds!("2s" to "24h"), default: "10s",
        about: "Time from the end of one epoch to the end of the next. Rules that Bittensor \
            applies per block apply per epoch here.",
        origin: "tempo, 360 blocks of 12 s",
        hint: "use 10s for a testnet, 20m in production",
    }
    101 "phases.commit_deadline" Committee Timing => field!(timing.phases.commit_deadline) {
        unit: Thousandths, bounds: bounds!("50" to "1000"), default: "350",
        about: "Deadline for miners' output commitments.",
    }
    102 "phases.margin" Committee Timing => field!(timing.phases.margin) {
        unit: Thousandths, bounds: bounds!("10" to "1000"), default: "50",
        about: "Delay after commit_deadline before miners reveal their outputs.",
    }
    103 "phases.weights" Committee Timing => field!(timing.phases.weights) {
        unit: Thousandths, bounds: bounds!("0" to "1000", "after commit_deadline + margin"),
        default: "600",
        about: "When validators publish their weights. They score outputs between the reveal and \
            this point.",
    }
    104 "phases.least_window" Committee Timing => field!(timing.phases.least_window) {
        unit: Thousandths, bounds: bounds!("0" to "950", "after weights"), default: "650",
        about: "Minimum duration of an epoch, even if the previous one was decided late.",
    }
    105 "phases.grace" Committee Timing => field!(timing.phases.grace) {
        unit: Thousandths, bounds: bounds!("0" to "200"), default: "20",
        about: "How long a validator waits for more inclusion lists once it has lists from more \
            than 2/3 of the stake.",
    }
    106 "phases.propose" Committee Timing => field!(timing.phases.propose) {
        unit: Thousandths, bounds: bounds!("5" to "500"), default: "100",
        about: "Timeout for a proposal, after which validators proceed without it.",
    }
    107 "phases.vote" Committee Timing => field!(timing.phases.vote) {
        unit: Thousandths, bounds: bounds!("5" to "500"), default: "50",
        about: "Timeout for a split vote, in both the prevote and the precommit step.",
    }
    108 "phases.delta" Committee Timing => field!(timing.phases.delta) {
        unit: Thousandths, bounds: bounds!("5" to "500"), default: "50",
        about: "Time that is added to the timeouts in each further voting round.",
    }
    110 "marking.marks" Committee Marking => marking!(marks) {
        unit: Number("tasks"), bounds: bounds!("0" to "256", "at most a quarter of batch_size"),
        default: "16",
        about: "Other validators' tasks that each validator scores in an epoch; 0 switches marking \
            off. The default is a quarter of batch_size if that is less.",
    }
    111 "marking.tolerance" Committee Marking => marking!(tolerance) {
        unit: Decimal, bounds: bounds!("0.001" to "0.5"), default: "0.15",
        about: "How far a validator's agreement with the others' scores may fall below the median \
            validator's before its dividends are reduced. Use 0.01 only if the scorer gives \
            identical scores everywhere.",
        hint: "use 0.15, or 0.01 for an exact scorer",
    }
    112 "marking.slack" Committee Marking => marking!(slack) {
        unit: Decimal, bounds: bounds!("0.001" to "0.5"), default: "0.25",
        about: "How far a validator's coverage, the share of its due comparisons that took place, \
            may fall below the median validator's before its dividends are reduced.",
    }
    113 "marking.least_agreement" Committee Marking => marking!(least_agreement) {
        unit: Decimal, bounds: bounds!("0" to "1"), default: "0.1",
        about: "Agreement that validators are measured against if the median validator's is \
            lower.",
    }
    114 "marking.warm_up" Committee Marking => marking!(warm_up) {
        unit: Epochs, bounds: bounds!("1" to "10000"), default: "64",
        about: "How long cross-marking does not reduce a new validator's dividends.",
    }
    115 "marking.enforce" Committee Marking => marking!(enforce) {
        unit: Flag, default: "false",
        about: "Whether a validator that fails cross-marking loses dividends. Otherwise the \
            results are only published.",
    }
    116 "marking.service_factors" Committee Marking => marking!(service_factors) {
        unit: Flag, default: "false",
        about: "Whether the results of probes count in weights. Other validators cannot check \
            them.",
    }
    117 "marking.excuse_unanswered" Committee Marking => extension!(excuse_unanswered) {
        unit: Flag, default: "false",
        about: "Whether a validator keeps its coverage when a miner does not answer its tasks.",
        omits_default: true,
    }
    120 "payout.burn" Committee Payout => payout!(burn) {
        unit: Decimal, bounds: bounds!("0" to "1"), default: "0",
        about: "Share of the miners' pay that is destroyed.",
        hint: "use 0.25 to burn a quarter",
    }
    121 "payout.leader" Committee Payout => payout!(leader) {
        unit: Flag, default: "false",
        about: "Whether the leader rule (winner-takes-all) is on. If omitted, it is true when a \
            later field of this table or [competition] is given.",
    }
    122 "payout.margin" Committee Payout => payout!(margin) {
        unit: Decimal, bounds: bounds!("0.01" to "0.5"), default: "0.02",
        about: "How far a challenger's weight must exceed the leader's.",
    }
    123 "payout.hold" Committee Payout => payout!(hold) {
        unit: Epochs, bounds: bounds!("1" to "10000"), default: "48",
        about: "How long a challenger must be ahead by the margin to take the lead. In a \
            competition with rules 4 or later, a trial can be shorter or much longer, because it \
            ends when the evidence is clear.",
    }
    124 "payout.margin_floor" Committee Payout => payout!(margin_floor) {
        unit: Decimal, bounds: bounds!("0.01" to "0.5", "at most margin"), default: "0.01",
        about: "The margin that a challenger needs once the leader has led for margin_decay \
            epochs.",
    }
    125 "payout.margin_decay" Committee Payout => payout!(margin_decay) {
        unit: Epochs, bounds: bounds!("0" to "1000000"), default: "0",
        about: "Time in which the margin against a new leader falls to margin_floor; 0 keeps the \
            margin constant.",
    }
    126 "payout.share_1" Committee Payout => payout!(shares[0]) {
        unit: Decimal, bounds: bounds!("0" to "1"), default: "1",
        about: "The leader's share of the miners' pay. Whatever the four shares leave is split \
            among the miners by incentive.",
    }
    127 "payout.share_2" Committee Payout => payout!(shares[1]) {
        unit: Decimal, bounds: bounds!("0" to "1"), default: "0",
        about: "Share of the previous leader.",
    }
    128 "payout.share_3" Committee Payout => payout!(shares[2]) {
        unit: Decimal, bounds: bounds!("0" to "1"), default: "0",
        about: "Share of the leader before the previous one.",
    }
    129 "payout.share_4" Committee Payout => payout!(shares[3]) {
        unit: Decimal, bounds: bounds!("0" to "1"), default: "0",
        about: "Share of the third most recent former leader.",
    }
    130 "records.per_uid" Committee Records => extension!(records_per_uid) {
        unit: Number("records"), bounds: bounds!("0" to "8"), default: "0",
        about: "Small named values, such as a display name, that one participant may publish.",
        hint: "use 4",
    }
    140 "competition.max_bytes" Committee Competition => competition!(max_bytes) {
        unit: Size, bounds: bounds!("4KiB" to "16GiB"), default: "256MiB",
        about: "Largest packed submission.",
    }
    141 "competition.trials" Committee Competition => competition!(trials) {
        unit: Number("submissions"), bounds: bounds!("1" to "8"), default: "3",
        about: "Submissions on trial at once.",
    }
    142 "competition.fetch_epochs" Committee Competition => competition!(fetch_epochs) {
        unit: Epochs, bounds: bounds!("1" to "10000"), default: "10",
        about: "Time for validators to fetch a submission before its trial.",
    }
    143 "competition.work" Committee Competition => competition!(work) {
        unit: Number("expected hashes"), bounds: bounds!("1" to "2^48"), default: "10000000",
        about: "Proof of work for a submission to an empty queue. It grows with the queue.",
    }
    144 "competition.time_limit" Committee Competition => competition!(time_limit_ms) {
        unit: Duration,
        bounds: bounds!("100ms" to "24h", "and at most commit_deadline / (trials + 1)"),
        default: "10s",
        about: "Time for one submission to load and to answer all tasks of a round.",
    }
    145 "competition.memory" Committee Competition => competition!(memory_bytes) {
        unit: Size, bounds: bounds!("64MiB" to "1TiB"), default: "2GiB",
        about: "Memory of a running submission.",
    }
    146 "competition.processes" Committee Competition => competition!(processes) {
        unit: Number("processes"), bounds: bounds!("8" to "4096"), default: "64",
        about: "Processes and threads of a running submission.",
    }
    147 "competition.scratch" Committee Competition => competition!(scratch_bytes) {
        unit: Size, bounds: bounds!("1MiB" to "1TiB"), default: "256MiB",
        about: "Temporary files of a running submission.",
    }
    148 "competition.cores" Committee Competition => competition!(cores) {
        unit: Number("cores"), bounds: bounds!("0" to "1024"), default: "0",
        about: "Processor cores that a running submission sees and can use; 0 is no limit. Another \
            value needs rules = 2 or later.",
        since: Rules::V2,
    }
    149 "competition.load_time" Committee Competition => competition!(load_time_ms) {
        unit: Duration, bounds: bounds!(0 or "100ms" to "24h"), default: "0s",
        about: "Time for a submission to load; with 0, loading counts towards time_limit.",
        since: Rules::V2,
    }
    150 "payout.burn_uid" Committee Payout => payout!(burn_uid) {
        unit: Uid, bounds: bounds!("a genesis participant's uid, or any uid of a [registry]"),
        default: "none",
        about: "Validators give weight to this uid in order to burn part of the miners' pay. Its \
            incentive is destroyed, and it never leads.",
        omits_default: true,
    }
    151 "links.enabled" Committee Links => extension!(links) {
        unit: Flag, default: "false",
        about: "Whether a node's key may be linked to the sr25519 hotkey of a Bittensor wallet.",
    }
    160 "committee.absence_epochs" Committee Committee => extension!(committee.absence_epochs) {
        unit: Epochs, bounds: bounds!(0 or "8" to "1000000"), default: "0",
        about: "Time without a heartbeat after which a validator loses its seat in the committee \
            until it returns; 0 is never.",
        hint: "use 100",
    }
    161 "committee.entry_limit" Committee Committee => extension!(committee.entry_limit) {
        unit: Flag, default: "false",
        about: "Whether new stake is refunded if it would give a validator a third of the \
            committee's stake. Genesis validators are exempt.",
    }
    162 "committee.approval" Committee Committee => extension!(committee.approval) {
        unit: Flag, default: "false",
        about: "Whether a new validator can receive stake only if over 2/3 of the committee's \
            stake approves.",
    }
    163 "rewards.halving_epochs" Committee Rewards => extension!(rewards.halving_epochs) {
        unit: Epochs, bounds: bounds!("0" to "4294967295"), default: "0",
        about: "Time from one halving of the emission to the next; 0 is never.",
    }
    164 "rewards.restaking" Committee Rewards => extension!(rewards.restaking) {
        unit: Flag, default: "false",
        about: "Whether a validator's owner may have its pay staked automatically.",
    }
    165 "committee.voting_epochs" Committee Committee => extension!(committee.voting_epochs) {
        unit: Epochs, bounds: bounds!("2" to "1000000"), default: "1000",
        about: "Time that the committee has to approve a proposed revision. Another value than the \
            default needs rules = 2 or later.",
        since: Rules::V2,
    }
    166 "rewards.era_epochs" Committee Rewards => extension!(rewards.era_epochs) {
        unit: Epochs, bounds: bounds!("2" to "4096"), default: "4096",
        about: "Length of an era, whose pay every node keeps as totals. Eras need rules = 3 or \
            later. Use fewer epochs only in tests.",
        since: Rules::V3,
    }
    167 "rewards.least_score" Committee Rewards => extension!(rewards.least_score) {
        unit: Decimal, bounds: bounds!("0" to "0.999999"), default: "0",
        about: "Average score below which a miner earns nothing. Tracks have their own instead, \
            and it does not apply to weights from `weigh`. Needs rules = 6.",
        hint: "use a score between those of a useless miner and a good one, such as 0.1",
        since: Rules::V6,
    }
    170 "serving.least_stake" Committee Serving => extension!(least_stake) {
        unit: Decimal, bounds: bounds!("0" to "0.5"), default: "0",
        about: "Share of the stake that a validator needs for miners to serve its calls and those \
            of its gateways; with 0, miners serve everybody.",
        hint: "use 0.02",
    }
    180 "rules" Committee Governance => extension!(rules) {
        unit: Number("version"), bounds: bounds!("1" to "6"), default: "1",
        about: "Version of the ledger's rules. It can be raised, but never lowered. See \
                docs/OLDER-SUBNETS.md.",
        hint: "use 6; higher versions need a newer release of Ganglion",
        since: Rules::V2,
    }
    190 "competition.keep_loaded" Committee Competition => competition!(keep_loaded) {
        unit: Flag, default: "false",
        about: "Whether submissions may stay loaded between rounds. Needs load_time.",
        since: Rules::V2,
    }
    191 "competition.max_steps" Committee Competition => competition!(max_steps) {
        unit: Number("steps"), bounds: bounds!("0" to "1000000"), default: "0",
        about: "Most actions in an episode; with 0, a task has one answer and no episode.",
        since: Rules::V2,
    }
    192 "competition.environment_time" Committee Competition => competition!(environment_time_ms) {
        unit: Duration, bounds: bounds!(0 or "100ms" to "24h"), default: "0s",
        about: "Time that the environment may spend on one submission's episodes in a scoring \
            round.",
        since: Rules::V2,
    }
    193 "competition.private_epochs" Committee Competition => competition!(private_epochs) {
        unit: Epochs, bounds: bounds!("0" to "1000000"), default: "0",
        about: "Time that a submission must lead before it is public. Others are never released, \
            except that 0 makes all public before rules = 6.",
        since: Rules::V2,
    }
    194 "competition.longest_heat" Committee Competition => competition!(longest_heat) {
        unit: Number("rounds"), bounds: bounds!(0 or "48" to "65535"), default: "0",
        about: "Most rounds of a heat; with 0, it is 16 times the greater of payout.hold and 48. \
            Fewer shorten the longest wait, but prove only larger gains. Needs rules = 6.",
        since: Rules::V6,
    }
    195 "competition.test_size" Committee Competition => competition!(test_size) {
        unit: Number("tasks"), bounds: bounds!("0" to "4294967295"), default: "0",
        about: "Distinct tasks in a fixed test set, or 0 if tasks are always fresh. A winner's \
            gain must be too large to be luck on that set. Needs rules = 6.",
        since: Rules::V6,
    }
    196 "competition.gpu_memory" Committee Competition => competition!(gpu_memory_bytes) {
        unit: Size, bounds: bounds!(0 or "256MiB" to "1TiB"), default: "0B",
        about: "Gives each submission a GPU with at least this much free memory, which every \
            validator must then have; with 0, it gets none. Needs rules = 6.",
        hint: "use 1GiB less than the smallest card that validators may have, such as 15GiB",
        since: Rules::V6,
    }
}
