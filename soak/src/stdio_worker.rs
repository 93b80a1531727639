//! The worker protocol's loop, for the trials' own workers.

use std::io::Write as _;

use serde_json::{Value, json};

/// Answers a node's calls until standard input closes. `result` returns `None` for unknown methods.
pub(crate) fn serve(result: impl Fn(&Value) -> Option<Value>) -> anyhow::Result<()> {
    for line in std::io::stdin().lines() {
        let call: Value = line?.parse()?;
        let Some(id) = call.get("id") else { continue };
        let mut reply = json!({"jsonrpc": "2.0", "id": id});
        match result(&call) {
            Some(result) => reply["result"] = result,
            None => reply["error"] = json!({"code": -32601, "message": "unknown method"}),
        }
        writeln!(std::io::stdout(), "{reply}")?;
    }
    Ok(())
}
