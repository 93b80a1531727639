//! The leader rule, the burn, records and submissions, through the public API.

mod burn_uid;
pub(crate) mod frozen;
mod live;
mod outage;
mod prizes;
mod properties;
mod records;
mod relaunch;
mod rules_2;
mod rules_3;
mod rules_4;
mod submissions;
mod tracks;

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{
    EpochResult, Executed, Failure, Outcome, Refusal, RoundScores, Standings, State,
    SubmissionStatus, admissible, execute,
};
use ganglion_types::weights::max_upscale;
use ganglion_types::{
    Body, Competition, Digest, Item, Manifest, Operation, Parameter, PayoutRules, Rao, Sheet, Uid,
    WeightCommit, WeightReveal,
};

use crate::fixture::{Subnet, coldkey, hot, hotkey};
use crate::ledger::{check, decide};

/// The stakes of validators 0 to 3. Validator 0 is a 30 % cartel where a test needs one.
const STAKES: [u64; 4] = [30, 26, 24, 20];
/// The uids of the miners, which come after those of the validators.
const A: u16 = 4;
const B: u16 = 5;
const C: u16 = 6;
const D: u16 = 7;

/// A subnet whose validators commit and reveal the scores that a test gives.
struct Contest {
    subnet: Subnet,
    state: State,
    /// The reveals that are due in the next cut.
    reveals: Vec<Item>,
    last: Option<Executed>,
    results: Vec<EpochResult>,
}

fn payout(manifest: &mut Manifest) -> &mut PayoutRules {
    manifest.hyperparameters.extensions.payout.as_mut().unwrap()
}

fn competition(manifest: &mut Manifest) -> &mut Competition {
    manifest.hyperparameters.extensions.competition.as_mut().unwrap()
}

impl Contest {
    /// Live miners under the leader rule with a `hold` of 3.
    fn live(miners: usize, change: impl FnOnce(&mut Manifest)) -> Self {
        let subnet = Subnet::with(&STAKES.map(|stake| stake * Rao::PER_UNIT), miners, |manifest| {
            let rules = &mut manifest.hyperparameters;
            (rules.commit_reveal_weights_enabled, rules.revision_delay) = (true, 2);
            (rules.max_validators, rules.extensions.payout) = (4, Some(PayoutRules::LEADER));
            payout(manifest).hold = 3;
            change(manifest);
        });
        let state = State::genesis(subnet.manifest.clone()).unwrap();
        Self { subnet, state, reveals: Vec::new(), last: None, results: Vec::new() }
    }

    /// A competition with two trials at once, of 6 epochs each.
    fn of_submissions(miners: usize, change: impl FnOnce(&mut Manifest)) -> Self {
        Self::live(miners, |manifest| {
            let mut rules = Competition::DEFAULT;
            (rules.trials, rules.fetch_epochs, rules.work, rules.time_limit_ms) = (2, 1, 1, 100);
            manifest.hyperparameters.extensions.competition = Some(rules);
            payout(manifest).hold = 6;
            change(manifest);
        })
    }

    /// The uids that validators weigh in the next epoch.
    fn evaluated(&self) -> Vec<Uid> {
        if self.state.hyperparameters().extensions.competition.is_some() {
            return self.state.contestants();
        }
        self.state
            .participants()
            .filter(|(_, participant)| !participant.permit)
            .map(|(uid, _)| uid)
            .collect()
    }

    /// The commits and reveals of an epoch. `score(validator, uid)` is `None` if the validator is absent.
    fn weights(&mut self, score: impl Fn(u16, u16) -> Option<u64>) -> Vec<Item> {
        let (epoch, evaluated) = (self.state.next_epoch().get(), self.evaluated());
        let mut items = std::mem::take(&mut self.reveals);
        for validator in 0..4 {
            let scores =
                evaluated.iter().map(|uid| Some((uid.get(), score(validator, uid.get())?)));
            let Some(mut scores) = scores.collect::<Option<Vec<_>>>() else { continue };
            // From rules 3, a missing score is no longer read as 0.
            let has_zeros = RoundScores::are_revealed(&self.state)
                && self.state.hyperparameters().extensions.rules.number() >= 3;
            scores.retain(|(_, score)| *score > 0 || has_zeros);
            scores.sort_unstable();
            let unused = self.state.hyperparameters().max_allowed_uids - 1;
            if RoundScores::are_revealed(&self.state) {
                let [commit, reveal] = self.with_scores(validator, &scores, |_| {});
                items.push(commit);
                self.reveals.push(reveal);
                continue;
            }
            let row =
                if scores.is_empty() { vec![(unused, u16::MAX)] } else { max_upscale(&scores) };
            items.push(self.subnet.commit_scored(validator, epoch, &row));
            self.reveals.push(self.subnet.reveal_scored(validator, epoch, &row));
        }
        items.retain(|item| admissible(&self.state, item).is_ok());
        items
    }

