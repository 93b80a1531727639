//! One simulated machine: a persistent disk, clocks, and the current process.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_persist::StoreWriter;
use ganglion_persist::restart::{self, RestartError, Who};
use ganglion_persist::snapshots::Checkpoint;
use ganglion_persist::snapshots::join::{Fetched, require_guidance};
use ganglion_storage::files::disk::Disk as _;
use ganglion_storage::files::faulty::{Crash, FaultyDisk};
use ganglion_storage::{OpenError, Recovered, Store};
use ganglion_subnet::runner::Runner;
use ganglion_subnet::{AnswerToken, AskId, Behaviour, JobId, Now};
use ganglion_types::{CutId, Digest, Epoch, Hotkey, Manifest, SubnetId, sign};

use crate::bundles::Bundle;
use crate::byzantine::ByzantineNode;
use crate::catch_up::Returning;
use crate::clock::Clock;
use crate::host::{SimHost, home};
use crate::joining::Joining;
use crate::pace::{Backlog, Pace};
use crate::plan::{Keeping, Trick};

/// The journal file of a node's tables.
const TABLES: &str = "state.journal";

/// A simulated machine, which outlives the restarts of its process.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) hotkey: Hotkey,
    pub(crate) key: SigningKey,
    pub(crate) disk: FaultyDisk,
    pub(crate) runner: Option<Runner<SimHost>>,
    /// The join in progress, while the node starts from a snapshot.
    pub(crate) joining: Option<Joining>,
    pub(crate) returning: Returning,
    /// Whether the node compares its sources as a real one does, and the checkpoint for that.
    pub(crate) is_guided: bool,
    pub(crate) checkpoint: Option<Checkpoint>,
    /// Whether the operator keeps the node switched off.
    pub(crate) is_off: bool,
    /// Whether the node has lost a record of what it signed.
    pub(crate) has_lost_record: bool,
    /// The highest epoch that a Byzantine peer has claimed to it since its last incident.
    pub(crate) byzantine_claim: u64,
    /// The epoch ranges that the node tried to skip by loading a snapshot, each including the
    /// snapshot's epoch.
    pub(crate) skipped: Vec<RangeInclusive<u64>>,
    /// The trusted checkpoint, if the node joins from a snapshot.
    pub(crate) joins_from: Option<Checkpoint>,
    /// The first epoch that the node executed after joining from a snapshot, or 0. It stores none
    /// before that.
    pub(crate) since: u64,
    /// The time of the node's last join or snapshot sync, or 0.
    pub(crate) joined: u64,
    /// Increases with every start, so that events for an earlier process are dropped.
    pub(crate) incarnation: u64,
    pub(crate) clock: Clock,
    /// A crash to inject when the node next votes or proposes.
    pub(crate) pending_crash: Option<Crash>,
    /// The simulation time until which the process is paused.
    pub(crate) paused: u64,
    pub(crate) pace: Option<Pace>,
    pub(crate) backlog: Backlog,
    /// The node's misbehaviour, or `None` if it is honest.
    pub(crate) byzantine: Option<ByzantineNode>,
    /// A cheating behaviour that the production code implements itself.
    pub(crate) behaviour: Behaviour,
    /// The simulation time of the next timer.
    pub(crate) due: Option<u64>,
    /// Whether the node has stopped permanently.
    pub(crate) retired: bool,
    /// Whether the participant reports that it is signing.
    pub(crate) signing: bool,
    pub(crate) seeds: Vec<Digest>,
    /// Initial score averages, used if the disk has none.
    pub(crate) scores: Option<Vec<u8>>,
    /// Whether the node keeps the items of every epoch.
    pub(crate) archive: bool,
    /// The node whose key this one duplicates. The twin starts once that node begins to misbehave.
    pub(crate) twin_of: Option<usize>,
    /// Whether an honest node watches certified epochs for another process with its key.
    pub(crate) has_takeover_wait: bool,
    /// The percentage of tasks that a miner answers correctly.
    pub(crate) skill: u64,
    /// Whether the node emits lines for the readable trace.
    pub(crate) with_lines: bool,
    /// The incarnation, and whether the node was lean, lacked votes and was a carrier, when its peers
    /// were last told.
    pub(crate) announced: Option<(u64, [bool; 3])>,
    pub(crate) asked: BTreeMap<AnswerToken, (usize, u64, AskId)>,
    pub(crate) pending: BTreeSet<AskId>,
    pub(crate) next_token: u64,
    pub(crate) made: BTreeMap<JobId, Vec<u8>>,
    /// The bundles that this process has made, by digest.
    pub(crate) bundles: BTreeMap<Digest, Bundle>,
}

