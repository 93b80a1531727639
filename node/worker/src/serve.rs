//! The worker's side of the protocol, for workers written in Rust.

use std::io::{BufRead, Read, Write};

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use super::protocol::{
    DrawnTask, Feedback, Forward, Health, Hello, INTERNAL_ERROR, INVALID_PARAMS, INVALID_REQUEST,
    LINE_BYTES_MAX, Line, METHOD_NOT_FOUND, MakeTask, MakeTaskReply, PARSE_ERROR, PROTOCOL,
    Response, RpcError, Score, WorkerInfo,
};

/// A miner's model or a validator's scorer. Calls arrive one at a time, starting with `hello`.
///
/// Methods that are not overridden reply "method not found", except that `feedback` and `health`
/// succeed.
///
/// # Examples
///
/// ```no_run
/// use ganglion_worker::protocol::{Forward, Hello, RpcError, WorkerInfo};
/// use ganglion_worker::serve::{Worker, serve};
/// use serde_json::value::RawValue;
///
/// struct Echo;
///
/// impl Worker for Echo {
///     fn hello(&mut self, _: &Hello) -> Result<WorkerInfo, RpcError> {
///         let tasks = vec!["echo".into()];
///         Ok(WorkerInfo { name: "echo".into(), version: "1".into(), tasks, max_concurrency: 1 })
///     }
///     fn forward(&mut self, call: &Forward) -> Result<Box<RawValue>, RpcError> {
///         Ok(call.input.clone())
///     }
/// }
///
/// serve(&mut Echo, std::io::stdin().lock(), std::io::stdout().lock())?;
/// # Ok::<(), std::io::Error>(())
/// ```
pub trait Worker {
    /// Loads or trains the model, and returns its description.
    fn hello(&mut self, hello: &Hello) -> Result<WorkerInfo, RpcError>;

    /// Answers a task with its output.
    fn forward(&mut self, _call: &Forward) -> Result<Box<RawValue>, RpcError> {
        Err(not_offered("forward"))
    }

    /// Generates tasks; equal calls must give equal tasks.
    fn make_task(&mut self, _call: &MakeTask) -> Result<Vec<DrawnTask>, RpcError> {
        Err(not_offered("make_task"))
    }

    /// Returns one score from 0 to 1 per answer, in order; `None` if an answer cannot be judged.
    fn score(&mut self, _call: &Score) -> Result<Vec<Option<f64>>, RpcError> {
        Err(not_offered("score"))
    }

    /// Explains why `response` got `score`. The miner can read the text, so it must not reveal the
    /// secret.
    fn score_reason(&self, _response: &Response, _score: Option<f64>) -> Option<String> {
        None
    }

    /// Receives the results of the last epoch.
    fn feedback(&mut self, _feedback: &Feedback) -> Result<(), RpcError> {
        Ok(())
    }
}

fn not_offered(method: &str) -> RpcError {
    RpcError::new(METHOD_NOT_FOUND, format!("this worker does not offer {method}"))
}

/// Answers calls from `input` on `output` until `input` ends.
///
/// # Errors
/// If reading or writing fails, or a line exceeds the protocol's limit.
pub fn serve(
    worker: &mut dyn Worker,
    mut input: impl BufRead,
    mut output: impl Write,
) -> std::io::Result<()> {
    // The negotiated line limit; `None` until `hello` has been answered.
    let mut line_limit = None;
    let mut line = Vec::new();
    loop {
        line.clear();
        let limit = line_limit.unwrap_or(LINE_BYTES_MAX);
        // Read two bytes more than the limit: one for the newline, and one to detect an overflow.
        let bytes_max = (limit as u64).saturating_add(2);
        let read = input.by_ref().take(bytes_max).read_until(b'\n', &mut line)?;
        if read == 0 {
            return Ok(());
        }
        if line.strip_suffix(b"\n").unwrap_or(&line).len() > limit {
            return Err(std::io::Error::new(
                std::io::ErrorKind::InvalidData,
                "the line is too long",
            ));
        }
        if line.iter().all(u8::is_ascii_whitespace) {
            continue;
        }
        if let Some(reply) = answer(worker, &line, &mut line_limit) {
            serde_json::to_writer(&mut output, &reply)?;
            output.write_all(b"\n")?;
            output.flush()?;
        }
    }
}

#[derive(Serialize)]
struct ReplyLine<'a> {
    jsonrpc: &'static str,
    id: Option<&'a RawValue>,
    #[serde(flatten)]
    body: ReplyBody,
}

#[derive(Serialize)]
#[serde(rename_all = "lowercase")]
enum ReplyBody {
    Result(Box<RawValue>),
    Error(RpcError),
}

#[derive(Serialize)]
struct ScoresAndReasons {
    scores: Vec<Option<f64>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reasons: Vec<Option<String>>,
}

/// Handles one line and returns the reply, or `None` for a notification.
fn answer<'a>(
    worker: &mut dyn Worker,
    line: &'a [u8],
    line_limit: &mut Option<usize>,
) -> Option<ReplyLine<'a>> {
    let failed = |id, error| Some(ReplyLine { jsonrpc: "2.0", id, body: ReplyBody::Error(error) });
    let Some(call) = Line::read(line) else {
        return failed(None, RpcError::new(PARSE_ERROR, "the line is not JSON-RPC"));
    };
    let Some(method) = call.method else {
        return failed(call.id, RpcError::new(INVALID_REQUEST, "the line names no method"));
    };
    let result = dispatch(worker, &method, call.params, line_limit);
    let id = Some(call.id?);
    match result {
        Ok(result) => Some(ReplyLine { jsonrpc: "2.0", id, body: ReplyBody::Result(result) }),
        Err(error) => failed(id, error),
    }
}

