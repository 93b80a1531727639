//! Response types of `GET /v1/prizes`, `GET /v1/prizes/pay` and `GET /v1/payees`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::states::PrizeState;

/// The prizes that validators referee, and what a new one needs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PrizesReport {
    /// The subnet id.
    pub subnet: String,
    /// The id of the subnet that this one continues after a relaunch.
    pub parent: Option<String>,
    /// At most 8 prizes that validators report, by descending stake, after this node's own.
    pub prizes: Vec<PrizeRow>,
    /// The committee members that offer to referee, by descending stake.
    pub referees: Vec<RefereeRow>,
    /// What the rules in force mean for a prize.
    pub fit: PrizeFit,
}

/// One prize, and how to show it. Times are Unix seconds. Every text is plain text, even if it looks
/// like markup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = PrizeEntry)]
pub struct PrizeRow {
    /// The address of its contract.
    pub address: String,
    /// The id of its EVM chain.
    pub chain_id: u64,
    /// The address of its ERC-20 token.
    pub token: String,
    /// The amount for the whole period, in whole tokens, as a decimal.
    pub amount: String,
    /// The start of the period.
    pub start: u64,
    /// The end of the period, or of the notice if the sponsor has stopped it.
    pub ends_at: u64,
    /// Whether the whole deposit is in a final block, and a quorum has accepted.
    pub funded: bool,
    /// Whether this node read it from the chain. If not, it is only the validators' word.
    pub checked: bool,
    /// The share of the committee's stake that reports it, in millionths.
    pub reporting_stake_ppm: u32,
    /// What it pays, and for how long that is certain.
    pub offer: String,
    /// Who says so.
    pub source: String,
    /// Whether this is the prize to show first. At most one is, and only a committed one.
    pub headline: bool,
    /// `committed`, `withdrawable`, `unconfirmed`, `unfunded` or `ended`. Others may be added.
    #[schema(value_type = String)]
    pub state: PrizeState,
    /// That state for people, as in `committed for 23m`.
    pub state_text: String,
    /// Whether this node has checked it, or over half of the stake reports the same figures.
    pub confirmed: bool,
    /// Whether the sponsor has brought its end forward.
    pub stopped: bool,
    /// What is still to be won: the whole tokens that time has yet to release, less `payout.burn`,
    /// as a decimal. It is null unless the prize is confirmed and funded.
    pub remaining: Option<String>,
    /// That amount rounded, as in `5,520 USDC`, or `5,520 tokens` without a `token_name`.
    pub remaining_text: Option<String>,
    /// The whole amount, in the same form.
    pub amount_text: String,
    /// The name of a well-known chain.
    pub chain_name: Option<String>,
    /// The chain for people, as in `Base (chain 8453)`.
    pub chain_text: String,
    /// The name of a stablecoin whose issuer lists this address on this chain.
    pub token_name: Option<String>,
    /// What any other token calls itself, if this node has read that. Never show it as its name.
    pub claimed_symbol: Option<String>,
    /// The token's address, with its name or its claim.
    pub token_text: String,
    /// One line with the amounts, the end and the state.
    pub summary: String,
}

/// A miner's pay from each prize.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PrizePayReport {
    /// The miner's coldkey.
    pub coldkey: String,
    /// The last certified epoch.
    pub epoch: u64,
    /// The prizes, with the headline first. There are none for a coldkey that does not mine, unless
    /// it has a payout address or is known to have earned something.
    pub prizes: Vec<PrizePay>,
}