/// The reason why a process failed to start.
#[derive(Debug)]
pub(crate) enum StartError {
    Open(OpenError),
    Restart(RestartError),
}

impl Node {
    pub(crate) fn new(key: SigningKey, seeds: Vec<Digest>) -> Self {
        Self {
            hotkey: sign::hotkey_of(&key),
            key,
            disk: FaultyDisk::new(),
            runner: None,
            joining: None,
            returning: Returning::new(),
            is_guided: false,
            checkpoint: None,
            is_off: false,
            has_lost_record: false,
            byzantine_claim: 0,
            skipped: Vec::new(),
            joins_from: None,
            since: 0,
            joined: 0,
            incarnation: 0,
            clock: Clock::new(0, 0, 1_000, 0),
            pending_crash: None,
            paused: 0,
            pace: None,
            backlog: Backlog::default(),
            byzantine: None,
            behaviour: Behaviour::Honest,
            due: None,
            retired: false,
            signing: false,
            seeds,
            scores: None,
            archive: false,
            twin_of: None,
            has_takeover_wait: true,
            skill: 0,
            with_lines: false,
            announced: None,
            asked: BTreeMap::new(),
            pending: BTreeSet::new(),
            next_token: 0,
            made: BTreeMap::new(),
            bundles: BTreeMap::new(),
        }
    }

    pub(crate) const fn is_honest(&self) -> bool {
        self.byzantine.is_none()
    }

    pub(crate) fn does(&self, trick: Trick) -> bool {
        self.byzantine.as_ref().is_some_and(|byzantine| byzantine.does(trick))
    }

    pub(crate) fn has_trick(&self, trick: Trick) -> bool {
        self.byzantine.as_ref().is_some_and(|byzantine| byzantine.has_trick(trick))
    }

    pub(crate) fn now(&self, time: u64) -> Now {
        self.clock.now(time)
    }

    /// Returns the last certified epoch of the running process.
    pub(crate) fn epoch(&self) -> Option<u64> {
        self.runner.as_ref().map(|runner| runner.participant().state().epoch().get())
    }

    pub(crate) fn head(&self) -> Option<(Epoch, CutId)> {
        let state = self.runner.as_ref()?.participant().state();
        Some((state.epoch(), state.head()))
    }

    /// Updates `due` from the process's next timer.
    pub(crate) fn set_due(&mut self, time: u64) {
        let timer = match &self.joining {
            Some(joining) => joining.next_timer(),
            None => self.runner.as_ref().and_then(Runner::next_timer),
        };
        let timer = timer.into_iter().chain(self.returning.next_timer()).min();
        let timer = timer.map(|mono| self.clock.simulation_time(mono, time));
        let earliest = time.max(self.paused).max(self.backlog.busy_until);
        self.due = self.backlog.due().or(timer).map(|due| due.max(earliest));
    }

    /// Stops the process from `time` until `until`.
    pub(crate) fn pause(&mut self, time: u64, until: u64) {
        let from = self.backlog.pause.map_or(time, |(from, _)| from);
        self.backlog.pause = Some((from, until));
        self.paused = until;
        self.set_due(time);
    }

    /// Creates the data directory of a new node.
    pub(crate) fn init(&mut self, subnet: &SubnetId) -> Result<(), OpenError> {
        Store::init_on(Arc::new(self.disk.clone()), &home(), *subnet.as_bytes())
    }

