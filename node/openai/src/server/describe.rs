//! What a server says about itself.

use serde_json::Value;

use super::{Server, ServerError, ServerErrorKind};

/// The model that a server runs. Everything but its name is known for some servers only.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Description {
    /// The name to send in requests.
    pub model: String,
    /// Requests that it works on at once.
    pub slots: Option<u64>,
    /// Tokens of context for one request.
    pub context_length: Option<u64>,
    /// The model's number of parameters.
    pub parameters: Option<u64>,
    /// Its chat template.
    pub chat_template: Option<String>,
    /// The file of its weights, on the server's machine.
    pub weights_path: Option<String>,
    /// The text of its end token. Only `llama-server` reports it.
    pub end_token: Option<String>,
}

impl Server {
    /// Asks the server for its model: `named` if given, else `preferred` if it is listed, else the
    /// first one. A server need not list any.
    ///
    /// # Errors
    /// If the server is down, loading, or refuses the key.
    pub async fn describe(
        &self,
        named: Option<&str>,
        preferred: &str,
    ) -> Result<Description, ServerError> {
        use ServerErrorKind::{Loading, Unauthorized, Unreachable};
        let models = match self.json::<Value>(&format!("{}/models", self.base), None).await {
            Err(error) if matches!(error.kind, Unreachable | Loading | Unauthorized) => {
                return Err(error);
            }
            models => models.unwrap_or_default(),
        };
        let listed = models["data"].as_array().map_or(&[][..], Vec::as_slice);
        let wanted = named.unwrap_or(preferred);
        let is_wanted = |model: &&Value| {
            let id = model["id"].as_str().unwrap_or_default();
            id == wanted || id.rsplit('/').next().is_some_and(|id| id.eq_ignore_ascii_case(wanted))
        };
        let model = listed.iter().find(is_wanted).or(listed.first().filter(|_| named.is_none()));
        let model = model.unwrap_or(&Value::Null);
        let props: Value = self.json(&self.at_root("/props"), None).await.unwrap_or_default();
        let text = |value: &Value| value.as_str().map(str::to_owned);
        let context = props["default_generation_settings"]["n_ctx"].as_u64();
        Ok(Description {
            model: model["id"].as_str().unwrap_or(wanted).to_owned(),
            slots: props["total_slots"].as_u64().filter(|slots| *slots > 0),
            context_length: context.or(model["max_model_len"].as_u64()),
            parameters: model["meta"]["n_params"].as_u64(),
            chat_template: text(&props["chat_template"]),
            weights_path: text(&props["model_path"]),
            end_token: text(&props["eos_token"]),
        })
    }
}
