//! OpenAI's wire format, shared by the gateway, miners and scorers.
//!
//! * [`Request`] validates a client's request and keeps only the fields that a model server may
//!   see.
//! * [`Server`] calls an OpenAI-compatible server, and [`Output`] collects its answer.
//! * [`canonical`] is the encoding that receipts sign.
//!
//! The crate is independent of subnets. `docs/spec/gateway.md` has the rules.

pub mod canonical;
mod output;
mod reply;
pub mod request;
mod server;
pub mod sse;
mod tool_calls;
mod usage;

pub use output::{Choice, Delta, Finish, Logprob, Output, OutputError, ToolCall, Usage, Vector};
pub use request::{Invalid, Request};
pub use server::describe::SET_MODEL_ADVICE;
pub use server::{Description, Server, ServerError, ServerErrorKind, Streamed, check_url};
pub use usage::UsageDetails;

/// The task type of subnets that serve [`Route::Chat`], [`Route::Completions`] and [`Route::Responses`].
pub const CHAT: &str = "chat";
/// The task type of subnets that serve [`Route::Embeddings`].
pub const EMBEDDINGS: &str = "embeddings";

/// A route that calls a model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Route {
    /// Chat completions.
    Chat,
    /// Legacy completions.
    Completions,
    /// Embeddings.
    Embeddings,
    /// The stateless Responses API.
    Responses,
}

impl Route {
    /// Every route.
    pub const ALL: [Self; 4] = [Self::Chat, Self::Completions, Self::Embeddings, Self::Responses];

    /// Returns the route's URL path.
    #[must_use]
    pub const fn path(self) -> &'static str {
        match self {
            Self::Chat => "/v1/chat/completions",
            Self::Completions => "/v1/completions",
            Self::Embeddings => "/v1/embeddings",
            Self::Responses => "/v1/responses",
        }
    }

    /// Returns the route's label in metrics.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Chat => "chat",
            Self::Completions => "completions",
            Self::Embeddings => "embeddings",
            Self::Responses => "responses",
        }
    }

    /// Returns the task type of the subnets that serve this route.
    #[must_use]
    pub const fn task(self) -> &'static str {
        if matches!(self, Self::Embeddings) { EMBEDDINGS } else { CHAT }
    }
}
