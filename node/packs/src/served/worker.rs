//! The worker process that uses a model server. The role in `hello` makes it a miner or a scorer.

use std::io::Write as _;
use std::sync::OnceLock;
use std::time::Duration;

use ganglion_openai::{Description, Server, ServerErrorKind};
use ganglion_worker::concurrent::{self, AsyncWorker, Reply, parse_params};
use ganglion_worker::protocol::{
    CANCEL, Hello, INTERNAL_ERROR, METHOD_NOT_FOUND, MakeProbe, MakeTask, MakeTaskReply,
    PAYLOAD_BYTES_MAX, PROBES, REAL_CALLS, RpcError, SAMPLING, TASK_RANGES, TASKS_PER_CALL_MAX,
};
use ganglion_worker::serve::raw;
use ganglion_worker::{Role, printable};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout};

use super::miner::Miner;
use super::params::{Params, model_name};
use super::scorer::Scorer;
use super::{Scoring, ServerOptions, is_openai};
use crate::Pack as _;

/// How long a server may take to open its port. Loading its model may take longer.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(250);
/// Task concurrency for a server that does not report its slots.
const DEFAULT_CONCURRENCY: u32 = 32;
/// Maximum calls in flight to a scorer. Calls queue inside it, so the limit must fit probes as well
/// as a round.
const SCORER_CALLS: u32 = 64;

#[derive(Debug)]
enum Ready {
    Miner(Box<Miner>),
    Scorer(Box<Scorer>),
}

#[derive(Debug)]
struct ModelServerWorker {
    options: Option<ServerOptions>,
    /// The references of further tracks, each `TRACK=URL`.
    references: Vec<String>,
    scorer: String,
    ready: OnceLock<Ready>,
}

