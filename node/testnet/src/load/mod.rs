//! Random operations on a running testnet, signed with its own keys: `[load]` and `testnet load`.
//!
//! Once per epoch, the generator draws operations of all thirteen kinds, submits each to a random
//! running node, and queries the outcomes an epoch later. The draw is determined by a seed; the
//! outcomes depend on timing. No operation takes a testnet node out of service.

mod generator;
mod report;

use std::time::Duration;

use ganglion_api::states::OpState;
use ganglion_api::types::{OpStatus, Status, SubmitOp, SubmittedOp};
use ganglion_api::{ApiError, ApiToken, Client};
use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_base::pause;
use ganglion_base::text::counted;
use ganglion_config::keys::{KeyError, KeyFile, KeyKind, Password};
use ganglion_types::{Canonical as _, Coldkey, CutId, Rao, SubnetId};

use self::generator::{Generator, LedgerView, Member, Random, Wallet};
use super::layout::Layout;
use super::setup::{NodeRecord, State};
use super::spec::Role;

pub use self::report::{Counts, Report};

/// Maximum number of operations per epoch.
pub const OPERATIONS_MAX: u32 = 1_000;
/// Number of epochs for which an operation stays valid.
const VALID_EPOCHS: u64 = 8;
/// Number of epochs to wait for outcomes after the last operation is sent.
pub const SETTLE_EPOCHS: u64 = 3;
/// Maximum number of pending nonces per account.
const ACCOUNT_WINDOW: u64 = 16;
/// The default minimum holdings, in rao, that an account needs to send operations.
const HOLDINGS_MIN: u64 = Rao::PER_UNIT / 1_000;
/// Polling interval while waiting for an epoch to end.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The parameters of a load run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Plan {
    /// Operations per epoch.
    pub operations: u32,
    /// Number of epochs in which operations are sent.
    pub epochs: u64,
    /// Seed of the operation generator.
    pub seed: u64,
}

impl Default for Plan {
    fn default() -> Self {
        Self { operations: 50, epochs: 10, seed: 1 }
    }
}

/// An error that ends a load run.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// One of the testnet's keys could not be read.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// A request to a node failed.
    #[error(transparent)]
    Api(#[from] ApiError),
    /// No node is running in the given directory.
    #[error("no node of the testnet in {0} is running")]
    Nobody(String),
}

impl Diagnose for LoadError {
    fn code(&self) -> Code {
        match self {
            Self::Key(error) => error.code(),
            Self::Api(error) => error.code(),
            Self::Nobody(_) => Code::TESTNET_NOT_RUNNING,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::Key(error) => error.fault(),
            Self::Api(error) => error.fault(),
            Self::Nobody(_) => Fault::Check,
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::Key(error) => error.hint(),
            Self::Api(error) => error.hint(),
            Self::Nobody(_) => "Start one with `ganglion testnet up` in another terminal.".into(),
        }
    }
}

/// An operation that a node accepted, and whose outcome is not known yet.
struct PendingOperation {
    id: String,
    kind: &'static str,
}

/// A load run against one testnet.
pub struct Load {
    nodes: Vec<Client>,
    /// Each validator's hotkey, with the index of its owner's wallet.
    validators: Vec<(String, usize)>,
    generator: Generator,
    /// Picks the node that receives each operation.
    choice: Random,
    open: Vec<PendingOperation>,
    report: Report,
}

impl std::fmt::Debug for Load {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Load").field("open", &self.open.len()).finish_non_exhaustive()
    }
}

impl Load {
    /// Loads the testnet's coldkeys and connects to its running nodes.
    pub fn new(layout: &Layout, state: &State, plan: Plan) -> Result<Self, LoadError> {
        let home = layout.home();
        let not_running = || LoadError::Nobody(layout.dir().display().to_string());
        let running = state.nodes.iter().filter(|node| node.pid.is_some());
        let client = |node: &NodeRecord| {
            let token = ApiToken::read(&ApiToken::path(&layout.node(&node.name))).ok();
            Ok::<_, ApiError>(Client::new(&node.api())?.with_token(token))
        };
        let nodes: Vec<Client> = running.map(client).collect::<Result<_, _>>()?;
        let status: Status = nodes.first().ok_or_else(not_running)?.status()?;
        let subnet = SubnetId::from_hex(&status.subnet).ok_or_else(not_running)?;
        let mut wallets = Vec::new();
        let mut validators = Vec::new();
        for node in &state.nodes {
            if node.role == Role::Validator {
                validators.push((node.hotkey.clone(), wallets.len()));
            }
            let path = home.key_file(KeyKind::Coldkey, &node.name)?;
            wallets.push(Wallet::new(KeyFile::read(&path)?.open(&path, &Password::none())?));
        }
        let ledger = LedgerView { epoch: status.closing, ..LedgerView::default() };
        Ok(Self {
            nodes,
            validators,
            generator: Generator::new(subnet, ledger, wallets, Random::new(plan.seed)),
            choice: Random::new(plan.seed.wrapping_add(1)),
            open: Vec::new(),
            report: Report::new(plan.seed),
        })
    }

