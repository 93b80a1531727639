//! Follows the anchors on the testnet's chain. It reads the chain, and takes no node's word.

use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::diagnostics::Code;
use ganglion_base::files::shell_word;
use ganglion_chain::{Anchor, AnchorError, Finality, Found};
use ganglion_runtime::anchors::chains::{Options, open};
use ganglion_types::extensions::Rules;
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
/// with the default settings, and the time of four blocks is added.
const LAST_ANCHOR_TIMEOUT: Duration = Duration::from_secs(90);

/// Checks that this program and this machine can run a chain.
pub(super) fn check_machine() -> Result<(), UpError> {
    let what = || "start the testnet's chain".to_owned();
    // Opening sends no request.
    open(&chain::backend("http://127.0.0.1:1".into(), [0; 20]), None, Options::CHECK)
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
    is_readable: bool,
    /// The final anchors that were compared and shown, oldest first. They grow with the epochs, as
    /// the observation does.
    settled: Vec<Found>,
    /// The anchors after those, newest first.
    pending: Vec<Found>,
    has_shown_commands: bool,
    /// The epoch whose anchor the run waits for, and until when.
    awaited: Option<(u64, Instant)>,
    /// Present if the chain exited by itself, or has a false anchor.
    pub(super) failure: Option<String>,
}

impl Anchors {
    pub(super) fn new(chain: Arc<Chain>, manifest: &Manifest) -> Result<Self, UpError> {
        Ok(Self {
            reader: open(&chain.backend()?, None, Options::CHECK).map_err(chain::start_error)?,
            chain,
            subnet: manifest.subnet_id(),
            has_backward_proofs: manifest.hyperparameters.extensions.rules >= Rules::V3,
            read: JoinSet::new(),
            is_readable: false,
            settled: Vec::new(),
            pending: Vec::new(),
            has_shown_commands: false,
            awaited: None,
            failure: None,
        })
    }

    /// Shows new anchors, and starts the next read.
    pub(super) fn advance(&mut self, fleet: &Fleet, screen: &mut Screen) {
        if let Some(message) = self.chain.reap() {
            screen.note(&message);
            self.failure = Some("the chain exited unexpectedly".into());
        }

        match self.read.try_join_next() {
            Some(Ok(Ok(found))) => self.record(found, &fleet.seen(), screen),
            // A stopped chain stays as it was last read.
            Some(_) if self.chain.is_running() => self.is_readable = false,
            _ => {}
        }
        if !self.has_shown_commands
            && let Some(text) = self.how_to_prove(fleet)
        {
            screen.note(&text);
            self.has_shown_commands = true;
        }

        if self.read.is_empty() && self.chain.is_running() {
            let (reader, subnet) = (Arc::clone(&self.reader), self.subnet);
            let epochs = Epoch::GENESIS..=Epoch::new(u64::MAX);
            self.read.spawn(async move { reader.find(subnet, epochs).await });
        }
    }

    /// Compares the validators' new final anchors with the certified cuts.
    fn record(&mut self, mut found: Vec<Found>, seen: &Observation, screen: &mut Screen) {
        let shown = self.settled.last().map(|anchor| anchor.point);
        found.retain(|anchor| Some(anchor.point) > shown && self.payer(anchor).is_some());

        while let Some(anchor) = found.last().filter(|anchor| anchor.finality == Finality::Final)
            && let Some(certified) = seen.epochs.get(&anchor.payload.last().get())
        {
            let what = self.describe(anchor);
            if certified.summary.cut == anchor.payload.last_cut().to_hex() {
                screen.sentence(&format!("anchored {what}"));
            } else {
                screen.warn(
                    self.failure.insert(format!("an uncertified cut was anchored for {what}")),
                );
            }
            self.settled.extend(found.pop());
        }
        self.pending = found;
        self.is_readable = true;
    }

    /// Returns the anchors for the verdict, or `None` if the last read failed.
    pub(super) fn finish(&self, screen: &mut Screen) -> Option<Vec<Found>> {
        if let Some((last, _)) = self.awaited.filter(|(last, _)| !self.has_settled(*last)) {
            screen.note(&format!(
                "stopped waiting for a final anchor of epoch {last}; an anchor needs a running \
                 chain and anchor_every epochs"
            ));
        }

        // A final one among them was not compared, so it shows only who paid.
        let finality = Finality::Confirmations(1);
        let pending = self.pending.iter().map(|anchor| Found { finality, ..anchor.clone() });
        self.is_readable.then(|| self.settled.iter().cloned().chain(pending).collect())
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
        match self.settled.last() {
            Some(anchor) => {
                format!("Chain: {state}, anchored up to epoch {}\n", anchor.payload.last())
            }
            None => format!("Chain: {state}, no final anchor yet\n"),
        }
    }

    fn how_to_prove(&self, fleet: &Fleet) -> Option<String> {
        let epoch = self.settled.last()?.payload.last();
        if !self.has_backward_proofs {
            return Some("to prove pay from the chain alone, remove `rules` from the file".into());
        }

        let seen = fleet.seen();
        let running = seen.nodes.iter().filter(|node| node.life == Life::Running);
        let mut records = running.map(|node| &node.record);
        let rows = &seen.epochs.get(&epoch.get())?.rows;
        let paid = records.find(|node| {
            node.role == Role::Miner
                && rows.iter().any(|row| row.hotkey == node.hotkey && row.paid_rao.0 > 0)
        });
        let miner = &paid?.name;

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
    pub(super) fn is_awaited(&mut self, last: u64) -> bool {
        let limit = LAST_ANCHOR_TIMEOUT + self.chain.block_time * 4;
        let (_, deadline) = *self.awaited.get_or_insert((last, Instant::now() + limit));
        !self.has_settled(last) && self.chain.is_running() && Instant::now() < deadline
    }

    fn has_settled(&self, epoch: u64) -> bool {
        self.is_readable
            && self.settled.iter().any(|anchor| anchor.payload.covers(Epoch::new(epoch)))
    }
}
