//! The host of one process: production storage on a faulty disk, and an outbox for its messages.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ganglion_consensus::agreement::Watermark;
use ganglion_persist::{Compaction, StoreWriter, snapshots, stored_answer};
use ganglion_storage::files::faulty::FaultyDisk;
use ganglion_storage::{Reader, StoreError};
use ganglion_subnet::round_event::{RoundEvent, VoidReason};
use ganglion_subnet::runner::Host;
use ganglion_subnet::{
    AnswerToken, AskId, Certified, Channel, Commit, GossipToken, Job, Now, Rejection, Report,
    Ticket, Verdict,
};
use ganglion_types::{Canonical as _, Epoch, Fork, Hotkey, ItemId, Uid, proto};

use crate::catch_up::SyncReports;
use crate::checkers::durability::Durability;
use crate::checkers::rounds::Step;
use crate::checkers::tracks::RoundStep;
use crate::pace::Stopwatch;

/// A node's data directory on its simulated disk.
pub(crate) const HOME: &str = "/node";

/// A change to a state row: the table, the key, and the new value or `None` for a deletion.
pub(crate) type RowChange = (u8, Vec<u8>, Option<Vec<u8>>);

/// A message or worker job that a process emits.
#[derive(Debug)]
pub(crate) enum Out {
    Publish(Channel, Vec<u8>),
    Ask(AskId, Hotkey, proto::Request),
    Answer(AnswerToken, proto::Response),
    Work(Job),
}

