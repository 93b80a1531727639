//! Refuses to let a server begin a new answer where the request wants the last one continued.

use serde_json::{Value, json};

use super::truncation::Software;
use super::{Server, ServerError, ServerErrorKind};

const START: &str = "The answer begins";

impl Server {
    /// Ollama leaves this to the model's template, and those that it gives to imported models close
    /// every message. It can show the prompt without running the model.
    pub(super) async fn check_prefill(&self, model: &str) -> Result<(), ServerError> {
        if self.software().await != Software::Ollama {
            return Ok(());
        }
        let body = json!({
            "model": model,
            "messages": [{"role": "user", "content": "Hi"}, {"role": "assistant", "content": START}],
            "stream": false,
            "options": {"num_predict": 1},
            "_debug_render_only": true,
        });
        let shown: Value = self.json(&self.at_root("/api/chat"), Some(&body)).await?;
        if shown["_debug_info"]["rendered_template"]
            .as_str()
            .is_some_and(|prompt| prompt.ends_with(START))
        {
            return Ok(());
        }
        let message = "the model's template in Ollama cannot continue the assistant's message";
        Err(ServerError::new(ServerErrorKind::Invalid, message))
    }
}
