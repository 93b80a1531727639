//! Measures honest and substituted servers against a reference, and proposes a subnet's thresholds.

use ganglion_openai::{Output, Request, Route, ServerError, ServerErrorKind};
use serde::Serialize;
use serde_json::{Map, Value, json};

use crate::chat::judge::{self, Evidence, Pool};
use crate::chat::prompts;
use crate::chat::reference::Reference;
use crate::served::draw::{self, Draw};
pub use crate::served::params::Params;
use crate::served::params::fraction;
use crate::served::pins;
use crate::{ServerOptions, embeddings};

const OUTPUT_BYTES: usize = 16 << 20;
/// A proposed threshold is at least this many times the largest honest value.
const HEADROOM: f64 = 2.0;

/// What to measure.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The validator's server.
    pub reference: ServerOptions,
    /// The same model, ideally in another precision or build.
    pub honest: ServerOptions,
    /// A cheaper model.
    pub substitute: Option<ServerOptions>,
    /// Whether the models embed rather than chat.
    pub embeddings: bool,
    /// Answers per server.
    pub prompts: u32,
    /// Selects the prompts.
    pub seed: u64,
    /// The thresholds to test.
    pub params: Params,
}

/// The reference's view of one answer.
#[derive(Clone, Debug)]
enum Measured {
    Text(Evidence),
    Distance(f64),
    /// The server or the reference failed on it.
    Failed(String),
}

/// One answer, for reports.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    /// `greedy`, `sampled`, `embedding` or `failed`.
    pub kind: &'static str,
    /// The largest gap of a token, or the largest cosine distance.
    pub worst: f64,
    /// The largest mean gap of 32 tokens.
    pub window: f64,
    /// The answer.
    pub text: String,
    /// The gap of each of its tokens.
    pub gaps: Vec<f64>,
    /// Why it is rejected under the given parameters.
    pub rejected: Option<String>,
    /// Whether it is rejected under the proposed ones.
    pub rejected_by_proposal: bool,
}

/// The outcome of a calibration.
#[derive(Clone, Debug, Serialize)]
pub struct Calibration {
    /// The honest server's answers.
    pub honest: Vec<Row>,
    /// The substitute's.
    pub substitute: Vec<Row>,
    /// Proposed task parameters.
    pub params: Map<String, Value>,
}

async fn connect(options: &ServerOptions, params: &Params) -> Result<Reference, String> {
    let server = options.open()?;
    let described = server
        .describe(options.model.as_deref(), params.model.as_deref().unwrap_or_default())
        .await;
    Ok(Reference {
        described: described.map_err(|error| format!("{}: {error}", options.url))?,
        server,
    })
}

/// Greedy and sampled prompts take turns, as do those of rounds and of probes. Every fifth has
/// characters outside ASCII or words that tokenise unusually.
fn request(plan: &Plan, index: u32) -> Value {
    let draw = &mut Draw::new(&[&plan.seed.to_be_bytes(), &index.to_be_bytes()]);
    let text =
        if index % 5 == 4 { prompts::unusual_question(draw) } else { prompts::question(draw) };
    let text = if index % 4 < 2 { draw::mark(&text) } else { text };
    if plan.embeddings {
        return json!({"input": text});
    }
    let (max_tokens, min_p) = (plan.params.max_tokens, fraction(plan.params.min_p));
    json!({"messages": [prompts::user(&text)], "max_tokens": max_tokens, "temperature": index % 2, "min_p": min_p})
}

async fn measure(
    plan: &Plan,
    reference: &Reference,
    miner: &Reference,
    body: &Value,
) -> Result<Measured, ServerError> {
    let route = if plan.embeddings { Route::Embeddings } else { Route::Chat };
    let request = Request::parse(route, body.to_string().as_bytes());
    let request =
        request.map_err(|invalid| ServerError::new(ServerErrorKind::Invalid, invalid.message))?;
    let mut answer = Output::new(&request, OUTPUT_BYTES);
    miner.server.ask(&request, &miner.described.model).await?.finish(&mut answer).await?;
    match answer.choices().first() {
        None => embeddings::distance(reference, body, &answer).await.map(Measured::Distance),
        Some(choice) => {
            judge::examine(reference, (body, &choice.content, false), &plan.params, false)
                .await
                .map(Measured::Text)
        }
    }
}

