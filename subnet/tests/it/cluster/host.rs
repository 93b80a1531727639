//! The test host of one participant: a simulated disk, and a queue of outgoing actions.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_consensus::agreement::{TimerKind, Watermark};
use ganglion_consensus::ledger::EpochResult;
use ganglion_subnet::commit_reveal::{LOCAL_SEALED, SealedRows};
use ganglion_subnet::runner::Host;
use ganglion_subnet::{
    AnswerToken, AskId, Channel, Commit, Disagreement, GossipToken, Job, Now, Rejection, Report,
    RoundEvent, Ticket, Verdict,
};
use ganglion_types::{
    AgreementMessage, Body, Canonical as _, Epoch, EpochBundle, Fork, Hotkey, InclusionList, Item,
    ItemId, Kind, limits, proto,
};

use super::GENESIS;

/// An outgoing action for the cluster to simulate.
#[derive(Debug)]
pub(super) enum Out {
    Publish(Channel, Vec<u8>),
    Ask(AskId, Hotkey, proto::Request),
    Answer(AnswerToken, proto::Response),
    Work(Job),
}

/// A node's simulated disk, which survives restarts, and a record of the node's actions.
#[derive(Debug, Default)]
pub(crate) struct TestHost {
    pub(super) out: Vec<Out>,
    pub(crate) bundles: BTreeMap<u64, EpochBundle>,
    pub(crate) results: BTreeMap<u64, EpochResult>,
    pub(crate) rounds: BTreeMap<u64, u32>,
    pub(super) log: Vec<Vec<u8>>,
    pub(super) unsynced: usize,
    pub(super) signed: Option<Epoch>,
    pub(super) seq: u64,
    pub(crate) local: BTreeMap<&'static str, Vec<u8>>,
    pub(crate) certified_at: BTreeMap<u64, u64>,
    /// The time from each epoch's deadline to its certificate, unless the node was catching up.
    pub(crate) latencies: BTreeMap<u64, Option<u64>>,
    pub(crate) odd: Vec<String>,
    pub(crate) rejected: BTreeMap<Rejection, usize>,
    pub(crate) submitted: Vec<Result<ItemId, String>>,
    pub(crate) signing: bool,
    pub(crate) last_item: Option<Result<(), Rejection>>,
    pub(crate) items_seen: usize,
    /// The epochs for which this process has published agreement messages.
    pub(crate) sent_epochs: BTreeSet<u64>,
    /// The inclusion lists that this node has published, across all its processes.
    pub(crate) sent_lists: BTreeSet<ItemId>,
    /// The last inclusion list that this node published.
    pub(crate) last_list: Option<InclusionList>,
    pub(crate) last_list_id: Option<ItemId>,
    /// The epoch from whose commit on the disk drops writes.
    pub(crate) fails_at: Option<u64>,
    pub(crate) failed: bool,
    /// The epochs before this one have lost their items, from the next start on.
    pub(crate) items_from: u64,
    /// The epochs before this one have lost their cuts.
    pub(crate) cuts_from: u64,
    pub(crate) checkpoint: Option<(Epoch, ganglion_types::CutId)>,
    /// The disk has lost the agreement log.
    pub(crate) log_lost: bool,
    pub(crate) verdicts: BTreeMap<&'static str, usize>,
    /// Weight vectors, commits and reveals that this process has published, by kind and epoch.
    pub(crate) sent_weights: BTreeSet<(Kind, u64)>,
    /// Proofs of two certified cuts, on disk.
    pub(crate) forks: Vec<Fork>,
    /// Whether this process reported that it is frozen.
    pub(crate) frozen: bool,
    /// The numbers of agreement messages that the node signed and accepted, by message type.
    pub(crate) signed_steps: BTreeMap<&'static str, usize>,
    pub(crate) received_steps: BTreeMap<&'static str, usize>,
    /// The number of other miners' batches of answers that were accepted.
    pub(crate) answers_seen: usize,
    pub(crate) phase: Option<ganglion_subnet::Phase>,
    /// The number of expired agreement timeouts, by kind.
    pub(crate) timeouts: BTreeMap<TimerKind, usize>,
    /// How often the node reported that it is behind, or that no peer can serve its next epoch.
    pub(crate) behind: usize,
    /// The disagreements that the node reported.
    pub(crate) disagreed: Vec<Disagreement>,
    /// Mean score of each miner in each scored round; empty for a void round.
    pub(crate) scored: Vec<BTreeMap<Hotkey, i64>>,
    pub(crate) round_events: Vec<RoundEvent>,
}

