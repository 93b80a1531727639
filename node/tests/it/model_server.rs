//! The built-in workers that use a model server, as real processes, against a scripted server.
//!
//! Its model has one token per byte and recites the alphabet. `.ci/run llm` uses a real server.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;

use axum::extract::{Json, State};
use axum::http::{StatusCode, Uri};
use ganglion::models::{ServerOptions, default_task};
use ganglion_package::worker_spec;
use ganglion_watchdog::WATCHDOG;
use ganglion_worker::{Answer, MadeTask, Role, Scored, WorkerHandle, WorkerState};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::support::run::Ganglion;

const ALPHABET: &str = "abcdefghijklmnopqrstuvwxyz";
/// The only token of every prompt.
const START: u8 = b'a' - 1;
const END: u8 = b'z' + 1;

#[derive(Debug, Default)]
pub(crate) struct Model {
    is_llama: bool,
    is_broken: AtomicBool,
}

fn logprob(before: &Value, token: &Value) -> f64 {
    if before.as_u64().map(|before| before + 1) == token.as_u64() { -0.01 } else { -6.0 }
}

fn tokenize(body: &Value) -> Value {
    let text =
        body["content"].as_str().or(body["prompt"].as_str()).map(str::to_owned).unwrap_or_else(
            || {
                let answer = body["messages"][1]["content"]
                    .as_str()
                    .map(|text| format!("{text}{}\n", END as char));
                format!("{}{}", START as char, answer.unwrap_or_default())
            },
        );
    let token = |byte: u8| {
        if body["with_pieces"] == true {
            json!({"id": byte, "piece": byte as char})
        } else {
            byte.into()
        }
    };
    json!({"tokens": text.bytes().map(token).collect::<Value>()})
}

async fn respond(
    State(model): State<Arc<Model>>,
    uri: Uri,
    body: String,
) -> Result<Json<Value>, StatusCode> {
    let body: Value = serde_json::from_str(&body).unwrap_or_default();
    let prompt = body["prompt"].as_array().cloned().unwrap_or_default();
    let best = |before: &Value| before.as_u64().unwrap() + 1;
    if model.is_broken.load(SeqCst) && !body.is_null() || prompt.contains(&b'!'.into()) {
        return Err(StatusCode::INTERNAL_SERVER_ERROR);
    }
    Ok(Json(match (uri.path(), model.is_llama) {
        ("/v1/models", _) => json!({"data": [{"id": "alphabet", "meta": {"n_params": 26}}]}),
        ("/props", true) => json!({"total_slots": 2, "eos_token": END as char}),
        ("/apply-template", true) => json!({"prompt": START as char}),
        ("/tokenize", _) => tokenize(&body),
        ("/completion", true) => {
            let (before, forced) = (prompt.last().unwrap(), &body["logit_bias"][0][0]);
            let top = json!([{"id": best(before), "bytes": [best(before)], "logprob": -0.01}]);
            json!({"completion_probabilities": [{"id": forced, "logprob": logprob(before, forced), "top_logprobs": top}]})
        }
        ("/v1/completions", false) => {
            let position = |pair: &[Value]| json!({best(&pair[0]).to_string(): {"logprob": -0.01}, pair[1].to_string(): {"logprob": logprob(&pair[0], &pair[1])}});
            let all: Value =
                [Value::Null].into_iter().chain(prompt.windows(2).map(position)).collect();
            json!({"choices": [{"prompt_logprobs": all}]})
        }
        ("/v1/chat/completions", _) => {
            json!({"choices": [{"message": {"content": ALPHABET}, "finish_reason": "stop"}]})
        }
        ("/v1/embeddings", _) => {
            let vector = |text: &Value| json!({"embedding": blake3::hash(text.to_string().as_bytes()).as_bytes().to_vec()});
            json!({"data": body["input"].as_array().unwrap().iter().map(vector).collect::<Value>()})
        }
        ("/double", _) => json!([body, body]),
        _ => return Err(StatusCode::NOT_FOUND),
    }))
}

pub(crate) async fn listen(router: axum::Router) -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, router).into_future());
    url
}

pub(crate) async fn serve(is_llama: bool) -> (String, Arc<Model>) {
    let model = Arc::new(Model { is_llama, ..Model::default() });
    (listen(axum::Router::new().fallback(respond).with_state(Arc::clone(&model))).await, model)
}

