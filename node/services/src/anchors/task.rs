//! The task that owns the outbox.

use std::path::Path;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::{Duration, Instant};

use ganglion_chain::outbox::{Input, Next, Outbox, OutboxError, Pace, carry_out};
use ganglion_chain::{Anchor, Medium as _};
use ganglion_config::settings::{AnchorBackend, AnchorConfig};
use ganglion_storage::Reader;
use ganglion_types::{Epoch, Hotkey, SubnetId};
use tokio::sync::{mpsc, watch};

use super::{AnchorStatus, Order, PaperFile, StartError, StoredCuts};
use crate::shared_reader::SharedReader;
use crate::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::anchors::task";

/// Between two looks at heights and balance.
const SURVEY: Duration = Duration::from_secs(60);
/// Pause after the outbox's file failed, before it is opened anew.
const REOPEN: Duration = Duration::from_secs(30);

/// Everything that is needed to open the outbox once more.
#[derive(Debug)]
pub(super) struct Opening {
    path: std::path::PathBuf,
    chain: ganglion_chain::ChainName,
    done: Epoch,
    pace: Pace,
    /// Whether one anchor serves all, so that nodes take turns; a witness's log is each node's own.
    shared: bool,
}

impl Opening {
    fn open(&self) -> Result<Outbox<PaperFile>, OutboxError> {
        let mut file = PaperFile::open(&self.path)?;
        if file.size()? > ganglion_chain::limits::OUTBOX_BYTES_MAX {
            // Not written by us. The chain knows what stands on it.
            file.replace(&[])?;
        }
        let mut seed = [0; 8];
        // Without entropy nodes come back at the same time, which is no worse than that.
        let _ = getrandom::fill(&mut seed);
        let (chain, seed) = (self.chain.clone(), u64::from_le_bytes(seed));
        let mut outbox = Outbox::open(file, chain, self.done, self.pace, seed)?;
        if let Some((first, last)) = outbox.leave_out(self.done)? {
            tracing::warn!(
                target: LOG, %first, %last,
                "this node rejoined and has no cuts for these epochs: it will not anchor them"
            );
        }
        Ok(outbox)
    }
}

/// The first of the epochs whose cuts are here up to the newest. The tables may lead further back than the log, which a repair
/// cuts.
fn first_stored(reader: &Reader) -> u64 {
    let mut first = reader.certified().map_or(1, |(first, _)| first);
    while first > 1 && matches!(reader.cut(first - 1), Ok(Some(_))) {
        first -= 1;
    }
    first
}

/// Opens the outbox of a chain. What was certified before this node's first epoch is not its business.
pub(super) fn open(
    dir: &Path,
    anchor: &dyn Anchor,
    library: &SharedReader,
    config: &AnchorConfig,
) -> Result<(Opening, Outbox<PaperFile>), StartError> {
    let first = library.reader().map_or(1, |reader| first_stored(&reader));
    let done = Epoch::new(first.saturating_sub(1));
    let takeover = u64::try_from(config.takeover.as_millis()).unwrap_or(u64::MAX);
    // A log of our own answers at once, and takes an entry in the moment it gets it.
    let shared = config.backend != AnchorBackend::Embedded;
    let poll = if shared { Pace::default().poll } else { 50 };
    let pace = Pace { every: config.every, takeover, poll, ..Pace::default() };
    let chain = anchor.chain().clone();
    // A name of its own for every chain: what was signed for one is never given to another.
    let plain = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
    let name: String = chain.as_str().chars().map(plain).collect();
    let opening = Opening { path: dir.join(format!("{name}.outbox")), chain, done, pace, shared };
    let outbox = opening.open()?;
    Ok((opening, outbox))
}

/// The task that owns the outbox and publishes anchors.
#[derive(Debug)]
pub struct Task {
    opening: Opening,
    outbox: Outbox<PaperFile>,
    anchor: Arc<dyn Anchor>,
    cuts: StoredCuts,
    subnet: SubnetId,
    view: View,
    certified: watch::Receiver<Epoch>,
    board: Arc<RwLock<AnchorStatus>>,
    orders: mpsc::Receiver<Order>,
    began: Instant,
    rank: u32,
    /// When the outbox wants to go on.
    wake: Option<u64>,
}

impl Task {
    pub(super) fn new(
        (opening, outbox): (Opening, Outbox<PaperFile>),
        anchor: Arc<dyn Anchor>,
        cuts: StoredCuts,
        (subnet, view, board, orders): (
            SubnetId,
            View,
            Arc<RwLock<AnchorStatus>>,
            mpsc::Receiver<Order>,
        ),
    ) -> Self {
        let certified = view.certified();
        Self {
            opening,
            outbox,
            anchor,
            cuts,
            subnet,
            view,
            certified,
            board,
            orders,
            began: Instant::now(),
            rank: 0,
            wake: None,
        }
    }