    /// Runs the plan, blocking until it completes. Calls `note` with one progress line per epoch.
    pub fn run(mut self, plan: Plan, mut note: impl FnMut(&str)) -> Result<Report, LoadError> {
        let first = self.generator.ledger.epoch;
        self.report.epochs = (first, first.saturating_add(plan.epochs).saturating_sub(1));
        for _ in 0..plan.epochs {
            self.refresh_ledger()?;
            let before = self.open.len();
            let sent = self.send(plan.operations)?;
            let epoch = self.generator.ledger.epoch;
            let accepted = self.open.len() - before;
            let sent = counted(sent, "operation");
            note(&format!("load: {sent} sent in epoch {epoch}, {accepted} accepted"));
            self.next_epoch()?;
            self.collect_outcomes()?;
        }
        for _ in 1..SETTLE_EPOCHS {
            if !self.open.is_empty() {
                self.next_epoch()?;
                self.collect_outcomes()?;
            }
        }
        for open in &self.open {
            self.report.undecided(open.kind);
        }
        Ok(self.report)
    }

    /// Refreshes the generator's view of the ledger.
    fn refresh_ledger(&mut self) -> Result<(), LoadError> {
        let client = &self.nodes[0];
        let status = client.status()?;
        let registration = client.registration()?;
        let revisions = client.revisions()?;
        let metagraph = client.metagraph()?;

        let row = |hotkey: &str| metagraph.rows.iter().find(|row| row.hotkey == hotkey);
        let members = self.validators.iter().filter_map(|(hotkey, owner)| {
            let row = row(hotkey).filter(|row| row.permit)?;
            let hotkey = hotkey.parse().ok()?;
            Some(Member { hotkey, owner: *owner, stake: row.own_stake().0 })
        });
        let waiting = revisions.revisions.iter().filter(|revision| revision.decided_at.is_none());
        let waiting = waiting.map(|revision| {
            let approvals = revision.approvals.iter();
            let coldkeys =
                approvals.filter_map(|approval| approval.coldkey.parse::<Coldkey>().ok());
            (revision.id, coldkeys.collect())
        });
        let ledger = LedgerView {
            epoch: status.closing,
            cut: CutId::from_hex(&status.cut).unwrap_or_default(),
            difficulty: status.difficulty,
            burn_price: registration.burn_price_rao.0,
            members: members.collect(),
            revisions: waiting.collect(),
        };

        for newcomer in &mut self.generator.newcomers {
            newcomer.nonce = row(&newcomer.pair.hotkey().to_string()).map(|row| row.nonce);
        }
        let newcomers = &mut self.generator.newcomers;
        newcomers.retain(|newcomer| newcomer.nonce.is_some() || newcomer.until >= ledger.epoch);

        for wallet in &mut self.generator.wallets {
            refresh_wallet(client, wallet)?;
        }
        self.generator.ledger = ledger;
        Ok(())
    }

    /// Generates up to `operations` operations and submits each to a random node. Returns the
    /// number sent.
    fn send(&mut self, operations: u32) -> Result<u32, LoadError> {
        for sent in 0..operations {
            let Some(drawn) = self.generator.next() else { return Ok(sent) };
            self.report.sent(drawn.kind);
            let item = SubmitOp { item: ganglion_types::hex(&drawn.item.to_bytes()) };
            let node = self.choice.index(self.nodes.len()).unwrap_or(0);
            match self.nodes[node].post::<SubmittedOp>("/v1/ops", &item) {
                Ok(submitted) => {
                    self.open.push(PendingOperation { id: submitted.id, kind: drawn.kind })
                }
                Err(ApiError::Refused { message, .. }) => {
                    self.generator.refused(drawn.signer);
                    self.report.refused(drawn.kind, &message);
                }
                Err(error) => return Err(error.into()),
            }
        }
        Ok(operations)
    }

    /// Waits until the current epoch is certified.
    fn next_epoch(&mut self) -> Result<(), LoadError> {
        loop {
            let status: Status = self.nodes[0].status()?;
            if status.closing > self.generator.ledger.epoch {
                self.generator.ledger.epoch = status.closing;
                return Ok(());
            }
            pause(POLL_INTERVAL);
        }
    }

    /// Records the outcomes of decided operations. Undecided operations stay pending.
    fn collect_outcomes(&mut self) -> Result<(), LoadError> {
        for open in std::mem::take(&mut self.open) {
            let status: OpStatus = self.nodes[0].operation(&open.id, None, None)?;
            match status.outcome {
                Some(outcome) if status.state == OpState::Decided => {
                    self.report.decided(open.kind, &outcome)
                }
                _ => self.open.push(open),
            }
        }
        Ok(())
    }
}

