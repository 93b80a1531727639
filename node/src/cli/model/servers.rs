//! How to serve a downloaded model with `llama-server` or Ollama.

use std::path::Path;

use ganglion_base::text;
use ganglion_base::units::show_millionths;
use ganglion_packs::calibrate::Params;

use crate::cli::steps::subnet::model::Model;

/// Concurrent requests of the model server. The node reserves a quarter of them for rounds.
pub(super) const SLOTS: u64 = 4;
/// Tokens of context if the subnet names none, for chat and for embeddings.
const CHAT_CONTEXT: u64 = 4_096;
const EMBEDDINGS_CONTEXT: u64 = 512;

fn context(model: &Model) -> u64 {
    let default = if model.is_chat { CHAT_CONTEXT } else { EMBEDDINGS_CONTEXT };
    model.params["context_length"].as_u64().unwrap_or(default)
}

/// Builds the `llama-server` command. The context size is multiplied by [`SLOTS`], because the
/// server divides it among them.
pub(super) fn llama_server(model: &Model, file: &Path) -> Vec<String> {
    let each = context(model);
    let mut options =
        format!("--port 8080 --parallel {SLOTS} --ctx-size {}", each.saturating_mul(SLOTS));
    if !model.is_chat {
        options += &format!(" --embeddings --batch-size {each} --ubatch-size {each}");
    }
    ["llama-server", "--model", &file.to_string_lossy()]
        .into_iter()
        .chain(options.split(' '))
        .map(String::from)
        .collect()
}

/// Builds an Ollama Modelfile to be stored next to the model. Returns `None` if the system prompt
/// could break out of its quotes, which a Modelfile cannot escape.
pub(super) fn modelfile(model: &Model) -> Option<String> {
    let mut file = format!("FROM ./{}.gguf\n", model.safe_name());
    if let Some(prompt) =
        model.params["system_prompt"].as_str().filter(|text| model.is_chat && !text.is_empty())
    {
        // Ollama drops unprintable characters, so ignore them when looking for `"""`.
        let visible: String = prompt
            .chars()
            .filter(|c| c.is_ascii_graphic() || *c == ' ' || c.is_alphanumeric())
            .collect();
        (!visible.contains("\"\"\"") && text::lines(prompt) == prompt).then_some(())?;
        file += &format!("SYSTEM \"\"\"{prompt}\"\"\"\n");
    }
    if model.is_chat {
        let min_p = Params::parse(Some(&model.params)).unwrap_or_default().min_p;
        file += &format!(
            "PARAMETER min_p {}\nPARAMETER repeat_penalty 1\n",
            show_millionths(min_p.into())
        );
    }
    Some(format!("{file}PARAMETER num_ctx {}\n", context(model)))
}
