//! Measures honest and substituted servers against a reference, and proposes a subnet's thresholds.

mod validation;

use ganglion_openai::ServerErrorKind;
use serde::Serialize;
use serde_json::{Map, Value, json};
use tokio::time::timeout;

use crate::chat::judge::{self, Evidence, Pool};
use crate::chat::prompts;
use crate::chat::reference::{HealthError, Reference};
use crate::self_test::subject::{self, REQUEST_TIMEOUT, explain};
use crate::self_test::template::{self, Difference};
use crate::served::draw::{self, Draw};
pub use crate::served::params::Params;
use crate::served::params::fraction;
use crate::served::pins;
use crate::{ServerOptions, embeddings};

/// A proposed threshold is at least this many times the largest honest value.
const HEADROOM: f64 = 2.0;

/// The servers, prompts and thresholds of a calibration.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The validator's reference server.
    pub reference: ServerOptions,
    /// A server with the reference's model, ideally in another precision or build.
    pub honest: ServerOptions,
    /// A server with a cheaper model, which the thresholds should reject.
    pub substitute: Option<ServerOptions>,
    /// Whether the models embed rather than chat.
    pub embeddings: bool,
    /// Number of prompts sent to each server.
    pub prompts: u32,
    /// Seed from which the prompts are drawn.
    pub seed: u64,
    /// The thresholds to test.
    pub params: Params,
}

/// The result of comparing one answer with the reference.
#[derive(Clone, Debug)]
pub(crate) enum Measurement {
    Text(Evidence),
    Distance(f64),
    /// The request failed on the measured server or on the reference.
    Failed(String),
}

/// The measurements of one answer in a calibration report.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    /// `greedy`, `sampled`, `embedding` or `failed`.
    pub kind: &'static str,
    /// The largest log-probability gap of a token, or the largest cosine distance.
    pub worst: f64,
    /// The largest mean gap over 32 consecutive tokens.
    pub window: f64,
    /// The text of the answer.
    pub text: String,
    /// The gap of each token: the likeliest token's log-probability minus its own.
    pub gaps: Vec<f64>,
    /// The reason, if the answer is rejected under the plan's parameters.
    pub rejected: Option<String>,
    /// Whether the answer is rejected under the proposed parameters.
    pub rejected_by_proposal: bool,
}

/// A calibration, with any problems that make its proposal unusable.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// The honest server's answers.
    pub honest: Vec<Row>,
    /// The substitute server's answers.
    pub substitute: Vec<Row>,
    /// Proposed task parameters.
    pub params: Map<String, Value>,
    /// Reasons why the honest server's answers give no usable thresholds, likeliest first.
    pub problems: Vec<String>,
    /// An explanation, if the proposal rejects fewer than half of the substitute's answers.
    pub substitute_passes: Option<String>,
}

pub(crate) async fn connect(options: &ServerOptions, preferred: &str) -> Result<Reference, String> {
    let server = options.open()?;
    let described =
        timeout(REQUEST_TIMEOUT, server.describe(options.model.as_deref(), preferred)).await;
    let described =
        described.map_err(|_| format!("{}: the server does not answer", options.url))?;
    Ok(Reference::new(server, described.map_err(|error| format!("{}: {error}", options.url))?))
}

/// Connects to a server, and checks that it can verify answers.
pub(crate) async fn open_reference(
    options: &ServerOptions,
    params: &Params,
    embeds: bool,
) -> Result<Reference, String> {
    let reference = connect(options, params.model.as_deref().unwrap_or_default()).await?;
    let health = if embeds {
        embeddings::health_check(&reference).await
    } else {
        reference.health_check().await
    };
    let cause = match health {
        Ok(()) => return Ok(reference),
        Err(HealthError::Server(error)) => explain(&error),
        Err(unsupported) => unsupported.to_string(),
    };
    Err(format!("{} cannot be a reference: {cause}", options.url))
}

