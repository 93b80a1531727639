//! One simulated machine: a persistent disk, clocks, and the current process.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_persist::StoreWriter;
use ganglion_persist::restart::{self, RestartError, Who};
use ganglion_persist::snapshots::{Checkpoint, join::Fetched};
use ganglion_storage::disk::Disk as _;
use ganglion_storage::faulty::{Crash, FaultyDisk};
use ganglion_storage::{OpenError, Recovered, Store};
use ganglion_subnet::runner::Runner;
use ganglion_subnet::{AnswerToken, AskId, Behaviour, JobId, Now};
use ganglion_types::{CutId, Digest, Epoch, Hotkey, Manifest, SubnetId, sign};

use crate::bundles::Bundle;
use crate::byzantine::ByzantineNode;
use crate::clock::Clock;
use crate::host::{SimHost, home};
use crate::joining::Joining;
use crate::plan::{Keeping, Trick};
use crate::returning::Returning;

/// The tables, on its disk.
const TABLES: &str = "state.journal";

/// What a node is, for as long as the world lasts.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) hotkey: Hotkey,
    pub(crate) key: SigningKey,
    pub(crate) disk: FaultyDisk,
    pub(crate) runner: Option<Runner<SimHost>>,
    /// The process, while it joins by a snapshot.
    pub(crate) joining: Option<Joining>,
    pub(crate) returning: Returning,
    /// The epochs that it has tried to skip, through each snapshot's own.
    pub(crate) skipped: Vec<RangeInclusive<u64>>,
    /// The cut that it trusts for that, if it is a node that joins by a snapshot.
    pub(crate) joins_from: Option<Checkpoint>,
    /// The first epoch that it has executed; nothing before that is here if it has joined by a snapshot.
    pub(crate) since: u64,
    /// When it had joined; 0 before.
    pub(crate) joined: u64,
    /// Counts processes, so that what was meant for a former one is lost.
    pub(crate) life: u64,
    pub(crate) clock: Clock,
    /// How it ends once it votes or proposes.
    pub(crate) doomed: Option<Crash>,
    /// Stands still until then.
    pub(crate) paused: u64,
    /// None for an honest node.
    pub(crate) liar: Option<ByzantineNode>,
    /// The production code's own misbehaviour.
    pub(crate) behaviour: Behaviour,
    /// True time of the next timer.
    pub(crate) due: Option<u64>,
    /// Never runs again.
    pub(crate) retired: bool,
    /// Whether it signs, as it says itself.
    pub(crate) signing: bool,
    pub(crate) seeds: Vec<Digest>,
    /// What it remembers of miners if its disk holds nothing about them.
    pub(crate) scores: Option<Vec<u8>>,
    /// Whether it keeps the items of every epoch.
    pub(crate) archive: bool,
    /// The node whose key it has too, and which it waits for to begin to lie.
    pub(crate) twin_of: Option<usize>,
    /// Percent of tasks that a miner answers rightly.
    pub(crate) skill: u64,
    /// Whether it tells people what it does.
    pub(crate) with_lines: bool,
    pub(crate) asked: BTreeMap<AnswerToken, (usize, u64, AskId)>,
    pub(crate) pending: BTreeSet<AskId>,
    pub(crate) next_token: u64,
    pub(crate) made: BTreeMap<JobId, Vec<u8>>,
    /// The bundles that this process has made, by digest.
    pub(crate) bundles: BTreeMap<Digest, Bundle>,
}

