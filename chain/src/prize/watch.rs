//! Compares the contract with the book, and finds lies, late pay and frozen trials.

use std::collections::BTreeMap;

use super::book::{Explained, Sums};
use super::duty::Line;
use super::{Account, Owner, Queue, Reading};

/// What a referee has seen of one prize since it started.
#[derive(Debug, Default)]
pub(super) struct Watch {
    /// For each coldkey with pay that is due, since when, and the total that it was due then.
    due: BTreeMap<Owner, (u64, u128)>,
    /// Since when the contract has differed from the book.
    differs_since: Option<u64>,
    /// For each coldkey whose note has changed, until when pay may still follow the old one.
    moving: BTreeMap<Owner, u64>,
    /// Each track's queue, and the epoch in which it last changed.
    queues: BTreeMap<u8, (Queue, u64)>,
    pub(super) is_frozen: bool,
    /// Whether a complete book has been compared with the contract.
    has_compared: bool,
}

impl Watch {
    pub(super) fn follow(&mut self, reading: &Reading) {
        let now = reading.cursor.epoch;
        let queues = reading.queues.iter().map(|(track, queue)| {
            let same = self.queues.get(track).filter(|(before, _)| before == queue);
            (*track, (*queue, same.map_or(now, |(_, since)| now.min(*since))))
        });
        self.queues = queues.collect();
        self.is_frozen = self.queues.values().any(|(queue, since)| now - since > queue.patience);
    }

    /// Returns the lines whose pay has been due for over half a slice.
    pub(super) fn late<'a>(&mut self, lines: &'a [Line], now: u64, slice: u64) -> Vec<&'a Line> {
        let due = lines.iter().filter(|line| line.is_due).map(|line| {
            let unmet = self.due.get(&line.owner).filter(|(_, total)| line.standing.paid < *total);
            (line.owner, unmet.copied().unwrap_or((now, line.vote.total)))
        });
        self.due = due.collect();

        let is_late = |since: &(u64, u128)| now > since.0 + slice / 2;
        lines.iter().filter(|line| self.due.get(&line.owner).is_some_and(is_late)).collect()
    }

    /// Returns the part of `paid` that the book has not explained for half a slice. Until then,
    /// other referees may just have read a slice or a note earlier.
    pub(super) fn unexplained(
        &mut self,
        sums: &mut Sums,
        (lines, is_complete): (&[Line], bool),
        paid: u128,
        (now, slice): (u64, u64),
    ) -> Option<u128> {
        let explained = sums.explained.get_or_insert_default();
        self.moving.retain(|_, until| now < *until);

        let mut accounted = 0;
        for Line { owner, vote, standing, .. } in lines {
            // A referee cannot know the notes that payments followed while it was away.
            let elsewhere = standing.paid.saturating_sub(standing.received);
            let earlier = if self.has_compared { 0 } else { elsewhere };
            let own =
                explained.entry(*owner).or_insert(Explained { account: vote.to, earlier, lost: 0 });
            if ![Account::default(), vote.to]
                .contains(&std::mem::replace(&mut own.account, vote.to))
            {
                // Others may have followed the new note first.
                own.lost = own.lost.saturating_sub(standing.received);
                self.moving.insert(*owner, now + slice);
            }

            if self.moving.contains_key(owner) {
                own.earlier = elsewhere.saturating_sub(own.lost);
            }
            own.lost = elsewhere.saturating_sub(own.earlier);
            accounted += vote.total.min(standing.paid - own.lost);
        }
        self.has_compared |= is_complete;

        let lost = explained.values().map(|own| own.lost).sum();
        let excess = paid.saturating_sub(accounted).max(lost);
        self.differs_since = (excess > 0).then(|| self.differs_since.unwrap_or(now));
        self.differs_since.filter(|since| now > since + slice / 2).map(|_| excess)
    }
}
