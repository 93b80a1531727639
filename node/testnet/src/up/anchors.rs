//! Follows the anchors on the testnet's chain. It reads the chain, and takes no node's word.

use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::diagnostics::Code;
use ganglion_base::files::shell_word;
use ganglion_chain::{Anchor, AnchorError, Finality, Found};
use ganglion_services::anchors::chains::{Options, open_with};
use ganglion_types::internal::Rules;
use ganglion_types::{Epoch, Manifest, SubnetId, hex};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::UpError;
use super::error::coded_error;
use crate::chain::{self, CHAIN_ID, Chain, PROGRAM};
use crate::fleet::Fleet;
use crate::observe::{Life, Observation};
use crate::screen::Screen;
use crate::spec::Role;

/// How long a run that counts anchors waits for that of its last epoch. It allows for one takeover
/// with the default settings.
const LAST_ANCHOR_TIMEOUT: Duration = Duration::from_secs(90);

/// Checks that this program and this machine can run a chain.
pub(super) fn check_machine() -> Result<(), UpError> {
    let what = || "start the testnet's chain".to_owned();
    // Opening sends no request.
    open_with(&chain::backend("http://127.0.0.1:1".into(), [0; 20]), None, Options::CHECK)
        .map_err(|error| coded_error(what(), Code::FEATURE_MISSING, error.to_string()))?;

    let path = ganglion_worker::search_path().map(|path| ("PATH", path));
    Command::new(PROGRAM).arg("--version").envs(path).output().map(drop).map_err(|error| {
        coded_error(what(), Code::TESTNET_ANVIL, format!("cannot run `{PROGRAM}`: {error}"))
    })
}

pub(super) struct Anchors {
    chain: Arc<Chain>,
    reader: Arc<dyn Anchor>,
    subnet: SubnetId,
    has_backward_proofs: bool,
    read: JoinSet<Result<Vec<Found>, AnchorError>>,
    /// The newest anchor that was shown.
    newest: Option<Found>,
    /// The first epoch of the anchors that are on the chain, but not final and compared yet.
    pending_from: Option<u64>,
    waiting_since: Option<Instant>,
    /// Present if the chain exited by itself.
    pub(super) failure: Option<String>,
}

impl Anchors {
    pub(super) fn new(chain: Arc<Chain>, manifest: &Manifest) -> Result<Self, UpError> {
        Ok(Self {
            reader: open_with(&chain.backend()?, None, Options::CHECK)
                .map_err(chain::start_error)?,
            chain,
            subnet: manifest.subnet_id(),
            has_backward_proofs: manifest.hyperparameters.extensions.rules >= Rules::V3,
            read: JoinSet::new(),
            newest: None,
            pending_from: None,
            waiting_since: None,
            failure: None,
        })
    }

    /// Shows new anchors, and returns them.
    pub(super) fn advance(&mut self, fleet: &Fleet, screen: &mut Screen) -> Vec<Found> {
        if let Some(message) = self.chain.reap() {
            screen.note(&message);
            self.failure = Some("the chain exited unexpectedly".into());
        }

        // A read fails if the chain stops meanwhile. The next one makes up for it.
        let new = match self.read.try_join_next() {
            Some(Ok(Ok(found))) => self.select_new(found, &fleet.seen()),
            _ => Vec::new(),
        };
        for anchor in &new {
            screen.sentence(&format!("anchored {}", self.describe(anchor)));
            if self.newest.replace(anchor.clone()).is_none() {
                self.how_to_prove(fleet, anchor.payload.last()).inspect(|text| screen.note(text));
            }
        }

        if self.read.is_empty() && self.chain.is_running() {
            let (reader, subnet) = (Arc::clone(&self.reader), self.subnet);
            let epochs = Epoch::GENESIS..=Epoch::new(u64::MAX);
            self.read.spawn(async move { reader.find(subnet, epochs).await });
        }
        new
    }

    /// Returns the validators' new final anchors that name a certified cut, oldest first.
    fn select_new(&mut self, mut found: Vec<Found>, seen: &Observation) -> Vec<Found> {
        let shown = self.newest.as_ref().map(|anchor| anchor.point);
        found.retain(|anchor| Some(anchor.point) > shown && self.payer(anchor).is_some());

        let mut new = Vec::new();
        while let Some(anchor) = found.last().filter(|anchor| anchor.finality == Finality::Final)
            && let Some(certified) = seen.epochs.get(&anchor.payload.last().get())
        {
            let is_true = certified.summary.cut == anchor.payload.last_cut().to_hex();
            new.extend(found.pop().filter(|_| is_true));
        }
        self.pending_from = found.iter().map(|anchor| anchor.payload.first().get()).min();
        new
    }

    fn payer(&self, anchor: &Found) -> Option<&str> {
        let publisher = anchor.publisher.to_string();
        let payer = self.chain.payers.iter().find(|(_, address)| *address == publisher);
        payer.map(|(name, _)| name.as_str())
    }

    fn describe(&self, anchor: &Found) -> String {
        let epochs = match (anchor.payload.first(), anchor.payload.last()) {
            (first, last) if first == last => format!("epoch {last}"),
            (first, last) => format!("epochs {first} to {last}"),
        };
        format!(
            "{epochs}, paid by {}: block {}, transaction 0x{}",
            self.payer(anchor).unwrap_or_default(),
            anchor.point.height,
            hex(&anchor.point.transaction)
        )
    }

    /// Returns the chain's line below the live table.
    pub(super) fn live_line(&self) -> String {
        let state = if self.chain.is_running() { self.chain.url() } else { "stopped".into() };
        match &self.newest {
            Some(anchor) => {
                format!("Chain: {state}, anchored up to epoch {}\n", anchor.payload.last())
            }
            None => format!("Chain: {state}, no final anchor yet\n"),
        }
    }

    fn how_to_prove(&self, fleet: &Fleet, epoch: Epoch) -> Option<String> {
        if !self.has_backward_proofs {
            return Some("to prove pay from the chain alone, put rules = 4 in the file".into());
        }

        let seen = fleet.seen();
        let running = seen.nodes.iter().filter(|node| node.life == Life::Running);
        let mut records = running.map(|node| &node.record);
        let miner = &records.find(|node| node.role == Role::Miner && node.from_genesis)?.name;
        let home = shell_word(&fleet.layout.dir().display().to_string());
        let manifest = shell_word(&fleet.layout.manifest().display().to_string());
        let payers: Vec<&str> = self.chain.payers.iter().map(|(_, address)| &**address).collect();
        let flags = format!(
            "--anchor-rpc {} --anchor-chain-id {CHAIN_ID} --anchor-contract {} --anchor-publisher {}",
            self.chain.url(),
            self.chain.contract(),
            payers.join(",")
        );
        Some(format!(
            "prove the pay of {miner}, and verify it against the chain alone:\n  \
             ganglion epoch prove {epoch} {miner} --node {miner} --home {home} {flags} > proof.json\n  \
             ganglion verify proof.json --genesis {manifest} {flags}"
        ))
    }

    /// Returns whether a run that has certified its `last` epoch should still wait for anchors.
    pub(super) fn is_awaited(&mut self, last: u64, anchors: &[Found]) -> bool {
        let since = *self.waiting_since.get_or_insert_with(Instant::now);
        let is_settled = anchors.iter().any(|anchor| anchor.payload.covers(Epoch::new(last)))
            && self.pending_from.is_none_or(|first| first > last);
        !is_settled && self.chain.is_running() && since.elapsed() < LAST_ANCHOR_TIMEOUT
    }
}
