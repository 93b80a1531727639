//! Fetches other nodes' anchor logs, one peer at a time, and stores them so that a rewritten log is
//! detected.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use std::{fs, io};

use ganglion_api::types::WitnessSeen;
use ganglion_base::files::{self, Access};
use ganglion_base::lock;
use ganglion_chain::copies::{Compared, LogCopy, Taken};
use ganglion_chain::embedded::{Entry, Rewrite};
use ganglion_chain::limits::ENTRIES;
use ganglion_p2p as p2p;
use ganglion_types::{Epoch, Hotkey, SubnetId, hex, proto};
use metrics::{counter, gauge};

use super::PaperFile;
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::anchors::exchange";

/// Maximum number of witnesses whose logs are stored. Each takes at most 2.6 MiB.
const WITNESSES_MAX: usize = 64;
/// Maximum number of pages fetched from one peer before moving on to the next.
const PAGES_MAX: u64 = 40;
/// Delay before polling the next peer.
const PAUSE: Duration = Duration::from_secs(5);
/// The delay grows by [`PAUSE`] for this many participants, because more nodes read each log.
const WITNESSES_PER_PAUSE: usize = 20;
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// Number of entries whose signatures are checked without leaving the async thread.
const INLINE_ENTRIES: usize = 4;
/// Timeout for one request.
const TIMEOUT: Duration = Duration::from_secs(8);
const WITNESS_COUNT: &str = "ganglion_anchor_witnesses";
const REWRITES: &str = "ganglion_anchor_rewrites_total";

/// Local copies of other nodes' witness logs. Clones share the same copies.
#[derive(Clone, Debug)]
pub struct WitnessLogs(Arc<Mutex<LogStore>>);

#[derive(Debug)]
struct LogStore {
    dir: PathBuf,
    subnet: SubnetId,
    copies: BTreeMap<Hotkey, LogCopy<PaperFile>>,
    rewrites: BTreeMap<Hotkey, Vec<u8>>,
}

impl WitnessLogs {
    /// Opens all log copies in `dir`, creating the directory if needed.
    ///
    /// # Errors
    /// On I/O failure.
    pub(super) fn open(dir: &Path, subnet: SubnetId) -> io::Result<Self> {
        fs::create_dir_all(dir)?;
        let dir = dir.to_owned();
        let mut store = LogStore {
            dir: dir.clone(),
            subnet,
            copies: BTreeMap::new(),
            rewrites: BTreeMap::new(),
        };
        for entry in fs::read_dir(&dir)? {
            let path = entry?.path();
            let name = path.file_stem().and_then(|name| name.to_str()).unwrap_or_default();
            let Ok(witness) = name.parse::<Hotkey>() else { continue };
            match path.extension().and_then(|kind| kind.to_str()) {
                Some("log") if store.copies.len() < WITNESSES_MAX => {
                    store.open(witness)?;
                }
                Some("rewrite") => {
                    // A proof of a rewrite has only two log entries, so this limit is ample.
                    let proof = ganglion_base::files::read_bytes(&path, 1 << 20);
                    store.rewrites.insert(witness, proof.map_err(io::Error::other)?);
                }
                _ => {}
            }
        }
        gauge!(WITNESS_COUNT).set(u32::try_from(store.copies.len()).unwrap_or(u32::MAX));
        Ok(Self(Arc::new(Mutex::new(store))))
    }

    fn store(&self) -> MutexGuard<'_, LogStore> {
        // Poisoning is harmless: a panic leaves at most a partial last entry, which the next start
        // truncates.
        lock(&self.0)
    }

    /// Returns a summary of each witness's log.
    #[must_use]
    pub fn seen(&self) -> Vec<WitnessSeen> {
        let store = self.store();
        let seen = store.copies.iter().filter_map(|(witness, copy)| {
            let last = copy.last()?;
            Some(WitnessSeen {
                hotkey: witness.to_string(),
                first: copy.first()?,
                last: last.number,
                epoch: last.payload.last().get(),
                time: last.time,
                rewrite: store.rewrites.get(witness).map(|proof| hex(proof)),
            })
        });
        seen.collect()
    }

    /// Returns up to `max` entries of a witness's log, starting at number `from`.
    ///
    /// # Errors
    /// On I/O failure.
    pub fn entries(&self, witness: &Hotkey, from: u64, max: usize) -> io::Result<Vec<Entry>> {
        let store = self.store();
        store.copies.get(witness).map_or_else(|| Ok(Vec::new()), |copy| copy.entries(from, max))
    }

    /// Returns every witness's entry that covers `epoch`.
    ///
    /// # Errors
    /// On I/O failure.
    pub fn covering(&self, epoch: Epoch) -> io::Result<Vec<Entry>> {
        let mut found = Vec::new();
        for copy in self.store().copies.values() {
            found.extend(copy.covering(epoch)?);
        }
        Ok(found)
    }
}