/// Runs a calibration, and tells `progress` how many answers of how many are done.
///
/// # Errors
/// If a server cannot be used.
pub async fn run(plan: &Plan, mut progress: impl FnMut(u32, u32)) -> Result<Calibration, String> {
    let reference = connect(&plan.reference, &plan.params).await?;
    let control = if plan.embeddings {
        embeddings::control(&reference).await
    } else {
        reference.control().await
    };
    control.map_err(|error| format!("{} cannot be a reference: {error}", plan.reference.url))?;
    let mut miners = vec![connect(&plan.honest, &plan.params).await?];
    if let Some(substitute) = &plan.substitute {
        miners.push(connect(substitute, &plan.params).await?);
    }
    let mut measured = [Vec::new(), Vec::new()];
    for index in 0..plan.prompts {
        progress(index, plan.prompts);
        for (miner, all) in miners.iter().zip(&mut measured) {
            all.push(match measure(plan, &reference, miner, &request(plan, index)).await {
                // One answer may fail, but not the first, and not for want of a server.
                Err(error) if index == 0 || error.kind == ServerErrorKind::Unreachable => {
                    return Err(format!("cannot measure {}: {error}", miner.server.url()));
                }
                one => one.unwrap_or_else(|error| Measured::Failed(error.to_string())),
            });
        }
    }
    let proposal = propose(&measured[0], &plan.params);
    let [honest, substitute] = measured.map(|all| rows(&all, &plan.params, &proposal));
    Ok(Calibration { honest, substitute, params: table(plan, &reference, &proposal).await })
}

/// Thresholds with headroom above the honest answers, and no lower than half of the defaults: a small
/// sample, or a server that equals the reference, understates how much honest miners differ.
#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "gaps are small and not negative"
)]
fn propose(honest: &[Measured], params: &Params) -> Params {
    let threshold = |default: u32, value: &dyn Fn(&Measured) -> Option<f64>| {
        let largest = honest.iter().filter_map(value).fold(0.0, f64::max);
        ((largest * HEADROOM * 1e3).ceil() as u32).saturating_mul(1_000).max(default / 2)
    };
    let text = |one: &Measured, greedy: bool, value: &dyn Fn(&Evidence) -> f64| match one {
        Measured::Text(evidence) if evidence.is_greedy() == greedy => Some(value(evidence)),
        _ => None,
    };
    let defaults = Params::default();
    let beyond_min_p = |evidence: &Evidence| evidence.token_gap() - judge::sampled_limit(params);
    Params {
        token_gap: threshold(defaults.token_gap, &|one| text(one, true, &Evidence::token_gap)),
        window_gap: threshold(defaults.window_gap, &|one| text(one, true, &Evidence::window_gap)),
        sampled_gap: threshold(defaults.sampled_gap, &|one| text(one, false, &beyond_min_p)),
        max_distance: threshold(defaults.max_distance, &|one| {
            if let Measured::Distance(far) = one { Some(*far) } else { None }
        }),
        ..params.clone()
    }
}

fn rows(all: &[Measured], params: &Params, proposal: &Params) -> Vec<Row> {
    let judge = |one: &Measured, pool: &mut Pool, params: &Params| match one {
        Measured::Text(evidence) => evidence.judge(pool, params).err(),
        Measured::Distance(distance) => embeddings::judge(*distance, params).err(),
        Measured::Failed(reason) => Some(reason.clone()),
    };
    let mut pools = [Pool::default(); 2];
    let row = |one: &Measured| {
        let (kind, worst, window) = match one {
            Measured::Text(text) => (
                if text.is_greedy() { "greedy" } else { "sampled" },
                text.token_gap(),
                text.window_gap(),
            ),
            Measured::Distance(distance) => ("embedding", *distance, 0.0),
            Measured::Failed(_) => ("failed", 0.0, 0.0),
        };
        let rejected_by_proposal = judge(one, &mut pools[1], proposal).is_some();
        let (text, gaps) = match one {
            Measured::Text(one) => {
                (one.text.clone(), one.positions.iter().map(|at| at.gap).collect())
            }
            _ => Default::default(),
        };
        Row {
            kind,
            worst,
            window,
            text,
            gaps,
            rejected: judge(one, &mut pools[0], params),
            rejected_by_proposal,
        }
    };
    all.iter().map(row).collect()
}

/// The thresholds, and the pins that the reference reports.
async fn table(plan: &Plan, reference: &Reference, proposal: &Params) -> Map<String, Value> {
    let described = &reference.described;
    let all = json!(Params {
        model: proposal.model.clone().or_else(|| Some(described.model.clone())),
        context_length: described.context_length,
        parameters: described.parameters,
        weights_sha256: pins::weights_sha256(described).await,
        chat_template_sha256: described
            .chat_template
            .as_deref()
            .filter(|_| !plan.embeddings)
            .map(pins::sha256),
        ..proposal.clone()
    });
    let thresholds: &[&str] = match plan.embeddings {
        true => &["max_distance"],
        false => &["max_tokens", "min_p", "token_gap", "window_gap", "sampled_gap", "pooled_gap"],
    };
    let keys = ["model", "context_length", "parameters", "weights_sha256", "chat_template_sha256"]
        .iter()
        .chain(thresholds);
    keys.filter(|key| !all[key].is_null())
        .map(|key| ((*key).to_owned(), all[key].clone()))
        .collect()
}
