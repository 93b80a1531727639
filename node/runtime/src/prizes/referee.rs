//! The referee's thread, which gives the state machine its chain, ledger, notes and disk.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use ganglion_base::files::{self, FileError};
use ganglion_chain::prize::{Account, Book, Host, Outcome, Reading, Referee, Sponsoring, Wanted};
use ganglion_types::{Body, Canonical as _, Coldkey, Epoch, Item, Operation, RegistryOp};
use tokio::runtime::Handle;

use super::ledger::{self, Parent};
use super::task::{LOG, Prizes};
use super::{
    Offer, REFEREE_RECORD, RefereeRecord, RefereeSettings, Refereed, alerts, prize_file,
    write_prize_file,
};
use crate::status::notices::Level;

const BOOK: &str = "book.json";
const BOOK_BYTES_MAX: u64 = 256 << 20;
/// The pause of a referee that cannot open its files or its chain.
const RETRY: Duration = Duration::from_secs(5);
/// How often the settings and the ledger's record are looked at, which takes no request.
const TICK: Duration = Duration::from_secs(1);

/// The referee's node during one step.
struct Node<'a> {
    node: &'a Prizes,
    runtime: &'a Handle,
    parent: Option<Parent>,
}

impl Host for Node<'_> {
    fn read(&mut self, wanted: Wanted<'_>) -> Result<Reading, String> {
        ledger::read(self.node, &mut self.parent, wanted)
    }

    fn share_notes(&mut self, chain_id: u64, of: &[Coldkey]) {
        self.runtime.block_on(super::collecting::fetch(self.node, chain_id, of));
    }

    fn note(&mut self, chain_id: u64, of: Coldkey) -> Option<(Account, u64)> {
        self.node.view.kept_notes().newest(&of, chain_id).map(|note| (note.account, note.serial))
    }

    fn save(&mut self, book: &Book) -> Result<(), String> {
        let text = serde_json::to_string(book).map_err(|error| error.to_string())?;
        write_prize_file(&self.node.data_dir, BOOK, &text).map_err(|error| error.to_string())
    }
}

/// Starts the thread, which ends when the result is dropped.
pub(super) fn start(node: Prizes) -> Option<mpsc::SyncSender<()>> {
    let (running, stopped) = mpsc::sync_channel(0);
    let mut task = Task {
        node,
        runtime: Handle::current(),
        referee: None,
        chain: None,
        next_step: None,
        record: None,
        announced: None,
    };

    let thread = std::thread::Builder::new().name("referee".into()).spawn(move || {
        loop {
            let pause = task.tick().map(|()| TICK).unwrap_or_else(|reason| {
                task.next_step = Some(Instant::now());
                *task.node.view.refereed() = None;
                let text = format!("The referee cannot run: {reason}.");
                task.node.view.notices().set(alerts::STALLED, Level::Warning, text);
                RETRY
            });
            if stopped.recv_timeout(pause) != Err(RecvTimeoutError::Timeout) {
                return;
            }
        }
    });
    let failed =
        |error: &std::io::Error| tracing::error!(target: LOG, %error, "cannot start the referee");
    thread.inspect_err(failed).ok().map(|_| running)
}

struct Task {
    node: Prizes,
    runtime: Handle,
    referee: Option<Referee>,
    /// The chain, with the settings that opened it.
    chain: Option<(RefereeSettings, Box<dyn Sponsoring>)>,
    /// When the chain is read next; `None` if only new settings can give the referee work.
    next_step: Option<Instant>,
    /// The record that the last reading calls for.
    record: Option<String>,
    /// The last epoch that can include the record that was sent last.
    announced: Option<Epoch>,
}

fn read_book(node: &Prizes) -> Result<Book, String> {
    match files::read_bytes(&prize_file(&node.data_dir, BOOK), BOOK_BYTES_MAX) {
        Err(FileError::Missing { .. }) => Ok(Book::default()),
        // On a pruned node, a backup may be the only way to the sums.
        bytes => serde_json::from_slice(&bytes.map_err(|error| error.to_string())?).map_err(|_| {
            format!("prizes/{BOOK} is damaged; restore it from a backup, or remove it to have it rebuilt")
        }),
    }
}