impl LogStore {
    /// Opens or creates the copy of a witness's log. Returns `None` if the limit on witnesses is
    /// reached.
    fn open(&mut self, witness: Hotkey) -> io::Result<Option<&mut LogCopy<PaperFile>>> {
        if !self.copies.contains_key(&witness) {
            if self.copies.len() >= WITNESSES_MAX {
                return Ok(None);
            }
            let file = PaperFile::open(&self.dir.join(format!("{witness}.log")))?;
            self.copies.insert(witness, LogCopy::open(file, witness, self.subnet)?);
            gauge!(WITNESS_COUNT).set(u32::try_from(self.copies.len()).unwrap_or(u32::MAX));
        }
        Ok(self.copies.get_mut(&witness))
    }

    fn record_rewrite(&mut self, rewrite: &Rewrite) {
        let witness = rewrite.one.hotkey;
        if self.rewrites.contains_key(&witness) {
            return;
        }
        let proof = [rewrite.one.to_bytes(), rewrite.other.to_bytes()].concat();
        let path = self.dir.join(format!("{witness}.rewrite"));
        if let Err(error) = files::write_atomic(&path, &proof, Access::Private, true) {
            tracing::warn!(target: LOG, %error, "cannot store the proof of a rewritten anchor log");
        }
        counter!(REWRITES).increment(1);
        tracing::error!(
            target: LOG, %witness, number = rewrite.one.number,
            "a witness has rewritten its anchor log: `ganglion anchor witnesses` shows the proof"
        );
        self.rewrites.insert(witness, proof);
    }
}

/// The task that fetches peers' witness logs.
#[derive(Debug)]
pub struct Exchange {
    network: p2p::Handle,
    view: View,
    logs: WitnessLogs,
}

impl Exchange {
    /// Creates the task; [`Self::run`] starts it.
    pub const fn new(network: p2p::Handle, view: View, logs: WitnessLogs) -> Self {
        Self { network, view, logs }
    }

    /// Runs until it is aborted, which is safe at any point.
    pub async fn run(self) {
        let mut before = Hotkey::new([0; 32]);
        loop {
            let steps = self.view.state().participants().count() / WITNESSES_PER_PAUSE;
            let pause = PAUSE.saturating_mul(u32::try_from(steps).unwrap_or(u32::MAX));
            tokio::time::sleep(pause.clamp(PAUSE, PAUSE_MAX)).await;
            let Some(peer) = self.next(before) else { continue };
            before = peer;
            if let Err(error) = self.sync_peer(peer).await {
                tracing::debug!(target: LOG, %peer, %error, "cannot read a witness's log");
            }
        }
    }

    /// Returns the next connected, registered peer in round-robin order whose log can be stored.
    /// Unregistered peers are skipped, because anyone can create any number of them.
    fn next(&self, before: Hotkey) -> Option<Hotkey> {
        let state = self.view.state();
        let known = self.network.shared_peers();
        let peers = known.iter().filter(|peer| peer.connected);
        let mut peers: Vec<Hotkey> =
            peers.map(|peer| peer.hotkey).filter(|hotkey| state.uid_of(hotkey).is_some()).collect();
        let store = self.logs.store();
        if store.copies.len() >= WITNESSES_MAX {
            peers.retain(|peer| store.copies.contains_key(peer));
        }
        peers.sort_unstable();
        let next = peers.iter().find(|peer| **peer > before).or_else(|| peers.first());
        next.copied()
    }