fn worker(url: &str, role: Role, task: &str, hotkey: &str) -> WorkerHandle {
    let (task, server) =
        (default_task(task, None), ServerOptions { url: url.into(), ..ServerOptions::default() });
    let mut spec = worker_spec(
        server.command(Path::new(env!("CARGO_BIN_EXE_ganglion")), &task.scorer, &[]),
        role,
        "00",
        &task,
    );
    spec.hotkey = Some(hotkey.into());
    WorkerHandle::spawn(spec)
}

/// Scores one answer per miner; miner `n` has the hotkey `"n"`.
async fn score(scorer: &WorkerHandle, task: &MadeTask, outputs: Vec<Vec<u8>>) -> Scored {
    let answer = |(uid, output): (u16, _)| {
        (uid.to_string(), Answer { uid, output: Some(output), latency_ms: 1, error: None })
    };
    scorer
        .assess(task.clone(), (0..).zip(outputs).map(answer).collect(), Instant::now() + WATCHDOG)
        .await
        .unwrap()
        .0
}

async fn mine(miner: &WorkerHandle, task: &MadeTask) -> Vec<u8> {
    miner.forward_until(task.input.clone(), None, Instant::now() + WATCHDOG).await.unwrap()
}

#[tokio::test]
async fn chat_fidelity_verifies_a_sample_with_either_kind_of_reference() {
    for is_llama in [true, false] {
        let (url, model) = serve(is_llama).await;
        let (scorer, miner) =
            (worker(&url, Role::Validator, "chat", "v"), worker(&url, Role::Miner, "chat", "0"));
        let tasks = scorer.make_tasks([1; 32], 0, 3).await.unwrap();
        let text = |text: &str| json!(text).to_string().into_bytes();
        let honest = mine(&miner, &tasks[0]).await;
        // The answers are, in order: honest, from another model, truncated, fatal to the reference
        // server, and malformed.
        let first = score(
            &scorer,
            &tasks[0],
            vec![honest, text("abcxyz"), text("abc"), text("a!b"), b"7".into()],
        )
        .await;
        assert_eq!(first.scores, [1_000_000, 0, 0, 0, 0].map(Some), "{first:?}");
        let mut found: Vec<_> = first
            .findings
            .rejected
            .iter()
            .map(|rejection| (rejection.uid, rejection.disqualify))
            .collect();
        found.sort_unstable();
        assert_eq!(found, [(1, true), (2, true), (3, false), (4, false)]);
        let second = score(&scorer, &tasks[1], vec![text(ALPHABET); 5]).await;
        assert_eq!(second.scores, [1_000_000, 0, 0, 1_000_000, 1_000_000].map(Some));
        // Only the last miner still needs a verified answer to complete its sample.
        let third = score(&scorer, &tasks[2], vec![text("unverified"); 5]).await;
        assert_eq!(third.scores, [1_000_000, 0, 0, 500_000, 0].map(Some));

        model.is_broken.store(true, SeqCst);
        let next = scorer.make_tasks([2; 32], 0, 1).await.unwrap();
        let void = score(&scorer, &next[0], vec![text(ALPHABET)]).await.findings;
        assert!(void.void.unwrap().contains("the reference failed") && void.rejected.is_empty());
    }
}