impl Task {
    /// Takes a step if one is due or the settings have changed, and keeps the record up to date.
    fn tick(&mut self) -> Result<(), String> {
        let settings = RefereeSettings::read(&self.node.data_dir);
        let settings = settings.map_err(|error| error.to_string())?;
        let Some(settings) = settings else {
            self.next_step = Some(Instant::now());
            *self.node.view.refereed() = None;
            alerts::publish(
                self.node.view.notices(),
                &[],
                &RefereeSettings::default(),
                Account::default(),
            );
            self.announce("");
            return Ok(());
        };

        let has_changed = self.chain.as_ref().is_none_or(|(opened, _)| *opened != settings);
        if has_changed || self.next_step.is_some_and(|due| due <= Instant::now()) {
            self.step(settings)?;
        }
        if let Some(record) = self.record.clone() {
            self.announce(&record);
        }
        Ok(())
    }

    fn step(&mut self, settings: RefereeSettings) -> Result<(), String> {
        let dir = &self.node.data_dir;
        // What it knows of block heights holds for one endpoint.
        if self.chain.as_ref().is_some_and(|(opened, _)| opened.rpc != settings.rpc) {
            self.referee = None;
        }
        let chain = match self.chain.take().filter(|(opened, _)| *opened == settings) {
            Some((_, chain)) => chain,
            None => settings.open(Some(dir)).map_err(|error| error.to_string())?,
        };
        let (settings, chain) = &*self.chain.insert((settings, chain));
        let referee = match &mut self.referee {
            Some(referee) => referee,
            none => none.insert(Referee::new(read_book(&self.node)?)),
        };

        let budgets = settings.accepted.iter().map(|(prize, own)| (*prize, own.budget)).collect();
        let mut host = Node { node: &self.node, runtime: &self.runtime, parent: None };
        let Outcome { head, mut prizes, alerts } = referee.step(&**chain, &mut host, &budgets);
        drop(host);
        alerts::publish(self.node.view.notices(), &alerts, settings, chain.account());
        self.next_step = referee.pause().map(|pause| Instant::now() + Duration::from_secs(pause));

        let is_complete = prizes.len() == settings.accepted.len();
        // A prize does not pay in a successor that its referees have not followed.
        let subnet = self.node.view.state().subnet().to_hex();
        prizes.retain(|_, it| {
            it.successor.clone().unwrap_or_else(|| it.terms.subnet.to_hex()) == subnet
        });
        let prizes =
            prizes.into_iter().map(|(prize, it)| (prize, (it, settings.accepted[&prize].decimals)));
        let is_reading = self.next_step.is_some();
        let own = head.map(|head| Refereed {
            prizes: prizes.collect(),
            time: head.time,
            coins: is_reading.then_some(head.coins),
        });
        self.node.view.refereed().clone_from(&own);

        // An outage of the chain's node must not withdraw a prize from the record.
        let own = own.or_else(|| settings.accepted.is_empty().then(Refereed::default));
        if let Some(own) = own.filter(|own| is_complete || !own.prizes.is_empty()) {
            let open = own
                .prizes
                .iter()
                .filter(|(_, (it, _))| !it.holdings.is_closed(&it.terms, own.time));
            let offers =
                open.map(|(prize, (summary, decimals))| Offer::of(*prize, summary, *decimals));
            let record = RefereeRecord::new(settings.chain_id, chain.account(), offers.collect());
            self.record = Some(record.to_string());
        }
        Ok(())
    }

    /// Publishes a validator's record, unless the ledger has it or has no room for it. An empty
    /// value deletes it.
    fn announce(&mut self, value: &str) {
        let Prizes { view, hotkey, submit, .. } = &self.node;
        let (state, is_behind) = view.read(|now| (now.state.clone(), now.behind.is_some()));
        let Some(uid) = state.uid_of(&hotkey.hotkey()) else { return };
        let Some(own) = state.participant(uid).filter(|own| own.is_member() && !is_behind) else {
            return;
        };

        let room = usize::from(state.hyperparameters().extensions.records_per_uid);
        let is_wanted = match state.records(uid).find(|(name, _)| *name == REFEREE_RECORD) {
            Some((_, record)) => record.value != value.as_bytes(),
            None => !value.is_empty() && state.records(uid).count() < room,
        };
        let valid_until = state.next_epoch().next();
        if !is_wanted || self.announced.is_some_and(|until| state.epoch() < until) {
            return;
        }

        let record = Operation::SetRecord { name: REFEREE_RECORD.into(), value: value.into() };
        let op = RegistryOp {
            signer: hotkey.public(),
            nonce: own.nonce,
            valid_until,
            operation: record,
        };
        let item = Item::sign(*state.subnet(), Body::RegistryOp(op), hotkey.signing_key());
        match self.runtime.block_on(submit.submit(item.to_bytes())) {
            Ok(_) => self.announced = Some(valid_until),
            Err(error) => {
                tracing::debug!(target: LOG, %error, "cannot publish the record `referee` yet")
            }
        }
    }
}
