//! The miner and scorer of the trial's package.
//!
//! The right answer is the task and the package's version, so a node that misses the upgrade earns
//! nothing.

use serde_json::{Value, json};

/// The internal command that runs the worker. Its argument is the version.
pub(crate) const COMMAND: &str = "endurance-worker";
pub(crate) const TASK: &str = "echo";

/// Answers a node's calls until standard input closes.
pub(crate) fn serve(version: &str) -> anyhow::Result<()> {
    crate::stdio_worker::serve(|call| result(version, call))
}

fn result(version: &str, call: &Value) -> Option<Value> {
    let params = &call["params"];
    let answer = json!([params["input"], version]);
    Some(match call["method"].as_str()? {
        "hello" => json!({"name": TASK, "version": version, "tasks": [TASK]}),
        "make_task" => {
            let task = |index| json!({"input": [params["epoch"], index], "secret": 0});
            json!({"tasks": (0..params["n"].as_u64()?).map(task).collect::<Value>()})
        }
        "forward" => json!({"output": answer}),
        "score" => {
            let score = |response: &Value| u8::from(response["output"] == answer);
            json!({"scores": params["responses"].as_array()?.iter().map(score).collect::<Value>()})
        }
        _ => return None,
    })
}
