//! The background task that drives the anchor outbox.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::{Duration, Instant};

use ganglion_api::types::AnchorStatus;
use ganglion_base::units::now_ms;
use ganglion_chain::outbox::{
    Continuity, Input, Next, Notice, Outbox, OutboxError, Pace, Reply, Request, ResetWatch,
    carry_out, parked_reason,
};
use ganglion_chain::{Anchor, AnchorError, Effort, Medium as _, Publisher, Reason, Survey};
use ganglion_config::settings::{AnchorBackend, AnchorConfig};
use ganglion_storage::Reader;
use ganglion_types::{Epoch, Hotkey, SubnetId};
use tokio::sync::{mpsc, watch};

use super::budget::Budget;
use super::lookup::Settled;
use super::{Anchors, Order, PaperFile, StartError, StoredCuts};
use crate::history::shared_reader::SharedReader;
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::anchors::task";

/// Interval between queries of the chain's height and the account's balance.
const SURVEY_INTERVAL: Duration = Duration::from_secs(60);
/// Interval between height and balance queries to a rate-limited endpoint, which several validators
/// may share.
const SURVEY_INTERVAL_LIMITED: Duration = Duration::from_secs(300);
/// Delay after an unanswered height and balance query, so that its warning ends with the outage.
const SURVEY_RETRY: Duration = Duration::from_secs(10);
/// Period after startup in which a rate-limited endpoint's quota is reserved for the first anchor.
const STARTUP: Duration = Duration::from_secs(45);
/// Delay before a status request to a rate-limited endpoint, which leaves quota for its other
/// clients.
const RATE_LIMIT_DELAY: Duration = Duration::from_secs(2);
/// Pause between inputs while the node is syncing, so that one anchor covers many epochs.
const SYNC_DELAY: Duration = Duration::from_secs(1);
/// Delay before reopening the outbox file after an I/O error.
const REOPEN_DELAY: Duration = Duration::from_secs(30);

/// The parameters for opening or reopening the outbox.
#[derive(Debug)]
pub(super) struct OutboxConfig {
    path: std::path::PathBuf,
    chain: ganglion_chain::ChainName,
    done: Epoch,
    pace: Pace,
    /// Whether all nodes anchor to the same chain and take turns. False for a witness log, which is
    /// per node.
    shared: bool,
    read_only: bool,
    /// The accounts whose anchors count. Empty means any.
    publishers: Vec<Publisher>,
    /// When the file was last written before this start, in Unix seconds.
    written: u64,
}

impl OutboxConfig {
    fn open(&self) -> Result<Outbox<PaperFile>, OutboxError> {
        let mut file = PaperFile::open(&self.path)?;
        if file.size()? > ganglion_chain::limits::OUTBOX_BYTES_MAX {
            // This node never writes a file this large, so discard it. Published anchors can be
            // found on the chain.
            file.replace(&[])?;
        }
        let mut seed = [0; 8];
        // The seed only adds jitter to retries, so a failure to get entropy is harmless.
        let _ = getrandom::fill(&mut seed);
        let chain = self.chain.clone();
        let seed = u64::from_le_bytes(seed);
        let mut outbox = Outbox::open(file, chain, self.done, self.pace, seed)?;

        outbox.set_publishers(&self.publishers);
        if self.read_only {
            outbox.set_read_only()?;
        }

        if let Some((first, last)) = outbox.leave_out(self.done)? {
            tracing::warn!(
                target: LOG, %first, %last,
                "this node rejoined and has no cuts for these epochs: it will not anchor them"
            );
        }
        Ok(outbox)
    }
}

/// Returns the first epoch of the latest contiguous run of stored cuts. The tables may reach
/// further back than the certificate log, which a repair can truncate.
fn first_stored(reader: &Reader) -> u64 {
    let mut first = reader.runs().last().map_or(1, |run| *run.start());
    while first > 1 && matches!(reader.cut(first - 1), Ok(Some(_))) {
        first -= 1;
    }
    first
}

/// Opens the outbox for a chain. Epochs before this node's first stored cut are not anchored.
pub(super) fn open(
    dir: &Path,
    anchor: &dyn Anchor,
    store: &SharedReader,
    config: &AnchorConfig,
) -> Result<(OutboxConfig, Outbox<PaperFile>), StartError> {
    let first = store.reader().map_or(1, |reader| first_stored(&reader));
    let done = Epoch::new(first.saturating_sub(1));
    let takeover = u64::try_from(config.takeover.as_millis()).unwrap_or(u64::MAX);
    // The local witness log accepts entries immediately, so it can be polled faster.
    let shared = config.backend != AnchorBackend::Embedded;
    let poll = if shared { Pace::default().poll } else { 50 };
    let pace = Pace { every: config.every, takeover, poll, ..Pace::default() };
    let chain = anchor.chain().clone();

    let path = super::file::path(dir, &chain, "outbox");
    let written = path.metadata().map_or(u64::MAX, |file| file.mtime().cast_unsigned());
    let read_only = anchor.publisher().is_none();
    let publishers = Vec::new();
    let outbox_config =
        OutboxConfig { path, chain, done, pace, shared, read_only, publishers, written };
    let outbox = outbox_config.open()?;
    Ok((outbox_config, outbox))
}