/// An action of a process. Variants for the checkers carry only bytes and numbers, not production
/// types.
#[derive(Debug)]
pub(crate) enum Note {
    /// A record of the agreement log was written.
    Logged(Vec<u8>),
    /// An epoch was committed successfully.
    Committed(Box<Committed>),
    /// An epoch's commit failed. The next restart shows whether it became durable anyway.
    Attempted(Box<Committed>),
    /// A group commit of this many epochs began.
    Grouped(usize),
    /// A fork proof was stored for this epoch.
    Forked(u64),
    /// The gossip message with this token was rejected, which penalizes its sender.
    Refused(u64, Arc<[u8]>),
    /// A peer was penalized for this reason.
    Blamed([u8; 32], &'static str),
    /// A message was sent before it was durable.
    Early(String),
    /// A gossip message was accepted that must be relayed to other nodes, or that came from a
    /// Byzantine node.
    Accepted(ReceivedGossip),
    /// A compaction of the certificate log is due. A real node runs it on another thread.
    Compaction(Box<Compaction>),
    /// The oldest epoch that the store can serve has changed.
    Oldest(u64),
    /// The node started or stopped signing, for this reason.
    Signing(bool, &'static str),
    /// An event in the scoring round.
    Round(Step),
    /// Likewise, for the checker of tracks.
    TrackRound(RoundStep),
    /// A line for the readable trace.
    Line(String),
    /// The process emitted a message or a worker job.
    Out(Out),
    /// The same, after its step has taken this many milliseconds.
    Delayed(u64, Out),
}

/// An epoch as it was stored.
#[derive(Clone, Debug, Default)]
pub(crate) struct Committed {
    pub(crate) epoch: u64,
    pub(crate) cut: Vec<u8>,
    pub(crate) certificate: Vec<u8>,
    pub(crate) items: Vec<Vec<u8>>,
    pub(crate) rows: Vec<RowChange>,
    pub(crate) header: Vec<u8>,
    /// The rows of the result.
    pub(crate) results: Vec<Vec<u8>>,
    /// Under `[serving]`, the hotkeys that miners serve after this epoch, each with its validator's
    /// uid.
    pub(crate) callers: Option<BTreeMap<[u8; 32], u32>>,
}

/// The storage and outbox of one simulated process.
#[derive(Debug)]
pub(crate) struct SimHost {
    pub(crate) writer: StoreWriter,
    pub(crate) sync: SyncReports,
    durability: Durability,
    pub(crate) watch: Stopwatch,
    pub(crate) notes: Vec<Note>,
    snapshot_every: u64,
    with_lines: bool,
    /// The oldest epoch that still has its items, as last reported to the participant.
    oldest: u64,
    seen: Vec<(GossipToken, ReceivedGossip)>,
}

/// A message that has arrived by gossip.
#[derive(Debug)]
pub(crate) struct ReceivedGossip {
    pub(crate) channel: Channel,
    pub(crate) bytes: Arc<[u8]>,
    /// Whether the sender addressed only some nodes.
    pub(crate) is_selective: bool,
    /// Whether the sender is Byzantine.
    pub(crate) is_byzantine: bool,
}

impl SimHost {
    pub(crate) fn new(
        writer: StoreWriter,
        disk: FaultyDisk,
        me: Option<Hotkey>,
        snapshot_every: u64,
        with_lines: bool,
    ) -> Self {
        let me = me.map(|hotkey| *hotkey.as_bytes());
        Self {
            oldest: snapshots::serve::oldest(writer.reader()),
            writer,
            sync: SyncReports::default(),
            watch: Stopwatch::new(disk.clone()),
            durability: Durability::new(disk, home(), me),
            notes: Vec::new(),
            snapshot_every,
            with_lines,
            seen: Vec::new(),
        }
    }

    /// Remembers the message of a gossip token, so that the participant's verdict can be checked.
    pub(crate) fn arrives(&mut self, token: GossipToken, gossip: ReceivedGossip) {
        if self.seen.len() >= 64 {
            self.seen.remove(0);
        }
        self.seen.push((token, gossip));
    }

    pub(crate) fn reader(&self) -> &Reader {
        self.writer.reader()
    }

    fn emit(&mut self, out: Out) {
        self.notes.push(match self.watch.elapsed() {
            0 => Note::Out(out),
            after => Note::Delayed(after, out),
        });
    }

    fn line(&mut self, text: impl FnOnce() -> String) {
        if self.with_lines {
            self.notes.push(Note::Line(text()));
        }
    }

    /// Reports the oldest served epoch and schedules any due compaction, as a real node does after
    /// each epoch.
    fn compact(&mut self, commit: &Commit) {
        let oldest = snapshots::serve::oldest(self.writer.reader());
        if oldest != self.oldest {
            self.oldest = oldest;
            self.notes.push(Note::Oldest(oldest));
        }
        let due = self.writer.compaction(&commit.state);
        self.notes.extend(due.map(|due| Note::Compaction(Box::new(due))));
    }

    /// Checks that the messages and items in an outgoing anti-entropy exchange are durable.
    fn check_exchange(&mut self, messages: &[proto::AgreementMessage], items: &[proto::Item]) {
        let early = messages.iter().filter_map(|message| self.durability.check_message(message));
        self.notes.extend(early.map(Note::Early));
        let early = items.iter().filter_map(|item| self.durability.check_item(item));
        self.notes.extend(early.map(Note::Early));
    }

    fn certified(&mut self, certified: &Certified) {
        let Certified { cut, certificate, state, .. } = certified;
        if cut.epoch.get().is_multiple_of(self.snapshot_every) {
            snapshots::keep(self.writer.reader().snapshots(), state, cut, certificate);
        }
        let round = certificate.round.get();
        let items = cut.items.len();
        self.line(|| {
            format!("certified {} round {round}, {items} items, {:?}", cut.epoch, cut.id())
        });
    }
}

pub(crate) fn home() -> PathBuf {
    Path::new(HOME).to_owned()
}

fn committed(commit: &Commit) -> Box<Committed> {
    let caller = |(hotkey, uid): (Hotkey, Uid)| (*hotkey.as_bytes(), u32::from(uid.get()));
    Box::new(Committed {
        callers: commit.state.callers().map(|all| all.into_iter().map(caller).collect()),
        epoch: commit.bundle.cut.epoch.get(),
        cut: commit.bundle.cut.to_bytes(),
        certificate: commit.bundle.certificate.to_bytes(),
        items: commit.bundle.items.iter().map(ganglion_types::Canonical::to_bytes).collect(),
        rows: commit.rows.clone(),
        header: commit.result.header.to_bytes(),
        results: commit.result.rows.iter().map(|row| row.to_bytes()).collect(),
    })
}

impl Host for SimHost {
    type Error = StoreError;

    fn log(&mut self, record: &[u8]) -> Result<(), StoreError> {
        self.writer.log(record)?;
        self.notes.push(Note::Logged(record.to_vec()));
        Ok(())
    }

    fn sync(&mut self, watermark: &Watermark) -> Result<(), StoreError> {
        self.writer.sync(watermark)
    }

    fn reset_log(&mut self, epoch: Epoch) -> Result<(), StoreError> {
        self.writer.reset_log(epoch)
    }

    fn reserve_seq(&mut self, end: u64) -> Result<(), StoreError> {
        self.writer.reserve_seq(end)
    }

    fn commit(&mut self, commit: &Commit) -> Result<(), StoreError> {
        let committed = committed(commit);
        if let Err(error) = self.writer.commit(commit) {
            self.notes.push(Note::Attempted(committed));
            return Err(error);
        }
        self.notes.push(Note::Committed(committed));
        self.writer.prune(&commit.state)?;
        self.compact(commit);
        Ok(())
    }

    fn commit_group(&mut self, commits: &[&Commit]) -> Result<(), StoreError> {
        self.notes.push(Note::Grouped(commits.len()));
        self.writer.commit_group(commits).inspect_err(|_| {
            self.notes.extend(commits.iter().map(|commit| Note::Attempted(committed(commit))));
        })
    }

    fn save_local(&mut self, key: &'static str, value: &[u8]) -> Result<(), StoreError> {
        self.writer.save_local(key, value)
    }

    fn keep_fork(&mut self, fork: &Fork) -> Result<(), StoreError> {
        self.writer.keep_fork(fork)?;
        self.notes.push(Note::Forked(fork.first.0.epoch.get()));
        Ok(())
    }

    fn publish(&mut self, channel: Channel, bytes: Vec<u8>) {
        let early = match channel {
            Channel::Agreement => self.durability.check_encoded_message(&bytes),
            _ => self.durability.check_encoded_item(&bytes),
        };
        self.notes.extend(early.map(Note::Early));
        self.emit(Out::Publish(channel, bytes));
    }

    fn forward(&mut self, channel: Channel, bytes: Vec<u8>) {
        self.emit(Out::Publish(channel, bytes));
    }

    fn verdict(&mut self, token: GossipToken, verdict: Verdict) {
        let at = self.seen.iter().position(|(seen, _)| *seen == token);
        let gossip = at.map(|at| self.seen.remove(at).1);
        match (verdict, gossip) {
            (Verdict::Reject, gossip) => {
                let bytes = gossip.map_or_default(|gossip| gossip.bytes);
                self.notes.push(Note::Refused(token.0, bytes));
            }
            (Verdict::Accept, Some(gossip)) if gossip.is_selective || gossip.is_byzantine => {
                self.notes.push(Note::Accepted(gossip));
            }
            _ => {}
        }
    }

    fn ask(&mut self, id: AskId, peer: Hotkey, request: proto::Request) {
        match &request.request {
            Some(proto::request::Request::Push(push)) => self.check_exchange(&push.messages, &[]),
            Some(proto::request::Request::Trade(trade)) => {
                self.check_exchange(&trade.messages, &trade.items);
            }
            _ => {}
        }
        self.emit(Out::Ask(id, peer, request));
    }

    fn answer(&mut self, token: AnswerToken, response: proto::Response) {
        if let Some(proto::response::Response::Trade(trade)) = &response.response {
            self.check_exchange(&trade.messages, &trade.items);
        }
        self.emit(Out::Answer(token, response));
    }

    fn answer_from_store(&mut self, token: AnswerToken, request: proto::Request) {
        let response = stored_answer(self.writer.reader(), request);
        self.emit(Out::Answer(token, proto::Response { response: Some(response) }));
    }

    fn penalize(&mut self, peer: Hotkey, rejection: Rejection) {
        self.notes.push(Note::Blamed(*peer.as_bytes(), rejection.name()));
    }

    fn work(&mut self, job: Job) {
        self.emit(Out::Work(job));
    }

    fn submitted(&mut self, _: Ticket, result: Result<ItemId, String>) {
        self.line(|| format!("submitted: {result:?}"));
    }

    fn report(&mut self, _: Now, report: Report) {
        self.sync.note(&report);
        match report {
            Report::Certified(certified) => {
                self.certified(&certified);
                let is_decided = certified.latency_ms.is_some();
                self.notes.push(Note::Round(Step::Closed { is_decided }));
            }
            Report::Signing { active, state } => {
                self.notes.push(Note::Signing(active, state.reason()));
            }
            Report::Lagged | Report::AnswersDropped(_) => self.line(|| format!("{report:?}")),
            Report::Odd(odd) => self.line(|| format!("odd: {odd}")),
            Report::Round { epoch, round, proposer } => {
                self.line(|| format!("epoch {epoch} round {round} by {proposer}"));
            }
            Report::Phase { epoch, phase, .. } => {
                self.line(|| format!("epoch {epoch} {}", phase.name()));
            }
            Report::Frozen(forks) => {
                self.line(|| format!("frozen, {} forks known", forks.len()));
            }
            Report::Stranded(why) => self.line(|| format!("stranded: {why:?}")),
            Report::Work(RoundEvent::Void(VoidReason::FewAnswers)) => {
                self.notes.push(Note::TrackRound(RoundStep::CutOff));
            }
            Report::Work(RoundEvent::Opened { at, epoch }) => {
                self.notes.push(Note::TrackRound(RoundStep::Opened(epoch.get())));
                self.notes.push(Note::Round(Step::Opened { at }));
            }
            Report::Scored { void: true, .. } => self.notes.push(Note::Round(Step::Void)),
            Report::Scored { miners, .. } => {
                let scores = miners.iter().map(|miner| (*miner.hotkey.as_bytes(), miner.score));
                self.notes.push(Note::Round(Step::Scored(scores.collect())));
                let averages = miners
                    .iter()
                    .map(|miner| (*miner.hotkey.as_bytes(), (miner.score, miner.average)));
                self.notes.push(Note::TrackRound(RoundStep::Counted(averages.collect())));
            }
            Report::Item { .. }
            | Report::Heard { .. }
            | Report::Said(_)
            | Report::TimedOut(_)
            | Report::Disagreed(_)
            | Report::Following(_)
            | Report::Executed
            | Report::Work(_) => {}
        }
    }
}
