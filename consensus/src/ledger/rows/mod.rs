//! The state as rows, the form in which it is stored, hashed and compared (`docs/spec/ledger.md`, "State rows").
//!
//! ```text
//! leaf        = key length u16 BE ‖ key ‖ value          value: canonical protobuf of the row
//! stage       = Merkle root over the leaves of one table, ascending by key
//! state root  = Merkle root over the stages of all tables
//! ```

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use ganglion_types::history::EraRow;
use ganglion_types::{Coldkey, Epoch, Hotkey, Parameters, Rao, TaskParams, Tracks, Uid, ids};

use super::commits::{Commit, CommitKey};
use super::contest::{Lead, Submission};
use super::eras::OpenEra;
use super::external::External;
use super::former::Former;
use super::links::Link;
use super::marking::MarkingRecord;
use super::records::Record;
use super::revision::Revision;
use super::revocation::Upgrade;
use super::seats::Seat;
use super::state::{Account, Chain, Participant, State};
use super::tracks::{Placement, TrackTable};
use crate::yuma::SparseRow;

mod digests;
mod eras;
mod extensions;
mod keys;
mod marking;
mod read;
mod revocations;
mod tracks;
mod values;

pub(super) use digests::{CachedDigests, leaf};
use extensions::ExtensionKey;
use keys::{CONSENSUS, Key, TASK_PARAMS};
use values::Value;

/// A table of state rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Table {
    /// One row with an empty key: [`Chain`]. If the manifest has a consensus mode, the last epoch's
    /// consensus is a second row, with the key `0x02`. The leader, submissions, records, links, seats and eras follow.
    Chain,
    /// By coldkey: [`Account`].
    Accounts,
    /// By uid, u16 BE: [`Participant`]. A vacant uid has no row.
    Participants,
    /// By uid: weights. An empty row is not stored.
    Weights,
    /// By uid: bonds. An empty row is not stored.
    Bonds,
    /// By uid, mechanism and epoch: [`Commit`].
    Commits,
    /// By uid and coldkey: delegated amounts. As in all tables of amounts, 0 is not stored.
    Delegations,
    /// By hotkey and coldkey: amounts queued to become stake.
    Entering,
    /// By uid and coldkey: amounts queued to leave stake.
    Leaving,
    /// By release epoch (u64 BE), hotkey and coldkey: unbonding amounts.
    Unbonding,
    /// By hotkey: [`Former`].
    Former,
    /// One row with an empty key: [`Parameters`]. If the manifest has [`TaskParams`], those in
    /// force are a second row, with the key `0x01`.
    Parameters,
    /// By number, u64 BE: [`Revision`].
    Revisions,
    /// One row with an empty key: [`External`]. The table is empty until a snapshot is imported,
    /// and is left out of the state root while it and all later tables are empty.
    External,
    /// By uid: [`MarkingRecord`]. The table is left out of the state root while it is empty.
    Marking,
}

impl Table {
    /// All tables in the order of their stages.
    pub const ALL: [Self; 15] = [
        Self::Chain,
        Self::Accounts,
        Self::Participants,
        Self::Weights,
        Self::Bonds,
        Self::Commits,
        Self::Delegations,
        Self::Entering,
        Self::Leaving,
        Self::Unbonding,
        Self::Former,
        Self::Parameters,
        Self::Revisions,
        Self::External,
        Self::Marking,
    ];

    /// The table's number, under which its rows are stored.
    #[must_use]
    pub const fn number(self) -> u8 {
        match self {
            Self::Chain => 1,
            Self::Accounts => 2,
            Self::Participants => 3,
            Self::Weights => 4,
            Self::Bonds => 5,
            Self::Commits => 6,
            Self::Delegations => 7,
            Self::Entering => 8,
            Self::Leaving => 9,
            Self::Unbonding => 10,
            Self::Former => 11,
            Self::Parameters => 12,
            Self::Revisions => 13,
            Self::External => 14,
            Self::Marking => 15,
        }
    }

