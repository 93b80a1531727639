//! The kinds of requests, and the limits that depend on the kind.
//!
//! The matches here name every kind, so that a new kind does not compile until its limits have been
//! chosen.

use ganglion_types::history::asks_for_rows;
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{limits, proto};

/// What a request asks for. An extension request has the kind of the response that answers it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RequestKind {
    Status,
    Items,
    ListBodies,
    Epochs,
    Blob,
    Peers,
    Push,
    Task,
    Stages,
    StageRows,
    Forks,
    Witness,
    Differences,
    Trade,
    Snapshots,
    Chunk,
    Cuts,
    /// Fetches a part of a bundle or of a submission. Any other extension counts as this kind too.
    Bundle,
    Sample,
}

impl RequestKind {
    /// Returns the kind of a request, or `None` if it is empty or only a newer version knows it.
    pub(crate) fn of(request: &proto::Request) -> Option<Self> {
        Some(match request.request.as_ref()? {
            Request::Status(_) => Self::Status,
            Request::Items(_) => Self::Items,
            Request::ListBodies(_) => Self::ListBodies,
            Request::Epochs(_) => Self::Epochs,
            Request::Blob(_) => Self::Blob,
            Request::Peers(_) => Self::Peers,
            Request::Push(_) => Self::Push,
            Request::Task(_) => Self::Task,
            Request::Stages(_) => Self::Stages,
            Request::StageRows(_) => Self::StageRows,
            Request::Forks(_) => Self::Forks,
            Request::Witness(_) => Self::Witness,
            Request::Differences(_) => Self::Differences,
            Request::Trade(_) => Self::Trade,
            Request::Snapshots(_) => Self::Snapshots,
            Request::Chunk(_) => Self::Chunk,
            Request::Cuts(_) => Self::Cuts,
            Request::Extension(body) if body.differences.is_some() => Self::Differences,
            Request::Extension(body) if body.follow.is_some() => Self::Status,
            Request::Extension(body) if body.decided.is_some() => Self::Push,
            Request::Extension(body) if body.records.is_some() => Self::Peers,
            Request::Extension(body) if body.milestones.is_some() => Self::Cuts,
            Request::Extension(body) if asks_for_rows(body) => Self::Chunk,
            Request::Bundle(_) | Request::Extension(_) => Self::Bundle,
            Request::Sample(_) => Self::Sample,
        })
    }

    /// Returns the kind of request that `response` answers, or `None` for a refusal, which fits any
    /// kind.
    pub(crate) const fn answered_by(response: &Response) -> Option<Self> {
        Some(match response {
            Response::Status(_) => Self::Status,
            Response::Items(_) => Self::Items,
            Response::ListBodies(_) => Self::ListBodies,
            Response::Epochs(_) => Self::Epochs,
            Response::Blob(_) => Self::Blob,
            Response::Peers(_) => Self::Peers,
            Response::Pushed(_) => Self::Push,
            Response::Task(_) => Self::Task,
            Response::Stages(_) => Self::Stages,
            Response::StageRows(_) => Self::StageRows,
            Response::Forks(_) => Self::Forks,
            Response::Witness(_) => Self::Witness,
            Response::Differences(_) => Self::Differences,
            Response::Trade(_) => Self::Trade,
            Response::Snapshots(_) => Self::Snapshots,
            Response::Chunk(_) => Self::Chunk,
            Response::Cuts(_) => Self::Cuts,
            Response::Bundle(_) | Response::Extension(_) => Self::Bundle,
            Response::Sample(_) => Self::Sample,
            Response::Refused(_) => return None,
        })
    }

    /// Returns the kind's name in logs and metrics.
    pub(crate) const fn label(self) -> &'static str {
        match self {
            Self::Status => "status",
            Self::Items => "items",
            Self::ListBodies => "list_bodies",
            Self::Epochs => "epochs",
            Self::Blob => "blob",
            Self::Peers => "peers",
            Self::Push => "push",
            Self::Task => "task",
            Self::Stages => "stages",
            Self::StageRows => "stage_rows",
            Self::Forks => "forks",
            Self::Witness => "witness",
            Self::Differences => "differences",
            Self::Trade => "trade",
            Self::Snapshots => "snapshots",
            Self::Chunk => "chunk",
            Self::Cuts => "cuts",
            Self::Bundle => "bundle",
            Self::Sample => "sample",
        }
    }

    /// Returns whether requests of this kind carry miners' work, as opposed to consensus data.
    pub(crate) const fn is_work(self) -> bool {
        match self {
            Self::Task | Self::Blob | Self::Bundle | Self::Sample => true,
            Self::Status
            | Self::Items
            | Self::ListBodies
            | Self::Epochs
            | Self::Peers
            | Self::Push
            | Self::Stages
            | Self::StageRows
            | Self::Forks
            | Self::Witness
            | Self::Differences
            | Self::Trade
            | Self::Snapshots
            | Self::Chunk
            | Self::Cuts => false,
        }
    }

    /// Returns the maximum size of the response in bytes, if answering needs a slow store read.
    pub(crate) const fn read_limit(self) -> Option<usize> {
        match self {
            // A single epoch may exceed the byte limit for a batch of epochs.
            Self::Epochs => Some(limits::RPC_BYTES),
            Self::Items | Self::Cuts => Some(limits::RESPONSE_ITEMS_BYTES),
            Self::Chunk => Some(limits::SNAPSHOT_CHUNK_BYTES),
            Self::Status
            | Self::ListBodies
            | Self::Blob
            | Self::Peers
            | Self::Push
            | Self::Task
            | Self::Stages
            | Self::StageRows
            | Self::Forks
            | Self::Witness
            | Self::Differences
            | Self::Trade
            | Self::Snapshots
            | Self::Bundle
            | Self::Sample => None,
        }
    }
}