/// Applies the setting `anchor_publishers`. The node's own account always counts.
pub fn limit_publishers(task: &mut Task, addresses: &[Vec<u8>]) {
    if addresses.is_empty() {
        return;
    }

    let listed = addresses.iter().filter_map(|address| Publisher::new(address));
    task.outbox_config.publishers = listed.chain(task.anchor.publisher().cloned()).collect();
    task.outbox.set_publishers(&task.outbox_config.publishers);
}

/// Returns why a stopped node's outbox is parked, if it is. Changes no file.
pub fn stored_parked_reason(data_dir: &Path, anchor: &dyn Anchor) -> Option<Reason> {
    let path = super::file::path(&data_dir.join(super::DIR), anchor.chain(), "outbox");
    let file = ganglion_base::files::read_bytes(&path, ganglion_chain::limits::OUTBOX_BYTES_MAX);
    parked_reason(&file.ok()?)
}

/// The task that owns the outbox and publishes anchors.
#[derive(Debug)]
pub struct Task {
    outbox_config: OutboxConfig,
    outbox: Outbox<PaperFile>,
    anchor: Arc<dyn Anchor>,
    cuts: StoredCuts,
    subnet: SubnetId,
    view: View,
    certified: watch::Receiver<Epoch>,
    status: Arc<RwLock<AnchorStatus>>,
    orders: mpsc::Receiver<Order>,
    began: Instant,
    rank: u32,
    /// When the outbox must next be woken, in milliseconds since `began`.
    wake: Option<u64>,
    survey_at: Instant,
    reset_watch: ResetWatch,
    /// When a rate-limited endpoint is next checked for a reset.
    reset_check_at: Instant,
    budget: Option<Budget>,
    settled: Settled,
    /// The first epoch after the certificate log's last gap, as of the previous check.
    run_start: Option<u64>,
}

impl Task {
    pub(super) fn new(
        (outbox_config, outbox): (OutboxConfig, Outbox<PaperFile>),
        budget: Option<Budget>,
        anchors: &Anchors,
        (view, orders): (View, mpsc::Receiver<Order>),
    ) -> Self {
        let certified = view.certified();
        let began = Instant::now();
        Self {
            reset_watch: ResetWatch::new(&outbox.settled_blocks(), outbox_config.written),
            reset_check_at: began + STARTUP,
            outbox_config,
            outbox,
            anchor: anchors.anchor.clone(),
            cuts: anchors.cuts.clone(),
            subnet: anchors.subnet,
            view,
            certified,
            status: anchors.status.clone(),
            orders,
            began,
            rank: 0,
            wake: None,
            survey_at: began,
            budget,
            settled: anchors.settled.clone(),
            run_start: None,
        }
    }

    /// Runs until it is aborted, which is safe at any point.
    pub async fn run(mut self) {
        let mut input = self.newest();
        loop {
            if let Err(error) = self.feed(input).await {
                tracing::error!(target: LOG, %error, "the anchor file failed; it will be reopened after a delay");
                self.update_status(|status| status.failure = Some(error.to_string()));
                self.reopen().await;
            }
            if self.view.read(|now| now.behind.is_some()) {
                tokio::time::sleep(SYNC_DELAY).await;
            }
            input = if self.survey_at <= Instant::now() {
                self.survey_until_input().await
            } else {
                self.next(self.survey_at).await
            };
        }
    }

    fn newest(&mut self) -> Input {
        let epoch = *self.certified.borrow_and_update();
        self.rank = if self.outbox_config.shared { rank(&self.view) } else { 0 };
        Input::Certified { epoch, rank: self.rank }
    }

    /// Waits for a certified epoch, a command, the outbox's timer or `until`, whichever comes
    /// first.
    async fn next(&mut self, until: Instant) -> Input {
        let left = until.saturating_duration_since(Instant::now());
        let now = self.now();
        let wake = self.wake.map_or(left, |wake| Duration::from_millis(wake.saturating_sub(now)));
        tokio::select! {
            changed = self.certified.changed() => match changed {
                Ok(()) => self.newest(),
                // The view was dropped, so the node is shutting down and will abort this task.
                Err(_) => std::future::pending().await,
            },
            Some(Order::Retry) = self.orders.recv() => Input::Retry,
            () = tokio::time::sleep(wake.min(left)) => Input::Wake,
        }
    }

