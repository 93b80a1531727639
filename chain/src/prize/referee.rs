//! The referee: serves its prizes in turn with one key, and decides when to look at them again.
//!
//! Each step starts from the contract's present state, so a crash, a lost transaction or a
//! reorganisation needs no handling of its own.

use std::collections::BTreeMap;

use ganglion_types::Coldkey;

use super::duty::{Prize, World};
use super::outcome::Setback;
use super::pace::{Outage, USUAL_SLICE, inclusion_timeout};
use super::{Account, Alert, Book, Cursor, Escrows, Head, Outcome, Reading, Slice, Terms};

/// What a referee wants from the ledger.
#[derive(Clone, Copy, Debug)]
pub struct Wanted<'a> {
    /// The prize's terms.
    pub terms: &'a Terms,
    /// How far it has read.
    pub cursor: &'a Cursor,
    /// The next slice, unless all are read.
    pub slice: Option<Slice>,
    /// Whether that slice is over on the chain.
    pub is_due: bool,
    /// Whether claims wait, so that wins matter.
    pub has_claims: bool,
}

/// A referee's node.
#[expect(clippy::missing_errors_doc, reason = "an error is a sentence for the operator")]
pub trait Host {
    /// Reads the ledger. It must fail rather than skip anything.
    fn read(&mut self, wanted: Wanted<'_>) -> Result<Reading, String>;

    /// Asks peers for newer notes of these coldkeys.
    fn share_notes(&mut self, chain_id: u64, of: &[Coldkey]);

    /// Returns the account and serial of a coldkey's newest note.
    fn note(&mut self, chain_id: u64, of: Coldkey) -> Option<(Account, u64)>;

    /// Stores the book durably.
    fn save(&mut self, book: &Book) -> Result<(), String>;
}

/// A referee of several prizes, with one key.
#[derive(Debug, Default)]
pub struct Referee {
    book: Book,
    saved: Book,
    prizes: BTreeMap<Account, Prize>,
    /// The highest block that the provider has shown.
    head: Option<Head>,
    /// Why the provider has not taken the pending transaction, with the prize that it is for. Reads
    /// can succeed meanwhile, so without this a provider that refuses to send would look well.
    unsent: Option<(Account, Setback)>,
    outage: Outage,
    pause: Option<u64>,
}

impl Referee {
    /// Continues from a stored book. An empty one is rebuilt from the ledger.
    #[must_use]
    pub fn new(book: Book) -> Self {
        Self { saved: book.clone(), book, ..Self::default() }
    }

    /// Returns the seconds from the last step to the next, or `None` if there is nothing to do until
    /// the accepted prizes change.
    #[must_use]
    pub const fn pause(&self) -> Option<u64> {
        self.pause
    }

    /// Looks at each `accepted` prize, which comes with its budget in wei, and sends at most one
    /// transaction. Without an unfinished prize, it asks the chain nothing.
    pub fn step(
        &mut self,
        chain: &dyn Escrows,
        host: &mut dyn Host,
        accepted: &BTreeMap<Account, u128>,
    ) -> Outcome {
        self.prizes.retain(|address, _| accepted.contains_key(address));
        // Settings can be lost and entered again, but a pruned node cannot rebuild sums.
        self.book.prizes.retain(|address, sums| accepted.contains_key(address) || !sums.is_closed);

        let mut active = accepted.clone();
        active.retain(|address, _| !self.prizes.entry(*address).or_default().is_finished);
        let mut setbacks = Vec::new();
        let mut unreadable = None;
        if !active.is_empty() {
            let head = self.read_head(chain).inspect_err(|cause| unreadable = Some(cause.clone()));
            let served = head.and_then(|head| {
                self.serve(&mut World { chain, host, head }, &active, &mut setbacks)
            });
            if let Err(setback) = served {
                setbacks.extend(active.keys().map(|address| (*address, setback.clone())));
            }
        }

        let mut outcome = Outcome::default();
        for (address, prize) in &self.prizes {
            outcome.alerts.extend(prize.alerts.iter().map(|alert| (*address, alert.clone())));
            if prize.summary.holdings.ends_at > 0 {
                outcome.prizes.insert(*address, prize.summary.clone());
            }
        }

        let has_failed = setbacks.iter().any(|(_, it)| matches!(it, Setback::Outage(_)));
        let is_down = has_failed && self.outage.is_lasting();
        for (address, setback) in setbacks {
            let alert = match setback {
                Setback::Alert(alert) => alert,
                Setback::Outage(reason) if is_down => Alert::Stalled(reason),
                Setback::Outage(_) => continue,
            };
            if !outcome.alerts.contains(&(address, alert.clone())) {
                outcome.alerts.push((address, alert));
            }
        }

        // The last reading stays on show only while the provider may just be late.
        let is_old = unreadable.is_some_and(|cause| is_down || matches!(cause, Setback::Alert(_)));
        outcome.head = if accepted.is_empty() || is_old { None } else { self.head };
        self.pause = self.choose_pause(has_failed);
        outcome
    }

