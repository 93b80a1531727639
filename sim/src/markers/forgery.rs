//! Cheats that the production code has no behaviour for: false task seeds, and sheets with altered
//! fields.

use ganglion_subnet::Channel;
use ganglion_subnet::commit_reveal::LOCAL_SEALED;
use ganglion_types::marking::{Lines, NO_SCORE, TOP_SCORE};
use ganglion_types::{
    Body, Canonical as _, Digest, Epoch, Item, Sheet, TaskSeed, Uid, WeightCommit, WeightReveal,
    limits,
};

use crate::byzantine::ALL;
use crate::plan::marking::Cheat;
use crate::random::Random;
use crate::simulation::Simulation;

/// A forged sheet that waits to be revealed.
#[derive(Debug)]
pub(super) struct Forged {
    reveal: WeightReveal,
    /// The first epoch in which the reveal is sent.
    due: u64,
}

impl Simulation {
    /// Returns the forgery that a Byzantine node sends in place of an item, or `None` to send it
    /// unchanged.
    pub(super) fn falsified(&mut self, at: usize, bytes: &[u8]) -> Option<Vec<u8>> {
        let item = Item::from_bytes(bytes, limits::ITEM_BYTES).ok()?;
        if item.body().signer() != self.hotkey(at).as_bytes() {
            return None;
        }
        let plan = &self.markers.as_ref()?.plan;
        let forges = plan.cheats.get(&at) == Some(&Cheat::Forges);
        let body = match item.into_body() {
            Body::TaskSeed(item) if self.random.permille(plan.false_seeds) => {
                self.checkers.marking.events.count("false task seeds sent", 1);
                let seed = Digest::new(item.seed.as_bytes().map(|byte| !byte));
                Body::TaskSeed(TaskSeed { seed, ..item })
            }
            Body::WeightCommit(commit) if forges => {
                Body::WeightCommit(self.forged_commit(at, &commit)?)
            }
            Body::TaskBatch(batch) => {
                self.reveal_forged(at, batch.epoch);
                return None;
            }
            _ => return None,
        };
        Some(Item::sign(self.subnet, body, &self.nodes[at].key).to_bytes())
    }

    /// Creates a commit to a forged sheet. Its higher sequence number overrides the real commit if
    /// both are listed.
    fn forged_commit(&mut self, at: usize, commit: &WeightCommit) -> Option<WeightCommit> {
        let key = (at, commit.epoch);
        if !self.markers.as_ref()?.forged.contains_key(&key) {
            let mut reveal =
                self.sealed(at, commit.epoch).filter(|reveal| !reveal.sheet.is_empty())?;
            let mut sheet = Sheet::decode(&reveal.sheet).ok()?;
            for _ in 0..self.random.below(3) {
                forge(&mut sheet, &mut self.random);
            }
            reveal.sheet = sheet.to_bytes();
            reveal.score_root = Sheet::root(&reveal.sheet);
            let due = commit.epoch.get() + if self.random.permille(200) { 2 } else { 1 };
            self.markers.as_mut()?.forged.insert(key, Forged { reveal, due });
            self.checkers.marking.events.count("sheets forged", 1);
        }
        let commitment = self.markers.as_ref()?.forged[&key].reveal.commitment(&self.subnet);
        Some(WeightCommit { seq: commit.seq + 1, commitment, ..commit.clone() })
    }

    /// Reads the reveal that a node stored for its commit of an epoch.
    fn sealed(&self, at: usize, epoch: Epoch) -> Option<WeightReveal> {
        let stored = self.nodes[at].runner.as_ref()?.host().reader().local(LOCAL_SEALED).ok()??;
        let mut rest = stored.as_slice();
        let mut reveals = std::iter::from_fn(|| {
            let (length, tail) = rest.split_first_chunk()?;
            let (reveal, tail) = tail.split_at_checked(u32::from_be_bytes(*length) as usize)?;
            rest = tail;
            WeightReveal::from_bytes(reveal, limits::ITEM_BYTES).ok()
        });
        reveals.find(|reveal| reveal.epoch == epoch)
    }

    /// Sends the forged sheets that are due in this epoch, and again those of the epoch before.
    fn reveal_forged(&mut self, at: usize, epoch: Epoch) {
        let Some(markers) = &mut self.markers else { return };
        markers.forged.retain(|(by, _), forged| *by != at || forged.due + 1 >= epoch.get());
        let due = markers
            .forged
            .iter()
            .filter(|((by, _), forged)| *by == at && forged.due <= epoch.get());
        let due: Vec<Body> =
            due.map(|(_, forged)| Body::WeightReveal(forged.reveal.clone())).collect();
        for body in due {
            let bytes = Item::sign(self.subnet, body, &self.nodes[at].key).to_bytes();
            self.send(at, (ALL, Channel::Weights, bytes));
        }
    }
}

/// Applies one random alteration to a sheet. The last two kinds can make it inadmissible.
fn forge(sheet: &mut Sheet, random: &mut Random) {
    let columns = sheet.miners.len();
    let kind = random.below(13);
    let marked = sheet.marks.iter_mut().map(|marks| &mut marks.lines);
    let all: Vec<&mut Lines> = sheet.own.iter_mut().chain(marked).collect();
    match kind {
        0..=2 => {
            for score in all.into_iter().flat_map(|lines| &mut lines.scores) {
                *score = match kind {
                    0 => random.below(u64::from(TOP_SCORE) + 1) as u8,
                    1 if random.permille(700) => NO_SCORE,
                    2 if *score != NO_SCORE => score.saturating_sub(20).max(10),
                    _ => *score,
                };
            }
        }
        3 => {
            let tags = all.into_iter().flat_map(|lines| &mut lines.tags);
            tags.for_each(|tag| tag[0] ^= random.below(2) as u8);
        }
        4 => sheet.marks.iter_mut().for_each(|marks| marks.seed = Digest::ZERO),
        5 => {
            sheet.marks.truncate(1);
            let author = Uid::new(random.below(8) as u16);
            sheet.marks.iter_mut().for_each(|marks| marks.author = author);
        }
        6 => sheet.marks.clear(),
        7 => sheet.own = None,
        8 => sheet.reset = true,
        9 => sheet.service = (0..columns).map(|_| random.below(251) as u8).collect(),
        // Shift the uids, so that the first column names a validator.
        10 => sheet.miners.iter_mut().for_each(|uid| *uid = Uid::new(uid.get().saturating_sub(1))),
        11 => sheet.own.iter_mut().for_each(|own| own.scores.extend(vec![0; columns])),
        _ => sheet.marks.iter_mut().for_each(|marks| marks.lines.scores.extend(vec![0; columns])),
    }
}