/// `"ab"` is a token here, and a little less likely than `"a"`, after which `"b"` is nearly impossible.
#[tokio::test]
async fn a_plausible_token_is_not_split_because_its_start_is_likelier() {
    let respond = async |uri: Uri, body: String| {
        let body: Value = serde_json::from_str(&body).unwrap_or_default();
        let forced = body["logit_bias"][0][0].as_u64().unwrap_or(0);
        let top = json!([{"id": 1, "bytes": b"a", "logprob": -1}, {"id": 2, "bytes": b"ab", "logprob": -1.7}]);
        Json(match (uri.path(), body["with_pieces"] == true) {
            ("/props", _) => json!({"eos_token": "end"}),
            ("/tokenize", true) => {
                json!({"tokens": [{"id": 2 + u8::from(body["content"] == "b"), "piece": body["content"]}]})
            }
            ("/tokenize", false) => json!({"tokens": [0]}),
            _ => {
                json!({"completion_probabilities": [{"id": forced, "logprob": ([-1.0, -1.0, -1.7, -20.0][forced as usize]), "top_logprobs": top}]})
            }
        })
    };
    let scorer =
        worker(&listen(axum::Router::new().fallback(respond)).await, Role::Validator, "chat", "v");
    let task = scorer.make_tasks([1; 32], 0, 1).await.unwrap().remove(0);
    assert_eq!(score(&scorer, &task, vec![br#""ab""#.into()]).await.scores, [Some(1_000_000)]);
}

#[tokio::test]
async fn answer_copied_from_another_hotkey_scores_zero() {
    let (url, _) = serve(true).await;
    let (scorer, miner) = (
        worker(&url, Role::Validator, "embeddings", "v"),
        worker(&url, Role::Miner, "embeddings", "0"),
    );
    let task = scorer.make_tasks([1; 32], 0, 1).await.unwrap().remove(0);
    let answer = mine(&miner, &task).await;
    assert_eq!(score(&scorer, &task, vec![answer; 2]).await.scores, [Some(1_000_000), Some(0)]);
}

#[tokio::test]
async fn a_reference_that_is_not_the_pinned_model_is_refused() {
    let scorer = worker(&serve(true).await.0, Role::Validator, "chat", "v");
    scorer.configure(Some(json!({"parameters": 27})));
    let mut state = scorer.state();
    let down = tokio::time::timeout(
        WATCHDOG,
        state.wait_for(|state| matches!(state, WorkerState::BackOff { .. })),
    );
    let reason = format!("{:?}", *down.await.unwrap().unwrap());
    assert!(
        reason.contains("not the model that the subnet pins: its parameters is 26"),
        "{reason}"
    );
}

#[tokio::test]
async fn other_tasks_are_posted_to_the_url() {
    let miner = worker(&format!("{}/double", serve(false).await.0), Role::Miner, "pairs", "0");
    assert_eq!(miner.forward(b"3".into(), None, WATCHDOG).await.unwrap(), b"[3,3]");
}

#[tokio::test]
async fn calibration_fails_if_the_substitute_passes() {
    let (url, _) = serve(true).await;
    let args = [
        "worker",
        "calibrate",
        "--prompts",
        "2",
        "--reference",
        &url,
        "--honest",
        &url,
        "--substitute",
        &url,
    ]
    .map(str::to_owned);
    let output = tokio::task::spawn_blocking(move || {
        Ganglion::new().run(&args.each_ref().map(String::as_str))
    })
    .await
    .unwrap();
    assert!(
        output.code == 1 && output.err.contains("rejects only 0 of the substitute's 2"),
        "{output:?}"
    );
    let table: toml::Table =
        output.out[output.out.find("\n[task.params]").unwrap()..].parse().unwrap();
    assert_eq!(table["task"]["params"]["parameters"].as_integer(), Some(26));
}

#[test]
fn mistakes_about_servers_in_a_testnet_file_are_explained() {
    let ganglion = Ganglion::new();
    let service = |command: &str| format!("[[service]]\nname = 's'\ncommand = {command}\n");
    let miner = |more: &str| format!("[[node]]\nname = 'm'\nrole = 'miner'\n{more}\n");
    for (text, part) in [
        (
            service("['sh', '-c', 'echo no model; exit 3', '{port}']"),
            "the service s failed to start: it exited with exit code 3\n    no model",
        ),
        (service("['no-such-server', '{port}']"), "cannot run `no-such-server`"),
        (service("['server']"), "does not say which port to listen on"),
        (miner("url = '{other}'"), "names no [[service]] of this file"),
        (miner("url = 'localhost:80'"), "must be a URL such as"),
        (miner("url = 'http://a'\nbehaviour = 'two-faced'"), "needs url and cheap_url"),
        ("[manifest.task]\ntype = 'chat'\n".into(), "the url of its reference model's server"),
    ] {
        let file = ganglion.file("t.toml", &text, 0o644);
        let output = ganglion.run(&[
            "testnet",
            "up",
            &file,
            "--dir",
            &ganglion.path("net").display().to_string(),
        ]);
        assert!(output.code == 2 && output.err.contains(part), "{text}: {output:?}");
    }
}