    /// Runs until it is aborted, which is safe at any point.
    pub async fn run(mut self) {
        let mut surveyed: Option<Instant> = None;
        let mut input = self.newest();
        loop {
            if let Err(error) = self.feed(input).await {
                tracing::error!(target: LOG, %error, "the anchor file failed; it will be reopened after a delay");
                self.tell(|board| board.failure = Some(error.to_string()));
                self.reopen().await;
            }
            if surveyed.is_none_or(|at| at.elapsed() >= SURVEY) {
                surveyed = Some(Instant::now());
                self.survey().await;
            }
            input = self.next(surveyed).await;
        }
    }

    fn newest(&mut self) -> Input {
        let epoch = *self.certified.borrow_and_update();
        self.rank = if self.opening.shared { rank(&self.view) } else { 0 };
        Input::Certified { epoch, rank: self.rank }
    }

    /// Waits for the first of: an epoch, an order, the outbox's time, the next survey.
    async fn next(&mut self, surveyed: Option<Instant>) -> Input {
        let survey = surveyed.map_or(Duration::ZERO, |at| SURVEY.saturating_sub(at.elapsed()));
        let now = self.now();
        let wake = self.wake.map_or(survey, |wake| Duration::from_millis(wake.saturating_sub(now)));
        tokio::select! {
            changed = self.certified.changed() => match changed {
                Ok(()) => self.newest(),
                // The view is gone: the node ends, and so does this task.
                Err(_) => std::future::pending().await,
            },
            Some(Order::Retry) = self.orders.recv() => Input::Retry,
            () = tokio::time::sleep(wake.min(survey)) => Input::Wake,
        }
    }

    fn now(&self) -> u64 {
        u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    async fn feed(&mut self, input: Input) -> Result<(), OutboxError> {
        let mut input = Some(input);
        while let Some(next) = input.take() {
            let now = self.now();
            let (notices, next) = tokio::task::block_in_place(|| self.outbox.step(now, next))?;
            let rank = self.rank;
            self.tell(|board| {
                notices.iter().for_each(|notice| board.report(notice));
                board.refresh(&self.outbox, rank);
            });
            match next {
                Next::Sleep(until) => self.wake = until,
                Next::Ask(request) => {
                    let (anchor, cuts) = (self.anchor.as_ref(), &self.cuts);
                    let reply = carry_out(anchor, cuts, self.subnet, request).await;
                    input = Some(Input::Answer(reply));
                }
            }
        }
        Ok(())
    }

    async fn reopen(&mut self) {
        loop {
            tokio::time::sleep(REOPEN).await;
            match self.opening.open() {
                Ok(outbox) => {
                    self.outbox = outbox;
                    let input = self.newest();
                    if self.feed(input).await.is_ok() {
                        return;
                    }
                }
                Err(error) => {
                    tracing::debug!(target: LOG, %error, "the anchor file is still failing")
                }
            }
        }
    }

    async fn survey(&self) {
        match self.anchor.survey().await {
            Ok(survey) => self.tell(|board| board.surveyed(&survey)),
            Err(error) => self.tell(|board| board.warning = Some(error.to_string())),
        }
    }

    fn tell(&self, change: impl FnOnce(&mut AnchorStatus)) {
        change(&mut self.board.write().unwrap_or_else(PoisonError::into_inner));
    }
}

/// This node's place in the committee by stake, most first, ties by hotkey; who has no seat comes after all.
fn rank(view: &View) -> u32 {
    let now = view.now();
    let mut members: Vec<(std::cmp::Reverse<u64>, Hotkey)> = now
        .state
        .committee()
        .into_iter()
        .map(|member| (std::cmp::Reverse(member.stake.get()), member.hotkey))
        .collect();
    members.sort_unstable();
    let place = members.iter().position(|(_, hotkey)| *hotkey == now.hotkey);
    u32::try_from(place.unwrap_or(members.len())).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use ganglion_storage::{EpochCommit, Keep, Repair, Store};

    use super::*;

    const SUBNET: [u8; 32] = [7; 32];

    #[test]
    fn a_repaired_log_leaves_out_no_epoch_whose_cut_is_in_the_tables() {
        let dir = tempfile::tempdir().unwrap();
        Store::init(dir.path(), SUBNET).unwrap();
        let (mut store, _) = Store::open(dir.path(), SUBNET).unwrap();
        store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
        for epoch in 1..=66 {
            let (bundle, cut) = (vec![7; 50], b"cut".to_vec());
            let commit = EpochCommit { epoch, bundle, cut, ..EpochCommit::default() };
            store.commit_epoch(commit).unwrap();
        }
        drop(store);
        let log = dir.path().join("certificates-00000000.log");
        let mut bytes = std::fs::read(&log).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        std::fs::write(&log, bytes).unwrap();
        Repair::open(dir.path(), SUBNET).unwrap().repair_log(Keep::Behind).unwrap();
        let (store, _) = Store::open(dir.path(), SUBNET).unwrap();
        assert_eq!(store.reader().certified(), Some((65, 66)));
        assert_eq!(first_stored(store.reader()), 1);
    }
}