impl TestHost {
    /// The disk of a node that never ran.
    pub(super) fn fresh() -> Self {
        Self { signed: Some(Epoch::GENESIS), ..Self::default() }
    }

    /// Asserts that a commit is published only once its weight vector is durable, and a reveal only
    /// once the commit's epoch is certified.
    fn check_weights(&mut self, bytes: &[u8]) {
        let item = Item::from_bytes(bytes, limits::REGISTRY_ITEM_BYTES).unwrap();
        let epoch = match item.body() {
            Body::WeightCommit(commit) => {
                let sealed = self.local.get(LOCAL_SEALED).expect("the row is not durable");
                assert!(SealedRows::from_bytes(sealed).unwrap().contains(commit.epoch));
                commit.epoch
            }
            Body::WeightReveal(reveal) => {
                assert!(self.bundles.contains_key(&reveal.epoch.get()), "revealed too early");
                reveal.epoch
            }
            body => body.epoch().unwrap(),
        };
        self.sent_weights.insert((item.kind(), epoch.get()));
    }
}

impl Host for TestHost {
    type Error = !;

    fn log(&mut self, record: &[u8]) -> Result<(), !> {
        if self.failed {
            return Ok(());
        }
        self.log.push(record.to_vec());
        self.unsynced += 1;
        Ok(())
    }

    fn sync(&mut self, watermark: &Watermark) -> Result<(), !> {
        self.unsynced = 0;
        if !self.failed {
            self.signed = Some(watermark.epoch);
        }
        Ok(())
    }

    fn reset_log(&mut self, epoch: Epoch) -> Result<(), !> {
        // An existing log of the current height is kept.
        if !self.failed && self.signed.is_none_or(|signed| signed < epoch) {
            self.log.clear();
            self.unsynced = 0;
            (self.signed, self.log_lost) = (Some(epoch), false);
        }
        Ok(())
    }

    fn reserve_seq(&mut self, end: u64) -> Result<(), !> {
        self.seq = end;
        Ok(())
    }

    fn commit(&mut self, commit: &Commit) -> Result<(), !> {
        let epoch = commit.bundle.cut.epoch.get();
        self.failed |= self.fails_at == Some(epoch);
        if self.failed {
            return Ok(());
        }
        self.results.insert(epoch, commit.result.clone());
        self.bundles.insert(epoch, commit.bundle.clone());
        Ok(())
    }

    fn keep_fork(&mut self, fork: &Fork) -> Result<(), !> {
        self.forks.push(fork.clone());
        Ok(())
    }

    fn save_local(&mut self, key: &'static str, value: &[u8]) -> Result<(), !> {
        self.local.insert(key, value.to_vec());
        Ok(())
    }

    fn publish(&mut self, channel: Channel, bytes: Vec<u8>) {
        // No vote, proposal or list may be published before its log record is synced.
        if channel == Channel::Weights {
            self.check_weights(&bytes);
        }
        if channel == Channel::Agreement {
            assert_eq!(self.unsynced, 0, "published with records that are not durable");
            let message = AgreementMessage::from_bytes(&bytes, limits::AGREEMENT_BYTES).unwrap();
            self.sent_epochs.insert(message.epoch().get());
            if let AgreementMessage::List(item) = message {
                self.sent_lists.insert(item.id());
                self.last_list_id = Some(item.id());
                if let Body::InclusionList(list) = item.body() {
                    self.last_list = Some(list.clone());
                }
            }
        }
        self.out.push(Out::Publish(channel, bytes));
    }

    fn forward(&mut self, channel: Channel, bytes: Vec<u8>) {
        self.out.push(Out::Publish(channel, bytes));
    }

    fn verdict(&mut self, _: GossipToken, verdict: Verdict) {
        let name = match verdict {
            Verdict::Accept => "accept",
            Verdict::Ignore => "ignore",
            Verdict::Reject => "reject",
        };
        *self.verdicts.entry(name).or_default() += 1;
    }

    fn ask(&mut self, id: AskId, peer: Hotkey, request: proto::Request) {
        self.out.push(Out::Ask(id, peer, request));
    }

    fn answer(&mut self, token: AnswerToken, response: proto::Response) {
        self.out.push(Out::Answer(token, response));
    }