    fn now(&self) -> u64 {
        u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// Passes `input` to the outbox, and performs its requests until it is idle.
    async fn feed(&mut self, input: Input) -> Result<(), OutboxError> {
        let mut next = self.step(input)?;
        while let Next::Ask(request) = next {
            let reply = self.perform(request).await?;
            // With a slow endpoint the outbox may never be idle, so deliver new inputs between
            // requests.
            if self.certified.has_changed().unwrap_or(false) {
                let newest = self.newest();
                self.step(newest)?;
            }
            if let Ok(Order::Retry) = self.orders.try_recv() {
                self.step(Input::Retry)?;
            }
            next = self.step(Input::Answer(reply))?;
        }
        Ok(())
    }

    fn step(&mut self, input: Input) -> Result<Next, OutboxError> {
        let now = self.now();
        if matches!(input, Input::Certified { .. }) {
            tokio::task::block_in_place(|| self.skip_jumped_epochs())?;
        }
        let has_answered =
            matches!(input, Input::Answer(Reply::Found(Ok(_)) | Reply::Status(Ok(_))));
        let (notices, next) = tokio::task::block_in_place(|| self.outbox.step(now, input))?;
        if let Next::Sleep(until) = next {
            self.wake = until;
        }
        self.settled.refresh(&self.outbox, self.anchor.publisher());
        let left = self.budget.as_mut().map(|budget| budget.left(now_ms()).to_string());
        self.update_status(|status| {
            if has_answered && !status.held && status.parked.is_none() {
                status.failure = None;
                status.over_budget = false;
            }

            // An exhausted budget was already reported, so skip the generic notice about missing
            // funds.
            let over_budget = status.over_budget;
            let is_reported = |notice: &&Notice| over_budget && matches!(notice, Notice::Held(_));
            notices
                .iter()
                .filter(|notice| !is_reported(notice))
                .for_each(|notice| super::status::report(status, notice));
            super::status::refresh(status, &self.outbox, self.rank);
            status.budget_left = left;
            status.rate_limited = self.anchor.is_rate_limited();
        });
        Ok(next)
    }

    /// Skips the epochs that a snapshot sync passed over, since the node has no cuts for them.
    fn skip_jumped_epochs(&mut self) -> Result<(), OutboxError> {
        let Some(reader) = self.cuts.0.reader() else { return Ok(()) };
        let run = reader.runs().last().map(|run| *run.start());
        if std::mem::replace(&mut self.run_start, run) == run {
            return Ok(());
        }
        let done = Epoch::new(first_stored(&reader).saturating_sub(1));
        self.outbox_config.done = self.outbox_config.done.max(done);
        self.outbox.leave_out(done).map(drop)
    }

    async fn perform(&mut self, request: Request) -> Result<Reply, OutboxError> {
        if matches!(request, Request::Status { .. } | Request::Find { .. })
            && self.began.elapsed() >= STARTUP
        {
            if self.survey_at <= Instant::now() {
                let survey = self.anchor.survey().await;
                self.surveyed(survey);
            }
            if self.anchor.is_rate_limited() {
                tokio::time::sleep(RATE_LIMIT_DELAY).await;
            }
        }

        if matches!(request, Request::Find { .. })
            && let Some(lag) = self.check_for_reset().await?
        {
            return Ok(Reply::Found(Err(AnchorError::Unreachable(lag))));
        }

        // A backup publisher (rank above 0) expects to find an existing anchor and has no deadline,
        // so it searches thoroughly.
        let effort = if self.rank == 0 { Effort::Quick } else { Effort::Thorough };
        let anchor = self.anchor.as_ref();
        let cuts = &self.cuts;
        let reply = carry_out(anchor, cuts, self.subnet, request.clone(), effort).await;
        tokio::task::block_in_place(|| self.apply_budget(&request, reply))
    }

    /// Rewinds the outbox if the chain was reset. Returns a description if the endpoint only lags.
    async fn check_for_reset(&mut self) -> Result<Option<Reason>, OutboxError> {
        let saves_quota = self.anchor.is_rate_limited() && Instant::now() < self.reset_check_at;
        if !self.outbox_config.shared || saves_quota {
            return Ok(None);
        }

        let settled = self.outbox.settled_blocks();
        match self.reset_watch.check(self.anchor.as_ref(), &settled).await {
            Ok(Continuity::Lagging(lag)) => return Ok(Some(lag)),
            Ok(Continuity::Reset(kept)) => {
                let floor = self.outbox_config.done;
                tokio::task::block_in_place(|| self.outbox.rewind(kept, floor))?;
                tracing::warn!(
                    target: LOG, from = %self.outbox.done().next(),
                    "the anchor chain was reset; the epochs whose anchors it lost are queued again"
                );
            }
            // A pruned block must not stop anchoring, and the search reports an outage itself.
            Ok(Continuity::Unbroken) | Err(_) => {}
        }

        self.reset_check_at = Instant::now() + SURVEY_INTERVAL;
        Ok(None)
    }

    /// Charges a new transaction to the budget before the outbox sees it, or replaces it with an
    /// error if over budget. Also applies refunds.
    fn apply_budget(&mut self, request: &Request, reply: Reply) -> Result<Reply, OutboxError> {
        let Some(budget) = &mut self.budget else { return Ok(reply) };
        match (request, &reply) {
            (Request::Prepare { replaces, .. }, Reply::Prepared(Ok((_, prepared)))) => {
                let now = now_ms();
                let need = Budget::price(prepared, replaces);
                if !budget.charge(now, prepared.id, need)? {
                    let have = budget.left(now);
                    self.update_status(|status| {
                        super::status::report_over_budget(status, have, need)
                    });
                    return Ok(Reply::Prepared(Err(AnchorError::Funds { have, need })));
                }
                self.update_status(|status| status.over_budget = false);
            }
            // The balance or the fee cap now blocks the anchor, so stop reporting the budget as the
            // cause.
            (_, Reply::Prepared(Err(error))) if !error.is_transient() => {
                self.update_status(|status| {
                    if std::mem::take(&mut status.over_budget) {
                        status.failure = Some(error.to_string());
                    }
                })
            }
            // Without a receipt the charge stays: an abandoned transaction may still be included.
            (Request::Cost { transactions }, Reply::Cost(Ok(cost @ 1..))) => {
                budget.refund(transactions, *cost)?;
            }
            _ => {}
        }
        Ok(reply)
    }

    async fn reopen(&mut self) {
        loop {
            tokio::time::sleep(REOPEN_DELAY).await;
            match self.outbox_config.open() {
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

    /// Queries the chain's height and balance while the outbox is idle, and returns the next input.
    /// During startup, the query is postponed if it would compete with the first anchor for a rate
    /// limit.
    async fn survey_until_input(&mut self) -> Input {
        let anchor = self.anchor.clone();
        let startup = self.began + STARTUP;
        let mut survey = anchor.survey();
        let input = tokio::select! {
            survey = &mut survey => {
                self.surveyed(survey);
                return Input::Wake;
            }
            input = self.next(startup) => input,
        };
        while Instant::now() >= startup || !anchor.is_rate_limited() {
            if let Ok(survey) = tokio::time::timeout(Duration::from_millis(100), &mut survey).await
            {
                self.surveyed(survey);
                return input;
            }
        }
        self.survey_at = startup;
        input
    }

    fn surveyed(&mut self, survey: Result<Survey, AnchorError>) {
        let pause = match &survey {
            Ok(_) if self.anchor.is_rate_limited() => SURVEY_INTERVAL_LIMITED,
            Err(AnchorError::Unreachable(_)) => SURVEY_RETRY,
            _ => SURVEY_INTERVAL,
        };
        self.survey_at = Instant::now() + pause;

        let every = self.outbox_config.pace.every;
        let epoch_ms = self.view.state().timing().epoch_ms;
        match survey {
            Ok(survey) => self.update_status(|status| {
                super::status::surveyed(status, &survey);
                status.per_day = super::cost::per_day(&status.chain, every, epoch_ms, &survey);
            }),
            Err(error) => self.update_status(|status| status.warning = Some(error.to_string())),
        }
    }

    fn update_status(&self, change: impl FnOnce(&mut AnchorStatus)) {
        change(&mut self.status.write().unwrap_or_else(PoisonError::into_inner));
    }
}

/// Returns this node's rank in the committee by descending stake, with ties broken by hotkey.
/// Non-members rank last.
fn rank(view: &View) -> u32 {
    let (state, me) = view.read(|now| (Arc::clone(&now.state), now.hotkey));
    let mut members: Vec<(std::cmp::Reverse<u64>, Hotkey)> = state
        .committee()
        .into_iter()
        .map(|member| (std::cmp::Reverse(member.stake.get()), member.hotkey))
        .collect();
    members.sort_unstable();
    let position = members.iter().position(|(_, hotkey)| *hotkey == me);
    u32::try_from(position.unwrap_or(members.len())).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use ganglion_storage::{EpochCommit, Keep, Repair, Store};

    use super::*;

    const SUBNET: [u8; 32] = [7; 32];

    #[test]
    fn first_stored_includes_cuts_dropped_by_a_log_repair() {
        let dir = tempfile::tempdir().unwrap();
        Store::init(dir.path(), SUBNET).unwrap();
        let (mut store, _) = Store::open(dir.path(), SUBNET).unwrap();
        store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
        for epoch in 1..=66 {
            let bundle = vec![7; 50];
            let cut = b"cut".to_vec();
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