/// Refreshes a wallet's balance and the range of nonces that it may use in this epoch.
fn refresh_wallet(client: &Client, wallet: &mut Wallet) -> Result<(), LoadError> {
    let account = client.account(wallet.pair.coldkey(), None);
    match account {
        // An account below the minimum holdings cannot send operations, so skip it this epoch.
        Ok(account) if account.total_rao.0 < HOLDINGS_MIN => wallet.nonce_limit = wallet.next,
        Ok(account) => {
            wallet.balance = account.balance_rao.0;
            // If the nonce did not advance despite pending operations, one was lost. Reuse its
            // nonce to fill the gap.
            let stuck = account.nonce == wallet.ledger_nonce && wallet.next > account.nonce;
            wallet.next = if stuck { account.nonce } else { wallet.next.max(account.nonce) };
            wallet.ledger_nonce = account.nonce;
            wallet.nonce_limit = account.nonce + ACCOUNT_WINDOW;
        }
        Err(error) if error.status() == Some(404) => wallet.nonce_limit = wallet.next,
        Err(error) => return Err(error.into()),
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use ganglion_config::keys::KeyPair;
    use ganglion_types::{Body, Operation};

    use super::*;

    /// Returns a generator for four validators and three miners, all with large balances.
    fn generator(seed: u64) -> Generator {
        let wallets: Vec<Wallet> = (1..8u8)
            .map(|byte| Wallet {
                balance: 50_000_000_000,
                nonce_limit: u64::MAX,
                ..Wallet::new(KeyPair::from_seed(&[byte; 32]))
            })
            .collect();
        let hotkey = |owner: usize| wallets[owner].pair.hotkey();
        let members = (0..4)
            .map(|owner| Member { hotkey: hotkey(owner), owner, stake: 1_000_000_000 })
            .collect();
        let revisions = vec![(1, BTreeSet::new())];
        let ledger = LedgerView {
            epoch: 5,
            difficulty: 2,
            burn_price: 1,
            members,
            revisions,
            cut: CutId::default(),
        };
        Generator::new(SubnetId::new([1; 32]), ledger, wallets, Random::new(seed))
    }

    /// Counts generated operations by kind, treating new hotkeys as registered immediately.
    fn drawn(seed: u64, operations: usize) -> BTreeMap<&'static str, u64> {
        let mut generator = generator(seed);
        let mut kinds = BTreeMap::new();
        for _ in 0..operations {
            *kinds.entry(generator.next().unwrap().kind).or_default() += 1;
            generator
                .newcomers
                .iter_mut()
                .for_each(|newcomer| newcomer.nonce = newcomer.nonce.or(Some(0)));
            generator.ledger.revisions = vec![(1, BTreeSet::new())];
        }
        kinds
    }

    #[test]
    fn generates_all_operation_kinds_deterministically() {
        let counts = drawn(1, 400);
        assert_eq!(counts, drawn(1, 400));
        assert_ne!(counts, drawn(2, 400));
        assert_eq!(counts.keys().copied().collect::<Vec<_>>(), report::OPERATIONS);
        assert_eq!(counts.values().sum::<u64>(), 400);
    }

    #[test]
    fn stakes_only_on_testnet_validators_and_never_removes_them() {
        let mut generator = generator(3);
        let members: BTreeSet<_> =
            generator.ledger.members.iter().map(|member| member.hotkey).collect();
        for _ in 0..400 {
            let drawn = generator.next().unwrap();
            generator
                .newcomers
                .iter_mut()
                .for_each(|newcomer| newcomer.nonce = newcomer.nonce.or(Some(0)));
            let Body::RegistryOp(op) = drawn.item.body() else { panic!("no operation") };
            match &op.operation {
                Operation::Stake { hotkey, .. } | Operation::Delegate { hotkey, .. } => {
                    assert!(members.contains(hotkey));
                }
                Operation::Deregister | Operation::Serve { .. } => {
                    assert!(!members.iter().any(|member| member.as_bytes() == &op.signer));
                }
                Operation::RotateHotkey { from, .. } => assert!(!members.contains(from)),
                _ => {}
            }
        }
    }

    #[test]
    fn rejection_frees_the_nonce_and_generation_needs_a_free_one() {
        let mut generator = generator(4);
        let drawn = loop {
            let drawn = generator.next().unwrap();
            if let generator::Signer::Wallet(at) = drawn.signer {
                break (at, drawn);
            }
        };
        let before = generator.wallets[drawn.0].next;
        generator.refused(drawn.1.signer);
        assert_eq!(generator.wallets[drawn.0].next, before - 1);
        generator.wallets.iter_mut().for_each(|wallet| wallet.nonce_limit = wallet.next);
        generator.newcomers.clear();
        generator.ledger.difficulty = u64::MAX;
        assert!(generator.next().is_none());
    }
}