/// Builds calibration request number `index`. Requests alternate between greedy and sampled, and
/// between round-style and probe-style prompts. Every fifth prompt has non-ASCII characters or
/// words that tokenise unusually.
pub(crate) fn request(params: &Params, embeds: bool, (seed, index): (u64, u32)) -> Value {
    let draw = &mut Draw::new(&[&seed.to_be_bytes(), &index.to_be_bytes()]);
    let text =
        if index % 5 == 4 { prompts::unusual_question(draw) } else { prompts::question(draw) };
    let text = if index % 4 < 2 { draw::mark(&text) } else { text };
    if embeds {
        return json!({"input": text});
    }
    json!({"messages": [prompts::user(&text)], "max_tokens": params.max_tokens, "temperature": index % 2})
}

/// Sends `body` to `miner` as a miner's node would, and compares the answer with the reference.
/// Fails if a server is unreachable.
pub(crate) async fn measure(
    params: &Params,
    reference: &Reference,
    miner: &Reference,
    body: &Value,
) -> Result<Measurement, String> {
    let measuring = async {
        let request = subject::request(body, Some(fraction(params.min_p)))?;
        let answer = subject::ask((&miner.server, &miner.described.model), &request).await?;
        match answer.choices().first() {
            None => embeddings::distance(reference, body, &answer).await.map(Measurement::Distance),
            Some(choice) => judge::examine(reference, (&request, choice, false), params, false)
                .await
                .map(Measurement::Text),
        }
    };
    measuring.await.or_else(|error| match error.kind {
        ServerErrorKind::Unreachable => {
            Err(format!("cannot measure {}: {error}", miner.server.url()))
        }
        _ => Ok(Measurement::Failed(explain(&error))),
    })
}

/// Runs a calibration and checks whether its proposal is usable. Calls `progress` with the finished
/// and total numbers of prompts.
///
/// # Errors
/// Fails if a server cannot be used.
pub async fn report(plan: &Plan, mut progress: impl FnMut(u32, u32)) -> Result<Report, String> {
    let params = &plan.params;
    let preferred = plan.params.model.as_deref().unwrap_or_default();
    let reference = open_reference(&plan.reference, params, plan.embeddings).await?;
    let mut miners = vec![connect(&plan.honest, preferred).await?];
    if let Some(substitute) = &plan.substitute {
        miners.push(connect(substitute, preferred).await?);
    }
    let mut measured = [Vec::new(), Vec::new()];
    for index in 0..plan.prompts {
        progress(index, plan.prompts);
        let body = request(params, plan.embeddings, (plan.seed, index));
        for (miner, all) in miners.iter().zip(&mut measured) {
            match measure(params, &reference, miner, &body).await? {
                // A failed first request means that the server is unusable. Later failures are only
                // recorded.
                Measurement::Failed(reason) if index == 0 => {
                    return Err(format!("cannot measure {}: {reason}", miner.server.url()));
                }
                answer => all.push(answer),
            }
        }
    }
    let proposal = propose(&measured[0], params);
    let [honest, substitute] = measured.map(|all| rows(&all, params, &proposal));
    let mut table = table(plan, &reference, &proposal).await;
    let mut problems = Vec::new();
    if !plan.embeddings
        && let Some(expected) = template::counts(&reference).await
    {
        table.insert(template::PARAM.into(), json!(expected));
        let own = template::counts(&miners[0]).await;
        let found = own.and_then(|own| template::compare(own, expected));
        let found = found.filter(|(difference, _)| *difference != Difference::OneToken);
        problems.extend(found.map(|(_, found)| format!("on the honest server, {found}")));
    }
    problems.extend(validation::problems(plan, &proposal, &honest));
    Ok(Report {
        problems,
        substitute_passes: validation::substitute_passes(&substitute),
        honest,
        substitute,
        params: table,
    })
}

