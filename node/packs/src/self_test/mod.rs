//! Checks a miner's model server before registration, and reports problems that would cost rewards.

mod capacity;
mod fidelity;
mod sampling;
pub(crate) mod subject;
pub(crate) mod template;
mod tools;

use std::hash::{BuildHasher as _, RandomState};
use std::time::Duration;

use ganglion_openai::{CHAT, EMBEDDINGS};
use serde::Serialize;
use serde_json::Value;

use self::subject::Subject;
use crate::calibrate::{self, Params};
use crate::served::pins;
use crate::{Pack, ServerOptions, model_name, pack_of};

/// The default of [`Plan::prompts`].
pub const PROMPTS: u32 = 20;

/// The server to test, and the options of the self-test.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The miner's server.
    pub server: ServerOptions,
    /// A server that a validator could use as its reference.
    pub reference: Option<ServerOptions>,
    /// Number of answers that the reference verifies.
    pub prompts: u32,
    /// The total number of tasks in one round and the time to answer them, for the speed check.
    pub round: Option<(u32, Duration)>,
    /// Whether to leave out the checks that may take minutes.
    pub is_quick: bool,
    is_chat: bool,
    is_fidelity: bool,
    params: Value,
}

impl Plan {
    /// Creates a plan for a subnet with this task. Returns `None` unless the task is chat or
    /// embeddings.
    #[must_use]
    pub fn new(server: ServerOptions, task: &str, scorer: &str, params: Value) -> Option<Self> {
        [CHAT, EMBEDDINGS].contains(&task).then(|| Self {
            server,
            reference: None,
            prompts: PROMPTS,
            round: None,
            is_quick: false,
            is_chat: task == CHAT,
            is_fidelity: pack_of(task, Some(scorer)).is_some_and(Pack::needs_reference),
            params,
        })
    }
}

/// The outcome of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Outcome {
    /// Nothing is wrong.
    Passed,
    /// The check could not be made.
    Skipped,
    /// The miner may lose rewards, or users may notice.
    Warning,
    /// The miner would lose rewards, or serve users less than the subnet promises.
    Failed,
}

/// The result of one check. Text quoted from servers has no control characters.
#[derive(Clone, Debug, Serialize)]
pub struct Check {
    /// `server`, `model`, `template`, `penalty`, `min_p`, `tools`, `context`, `speed` or `fidelity`.
    pub name: &'static str,
    /// The check's outcome.
    pub outcome: Outcome,
    /// A description of the finding.
    pub message: String,
    /// The suggested fix, for a warning or failure.
    pub remedy: Option<String>,
}

/// A [`Check`] without its name.
#[derive(Debug)]
struct Finding(Outcome, String, Option<String>);

impl Finding {
    fn passed(message: impl Into<String>) -> Self {
        Self(Outcome::Passed, message.into(), None)
    }

    fn skipped(message: impl Into<String>) -> Self {
        Self(Outcome::Skipped, message.into(), None)
    }

    fn warning(message: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self(Outcome::Warning, message.into(), Some(remedy.into()))
    }

    fn failed(message: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self(Outcome::Failed, message.into(), Some(remedy.into()))
    }

    fn named(self, name: &'static str) -> Check {
        // A server's URL may contain its API key.
        let message = ganglion_base::text::redact_urls(&self.1).into_owned();
        Check { name, outcome: self.0, message, remedy: self.2 }
    }
}

/// Returns a random seed, so that each run uses different prompts.
fn fresh_seed() -> u64 {
    RandomState::new().hash_one(0)
}

/// Runs the checks, and calls `progress` with a description of each step.
///
/// # Errors
/// Fails if the subnet's parameters or the reference are unusable. An unusable miner's server is
/// reported as a failed check instead.
pub async fn run(plan: &Plan, mut progress: impl FnMut(&str)) -> Result<Vec<Check>, String> {
    // Other scorers may use the same parameter names differently, so parse errors are ignored for
    // them.
    let params = match Params::parse(Some(&plan.params)) {
        Err(_) if !plan.is_fidelity => Params::default(),
        params => params?,
    };
    let mut reference = None;
    if plan.is_fidelity
        && let Some(options) = &plan.reference
    {
        progress("checking the reference");
        let opened = calibrate::open_reference(options, &params, !plan.is_chat).await?;
        pins::check(&opened.described, &params).await?;
        reference = Some(opened);
    }
    progress("waiting for the server's first answer");
    let preferred = model_name(if plan.is_chat { CHAT } else { EMBEDDINGS }, &plan.params);
    let subject = match Subject::open(plan, preferred, params).await {
        Ok(subject) => subject,
        Err(finding) => return Ok(vec![finding.named("server")]),
    };
    let mut checks = vec![Finding::passed(format!("{} answers", subject.name())).named("server")];
    if plan.is_fidelity {
        progress("comparing the model with the subnet's pins");
        checks.push(fidelity::model(&subject).await.named("model"));
    }
    if plan.is_fidelity && plan.is_chat {
        progress("checking the chat template");
        let finding = template::check(&subject, reference.as_ref(), &plan.params).await;
        checks.push(finding.named("template"));
        progress("checking the sampling options");
        checks.push(sampling::penalty(&subject).await.named("penalty"));
        checks.push(sampling::min_p(&subject).await.named("min_p"));
    }
    if plan.is_chat {
        progress("checking requests with tools");
        checks.push(tools::check(&subject, &plan.params).await.named("tools"));
    }
    progress("checking the context length");
    checks.push(capacity::context(&subject, plan.is_quick).await.named("context"));
    if plan.is_quick {
        return Ok(checks);
    }
    if let Some(round) = plan.round {
        checks.push(capacity::speed(&subject, plan, round, &mut progress).await.named("speed"));
    }
    if plan.is_fidelity {
        let finding = match &reference {
            Some(reference) => {
                fidelity::answers(&subject, reference, (plan, &checks), &mut progress).await?
            }
            None => Finding::skipped("only a reference can verify the weights; give --reference"),
        };
        checks.push(finding.named("fidelity"));
    }
    Ok(checks)
}
