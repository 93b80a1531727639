//! What a command adds to the report of an operation that has succeeded.

use ganglion_api::types::RevisionRow;
use serde::Serialize;

use super::balances::Balances;
use crate::cli::steps::prizes::payee::NoteJson;

/// Extra details reported after a successful operation.
#[derive(Default)]
pub(crate) struct Summary {
    /// Sentences appended to the text output.
    pub(super) text: String,
    pub(super) detail: Option<Detail>,
}

impl Summary {
    pub(crate) fn new(text: impl Into<String>, detail: Detail) -> Self {
        Self { text: text.into(), detail: Some(detail) }
    }
}

/// A field that is added to the JSON output, under the name of its variant.
#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Detail {
    Account(Balances),
    Admitted(bool),
    Gateways(Vec<String>),
    /// The name of a record.
    Name(String),
    Payee(NoteJson),
    Restakes(bool),
    /// `None` once the revision is no longer pending.
    Revision(Option<Box<RevisionRow>>),
    Role(&'static str),
    Take(u16),
    Track(String),
    Uid(Option<u16>),
    /// The state of the vote to undo an upgrade.
    Undo(&'static str),
    /// The id of a revision.
    Withdrawn(u64),
    /// Adds its three fields, and not its own name.
    #[serde(untagged)]
    Registered {
        account: Balances,
        hotkey: String,
        uid: Option<u16>,
    },
}
