//! Divides a sponsor's prize under `rules = 5`, as if every epoch were a deadline
//! (`docs/spec/competitions.md`, "Older rules"). The ledger's own pay does not depend on it.
//!
//! Entries that still wait when the rules rise to 6 keep this promise, so the standings carry its
//! terms until the last of them is decided.

use std::collections::BTreeMap;

use ganglion_types::extensions::{MILLION, Rules};
use ganglion_types::{Coldkey, Epoch, PayoutRules, TrackId, Uid, inject, proto};

use crate::ledger::contest::{Standings, recent};
use crate::ledger::result::EpochResult;
use crate::ledger::split::split;
use crate::ledger::state::State;
use crate::ledger::tracks::TrackState;

/// What a track's standings add under `rules = 5`, so that results suffice to divide a prize.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::ledger) struct PrizeTerms {
    burn: u32,
    /// Whether `payout.shares` is other than `[1]`.
    is_shared: bool,
    /// Whether the leader's pay is burned for its scores.
    has_failed: bool,
    /// The epoch in which the lead was last taken, even if it has ended since; 0 if it never was.
    won_at: Epoch,
    /// The epoch in which that winner was submitted, or `won_at` if that was under `rules = 6`.
    submitted_at: Epoch,
}

impl PrizeTerms {
    pub(in crate::ledger::contest) fn of(
        track: TrackState<'_>,
        rules: &PayoutRules,
    ) -> Option<Self> {
        let winner = track.leader().or(track.former_leaders().first());
        let won_at = winner.map_or(Epoch::GENESIS, |reign| reign.since);
        // An entry from before rules 3 has no date, but is older than all epochs that count.
        let entry = winner.and_then(|reign| reign.entry);
        let submitted_at = entry.map_or(Epoch::GENESIS, |entry| entry.submitted_at);

        let state = track.state;
        let has_terms = state.rules() == Rules::V5 || state.lead.back_pay_through.is_some();
        inject!(Bug::BackPayOutlastsMove, has_terms = state.rules() >= Rules::V5);
        (has_terms && state.compares_mean_scores()).then(|| Self {
            burn: rules.burn,
            is_shared: rules.shares != PayoutRules::LEADER.shares,
            has_failed: recent::has_failed(track, rules.hold),
            won_at,
            submitted_at: if has_back_pay(state, submitted_at) { submitted_at } else { won_at },
        })
    }

    pub(in crate::ledger::contest) fn to_proto(self) -> proto::PrizeTerms {
        proto::PrizeTerms {
            burn: self.burn,
            shared: self.is_shared,
            failed: self.has_failed,
            won_at: self.won_at.get(),
            submitted_at: self.submitted_at.get(),
        }
    }

    pub(in crate::ledger::contest) const fn from_proto(proto: proto::PrizeTerms) -> Self {
        Self {
            burn: proto.burn,
            is_shared: proto.shared,
            has_failed: proto.failed,
            won_at: Epoch::new(proto.won_at),
            submitted_at: Epoch::new(proto.submitted_at),
        }
    }
}

/// Whether an entry that was submitted in this epoch is paid from then on if it wins.
fn has_back_pay(state: &State, submitted_at: Epoch) -> bool {
    !state.has_heats() || Some(submitted_at) <= state.lead.back_pay_through
}

/// Runs at the end of an epoch, and notes whether any entry from rules 5 is still undecided.
pub(in crate::ledger::contest) fn follow(state: &mut State, before: &State) {
    if before.rules() == Rules::V5 && state.has_heats() {
        inject!(Bug::BackPayEndsAtMove, return);
        state.lead.back_pay_through = Some(state.next_epoch());
    }
    if state.lead.back_pay_through.is_some() && waiting(state).next().is_none() {
        state.lead.back_pay_through = None;
    }
}