    /// A commit for the next epoch and its reveal, which carries `scores`, in thousandths.
    fn with_scores(
        &self,
        validator: u16,
        scores: &[(u16, u64)],
        change: impl Fn(&mut WeightReveal),
    ) -> [Item; 2] {
        let means = scores
            .iter()
            .map(|(uid, score)| (Uid::new(*uid), u32::try_from(score * 1_000).unwrap()));
        let scores = RoundScores { leaves: Digest::ZERO, means: means.collect() };
        let mut row = scores.weights_in(&self.state);
        if row.is_empty() {
            row.push((self.state.hyperparameters().max_allowed_uids - 1, u16::MAX));
        }
        let epoch = self.state.next_epoch();
        let plain = self.subnet.reveal_scored(validator, epoch.get(), &row);
        let Body::WeightReveal(mut reveal) = plain.body().clone() else { panic!("not a reveal") };
        reveal.sheet = scores.to_bytes();
        reveal.score_root = Sheet::root(&reveal.sheet);
        change(&mut reveal);
        let (signer, commitment) = (reveal.signer, reveal.commitment(self.state.subnet()));
        let commit = WeightCommit { signer, mechid: 0, epoch, seq: epoch.get(), commitment };
        [Body::WeightCommit(commit), Body::WeightReveal(reveal)]
            .map(|body| self.subnet.item(body, &hot(validator)))
    }

    fn close(&mut self, items: &[Item]) {
        let executed = execute(&self.state, self.state.chain().time + 1, items).unwrap();
        check(&self.state, &executed, items);
        self.state = decide(executed.clone());
        let (manifest, rows) = (self.state.manifest().clone(), self.state.rows());
        assert_eq!(State::from_rows(manifest, self.state.head(), &rows).as_ref(), Ok(&self.state));
        self.results.push(executed.result.clone());
        self.last = Some(executed);
    }

    /// Closes `epochs` epochs in which all validators give `scores`, and 0 to other uids.
    fn run(&mut self, epochs: u64, scores: &[(u16, u64)]) {
        for _ in 0..epochs {
            self.run_with(scores, &[]);
        }
    }

    /// Closes one epoch in which all validators give `scores`, with `operations`. Returns the
    /// operations' outcomes.
    fn run_with(&mut self, scores: &[(u16, u64)], operations: &[Item]) -> Vec<Outcome> {
        let scores: BTreeMap<u16, u64> = scores.iter().copied().collect();
        let mut items = self.weights(|_, uid| Some(scores.get(&uid).copied().unwrap_or(0)));
        items.extend_from_slice(operations);
        self.close(&items);
        let receipts = &self.last.as_ref().unwrap().receipts;
        let outcome = |item: &Item| {
            receipts.iter().find(|receipt| receipt.item == item.id()).unwrap().outcome
        };
        operations.iter().map(outcome).collect()
    }

    fn run_each(&mut self, epochs: u64, score: impl Fn(u16, u16) -> Option<u64>) {
        for _ in 0..epochs {
            let items = self.weights(&score);
            self.close(&items);
        }
    }

    fn nonce(&self, number: u16) -> u64 {
        let uid = self.state.uid_of(&hotkey(number));
        uid.and_then(|uid| self.state.participant(uid)).map_or(0, |participant| participant.nonce)
    }

    fn of_hotkey(&self, number: u16, operation: Operation) -> Item {
        self.subnet.of_hotkey(number, self.nonce(number), operation)
    }

    fn submit(&self, number: u16, content: u8) -> Item {
        let difficulty = self.state.submission_difficulty().unwrap_or(1);
        self.subnet.submit(number, self.nonce(number), content, difficulty)
    }

    /// A revision that `proposer` proposes and `approvers` approve.
    fn revise(&self, proposer: u16, approvers: &[u16], changes: &[(&str, u64)]) -> [Vec<Item>; 2] {
        let number = |(name, value): &(&str, u64)| (Parameter::named(name).unwrap().number, *value);
        let changes: Vec<_> = changes.iter().map(number).collect();
        let nonce = |of: u16| self.state.account(&coldkey(of)).nonce;
        let revision = self.state.chain().next_revision;
        let approve = |of: &u16| self.subnet.approve(*of, nonce(*of), revision);
        let proposal = self.subnet.revise(proposer, nonce(proposer), 0, &changes);
        [vec![proposal], approvers.iter().map(approve).collect()]
    }

    /// Has the committee decide a revision, and waits until it is in force.
    fn adopt(&mut self, scores: &[(u16, u64)], changes: &[(&str, u64)]) {
        for operations in self.revise(0, &[1, 2], changes) {
            assert!(
                self.run_with(scores, &operations)
                    .iter()
                    .all(|outcome| *outcome == Outcome::Applied)
            );
        }
        self.run(1, scores);
    }

    fn leader(&self) -> Option<u16> {
        self.state.leader_uid().map(Uid::get)
    }

    fn status(&self, uid: u16) -> SubmissionStatus {
        self.state.submissions()[&Uid::new(uid)].status
    }

    fn standings(&self) -> Standings {
        self.last.as_ref().unwrap().result.header.extensions.standings.unwrap()
    }

    /// The pay of `uid` in the last epoch, in percent of the emission.
    fn paid(&self, uid: u16) -> u64 {
        let result = &self.last.as_ref().unwrap().result;
        percent(result.row(Uid::new(uid)).map_or(Rao::ZERO, |row| row.paid), result.header.emitted)
    }

    /// The pay that was burned in the last epoch, in percent of the emission.
    fn burned(&self) -> u64 {
        let header = &self.last.as_ref().unwrap().result.header;
        percent(header.extensions.burned_pay, header.emitted)
    }
}

fn percent(part: Rao, whole: Rao) -> u64 {
    (part.get() * 100 + whole.get() / 2) / whole.get()
}

const fn failed(refusal: Refusal) -> Outcome {
    Outcome::Failed(Failure::Extension(refusal))
}