/// Answers calls on stdin and stdout until stdin closes.
pub(crate) fn run(
    options: Option<ServerOptions>,
    references: Vec<String>,
    scorer: &str,
) -> std::io::Result<()> {
    let worker = ModelServerWorker {
        options,
        references,
        scorer: scorer.to_owned(),
        ready: OnceLock::new(),
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let served =
        runtime.block_on(concurrent::serve(worker, tokio::io::stdin(), tokio::io::stdout()));
    runtime.shutdown_background();
    served
}

/// Waits until the server has loaded its model. Progress goes to stderr, which the node logs.
async fn wait_for(options: &ServerOptions, hello: &Hello) -> Result<(Server, Description), String> {
    let server = options.open()?;
    let began = Instant::now();
    let preferred = model_name(&hello.task, hello.params.as_ref().unwrap_or(&Value::Null));
    let ask = async || {
        if is_openai(&hello.task) {
            return server.describe(options.model.as_deref(), preferred).await;
        }
        // Any response shows that the server is up.
        match server.check().await {
            Err(error) if error.kind == ServerErrorKind::Unreachable => Err(error),
            _ => Ok(Description::default()),
        }
    };

    let mut last_line = String::new();
    loop {
        let error = match timeout(CONNECT_TIMEOUT * 3, ask()).await {
            Ok(Ok(described)) => return Ok((server, described)),
            Ok(Err(error)) => error,
            Err(_) => return Err(format!("{}: the server does not answer", server.url())),
        };

        let line = format!("{}: {error}", server.url());
        let is_starting =
            error.kind == ServerErrorKind::Unreachable && began.elapsed() < CONNECT_TIMEOUT;
        if !is_starting && error.kind != ServerErrorKind::Loading {
            return Err(line);
        }
        if std::mem::replace(&mut last_line, line) != last_line {
            let _ = writeln!(std::io::stderr(), "waiting for {last_line}");
        }
        sleep(POLL).await;
    }
}

impl ModelServerWorker {
    async fn hello(&self, hello: &Hello) -> Result<Value, String> {
        let output_limit = hello.max_output_bytes.unwrap_or(PAYLOAD_BYTES_MAX);
        let version = env!("CARGO_PKG_VERSION");
        let (ready, info) = if hello.role == Role::Miner {
            let options = self
                .options
                .as_ref()
                .ok_or("this worker needs a model server: set worker_url, or give --url")?;
            let (server, described) = wait_for(options, hello).await?;
            options.check_at_startup((&server, &described.model), hello, &self.scorer).await?;
            let calls = options.known_capacity(&described).unwrap_or(DEFAULT_CONCURRENCY);
            let name = printable(
                if described.model.is_empty() { server.url() } else { &described.model }.as_bytes(),
                64,
            );
            let info = json!({"name": name, "version": version, "tasks": [hello.task], "max_concurrency": calls, "features": [CANCEL]});
            (Ready::Miner(Box::new(Miner { server, model: described.model, output_limit })), info)
        } else {
            let unknown = || {
                format!(
                    "the scorer {} takes no reference model; set worker_command instead of worker_url",
                    self.scorer
                )
            };
            let scoring = Scoring::named(&self.scorer).ok_or_else(unknown)?;
            let params = Params::parse(hello.params.as_ref())?;
            let mut server = None;
            if scoring.needs_reference()
                && let Some(options) = &self.options
            {
                let options = &options.reference(&self.references, hello)?;
                // Fix the model name now, because the server may load other models later.
                let (reference, described) = wait_for(options, hello).await?;
                server = Some((reference, Some(described.model)));
            }
            let scorer = Scorer::new(scoring, server, params, output_limit);
            scorer.check().await?;
            let mut features = vec![CANCEL, PROBES, TASK_RANGES];
            // The quiz checks every answer, so its scores can be cross-marked.
            if scoring.needs_reference() {
                features.extend([SAMPLING, REAL_CALLS]);
            }
            let info = json!({"name": self.scorer, "version": version, "tasks": [scoring.task()], "max_concurrency": SCORER_CALLS, "features": features});
            (Ready::Scorer(Box::new(scorer)), info)
        };
        self.ready.set(ready).map_err(|_| "hello was called twice")?;
        Ok(info)
    }
}

impl AsyncWorker for ModelServerWorker {
    async fn call(&self, method: &str, params: &str) -> Reply {
        match (method, self.ready.get()) {
            ("hello", _) => {
                let info = self.hello(&parse_params(params)?).await;
                raw(&info.map_err(|reason| RpcError::new(INTERNAL_ERROR, reason))?)
            }
            ("forward", Some(Ready::Miner(miner))) => miner.forward(&parse_params(params)?).await,
            ("make_task", Some(Ready::Scorer(scorer))) => {
                let MakeTask { seed, round, n } = parse_params(params)?;
                let start = parse_params::<Value>(params)?["start"].as_u64();
                let start = start.and_then(|start| u32::try_from(start).ok()).unwrap_or(0);
                let indexes = (start..start.saturating_add(n)).take(TASKS_PER_CALL_MAX as usize);
                let tasks = indexes.map(|index| scorer.make_task(&seed, round, index));
                raw(&MakeTaskReply { tasks: tasks.collect::<Result<_, _>>()? })
            }
            ("score", Some(Ready::Scorer(scorer))) => {
                raw(&scorer.reply(&parse_params(params)?).await)
            }
            ("make_probe", Some(Ready::Scorer(scorer))) => {
                raw(&scorer.make_probe(&parse_params::<MakeProbe>(params)?.seed)?)
            }
            ("score_probe", Some(Ready::Scorer(scorer))) => {
                raw(&scorer.score_probe(&parse_params(params)?).await)
            }
            ("score_call", Some(Ready::Scorer(scorer))) => {
                raw(&scorer.score_call(&parse_params(params)?).await)
            }
            _ => {
                Err(RpcError::new(METHOD_NOT_FOUND, format!("this worker does not offer {method}")))
            }
        }
    }
}
