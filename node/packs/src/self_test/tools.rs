//! Checks that a server accepts requests with tools.

use serde_json::{Value, json};

use super::Finding;
use super::subject::{Subject, explain};
use crate::chat::prompts::user;

/// Sends a request with a tool. A refusal fails the check only if the subnet requires tools.
pub(super) async fn check(subject: &Subject, params: &Value) -> Finding {
    let function = json!({"name": "now", "parameters": {"type": "object", "properties": {}}});
    let tools = json!([{"type": "function", "function": function}]);
    let body = json!({"messages": [user("Say hello.")], "tools": tools, "max_tokens": 4});
    let Err(error) = subject.ask(&body).await else {
        return Finding::passed("the server accepts requests with tools");
    };

    let remedy = subject.remedy(
        "Use llama-server, or write a TEMPLATE that uses .Tools",
        "Start llama-server with --jinja, or vLLM with --enable-auto-tool-choice and --tool-call-parser.",
    );
    let error = explain(&error);
    if params["require_tools"] == true {
        Finding::failed(format!("the subnet requires tools, but {error}"), remedy)
    } else {
        Finding::warning(format!("calls with tools will go to other miners: {error}"), remedy)
    }
}
