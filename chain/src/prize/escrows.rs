//! What referees and sponsors ask of a chain.

use ganglion_types::Coldkey;

use super::{Account, Terms};
use crate::{AnchorError, Prepared};

/// How long after a prize has closed its referees keep their gas for the refund, in seconds. The
/// limit lets them have it back although a token refuses the refund for good.
const REFUND_PATIENCE: u64 = 60 * 60;

/// The newest block, and this key's account in it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Head {
    /// Its number.
    pub height: u64,
    /// Its time, in Unix seconds.
    pub time: u64,
    /// The number of the newest final block.
    pub final_height: u64,
    /// That block's time.
    pub final_time: u64,
    /// The account's next nonce.
    pub nonce: u64,
    /// Its balance, in wei.
    pub coins: u128,
}

/// The state of one prize.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Holdings {
    /// The end of the period, which a stop brings forward.
    pub ends_at: u64,
    /// The sum of all payments.
    pub paid: u128,
    /// The tokens that it holds, or 0 if the token does not say.
    pub balance: u128,
    /// Whether the token failed to state the balance, as a paused or broken one may.
    pub is_balance_unknown: bool,
    /// One bit for each seat that has accepted.
    pub accepted: u8,
    /// Whether the contract is known to be in a final block.
    pub is_final: bool,
    /// Whether the whole deposit is known to be in a final block, and is still accounted for.
    pub is_funded: bool,
    /// Whether the provider was asked for the final block's state, and no longer has it.
    pub hides_finality: bool,
}

impl Holdings {
    /// Returns the tokens that the deposit lacks in the newest block.
    #[must_use]
    pub const fn shortfall(&self, terms: &Terms) -> u128 {
        terms.amount.saturating_sub(self.balance).saturating_sub(self.paid)
    }

    /// Returns what is released and unpaid at `time`. A lying quorum could take it at once.
    #[must_use]
    pub fn held(&self, terms: &Terms, time: u64) -> u128 {
        terms.released(time.min(self.ends_at)).saturating_sub(self.paid).min(self.balance)
    }

    /// Returns whether the token has confirmed that nothing is left.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.balance == 0 && !self.is_balance_unknown
    }

    /// Returns the time at which payments end, and the refund becomes possible.
    #[must_use]
    pub const fn closes_at(&self, terms: &Terms) -> u64 {
        self.ends_at + terms.grace
    }

    /// Returns until when a referee with this `budget` must keep its gas for the prize.
    #[must_use]
    pub const fn needs_gas_until(&self, terms: &Terms, budget: u128) -> u64 {
        let awaits_refund = budget > 0 && !self.is_empty();
        self.closes_at(terms) + if awaits_refund { REFUND_PATIENCE } else { 0 }
    }

    /// Returns whether payments have ended at `time`, so that the rest can be refunded.
    #[must_use]
    pub const fn is_closed(&self, terms: &Terms, time: u64) -> bool {
        time >= self.closes_at(terms)
    }

    /// Returns whether it is safe to ask for the deposit.
    #[must_use]
    pub fn is_ready(&self, terms: &Terms) -> bool {
        self.is_final && self.accepted.count_ones() >= terms.quorum.into()
    }
}

/// A referee's word on one coldkey.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Vote {
    /// The account of the coldkey's newest note.
    pub to: Account,
    /// That note's serial.
    pub serial: u64,
    /// All that the coldkey has earned.
    pub total: u128,
}

/// One line of a report.
pub type Row = (Coldkey, Vote);

/// What the contract has on one coldkey.
#[derive(Clone, Copy, Debug, Default)]
pub struct Standing {
    /// All that it has been paid.
    pub paid: u128,
    /// The serial of the note that its last payment followed.
    pub serial: u64,
    /// The part of `paid` that went to the account that was asked about.
    pub received: u128,
    /// The last vote of the seat that was asked about.
    pub vote: Vote,
}

/// A transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Call {
    /// Reports rows to a prize from a seat. Without rows, it only accepts the seat.
    Report(Account, u8, Vec<Row>),
    /// Returns a prize's balance of a token to its sponsor.
    Refund(Account, Account),
    /// Gives notice of a prize's end.
    Stop(Account),
    /// Deploys a prize.
    Create(Box<Terms>),
    /// Sends wei to an account.
    Coins(Account, u128),
}

