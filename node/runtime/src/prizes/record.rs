//! A validator's record `referee`: its account, and the prizes that it has accepted.

use std::fmt;

use ganglion_chain::prize::{Account, Summary, Terms};

/// The record's name.
pub const REFEREE_RECORD: &str = "referee";
/// The prizes that fit into a record.
const OFFERS_MAX: usize = 3;

/// What someone without a chain's node needs to know of a prize. Times are seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Offer {
    pub(super) address: Account,
    pub(super) token: Account,
    pub(super) amount: u128,
    pub(super) decimals: u8,
    pub(super) start: u64,
    pub(super) length: u64,
    pub(super) ends_at: u64,
    pub(super) notice: u64,
    pub(super) is_funded: bool,
}

impl Offer {
    /// Describes a prize that was read from the chain.
    #[must_use]
    pub const fn of(
        address: Account,
        Summary { terms, holdings, .. }: &Summary,
        decimals: u8,
    ) -> Self {
        Self {
            address,
            token: terms.token,
            amount: terms.amount,
            decimals,
            start: terms.start,
            length: terms.end - terms.start,
            ends_at: holdings.ends_at,
            notice: terms.notice,
            // A deposit that no quorum has accepted pays nothing either.
            is_funded: holdings.is_funded && holdings.accepted.count_ones() >= terms.quorum as u32,
        }
    }

    /// Returns what the contract would have released by `time`, if it were not stopped.
    pub(super) fn released(&self, time: u64) -> u128 {
        let Self { amount, start, length, .. } = *self;
        Terms { amount, start, end: start + length, ..Terms::default() }.released(time)
    }

    pub(super) const fn is_stopped(&self) -> bool {
        self.ends_at < self.start + self.length
    }

    fn parse(text: &str) -> Option<Self> {
        let fields: Vec<_> = text.split(',').collect();
        let [address, token, amount, decimals, start, length, ends_at, notice, funded, ..] =
            fields[..]
        else {
            return None;
        };
        let time = |text: &str| text.parse().ok().filter(|time| *time < 1 << 40);
        Some(Self {
            address: address.parse().ok()?,
            token: token.parse().ok()?,
            amount: amount.parse().ok().filter(|amount| *amount < 1 << 96)?,
            decimals: decimals.parse().ok()?,
            start: time(start)?,
            length: time(length).filter(|length| *length > 0)?,
            ends_at: time(ends_at)?,
            notice: time(notice)?,
            is_funded: funded == "1",
        })
    }
}

/// The value of the record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RefereeRecord {
    pub(super) chain_id: u64,
    pub(super) account: Account,
    pub(super) offers: Vec<Offer>,
}

impl RefereeRecord {
    /// Lists those of the prizes that end last.
    #[must_use]
    pub fn new(chain_id: u64, account: Account, mut offers: Vec<Offer>) -> Self {
        offers.sort_by_key(|offer| std::cmp::Reverse(offer.ends_at));
        offers.truncate(OFFERS_MAX);

        let mut record = Self { chain_id, account, offers };
        while record.to_string().len() > ganglion_types::extensions::RECORD_VALUE_BYTES {
            record.offers.pop();
        }
        record
    }

    /// Reads a record, and skips its invalid prizes.
    #[must_use]
    pub fn parse(value: &[u8]) -> Option<Self> {
        let mut words = str::from_utf8(value).ok()?.split(' ');
        let chain_id = words.next()?.parse().ok()?;
        let account = words.next()?.parse().ok()?;

        let mut offers: Vec<_> = words.take(OFFERS_MAX).filter_map(Offer::parse).collect();
        offers.sort_unstable();
        offers.dedup_by_key(|offer| offer.address);
        Some(Self { chain_id, account, offers })
    }
}

impl fmt::Display for RefereeRecord {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.chain_id, self.account)?;
        for offer in &self.offers {
            let Offer { address, token, amount, decimals, start, length, ends_at, notice, .. } =
                offer;
            let funded = u8::from(offer.is_funded);
            write!(
                f,
                " {address},{token},{amount},{decimals},{start},{length},{ends_at},{notice},{funded}"
            )?;
        }
        Ok(())
    }
}