fn dispatch(
    worker: &mut dyn Worker,
    method: &str,
    params: Option<&[u8]>,
    line_limit: &mut Option<usize>,
) -> Result<Box<RawValue>, RpcError> {
    if method == "hello" {
        let hello: Hello = parse(params)?;
        if hello.protocol != PROTOCOL {
            let message = format!("this worker speaks protocol {PROTOCOL} only");
            return Err(RpcError::new(INVALID_PARAMS, message));
        }
        let info = worker.hello(&hello)?;
        *line_limit = Some(hello.max_line_bytes.unwrap_or(LINE_BYTES_MAX));
        return raw(&info);
    }
    if line_limit.is_none() {
        return Err(RpcError::new(INVALID_REQUEST, "the first call must be hello"));
    }

    match method {
        "forward" => {
            raw(&super::protocol::ForwardReply { output: worker.forward(&parse(params)?)? })
        }
        "make_task" => raw(&MakeTaskReply { tasks: worker.make_task(&parse(params)?)? }),
        "score" => {
            let call = parse(params)?;
            let scores = worker.score(&call)?;
            let each = call.responses.iter().zip(&scores);
            let mut reasons: Vec<_> =
                each.map(|(response, score)| worker.score_reason(response, *score)).collect();
            if reasons.iter().all(Option::is_none) {
                reasons.clear();
            }
            raw(&ScoresAndReasons { scores, reasons })
        }
        "feedback" => raw(&worker.feedback(&parse(params)?)?),
        "health" => raw(&Health { ok: true, message: None }),
        other => Err(not_offered(other)),
    }
}

fn parse<T: DeserializeOwned>(params: Option<&[u8]>) -> Result<T, RpcError> {
    serde_json::from_slice(params.unwrap_or(b"null"))
        .map_err(|e| RpcError::new(INVALID_PARAMS, e.to_string()))
}

/// Serializes a value as a call's result.
pub fn raw<T: Serialize>(value: &T) -> Result<Box<RawValue>, RpcError> {
    serde_json::value::to_raw_value(value).map_err(|e| RpcError::new(INTERNAL_ERROR, e.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Echo;

    impl Worker for Echo {
        fn hello(&mut self, hello: &Hello) -> Result<WorkerInfo, RpcError> {
            let tasks = vec![hello.task.clone()];
            Ok(WorkerInfo { name: "echo".into(), version: "1".into(), tasks, max_concurrency: 1 })
        }

        fn forward(&mut self, call: &Forward) -> Result<Box<RawValue>, RpcError> {
            Ok(call.input.clone())
        }
    }

    const HELLO: &str = r#"{"jsonrpc":"2.0","id":1,"method":"hello","params":{"protocol":1,"role":"miner","subnet":"00","task":"t"}}"#;

    fn exchange(input: &str) -> String {
        let mut output = Vec::new();
        serve(&mut Echo, input.as_bytes(), &mut output).expect("serves");
        String::from_utf8(output).expect("UTF-8")
    }

    #[test]
    fn replies_preserve_the_id_and_payload_bytes() {
        let call = r#"{"jsonrpc":"2.0","id":"x","method":"forward","params":{"task":"t","input":{"a":  1.0},"caller":null,"deadline_ms":1}}"#;
        let replies = exchange(&format!("{HELLO}\n\n{call}\n"));
        let last = replies.lines().last().expect("two replies");
        assert_eq!(last, r#"{"jsonrpc":"2.0","id":"x","result":{"output":{"a":  1.0}}}"#);
    }

    #[test]
    fn errors_carry_their_code() {
        let cases = [
            ("not json".to_owned(), PARSE_ERROR),
            (r#"{"id":2}"#.to_owned(), INVALID_REQUEST),
            (r#"{"id":2,"method":"forward","params":{}}"#.to_owned(), INVALID_REQUEST),
            (format!("{HELLO}\n{}", r#"{"id":2,"method":"fly"}"#), METHOD_NOT_FOUND),
            (format!("{HELLO}\n{}", r#"{"id":2,"method":"score","params":{}}"#), INVALID_PARAMS),
            (
                format!("{HELLO}\n{}", r#"{"id":2,"method":"forward","params":{"input":x}}"#),
                INVALID_PARAMS,
            ),
            (HELLO.replace("\"protocol\":1", "\"protocol\":2"), INVALID_PARAMS),
        ];
        for (input, code) in cases {
            let replies = exchange(&input);
            let last =
                Line::read(replies.lines().last().expect("a reply").as_bytes()).expect("JSON");
            assert_eq!(last.error.expect("an error").code, code, "{input}");
        }
    }

    #[test]
    fn notifications_get_no_reply() {
        assert_eq!(exchange(r#"{"jsonrpc":"2.0","method":"whatever"}"#), "");
    }

    #[test]
    fn an_over_long_line_ends_the_worker() {
        let long = vec![b' '; LINE_BYTES_MAX + 1];
        assert!(serve(&mut Echo, &long[..], Vec::new()).is_err());
        let fits = vec![b' '; LINE_BYTES_MAX];
        assert!(serve(&mut Echo, &fits[..], Vec::new()).is_ok());
    }
}