    /// Starts a process from the contents of the disk, with the same steps as a real node.
    pub(crate) fn start(
        &mut self,
        manifest: &Arc<Manifest>,
        keeping: Keeping,
    ) -> Result<(), StartError> {
        let subnet = manifest.subnet_id();
        let (store, found) = self.open(&subnet, keeping.segment).map_err(StartError::Open)?;
        self.incarnation += 1;
        if let Some(checkpoint) = self.joins_from
            && restart::is_fresh(&found)
        {
            self.joining = Some(Joining::new(
                (store, found),
                Arc::clone(manifest),
                checkpoint,
                self.is_guided,
            ));
            return Ok(());
        }
        self.begin((store, found), None, manifest, keeping).map_err(StartError::Restart)
    }

    /// Starts the participant from a fetched snapshot, or at genesis if it must use snapshot sync.
    pub(crate) fn start_from_snapshot(
        &mut self,
        opened: (Store, Recovered),
        fetched: Option<Fetched>,
        manifest: &Arc<Manifest>,
        keeping: Keeping,
    ) -> Result<(), StartError> {
        // Discard the responses to requests that were sent while joining.
        self.incarnation += 1;
        self.pending.clear();
        match &fetched {
            Some((loaded, _)) => self.since = loaded.state.epoch().get() + 1,
            None => self.checkpoint = self.joins_from,
        }
        self.begin(opened, fetched, manifest, keeping).map_err(StartError::Restart)
    }

    fn begin(
        &mut self,
        (mut store, found): (Store, Recovered),
        fetched: Option<Fetched>,
        manifest: &Arc<Manifest>,
        keeping: Keeping,
    ) -> Result<(), RestartError> {
        let begin = |store: &mut Store, found: Recovered| {
            let state = match fetched {
                Some((loaded, parts)) => {
                    restart::begin_with(store, &loaded, &parts)?;
                    loaded.state
                }
                None => restart::recover(store, &found, manifest)?,
            };
            let mut past = restart::participant_past(store, found)?;
            past.scores = past.scores.or_else(|| self.scores.clone());
            let forks = restart::known_forks(store)?;
            let reader = store.reader().clone();
            let name = Who {
                key: Some(self.key.clone()),
                seed_chains: self.seeds.clone(),
                behaviour: self.behaviour(),
                waits_after_restart: true,
            };
            restart::participant(manifest, &reader, (state, past), &forks, name)
        };
        let mut participant = begin(&mut store, found)?;
        if !self.has_takeover_wait || !self.is_honest() {
            participant.disable_takeover_wait();
        }
        if self.is_guided {
            require_guidance(&mut participant, store.reader(), self.checkpoint, None)?;
        }
        let mut writer = StoreWriter::new(store, self.archive).retaining(keeping.retained);
        writer.keep_history(Some(keeping.retained));
        let every = keeping.snapshot_every;
        let host =
            SimHost::new(writer, self.disk.clone(), Some(self.hotkey), every, self.with_lines);
        self.signing = false;
        self.runner = Some(Runner::new(participant, host));
        Ok(())
    }

    /// Opens the store. A real node would rebuild damaged tables, but here damage is an error,
    /// since no simulated fault should cause it.
    fn open(&self, subnet: &SubnetId, segment: u64) -> Result<(Store, Recovered), OpenError> {
        let disk = Arc::new(self.disk.clone());
        let hotkey = Some(self.hotkey.as_bytes());
        Store::open_with_segments(disk, &home(), *subnet.as_bytes(), hotkey, segment)
    }

    /// Deletes the tables of a stopped node.
    pub(crate) fn lose_tables(&self) {
        // The file is missing if the node has never run.
        let _ = self.disk.remove(&home().join(TABLES));
        let _ = self.disk.sync_dir(&home());
    }

    fn behaviour(&self) -> Behaviour {
        if self.has_trick(Trick::Unopened) { Behaviour::Withholder } else { self.behaviour }
    }

    /// Ends the process and drops its in-memory state.
    pub(crate) fn end(&mut self) {
        self.runner = None;
        self.backlog = Backlog::default();
        self.joining = None;
        self.returning = Returning::new();
        self.due = None;
        self.signing = false;
        self.asked.clear();
        self.pending.clear();
        self.made.clear();
        self.bundles.clear();
    }
}
