//! Packs whose models run in servers such as llama.cpp or vLLM, and the worker that calls them.

pub(crate) mod draw;
mod miner;
mod options;
pub(crate) mod params;
pub(crate) mod pins;
mod sample;
pub(crate) mod scorer;
#[cfg(test)]
mod tests;
mod worker;

use ganglion_openai::{CHAT, EMBEDDINGS, Request};
use ganglion_types::TaskSpec;
use ganglion_worker::protocol::ANY_TASK;
use ganglion_worker::{Prepare, Role};
use serde_json::Value;

pub use self::options::ServerOptions;
use self::params::Params;
pub use self::params::{model_name, probes_per_epoch};
pub(crate) use self::worker::run;
use crate::{Builtin, Pack, chat, embeddings};

/// The worker that the setting `worker_url` starts.
pub const MODEL_SERVER: &str = "model-server";

const fn scorer(name: &'static str, task: &'static str, about: &'static str) -> Builtin {
    Builtin { name, role: Role::Validator, task, about, make: None }
}

/// The scorers in the order of [`Scoring`], then the miner.
pub(crate) static WORKERS: [Builtin; 4] = [
    scorer("chat-fidelity", CHAT, "verifies answers with the reference model at --url"),
    scorer("chat-quiz", CHAT, "asks questions with checkable answers; a demonstration"),
    scorer("embeddings-fidelity", EMBEDDINGS, "compares vectors with the reference model at --url"),
    Builtin {
        name: MODEL_SERVER,
        role: Role::Miner,
        task: ANY_TASK,
        about: "passes tasks to the server at --url",
        make: None,
    },
];

fn is_openai(task: &str) -> bool {
    [CHAT, EMBEDDINGS].contains(&task)
}

/// The packs that use model servers, named after their scorers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scoring {
    ChatFidelity,
    ChatQuiz,
    EmbeddingsFidelity,
}

impl Scoring {
    fn named(name: &str) -> Option<Self> {
        [Self::ChatFidelity, Self::ChatQuiz, Self::EmbeddingsFidelity]
            .into_iter()
            .find(|scoring| scoring.scorer().name == name)
    }

    fn scorer(self) -> &'static Builtin {
        &WORKERS[self as usize]
    }
}

impl Pack for Scoring {
    fn task(&self) -> &'static str {
        self.scorer().task
    }

    fn workers(&self) -> &'static [Builtin] {
        std::slice::from_ref(self.scorer())
    }

    fn defaults(&self) -> TaskSpec {
        let (batch_size, score_power, output_mib, keys): (_, _, u32, &[&str]) = match self {
            // The score power is 1, because a higher one would reward a saturated miner for serving
            // only the validators with a majority of the stake.
            Self::ChatFidelity => (
                8,
                1,
                4,
                &[
                    "probes",
                    "verify",
                    "max_tokens",
                    "min_p",
                    "token_gap",
                    "window_gap",
                    "sampled_gap",
                    "pooled_gap",
                ],
            ),
            Self::ChatQuiz => (16, 2, 4, &["probes"]),
            Self::EmbeddingsFidelity => (8, 1, 16, &["probes", "verify", "max_distance"]),
        };
        TaskSpec {
            task_type: self.task().into(),
            scorer: self.scorer().name.into(),
            batch_size,
            // An honest miner's fidelity score is steady, so a slow moving average would only keep
            // paying cheaters for longer.
            alpha: if self.needs_reference() { 500_000 } else { 300_000 },
            score_power,
            equal_answers_expected: true,
            max_input_bytes: Some(1 << 20),
            max_output_bytes: Some(output_mib << 20),
            params: Some(Params::defaults(self.task(), keys)),
        }
    }

    fn needs_reference(&self) -> bool {
        *self != Self::ChatQuiz
    }

    fn has_probes(&self) -> bool {
        true
    }

    fn prepare(&self) -> Option<Prepare> {
        match self {
            Self::ChatFidelity => Some(chat::prompts::prepare),
            Self::ChatQuiz => None,
            Self::EmbeddingsFidelity => Some(embeddings::prepare),
        }
    }

    fn admit(&self, request: &mut Request, params: &Value) -> bool {
        if *self == Self::ChatFidelity {
            let min_p = params["min_p"].as_u64().and_then(|min_p| u32::try_from(min_p).ok());
            request
                .pin_sampling(params::fraction(min_p.unwrap_or_else(|| Params::default().min_p)));
        }
        !self.needs_reference() || !request.texts().any(|(text, _)| draw::is_marked(text))
    }
}
