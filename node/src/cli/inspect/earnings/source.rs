//! Gets pages and payout notes from a running node, or from a data directory.

use std::collections::BTreeMap;
use std::path::Path;

use ganglion_api::{Client, StatementPage, StatementQuery};
use ganglion_base::exit::Failure;
use ganglion_chain::prize::Note;
use ganglion_consensus::ledger::State;
use ganglion_persist::restart::stored_state;
use ganglion_runtime::earnings::statement;
use ganglion_runtime::history::sources::Sources;
use ganglion_runtime::prizes::Notes;
use ganglion_storage::files::layout::is_parent_dir;
use ganglion_types::{Coldkey, Rao};

use super::EarningsArgs;
use super::statement::statement_error;
use crate::cli::Global;
use crate::cli::inspect::epoch::audit::{REQUEST_TIMEOUT, StoppedNode};
use crate::cli::steps::prizes::payee::known_notes;
use crate::node::NodeError;

pub(super) enum Source<'a> {
    Node(Client),
    Directory(&'a Path, Box<(StoppedNode, State)>),
}

impl<'a> Source<'a> {
    pub(super) fn open(global: &Global, args: &'a EarningsArgs) -> Result<Self, Failure> {
        let Some(dir) = &args.source.dir else {
            return args.source.api.client(global).map(Self::Node);
        };
        let node = StoppedNode::open(dir)?;
        let last = node.reader.applied().map_err(NodeError::from)?.unwrap_or(0);
        let state = stored_state(&node.reader, &node.manifest, last).map_err(NodeError::from)?;
        Ok(Self::Directory(dir, Box::new((node, state))))
    }

    pub(super) fn page(
        &self,
        args: &EarningsArgs,
        to_ms: Option<u64>,
        page: Option<u64>,
    ) -> Result<StatementPage, Failure> {
        let from_ms = args.from.0;
        let pool_rao = args.pool.map(Rao::get);
        let [eras, from_submission] = [args.eras, args.from_submission].map(Some);
        let query = StatementQuery { from_ms, to_ms, pool_rao, page, eras, from_submission };
        let client = match self {
            Self::Node(client) => client,
            Self::Directory(_, stopped) => {
                let mut sources = Sources { reader: &stopped.0.reader, fetcher: None };
                let page = statement(&mut sources, &stopped.1, &query);
                return Ok(page.map_err(ganglion_http::ApiError::from)?);
            }
        };

        client
            .within(REQUEST_TIMEOUT)
            .earnings(&query)
            .map_err(|error| statement_error(error, args))
    }

    /// Returns each coldkey's newest note for `chain`, or for any chain.
    pub(super) fn notes(&self, chain: Option<u64>) -> Result<BTreeMap<String, Note>, Failure> {
        let mut notes: Vec<Note> = match self {
            Self::Node(client) => known_notes(client)?.into_values().collect(),
            Self::Directory(dir, stopped) => {
                stored_notes(dir, &stopped.1).into_values().flatten().collect()
            }
        };
        notes.retain(|note| chain.is_none_or(|chain| note.chain_id == chain));
        notes.sort_by_key(|note| note.serial);
        Ok(notes.into_iter().map(|note| (note.coldkey.to_string(), note)).collect())
    }
}

fn stored_notes(dir: &Path, state: &State) -> BTreeMap<Coldkey, Vec<Note>> {
    // At a relaunch, the notes stay with the node.
    let dir = dir.canonicalize().unwrap_or_else(|_| dir.into());
    let is_parent = dir.file_name().is_some_and(|name| is_parent_dir(&name.to_string_lossy()));
    let node_dir = if is_parent { dir.parent().unwrap_or(&dir) } else { &dir };
    let mut notes = Notes::load(node_dir);
    notes.follow(state);
    notes.all()
}