/// Why a process did not begin.
#[derive(Debug)]
pub(crate) enum NoStart {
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
            skipped: Vec::new(),
            joins_from: None,
            since: 0,
            joined: 0,
            life: 0,
            clock: Clock::new(0, 0, 1_000, 0),
            doomed: None,
            paused: 0,
            liar: None,
            behaviour: Behaviour::Honest,
            due: None,
            retired: false,
            signing: false,
            seeds,
            scores: None,
            archive: false,
            twin_of: None,
            skill: 0,
            with_lines: false,
            asked: BTreeMap::new(),
            pending: BTreeSet::new(),
            next_token: 0,
            made: BTreeMap::new(),
            bundles: BTreeMap::new(),
        }
    }

    pub(crate) const fn is_honest(&self) -> bool {
        self.liar.is_none()
    }

    pub(crate) fn does(&self, trick: Trick) -> bool {
        self.liar.as_ref().is_some_and(|liar| liar.does(trick))
    }

    pub(crate) fn is_meant(&self, trick: Trick) -> bool {
        self.liar.as_ref().is_some_and(|liar| liar.is_meant(trick))
    }

    pub(crate) fn now(&self, truth: u64) -> Now {
        self.clock.now(truth)
    }

    /// The last epoch of the running process.
    pub(crate) fn epoch(&self) -> Option<u64> {
        self.runner.as_ref().map(|runner| runner.participant().state().epoch().get())
    }

    pub(crate) fn head(&self) -> Option<(Epoch, CutId)> {
        let state = self.runner.as_ref()?.participant().state();
        Some((state.epoch(), state.head()))
    }

    /// Reads off when the next timer is due.
    pub(crate) fn set_due(&mut self, truth: u64) {
        let timer = match &self.joining {
            Some(joining) => joining.next_timer(),
            None => self.runner.as_ref().and_then(Runner::next_timer),
        };
        let timer = timer.into_iter().chain(self.returning.next_timer()).min();
        self.due = timer.map(|mono| self.clock.truth_of(mono, truth).max(self.paused));
    }

    /// Makes the data directory of a new node.
    pub(crate) fn init(&mut self, subnet: &SubnetId) -> Result<(), OpenError> {
        Store::init_on(Arc::new(self.disk.clone()), &home(), *subnet.as_bytes())
    }

    /// Starts a process on what the disk holds, in the order of the binary.
    pub(crate) fn start(
        &mut self,
        manifest: &Arc<Manifest>,
        keeping: Keeping,
    ) -> Result<(), NoStart> {
        let subnet = manifest.subnet_id();
        let (store, found) = self.open(&subnet, keeping.segment).map_err(NoStart::Open)?;
        self.life += 1;
        if let Some(checkpoint) = self.joins_from.filter(|_| restart::is_fresh(&found)) {
            self.joining = Some(Joining::new((store, found), Arc::clone(manifest), checkpoint));
            return Ok(());
        }
        self.begin((store, found), None, manifest, keeping).map_err(NoStart::Restart)
    }

    /// Goes on as a node of the subnet, with what it has joined with.
    pub(crate) fn has_joined(
        &mut self,
        opened: (Store, Recovered),
        fetched: Fetched,
        manifest: &Arc<Manifest>,
        keeping: Keeping,
    ) -> Result<(), NoStart> {
        // What was asked before is of no use to what runs now.
        self.life += 1;
        self.pending.clear();
        self.since = fetched.0.state.epoch().get() + 1;
        self.begin(opened, Some(fetched), manifest, keeping).map_err(NoStart::Restart)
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
            let who = Who {
                key: Some(self.key.clone()),
                seed_chains: self.seeds.clone(),
                behaviour: self.behaviour(),
            };
            restart::participant(manifest, &reader, (state, past), &forks, who)
        };
        let participant = begin(&mut store, found)?;
        let mut keeper = StoreWriter::new(store, self.archive).retaining(keeping.retained);
        keeper.keep_history(Some(keeping.retained));
        let every = keeping.snapshot_every;
        let host =
            SimHost::new(keeper, self.disk.clone(), Some(self.hotkey), every, self.with_lines);
        self.signing = false;
        self.runner = Some(Runner::new(participant, host));
        Ok(())
    }

    /// Opens the store. The binary would rebuild damaged tables, but no simulated fault may damage them.
    fn open(&self, subnet: &SubnetId, segment: u64) -> Result<(Store, Recovered), OpenError> {
        let (disk, hotkey) = (Arc::new(self.disk.clone()), Some(self.hotkey.as_bytes()));
        Store::open_with_segments(disk, &home(), *subnet.as_bytes(), hotkey, segment)
    }

    /// Takes the tables from a machine whose process does not run.
    pub(crate) fn lose_tables(&self) {
        // One that has never run has none.
        let _ = self.disk.remove(&home().join(TABLES));
        let _ = self.disk.sync_dir(&home());
    }

    fn behaviour(&self) -> Behaviour {
        if self.is_meant(Trick::Unopened) { Behaviour::Withholder } else { self.behaviour }
    }

    /// Ends the process; what it had open is gone.
    pub(crate) fn end(&mut self) {
        self.runner = None;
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