/// Why an epoch's prize cannot be counted from submission.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PrizeError {
    /// Its result lacks the terms.
    #[error("epoch {0} is not one of a competition under rules 5")]
    NoTerms(Epoch),
    /// Others than the leader had a share.
    #[error("payout.shares was not [1] in epoch {0}")]
    Shared(Epoch),
}

/// Where a part of a prize goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Recipient {
    /// To a winner's coldkey.
    Coldkey(Coldkey),
    /// To nobody, because of `payout.burn`, or for want of a leader that works.
    Burned,
    /// To nobody, because the epoch had no emission.
    Unearned,
    /// To nobody yet: an entry that was submitted to this track by then still waits.
    Unsettled(TrackId),
}

/// An entry that can claim epochs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entrant {
    /// Its track.
    pub track: TrackId,
    /// Its miner.
    pub uid: Uid,
    /// The epoch of its record; 0 if it came with a relaunch.
    pub submitted_at: Epoch,
}

/// Returns the entries that are queued or on trial, and get back pay if they win.
pub fn waiting(state: &State) -> impl Iterator<Item = Entrant> {
    let rows = state
        .submissions
        .iter()
        .filter(|(_, row)| row.status.is_pending() && has_back_pay(state, row.submitted_at));
    rows.map(|(&uid, row)| Entrant {
        track: state.track_of(uid),
        uid,
        submitted_at: row.submitted_at,
    })
}

/// The last of a track's winners that was submitted by some epoch.
#[derive(Clone, Copy, Debug)]
struct Claim {
    /// The epochs for which that is the same winner, without the second.
    epochs: (Epoch, Epoch),
    won_at: Epoch,
    /// `None` if it won too early to claim any of them.
    coldkey: Option<Coldkey>,
}

/// Finds the recipients of epochs' prizes, as of a state.
#[derive(Debug)]
pub struct Settlement<'a, R> {
    state: &'a State,
    /// Returns the certified result of an epoch up to that of the state.
    read: R,
    claims: BTreeMap<TrackId, Claim>,
}