    /// The table with this number, if any.
    #[must_use]
    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|table| table.number() == number)
    }

    /// The tables whose digests are the leaves of the state root. Those after [`Table::Revisions`] are
    /// left out from the end while they have no rows, so subnets that do not use them keep their roots.
    #[must_use]
    pub fn staged(has_rows: impl Fn(Self) -> bool) -> Vec<Self> {
        let mut tables = Self::ALL.to_vec();
        while tables.pop_if(|last| *last > Self::Revisions && !has_rows(*last)).is_some() {}
        tables
    }

    /// The table's name in messages and logs.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Chain => "chain",
            Self::Accounts => "accounts",
            Self::Participants => "participants",
            Self::Weights => "weights",
            Self::Bonds => "bonds",
            Self::Commits => "commits",
            Self::Delegations => "delegations",
            Self::Entering => "entering",
            Self::Leaving => "leaving",
            Self::Unbonding => "unbonding",
            Self::Former => "former",
            Self::Parameters => "parameters",
            Self::Revisions => "revisions",
            Self::External => "external",
            Self::Marking => "marking",
        }
    }

    pub(super) fn show_key(self, key: &[u8]) -> String {
        fn show<K: Key>(key: &[u8]) -> Option<String> {
            K::from_key(key).map(|key| key.show())
        }
        let shown = match self {
            Self::Chain if key == CONSENSUS => Some("consensus".into()),
            Self::Chain if !key.is_empty() => ExtensionKey::parse(key).map(|key| key.show()),
            Self::Parameters if key == TASK_PARAMS => Some("task params".into()),
            Self::Chain | Self::Parameters | Self::External => show::<()>(key),
            Self::Accounts => show::<Coldkey>(key),
            Self::Participants | Self::Weights | Self::Bonds | Self::Marking => show::<Uid>(key),
            Self::Commits => show::<CommitKey>(key),
            Self::Delegations | Self::Leaving => show::<(Uid, Coldkey)>(key),
            Self::Entering => show::<(Hotkey, Coldkey)>(key),
            Self::Unbonding => show::<(Epoch, Hotkey, Coldkey)>(key),
            Self::Former => show::<Hotkey>(key),
            Self::Revisions => show::<u64>(key),
        };
        shown.unwrap_or_else(|| ids::hex(key))
    }
}

/// Table number and key of a row.
pub type RowKey = (u8, Vec<u8>);

/// A row that differs between two states.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowDifference {
    /// The table.
    pub table: Table,
    /// The key of the row.
    pub key: Vec<u8>,
    /// The row's value in this state; `None` if the row is absent.
    pub ours: Option<Vec<u8>>,
    /// The row's value in the other state; `None` if the row is absent.
    pub theirs: Option<Vec<u8>>,
}

impl fmt::Display for RowDifference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let table = self.table.name();
        let key = self.table.show_key(&self.key);
        let ours = show_value(self.ours.as_deref());
        let theirs = show_value(self.theirs.as_deref());
        write!(f, "{table}, {key}: {ours} here, {theirs} there")
    }
}

/// Formats one side of a row that differs.
pub(super) fn show_value(value: Option<&[u8]>) -> String {
    match value {
        Some(bytes) => format!("0x{}", ids::hex(bytes)),
        None => "no such row".into(),
    }
}

/// The reason why a set of rows is not a valid state.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StateError {
    /// A row has an unknown table number.
    #[error("the state has rows of unknown table {0}")]
    UnknownTable(u8),
    /// A row is malformed or violates an invariant.
    #[error("the row of {} in table {} {rule}", table.show_key(key), table.name())]
    Row {
        /// The table.
        table: Table,
        /// The key of the row.
        key: Vec<u8>,
        /// The rule it breaks.
        rule: &'static str,
    },
    /// The mandatory row of a table is missing.
    #[error("the row of table {} is missing", .0.name())]
    Missing(Table),
    /// Balances, stakes, and entering and unbonding amounts total at least [`Rao::SUPPLY_MAX`].
    #[error("the total supply of {0} rao is too large: it must be below 2^62")]
    Supply(u128),
    /// The state has no committee for the next epoch.
    #[error("no participant is a validator with a permit and stake")]
    NoCommittee,
}