/// A miner's pay from one prize. Amounts are whole tokens as decimals, and their texts are rounded.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PrizePay {
    /// The address of the prize's contract.
    pub address: String,
    /// The id of its EVM chain.
    pub chain_id: u64,
    /// Its amount and chain, as in `7,200 USDC on Base (chain 8453)`.
    pub title: String,
    /// The token's address, with its name or its claim.
    pub token_text: String,
    /// The prize's `state` in `GET /v1/prizes`.
    #[schema(value_type = String)]
    pub state: PrizeState,
    /// Whether this node read the prize from the chain.
    pub checked: bool,
    /// Whether it did, or over half of the stake reports it. Otherwise the prize may be invented.
    pub confirmed: bool,
    /// What the contract has paid the coldkey; null unless this node's referee has read it.
    pub paid: Option<String>,
    /// The text of `paid`.
    pub paid_text: Option<String>,
    /// What is settled and not paid yet; null like `paid`.
    pub owed: Option<String>,
    /// Whether the miner holds unsettled epochs, which are its own only if the waiting entries lose.
    /// Only entries that were submitted under rules 5 leave epochs unsettled.
    pub waits_for_trials: bool,
    /// An estimate of their prize; null if there are none, or if this node cannot tell.
    pub unsettled: Option<String>,
    /// The text of `unsettled`.
    pub unsettled_text: Option<String>,
    /// Whether an entry of the miner waits, and would be paid from its submission if it won.
    pub has_waiting_entry: bool,
    /// An estimate of the prize for that wait so far; null like `unsettled`.
    pub if_wins: Option<String>,
    /// The text of `if_wins`.
    pub if_wins_text: Option<String>,
    /// The coldkey's payout address on this chain.
    pub account: Option<String>,
    /// Whether the prize is confirmed, and any pay waits for a payout address.
    pub waits_for_address: bool,
    /// All of this for people.
    pub lines: Vec<PayLine>,
}

/// One statement about a miner's pay.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PayLine {
    /// Its subject, such as `paid` or `unsettled`.
    pub label: String,
    /// Plain text, with commands between backticks.
    pub text: String,
}

/// A validator's record `referee`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefereeRow {
    /// The validator.
    pub uid: u16,
    /// Its share of the committee's stake, in millionths.
    pub stake_ppm: u32,
    /// The chain on which it referees.
    pub chain_id: u64,
    /// The account that it names as its own.
    pub account: String,
}

/// What the rules in force mean for a prize. Times are seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PrizeFit {
    /// Whether this is a competition under rules 5 with `payout.shares = [1]`.
    pub from_submission: bool,
    /// Whether the leader rule is on.
    pub has_leader_rule: bool,
    /// Whether participants can publish records, as notes and referees need.
    pub has_records: bool,
    /// The length of an epoch, rounded up.
    pub epoch: u64,
    /// A week and, under rules 1 to 5, the wait in a full queue.
    pub least_grace: u64,
    /// The number of coldkeys that a slice is likely to pay.
    pub payees: u64,
    /// The part of the miners' pay that `payout.burn` burns, in millionths.
    #[serde(default)]
    pub burn_ppm: u32,
    /// Under the leader rule, the share of the tracks that have no leader, in millionths.
    #[serde(default)]
    pub leaderless_ppm: u32,
    /// The time from a win until a private entry is released; 0 if entries are public at once.
    #[serde(default)]
    pub release_after: u64,
    /// Whether this is a competition under rules 1 to 5, whose entries wait in a queue.
    #[serde(default)]
    pub has_queue: bool,
    /// Whether this is a competition under rules 6 with `payout.shares = [1]`.
    #[serde(default)]
    pub pays_heat_winner: bool,
    /// The length of two heats of a full subnet, for which a beaten leader can stay paid; 0 without
    /// heats.
    #[serde(default)]
    pub longest_wait: u64,
}

impl PrizeFit {
    /// Whether this is a competition under rules 6.
    #[must_use]
    pub const fn has_heats(&self) -> bool {
        self.longest_wait > 0
    }

    /// Whether a prize goes to a competition's best entry alone.
    #[must_use]
    pub const fn pays_best_entry(&self) -> bool {
        self.from_submission || self.pays_heat_winner
    }
}

/// A page of the newest payout notes that this node has seen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PayeesReport {
    /// The notes, as their coldkeys signed them.
    pub notes: Vec<String>,
    /// The value of `after` for the next page; null on the last.
    pub next: Option<String>,
}