    /// Returns the shortest slice among the unfinished prizes.
    fn shortest_slice(&self) -> u64 {
        let active = self.prizes.values().filter(|prize| !prize.is_finished);
        let slices = active.map(|prize| prize.summary.terms.slice).filter(|slice| *slice > 0);
        slices.min().unwrap_or(USUAL_SLICE)
    }

    fn choose_pause(&mut self, has_failed: bool) -> Option<u64> {
        if has_failed {
            return Some(self.outage.pause(self.shortest_slice()));
        }
        self.outage = Outage::default();

        let head = self.head.unwrap_or_default();
        let active = self.prizes.values_mut().filter(|prize| !prize.is_finished);
        active.map(|prize| prize.pause(&head)).min()
    }

    /// Returns the newest block, unless it is below one that the provider has shown.
    fn read_head(&mut self, chain: &dyn Escrows) -> Result<Head, Setback> {
        let head = chain.head()?;
        // A lagging endpoint would show a used nonce, and pay that has been made as due.
        if self.head.is_some_and(|highest| head.height < highest.height) {
            return Err(Setback::outage(
                "the chain's node has fallen behind blocks that it has shown",
            ));
        }
        self.head = Some(head);
        Ok(head)
    }

    /// Serves the `active` prizes, and adds what fails for one of them to `setbacks`.
    fn serve(
        &mut self,
        world: &mut World<'_>,
        active: &BTreeMap<Account, u128>,
        setbacks: &mut Vec<(Account, Setback)>,
    ) -> Result<(), Setback> {
        let World { chain, head, .. } = *world;
        self.book.settle_pending(chain, &head)?;

        // With a budget of 0, the operator has asked that nothing more be sent.
        let is_wanted = |address: &Account| active.get(address).is_some_and(|budget| *budget > 0);
        self.unsent.take_if(|(address, _)| !is_wanted(address));
        let mut has_attempted = false;

        let slice = self.shortest_slice();
        let mut is_free = !self.book.is_waiting(&head, inclusion_timeout(slice));
        let mut order: Vec<_> = active.iter().collect();
        order.sort_by_key(|(address, _)| self.prizes.get(address).map(|prize| prize.served_at));
        for (&address, &budget) in order {
            let prize = self.prizes.entry(address).or_default();
            let sums = self.book.prizes.entry(address).or_default();
            let earlier_alerts = std::mem::take(&mut prize.alerts);

            let served = match prize.plan(world, address, sums, budget) {
                Ok(Some(call)) if is_free => {
                    let earlier = self.book.pending.clone();
                    let sent = prize.send(world, &mut self.book, (address, budget), call);
                    if self.book.pending != earlier {
                        has_attempted = true;
                        self.unsent = sent.clone().err().map(|setback| (address, setback));
                    }
                    sent.map(|has_sent| is_free = !has_sent)
                }
                Ok(Some(_)) => Ok(()),
                Ok(None) => {
                    // The other referees have done what this one failed to send.
                    self.unsent.take_if(|(unsent, _)| *unsent == address);
                    Ok(())
                }
                Err(setback) => {
                    // An alert that a failed request cleared would never last long enough to page.
                    if matches!(setback, Setback::Outage(_)) {
                        prize.keep_alerts(earlier_alerts);
                    }
                    Err(setback)
                }
            };
            setbacks.extend(served.err().map(|setback| (address, setback)));
        }

        if self.book != self.saved {
            world.host.save(&self.book).map_err(Setback::stalled)?;
            self.saved.clone_from(&self.book);
        }

        // This follows the save, because no attempt may leave the node before it is stored.
        if !has_attempted && let Some((address, setback)) = self.unsent.clone() {
            self.unsent = self.book.resubmit(chain, setback).err().map(|cause| (address, cause));
            setbacks.extend(self.unsent.clone());
        }
        Ok(())
    }
}