/// A borrowed row value that has not been encoded yet.
#[derive(Clone, Copy, PartialEq)]
enum Cell<'a> {
    Chain(&'a Chain),
    Consensus(&'a Vec<u16>),
    Account(&'a Account),
    Participant(&'a Participant),
    Sparse(&'a SparseRow),
    Commit(&'a Commit),
    Amount(&'a Rao),
    Former(&'a Former),
    Parameters(&'a Parameters),
    TaskParams(&'a TaskParams),
    Revision(&'a Revision),
    External(&'a External),
    Marking(&'a MarkingRecord),
    Lead(&'a Lead),
    Submission(&'a Submission),
    Record(&'a Record),
    Link(&'a Link),
    Seat(&'a Seat),
    OpenEra(&'a OpenEra),
    Era(&'a EraRow),
    Tracks(&'a TrackTable),
    ProposedTracks(&'a Tracks),
    Placement(&'a Placement),
    Upgrade(&'a Upgrade),
    Revocation(&'a BTreeSet<Coldkey>),
}

/// Evaluates `$call` with `$value` bound to the content of any cell.
macro_rules! with_value {
    ($cell:expr, $value:ident => $call:expr) => {
        match $cell {
            Cell::Chain($value) => $call,
            Cell::Consensus($value) => $call,
            Cell::Account($value) => $call,
            Cell::Participant($value) => $call,
            Cell::Sparse($value) => $call,
            Cell::Commit($value) => $call,
            Cell::Amount($value) => $call,
            Cell::Former($value) => $call,
            Cell::Parameters($value) => $call,
            Cell::TaskParams($value) => $call,
            Cell::Revision($value) => $call,
            Cell::External($value) => $call,
            Cell::Marking($value) => $call,
            Cell::Lead($value) => $call,
            Cell::Submission($value) => $call,
            Cell::Record($value) => $call,
            Cell::Link($value) => $call,
            Cell::Seat($value) => $call,
            Cell::OpenEra($value) => $call,
            Cell::Era($value) => $call,
            Cell::Tracks($value) => $call,
            Cell::ProposedTracks($value) => $call,
            Cell::Placement($value) => $call,
            Cell::Upgrade($value) => $call,
            Cell::Revocation($value) => $call,
        }
    };
}

impl Cell<'_> {
    fn to_bytes(self) -> Vec<u8> {
        with_value!(self, value => value.to_bytes())
    }

    fn write(self, bytes: &mut Vec<u8>) {
        with_value!(self, value => value.write(bytes));
    }
}

/// The rows of one table, in ascending order of key.
type Rows<'a> = Box<dyn Iterator<Item = (Vec<u8>, Cell<'a>)> + 'a>;

fn rows_of<'a, K: Key, V>(
    map: &'a BTreeMap<K, V>,
    wrap: impl Fn(&'a V) -> Cell<'a> + 'a,
) -> Rows<'a> {
    Box::new(map.iter().map(move |(key, value)| (key.to_key(), wrap(value))))
}

fn sparse_rows(rows: &[SparseRow]) -> Rows<'_> {
    let rows = (0..=u16::MAX).zip(rows).filter(|(_, row)| !row.is_empty());
    Box::new(rows.map(|(uid, row)| (Uid::new(uid).to_key(), Cell::Sparse(row))))
}

fn only_row(value: Cell<'_>) -> Rows<'_> {
    Box::new(std::iter::once((().to_key(), value)))
}

/// Calls `visit` with the key and both values of each row that differs, until it returns `false`.
/// Both iterators must be in ascending order of key.
fn visit_differences<'a>(
    ours: Rows<'a>,
    theirs: Rows<'a>,
    mut visit: impl FnMut(Vec<u8>, Option<Cell<'a>>, Option<Cell<'a>>) -> bool,
) {
    let mut ours = ours.peekable();
    let mut theirs = theirs.peekable();
    loop {
        let order = match (ours.peek(), theirs.peek()) {
            (Some((our_key, _)), Some((their_key, _))) => our_key.cmp(their_key),
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (None, None) => return,
        };

        let our = if order == Ordering::Greater { None } else { ours.next() };
        let their = if order == Ordering::Less { None } else { theirs.next() };
        let values = (our.as_ref().map(|row| row.1), their.as_ref().map(|row| row.1));
        if let Some((key, _)) = our.or(their)
            && values.0 != values.1
            && !visit(key, values.0, values.1)
        {
            return;
        }
    }
}

impl State {
    fn table(&self, table: Table) -> Rows<'_> {
        match table {
            Table::Chain => {
                let stored = self.consensus.iter();
                let stored = stored.map(|values| (CONSENSUS.to_vec(), Cell::Consensus(values)));
                Box::new(
                    only_row(Cell::Chain(&self.chain)).chain(stored).chain(self.extension_rows()),
                )
            }
            Table::Accounts => rows_of(&self.accounts, Cell::Account),
            Table::Participants => {
                let rows = self.participants();
                Box::new(
                    rows.map(|(uid, participant)| (uid.to_key(), Cell::Participant(participant))),
                )
            }
            Table::Weights => sparse_rows(&self.weights),
            Table::Bonds => sparse_rows(&self.bonds),
            Table::Commits => rows_of(&self.commits, Cell::Commit),
            Table::Delegations => rows_of(&self.delegations, Cell::Amount),
            Table::Entering => rows_of(&self.entering, Cell::Amount),
            Table::Leaving => rows_of(&self.leaving, Cell::Amount),
            Table::Unbonding => rows_of(&self.unbonding, Cell::Amount),
            Table::Former => rows_of(&self.former, Cell::Former),
            Table::Parameters => {
                let task = self.task_params.iter();
                let task = task.map(|params| (TASK_PARAMS.to_vec(), Cell::TaskParams(params)));
                Box::new(only_row(Cell::Parameters(&self.parameters)).chain(task))
            }
            Table::Revisions => rows_of(&self.revisions, Cell::Revision),
            Table::External => {
                let row = self.external.iter();
                Box::new(row.map(|value| (().to_key(), Cell::External(value))))
            }
            Table::Marking => rows_of(&self.marking, Cell::Marking),
        }
    }

    pub(super) fn staged_tables(&self) -> Vec<Table> {
        Table::staged(|table| self.table(table).next().is_some())
    }

    /// The entire state as rows, by table number and key. The values are canonical protobuf.
    #[must_use]
    pub fn rows(&self) -> BTreeMap<RowKey, Vec<u8>> {
        let rows = Table::ALL.into_iter().flat_map(|table| {
            self.table(table).map(move |(key, value)| ((table.number(), key), value.to_bytes()))
        });
        rows.collect()
    }

    /// The changes that turn the stored rows of `previous` into those of this state: table number,
    /// key and new value, or `None` for a row to delete.
    #[must_use]
    pub fn changed_rows(&self, previous: &Self) -> Vec<(u8, Vec<u8>, Option<Vec<u8>>)> {
        let mut changed = Vec::new();
        for table in Table::ALL {
            visit_differences(self.table(table), previous.table(table), |key, ours, _| {
                changed.push((table.number(), key, ours.map(Cell::to_bytes)));
                true
            });
        }
        changed
    }

    /// The first row, by table and key, in which the two states differ.
    #[must_use]
    pub fn first_difference(&self, other: &Self) -> Option<RowDifference> {
        Table::ALL.into_iter().find_map(|table| {
            let mut found = None;
            visit_differences(self.table(table), other.table(table), |key, ours, theirs| {
                let ours = ours.map(Cell::to_bytes);
                let theirs = theirs.map(Cell::to_bytes);
                found = Some(RowDifference { table, key, ours, theirs });
                false
            });
            found
        })
    }
}

#[cfg(test)]
#[allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]
mod tests {
    use super::super::execute;
    use ganglion_types::{CutId, Digest, ExternalPoint, Role, merkle, proto};
    use prost::Message as _;

    use super::super::fixture::{Subnet, coldkey};
    use super::*;

    fn state() -> (Subnet, State) {
        let subnet = Subnet::new(&[30, 20], 2);
        let state = State::genesis(subnet.manifest.clone()).unwrap();
        let items = [0, 1].map(|n| subnet.weights(n, 1, 1, &[(2, 65_535), (3, 9)]));
        let executed = execute(&state, state.chain().time + 1, &items).unwrap();
        (subnet, executed.into_state(CutId::new([1; 32])))
    }

    #[test]
    fn a_state_round_trips_through_its_rows() {
        let (_, state) = state();
        let rows = state.rows();
        assert!(rows.keys().any(|(table, _)| *table == 5), "there are bonds");
        let back = State::from_rows(state.manifest().clone(), state.head(), &rows).unwrap();
        assert_eq!(back, state);
        assert_eq!(back.root(), state.root());
    }

    #[test]
    fn the_root_is_built_from_the_rows_as_specified() {
        let (_, state) = state();
        let mut state = state.mutable_copy();
        let point = ExternalPoint { height: 100, block: Digest::ZERO, digest: Digest::ZERO };
        let external = External { point, permits: [Uid::new(0)].into() };
        // Tables after 13 are leaves up to the last one that has rows.
        let marking = BTreeMap::from([(Uid::new(0), MarkingRecord::default())]);
        for (external, marking, count, last) in [
            (None, BTreeMap::new(), 13, "revisions"),
            (Some(external), BTreeMap::new(), 14, "external"),
            (None, marking, 15, "marking"),
        ] {
            state.external = external;
            state.marking = marking;
            let stages = Table::ALL.into_iter().take(count);
            let stages = stages.map(|table| {
                let rows =
                    state.rows().into_iter().filter(|((number, _), _)| *number == table.number());
                merkle::root(rows.map(|((_, key), value)| {
                    let length = u16::try_from(key.len()).unwrap().to_be_bytes();
                    [length.to_vec(), key, value].concat()
                }))
            });
            assert_eq!(state.root(), merkle::root(stages.map(|stage| stage.as_bytes().to_vec())));
            let names: Vec<&str> = state.stage_digests().iter().map(|stage| stage.0).collect();
            assert_eq!(names[..5], ["chain", "accounts", "participants", "weights", "bonds"]);
            assert_eq!(names.last(), Some(&last));
        }
    }

    #[test]
    fn changed_rows_turn_the_former_rows_into_the_new_ones() {
        let (subnet, before) = state();
        let items = [
            subnet.transfer(2, 0, 9, 5_000_000),
            subnet.register(10, Role::Miner, before.head(), 1),
            subnet.weights(0, 2, 7, &[(2, 65_535)]),
            subnet.weights(0, 2, 7, &[(3, 65_535)]),
        ];
        let executed = execute(&before, before.chain().time + 1, &items).unwrap();
        let after = executed.into_state(CutId::new([2; 32]));
        let mut rows = before.rows();
        let changes = after.changed_rows(&before);
        assert!(changes.iter().any(|(_, _, value)| value.is_none()), "a weights row is deleted");
        for (table, key, value) in changes {
            match value {
                Some(value) => rows.insert((table, key), value),
                None => rows.remove(&(table, key)),
            };
        }
        assert_eq!(rows, after.rows());
        assert!(after.changed_rows(&after).is_empty());
    }

    #[test]
    fn the_first_difference_names_table_and_key() {
        let (_, ours) = state();
        let mut theirs = ours.clone();
        assert_eq!(ours.first_difference(&theirs), None);
        theirs.bonds[1].clear();
        theirs.slots[3].as_mut().unwrap().stake = Rao::new(1);
        let found = ours.first_difference(&theirs).unwrap();
        assert_eq!((found.table, found.key.as_slice()), (Table::Participants, &[0, 3][..]));
        assert!(found.to_string().starts_with("participants, uid 3: 0x"));
        theirs.slots[3] = ours.slots[3];
        let found = ours.first_difference(&theirs).unwrap();
        assert_eq!((found.table, found.theirs.is_none()), (Table::Bonds, true));
        theirs.accounts.get_mut(&coldkey(2)).unwrap().nonce = 8;
        let found = ours.first_difference(&theirs).unwrap();
        assert!(found.to_string().starts_with(&format!("accounts, {}: ", coldkey(2))));
    }

    #[test]
    fn damaged_rows_are_named_by_table_and_key() {
        let (_, state) = state();
        type Rows = BTreeMap<RowKey, Vec<u8>>;
        let read = |change: &dyn Fn(&mut Rows)| {
            let mut rows = state.rows();
            change(&mut rows);
            State::from_rows(state.manifest().clone(), state.head(), &rows).map(|_| ())
        };
        let refuse = |table: u8, key: &[u8], value: &[u8]| {
            let key = key.to_vec();
            let value = value.to_vec();
            let error = read(&|rows| {
                rows.insert((table, key.clone()), value.clone());
            });
            error.unwrap_err().to_string()
        };
        assert_eq!(read(&|_| {}), Ok(()));
        assert_eq!(read(&|rows| rows.clear()), Err(StateError::Missing(Table::Chain)));
        assert_eq!(refuse(99, &[], &[]), "the state has rows of unknown table 99");
        let row = "the row of uid 2 in table participants";
        assert_eq!(
            refuse(3, &[0, 2], &[0xff]),
            format!("{row} is not the expected protobuf message")
        );
        assert_eq!(refuse(3, &[0, 2], &[]), format!("{row} has a field out of range"));
        let twin = state.rows()[&(3, vec![0, 1])].clone();
        assert!(refuse(3, &[0, 2], &twin).ends_with("has the hotkey of another uid"));
        let chain = [state.rows()[&(1, vec![])].clone(), vec![0x78, 1]].concat();
        assert!(refuse(1, &[], &chain).ends_with("is not in canonical form"));
        assert!(refuse(1, &[1], &[]).ends_with("has a key, but must have none"));
        assert!(refuse(2, &[1], &[]).ends_with("has a key that is not a coldkey"));
        assert!(refuse(4, &[0], &[]).ends_with("has a key that is not a uid"));
        let beyond = proto::SparseRow { uids: vec![1, 4], values: vec![1, 1] }.encode_to_vec();
        assert!(refuse(4, &[0, 0], &beyond).ends_with("names a uid that the subnet does not have"));
        let falling = proto::SparseRow { uids: vec![2, 1], values: vec![1, 1] }.encode_to_vec();
        assert!(refuse(5, &[0, 0], &falling).ends_with("has a field out of range"));
        let fine = proto::SparseRow { uids: vec![1], values: vec![1] }.encode_to_vec();
        assert!(refuse(4, &[0, 9], &fine).ends_with("belongs to no participant"));
        let rich = proto::AccountRow { balance: u64::MAX, nonce: 0 }.encode_to_vec();
        assert!(refuse(2, &[7; 32], &rich).contains("must be below 2^62"));
        let nobody = read(&|rows| {
            let miner = |(table, key): &RowKey| *table == 3 && key[1] > 1;
            rows.retain(|key, _| key.0 < 3 || key.0 == 12 || miner(key));
        });
        assert_eq!(nobody, Err(StateError::NoCommittee));
        assert_eq!(
            read(&|rows| drop(rows.remove(&(12, vec![])))),
            Err(StateError::Missing(Table::Parameters))
        );
    }

    #[test]
    fn rows_of_stake_that_do_not_add_up_are_refused() {
        let (_, state) = state();
        let amount = |rao| proto::AmountRow { amount: rao }.encode_to_vec();
        let refuse = |table: u8, key: &[u8], value: Vec<u8>| {
            let mut rows = state.rows();
            rows.insert((table, key.to_vec()), value);
            let read = State::from_rows(state.manifest().clone(), state.head(), &rows);
            read.unwrap_err().to_string()
        };
        let at = |uid: u16, number: u16| {
            [&uid.to_be_bytes(), coldkey(number).as_bytes().as_slice()].concat()
        };
        assert!(refuse(7, &at(0, 9), amount(31)).ends_with("less stake than was delegated to it"));
        assert!(refuse(7, &at(0, 0), amount(1)).ends_with("is the owner's own stake"));
        assert!(refuse(7, &at(9, 0), amount(1)).ends_with("belongs to no participant"));
        assert!(refuse(7, &at(0, 9), amount(0)).ends_with("has a field out of range"));
        assert!(refuse(7, &[0, 0], amount(1)).ends_with("the wrong parts for its table"));
        assert!(
            refuse(9, &at(0, 0), amount(31)).ends_with("exceeds the stake that can be withdrawn")
        );
        let entering = [[7; 32], *coldkey(0).as_bytes()].concat();
        assert!(refuse(8, &entering, amount(1)).ends_with("belongs to a hotkey without a uid"));
        let revision = proto::RevisionRow { proposer: vec![1; 32], ..Default::default() };
        let number = refuse(13, &1_u64.to_be_bytes(), revision.encode_to_vec());
        assert!(
            number.ends_with(
                "number 1 in table revisions has a number that has not been assigned yet"
            )
        );
    }
}