    fn answer_from_store(&mut self, token: AnswerToken, request: proto::Request) {
        use proto::request::Request;
        let response = match request.request {
            Some(Request::Epochs(asked)) => {
                let epochs = (asked.from..).take(asked.max as usize);
                let epochs = epochs.map_while(|epoch| self.bundles.get(&epoch));
                let epochs = epochs.map(|bundle| bundle.to_proto()).collect();
                proto::response::Response::Epochs(proto::Epochs { epochs })
            }
            Some(Request::Cuts(asked)) if asked.from >= self.cuts_from => {
                let bundles = self.bundles.range(asked.from..).take(asked.max as usize);
                let cuts = bundles.map(|(_, bundle)| proto::CertifiedCut {
                    cut: Some(bundle.cut.to_proto()),
                    certificate: Some(bundle.certificate.to_proto()),
                    committee: None,
                });
                proto::response::Response::Cuts(proto::Cuts { cuts: cuts.collect() })
            }
            Some(Request::Cuts(_) | Request::Extension(_)) => {
                proto::response::Response::Cuts(proto::Cuts::default())
            }
            _ => proto::response::Response::Items(proto::Items { items: Vec::new() }),
        };
        self.out.push(Out::Answer(token, proto::Response { response: Some(response) }));
    }

    fn penalize(&mut self, peer: Hotkey, rejection: Rejection) {
        self.odd.push(format!("{peer} is to blame for {}", rejection.name()));
    }

    fn work(&mut self, job: Job) {
        self.out.push(Out::Work(job));
    }

    fn submitted(&mut self, _: Ticket, result: Result<ItemId, String>) {
        self.submitted.push(result);
    }

    fn report(&mut self, now: Now, report: Report) {
        match report {
            Report::Certified(certified) => {
                let epoch = certified.cut.epoch.get();
                self.latencies.insert(epoch, certified.latency_ms);
                self.rounds.insert(epoch, certified.certificate.round.get());
                self.certified_at.insert(epoch, now.wall.saturating_sub(GENESIS));
            }
            Report::Phase { phase, .. } => self.phase = Some(phase),
            Report::Odd(note) => self.odd.push(note),
            Report::Lagged | Report::AnswersDropped(_) => self.odd.push(format!("{report:?}")),
            Report::Scored { miners, .. } => {
                self.scored.push(miners.iter().map(|miner| (miner.hotkey, miner.score)).collect());
            }
            Report::Work(event) => self.round_events.push(event),
            Report::Frozen(_) => self.frozen = true,
            Report::Item { kind, rejected } => {
                let is_answer = kind == Some(ganglion_types::Kind::OutputBatch);
                self.answers_seen += usize::from(is_answer && rejected.is_none());
                self.items_seen += 1;
                self.last_item = Some(rejected.map_or(Ok(()), Err));
                if let Some(rejection) = rejected {
                    *self.rejected.entry(rejection).or_default() += 1;
                }
            }
            Report::Signing { active, .. } => self.signing = active,
            Report::Said(step) => *self.signed_steps.entry(step.name()).or_default() += 1,
            Report::Heard { step, rejected: None } => {
                *self.received_steps.entry(step.name()).or_default() += 1;
            }
            Report::TimedOut(timer) => *self.timeouts.entry(timer).or_default() += 1,
            Report::Disagreed(by) => self.disagreed.push(by),
            Report::Following(following) if following.left() > 0 => self.behind += 1,
            Report::Stranded(Some(_)) => self.behind += 1,
            _ => {}
        }
    }
}

/// Removes some agreement messages from an outgoing action. Returns false if the action must be
/// dropped.
pub(super) fn lose_messages(out: &mut Out, is_lost: impl Fn(&AgreementMessage) -> bool) -> bool {
    use proto::{request::Request, response::Response};
    let messages = match out {
        Out::Publish(Channel::Agreement, bytes) => {
            let message = AgreementMessage::from_bytes(bytes, limits::AGREEMENT_BYTES).unwrap();
            return !is_lost(&message);
        }
        Out::Ask(_, _, request) => match request.request.as_mut() {
            Some(Request::Push(push)) => &mut push.messages,
            Some(Request::Trade(trade)) => &mut trade.messages,
            _ => return true,
        },
        Out::Answer(_, proto::Response { response: Some(Response::Trade(trade)) }) => {
            &mut trade.messages
        }
        _ => return true,
    };
    messages.retain(|message| !is_lost(&AgreementMessage::from_proto(message.clone()).unwrap()));
    true
}