/// A chain with prizes, and one key on it. Every call blocks.
#[expect(clippy::missing_errors_doc, reason = "each fails if a request does")]
pub trait Escrows: Send {
    /// Returns the key's account, or zero without a key.
    fn account(&self) -> Account;

    /// Checks the chain's id, and returns its newest block.
    fn head(&self) -> Result<Head, AnchorError>;

    /// Returns a prize's terms, or `None` if the address has no contract. Fails with
    /// [`AnchorError::Mismatch`] unless our constructor and those terms give that address.
    fn terms(&self, prize: Account) -> Result<Option<Terms>, AnchorError>;

    /// Returns what a token calls itself, which proves nothing. It is `None` unless that is 1 to 32
    /// printable ASCII characters.
    fn symbol(&self, token: Account) -> Result<Option<String>, AnchorError>;

    /// Returns a prize's state at `head`.
    fn holdings(&self, prize: Account, terms: &Terms, head: &Head)
    -> Result<Holdings, AnchorError>;

    /// Returns the standing at `head` of each coldkey, given with an account.
    fn standings(
        &self,
        prize: Account,
        head: &Head,
        seat: u8,
        of: &[(Coldkey, Account)],
    ) -> Result<Vec<Standing>, AnchorError>;

    /// Simulates the transfer of an amount of a token, from the first account to the second.
    fn can_transfer(
        &self,
        token: Account,
        between: (Account, Account),
        amount: u128,
    ) -> Result<bool, AnchorError>;

    /// Returns the gas of a transfer from `holder` to an account that has never had the token, or
    /// `None` if the token or the provider refuses to simulate that.
    fn transfer_gas(&self, token: Account, holder: Account) -> Result<Option<u64>, AnchorError>;

    /// Simulates a call, and returns its gas, or `None` if it would fail.
    fn estimate(&self, call: &Call) -> Result<Option<u64>, AnchorError>;

    /// Returns the highest fee per unit of gas that a transaction would offer now.
    fn fee(&self) -> Result<u128, AnchorError>;

    /// Signs a call. It outbids the signed transaction `replaces`, unless that is empty.
    fn prepare(
        &self,
        call: &Call,
        gas: u64,
        nonce: u64,
        replaces: &[u8],
    ) -> Result<Prepared, AnchorError>;

    /// Sends a signed transaction.
    fn submit(&self, prepared: &Prepared) -> Result<(), AnchorError>;

    /// Returns the fees of those transactions that have a receipt.
    fn cost(&self, transactions: &[[u8; 32]]) -> Result<u128, AnchorError>;
}

/// What the commands need besides.
#[expect(clippy::missing_errors_doc, reason = "each fails if a request does")]
pub trait Sponsoring: Escrows {
    /// Returns the chain's id.
    fn chain_id(&self) -> u64;

    /// Returns the address that a prize with these terms has.
    fn address_of(&self, terms: &Terms) -> Account;

    /// Returns a call's recipient and data, for a wallet.
    fn encode(&self, call: &Call) -> (Account, Vec<u8>);

    /// Returns a token's decimal places, or `None` if it states none.
    fn decimals(&self, token: Account) -> Result<Option<u8>, AnchorError>;

    /// Returns what a unit of gas costs now, in wei. That is less than [`Escrows::fee`] offers.
    fn price(&self) -> Result<u128, AnchorError>;

    /// Returns whether a transaction of this key waits in the provider's pool.
    fn has_pending(&self) -> Result<bool, AnchorError>;

    /// Signs a transfer of `coins` less the transfer's own highest fee. Returns it with its amount,
    /// or `None` if nothing would be left.
    fn prepare_withdrawal(
        &self,
        to: Account,
        coins: u128,
        gas: u64,
        nonce: u64,
    ) -> Result<Option<(Prepared, u128)>, AnchorError>;

    /// Returns whether a transaction has succeeded, or `None` while it is in no block.
    fn has_succeeded(&self, transaction: &[u8; 32]) -> Result<Option<bool>, AnchorError>;

    /// Returns an account's balance of a token, or with `None`, in wei.
    fn balance(&self, token: Option<Account>, of: Account) -> Result<u128, AnchorError>;
}