/// Proposes thresholds with headroom above the honest answers. They are at least half of the
/// defaults, because a small sample, or a server identical to the reference, understates how much
/// honest miners differ.
#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "gaps are small and not negative"
)]
fn propose(honest: &[Measurement], params: &Params) -> Params {
    let threshold = |default: u32, value: &dyn Fn(&Measurement) -> Option<f64>| {
        let largest = honest.iter().filter_map(value).fold(0.0, f64::max);
        ((largest * HEADROOM * 1e3).ceil() as u32).saturating_mul(1_000).max(default / 2)
    };
    let text = |answer: &Measurement, greedy: bool, value: &dyn Fn(&Evidence) -> f64| match answer {
        Measurement::Text(evidence) if evidence.is_greedy() == greedy => Some(value(evidence)),
        _ => None,
    };
    let defaults = Params::default();
    let beyond_min_p = |evidence: &Evidence| evidence.token_gap() - judge::sampled_limit(params);
    Params {
        token_gap: threshold(defaults.token_gap, &|answer| {
            text(answer, true, &Evidence::token_gap)
        }),
        window_gap: threshold(defaults.window_gap, &|answer| {
            text(answer, true, &Evidence::window_gap)
        }),
        sampled_gap: threshold(defaults.sampled_gap, &|answer| text(answer, false, &beyond_min_p)),
        max_distance: threshold(defaults.max_distance, &|answer| {
            if let Measurement::Distance(distance) = answer { Some(*distance) } else { None }
        }),
        ..params.clone()
    }
}

pub(crate) fn rows(all: &[Measurement], params: &Params, proposal: &Params) -> Vec<Row> {
    let judge = |answer: &Measurement, pool: &mut Pool, params: &Params| match answer {
        Measurement::Text(evidence) => evidence.judge(pool, params).err(),
        Measurement::Distance(distance) => embeddings::judge(*distance, params).err(),
        Measurement::Failed(reason) => Some(reason.clone()),
    };

    let mut current_pool = Pool::default();
    let mut proposed_pool = Pool::default();
    let mut rows = Vec::new();
    for answer in all {
        let (kind, worst, window) = match answer {
            Measurement::Text(text) => (
                if text.is_greedy() { "greedy" } else { "sampled" },
                text.token_gap(),
                text.window_gap(),
            ),
            Measurement::Distance(distance) => ("embedding", *distance, 0.0),
            Measurement::Failed(_) => ("failed", 0.0, 0.0),
        };
        let rejected_by_proposal = judge(answer, &mut proposed_pool, proposal).is_some();
        let (text, gaps) = match answer {
            Measurement::Text(evidence) => {
                (evidence.text.clone(), evidence.positions.iter().map(|at| at.gap).collect())
            }
            _ => Default::default(),
        };
        let rejected = judge(answer, &mut current_pool, params);
        rows.push(Row { kind, worst, window, text, gaps, rejected, rejected_by_proposal });
    }
    rows
}

/// Returns the proposed `[task.params]`: the thresholds, and the pins of the reference's model.
async fn table(plan: &Plan, reference: &Reference, proposal: &Params) -> Map<String, Value> {
    let described = &reference.described;
    let template = if plan.embeddings { None } else { described.chat_template.as_deref() };
    let all = json!(Params {
        model: proposal.model.clone().or_else(|| validation::model_name(described)),
        context_length: described.context_length,
        parameters: described.parameters,
        weights_sha256: pins::weights_sha256(described).await,
        chat_template_sha256: template.map(pins::sha256),
        ..proposal.clone()
    });

    let thresholds: &[&str] = if plan.embeddings {
        &["max_distance"]
    } else {
        &["max_tokens", "min_p", "token_gap", "window_gap", "sampled_gap", "pooled_gap"]
    };
    let keys = ["model", "context_length", "parameters", "weights_sha256", "chat_template_sha256"]
        .iter()
        .chain(thresholds);
    keys.filter(|key| !all[key].is_null())
        .map(|key| ((*key).to_owned(), all[key].clone()))
        .collect()
}