    /// Fetches and stores the new entries of a peer's log.
    async fn sync_peer(&self, peer: Hotkey) -> Result<(), String> {
        let known = self.with_copy(peer, |copy| Ok(copy.last().map(|last| last.number)))?;
        // There is no room for this peer's log.
        let Some(known) = known else { return Ok(()) };
        let mut from = match known {
            Some(last) => last,
            None => match self.fetch_page(peer, u64::MAX).await? {
                // The peer keeps no witness log.
                (0, _) => return Ok(()),
                (count, _) => self.with_copy(peer, |copy| Ok(copy.wanted(count)))?.unwrap_or(0),
            },
        };
        for _ in 0..PAGES_MAX {
            let (count, entries) = self.fetch_page(peer, from).await?;
            if count == 0 {
                return Ok(());
            }
            match self.with_copy(peer, |copy| copy.take(&entries))? {
                Some(Taken::Added(_)) if entries.len() >= ENTRIES => {
                    from = entries.last().map_or(from, |last| last.number);
                }
                Some(Taken::Differs) => return self.compare(peer, from).await,
                Some(Taken::Odd) => {
                    return Err("the entries do not form a chain signed by the witness".into());
                }
                _ => return Ok(()),
            }
        }
        Ok(())
    }

    /// Searches backwards, page by page, for the point where a peer's log diverges from the local
    /// copy.
    async fn compare(&self, peer: Hotkey, last: u64) -> Result<(), String> {
        let page = u64::try_from(ENTRIES).unwrap_or(u64::MAX);
        let mut from = last.saturating_add(1);
        let mut shared = false;
        let mut unrelated = false;
        for _ in 0..PAGES_MAX {
            from = from.saturating_sub(page);
            let (_, entries) = self.fetch_page(peer, from).await?;
            match self.with_copy(peer, |copy| copy.compare(&entries))? {
                Some(Compared::Rewritten(rewrite)) => {
                    self.logs.store().record_rewrite(&rewrite);
                    return Ok(());
                }
                Some(Compared::Shared) => shared = true,
                Some(Compared::Strange) => unrelated |= !entries.is_empty(),
                None => return Ok(()),
            }
            let first = self.with_copy(peer, |copy| Ok(copy.first()))?.flatten();
            if shared || from == 0 || first.is_none_or(|first| from <= first) {
                break;
            }
        }
        // Restart the copy if the peer serves an unrelated log. If its log was only truncated, keep
        // the copy.
        if unrelated && !shared {
            tracing::warn!(target: LOG, witness = %peer, "a witness's anchor log differs from the one it served before");
            self.with_copy(peer, LogCopy::restart)?;
        }
        Ok(())
    }

    /// Runs `act` on the copy of a witness's log, without blocking other async tasks on disk I/O.
    fn with_copy<T>(
        &self,
        witness: Hotkey,
        act: impl FnOnce(&mut LogCopy<PaperFile>) -> io::Result<T>,
    ) -> Result<Option<T>, String> {
        tokio::task::block_in_place(|| {
            let mut store = self.logs.store();
            let done = store.open(witness).and_then(|copy| copy.map(act).transpose());
            if done.is_err() {
                // Drop the cached copy, so that it is reloaded from disk next time.
                store.copies.remove(&witness);
            }
            done.map_err(|error| error.to_string())
        })
    }

    /// Requests one page of a peer's log. Returns the log's total length and the page's entries.
    async fn fetch_page(&self, peer: Hotkey, from: u64) -> Result<(u64, Vec<Entry>), String> {
        let request = proto::request::Request::Witness(proto::WitnessRequest { from });
        let request = proto::Request { request: Some(request) };
        let answer = self.network.ask(peer, request, TIMEOUT).await;
        let answer = answer.map_err(|error| error.to_string())?;
        let Some(proto::response::Response::Witness(page)) = answer.response else {
            return Err("the response contains no log".into());
        };
        let proto::Witness { count, entries } = page;
        // Decoding verifies each entry's signature, and many are too slow for an async thread.
        let is_short = entries.len() <= INLINE_ENTRIES;
        let read = move || {
            let read = entries.iter().take(ENTRIES).map(|bytes| Entry::from_bytes(bytes));
            read.collect::<Option<Vec<_>>>()
        };
        let entries = if is_short { read() } else { tokio::task::block_in_place(read) };
        Ok((count, entries.ok_or("invalid log entry")?))
    }
}

/// Initialises the counter to 0, so that it is exported before its first event.
pub(super) fn begin_metrics() {
    counter!(REWRITES).absolute(0);
}
