//! Checks that a server can continue the assistant's last message instead of starting a new one.

use serde_json::{Value, json};

use super::truncation::Software;
use super::{Server, ServerError, ServerErrorKind};

const START: &str = "The answer begins";

impl Server {
    /// Fails if the server is Ollama and its template closes the last message, as the templates of
    /// imported models do. The check only renders a prompt, without running the model.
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
