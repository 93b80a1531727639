//! The miner and scorer of the trial. Tasks and answers are too large for gossip.

use serde_json::{Value, json};

/// The internal command that runs the worker.
pub(crate) const COMMAND: &str = "internet-worker";
pub(super) const TASK: &str = "mirror";
pub(super) const TASKS: u32 = 4;
/// Four of these are twice what an item may carry.
const TASK_BYTES: usize = 4 * 1024;

/// Answers a node's calls until standard input closes.
pub(crate) fn serve() -> anyhow::Result<()> {
    crate::stdio_worker::serve(result)
}

fn result(call: &Value) -> Option<Value> {
    let params = &call["params"];
    let mirrored = || params["input"].as_str().map(|text| text.chars().rev().collect::<String>());
    Some(match call["method"].as_str()? {
        "hello" => json!({"name": TASK, "tasks": [TASK]}),
        "make_task" => {
            let text = |index| format!("{}{index:TASK_BYTES$}", params["seed"]);
            let task = |index| json!({"input": text(index), "secret": 0});
            json!({"tasks": (0..params["n"].as_u64()?).map(task).collect::<Value>()})
        }
        "forward" => json!({"output": mirrored()?}),
        "score" => {
            let expected = mirrored()?;
            let score = |response: &Value| u8::from(response["output"] == expected);
            json!({"scores": params["responses"].as_array()?.iter().map(score).collect::<Value>()})
        }
        _ => return None,
    })
}