impl<'a, R, E> Settlement<'a, R>
where
    R: FnMut(Epoch) -> Result<EpochResult, E>,
    E: From<PrizeError>,
{
    /// `read` is asked for a few results per winner, from the epoch being divided on.
    pub const fn new(state: &'a State, read: R) -> Self {
        Self { state, read, claims: BTreeMap::new() }
    }

    /// Divides the `prize` of one epoch, exactly. Only unsettled parts change with a later state.
    ///
    /// # Errors
    /// The epoch's rules do not allow it, or `read` failed.
    pub fn divide(&mut self, result: &EpochResult, prize: u64) -> Result<Vec<(Recipient, u64)>, E> {
        let epoch = result.header.epoch;
        let tracks = self.tracks_of(result);
        let shares: Vec<u64> = tracks.iter().map(|(_, share, _)| (*share).into()).collect();

        let mut parts = Vec::new();
        for ((track, _, standings), part) in tracks.into_iter().zip(split(prize, &shares)) {
            let terms = standings.and_then(|all| all.prize).ok_or(PrizeError::NoTerms(epoch))?;
            if terms.is_shared {
                return Err(PrizeError::Shared(epoch).into());
            }
            if result.header.emitted.is_zero() {
                parts.push((Recipient::Unearned, part));
                continue;
            }

            let recipient = if self.is_settled(track, epoch) {
                self.owner(result, track)?.map_or(Recipient::Burned, Recipient::Coldkey)
            } else {
                Recipient::Unsettled(track)
            };
            let kept = [MILLION.saturating_sub(terms.burn), terms.burn].map(u64::from);
            parts.extend([recipient, Recipient::Burned].into_iter().zip(split(part, &kept)));
        }
        Ok(parts)
    }

    /// Returns who gets a track's part of an epoch, unless an entry that still waits wins.
    ///
    /// # Errors
    /// `read` failed.
    pub fn owner(&mut self, result: &EpochResult, track: TrackId) -> Result<Option<Coldkey>, E> {
        let standings = self.standings(result, track);
        let has_failed = standings.and_then(|all| all.prize).is_some_and(|terms| terms.has_failed);
        let paid = if has_failed { None } else { leader(result, standings) };

        let winner = self.winner(track, result.header.epoch)?;
        inject!(Bug::BurnedPrizeNotClaimed, winner = paid.and(winner));
        Ok(winner.or(paid))
    }

    /// Returns the entries that took the lead in a result's epoch.
    pub fn winners(&self, result: &EpochResult) -> Vec<(Entrant, Coldkey)> {
        let winners = self.tracks_of(result).into_iter().filter_map(|(track, _, standings)| {
            let terms = standings?.prize.filter(|terms| terms.won_at == result.header.epoch)?;
            let uid = standings?.leader?.uid;
            Some((
                Entrant { track, uid, submitted_at: terms.submitted_at },
                leader(result, standings)?,
            ))
        });
        winners.collect()
    }

    /// Each track that was active in a result, with its share and standings.
    fn tracks_of(&self, result: &EpochResult) -> Vec<(TrackId, u32, Option<Standings>)> {
        let extensions = &result.header.extensions;
        let named = extensions.track_results().filter_map(|track| {
            Some((TrackState::named(self.state, track.name())?.id, track.share, track.standings))
        });
        let named: Vec<_> = named.collect();
        if named.is_empty() { vec![(TrackId::FIRST, MILLION, extensions.standings)] } else { named }
    }

    fn is_settled(&self, track: TrackId, epoch: Epoch) -> bool {
        inject!(Bug::PrizeSettledEarly, return true);
        !waiting(self.state).any(|entry| entry.submitted_at <= epoch && entry.track == track)
    }

    /// The last entry that was submitted by `epoch`, and took the lead afterwards.
    fn winner(&mut self, track: TrackId, epoch: Epoch) -> Result<Option<Coldkey>, E> {
        inject!(Bug::PrizeFromVerdict, return Ok(None));
        let known = self.claims.get(&track).copied();
        let claim = match known.filter(|claim| (claim.epochs.0..claim.epochs.1).contains(&epoch)) {
            Some(claim) => claim,
            None => self.find_claim(track, epoch)?,
        };
        self.claims.insert(track, claim);
        Ok(if claim.won_at > epoch { claim.coldkey } else { None })
    }

    /// Entries win in the order of their submission, so a binary search finds the last result whose
    /// winner was submitted by `epoch`. A retired track has no later results.
    fn find_claim(&mut self, track: TrackId, epoch: Epoch) -> Result<Claim, E> {
        let mut low = epoch.get();
        let mut high = self.state.next_epoch().get();
        let mut won_at = Epoch::GENESIS;
        let mut next_submitted = self.state.next_epoch();
        while high.saturating_sub(low) > 1 {
            let middle = low.midpoint(high);
            let result = (self.read)(Epoch::new(middle))?;
            match self.standings(&result, track).and_then(|standings| standings.prize) {
                Some(terms) if terms.submitted_at <= epoch => {
                    low = middle;
                    won_at = terms.won_at;
                }
                later => {
                    high = middle;
                    next_submitted = later.map_or(next_submitted, |terms| terms.submitted_at);
                }
            }
        }

        let mut coldkey = None;
        if won_at > epoch {
            let result = (self.read)(won_at)?;
            coldkey = leader(&result, self.standings(&result, track));
        }
        Ok(Claim { epochs: (epoch, next_submitted), won_at, coldkey })
    }

    fn standings(&self, result: &EpochResult, track: TrackId) -> Option<Standings> {
        self.tracks_of(result).into_iter().find(|(id, ..)| *id == track)?.2
    }
}

fn leader(result: &EpochResult, standings: Option<Standings>) -> Option<Coldkey> {
    Some(result.row(standings?.leader?.uid)?.coldkey)
}
