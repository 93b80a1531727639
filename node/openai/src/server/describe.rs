//! Queries a server for its model and limits.

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;

use super::{Server, ServerError, ServerErrorKind};

/// Limits on the number and length of the model names listed in an error.
const NAMES_SHOWN: usize = 8;
const NAME_CHARS: usize = 80;

/// The model that a server runs. Only some servers report more than its name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Description {
    /// The model name to send in requests.
    pub model: String,
    /// Number of requests that the server processes concurrently.
    pub slots: Option<u64>,
    /// The context length per request, in tokens.
    pub context_length: Option<u64>,
    /// The model's number of parameters.
    pub parameters: Option<u64>,
    /// The model's chat template.
    pub chat_template: Option<String>,
    /// The path of the weights file on the server's machine.
    pub weights_path: Option<String>,
    /// The text of the model's end token. Only `llama-server` reports it.
    pub end_token: Option<String>,
}

impl Server {
    /// Describes the server's model: `named` if given, else `preferred` if it is listed, else the
    /// only listed one. A server need not list any models.
    ///
    /// # Errors
    /// Fails if the server is down, loading or rejects the key, or if the choice of model is
    /// ambiguous.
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
        let (name, model) = choose(listed, named, preferred)?;
        let mut props: Value = self.json(&self.at_root("/props"), None).await.unwrap_or_default();
        let mut parameters = model["meta"]["n_params"].as_u64();
        // `llama-server` in router mode describes each model separately, and loads it to do so.
        if props["role"] == "router" {
            let model = utf8_percent_encode(name, NON_ALPHANUMERIC);
            let url = self.at_root(&format!("/props?model={model}"));
            props = self.json(&url, None).await?;
            let loaded: Value = self.json(&self.at_base("/models"), None).await?;
            let own =
                loaded["data"].as_array().into_iter().flatten().find(|entry| id(entry) == name);
            parameters = own.and_then(|own| own["meta"]["n_params"].as_u64());
        }
        let text = |value: &Value| value.as_str().map(str::to_owned);
        let context = props["default_generation_settings"]["n_ctx"].as_u64();
        Ok(Description {
            model: name.to_owned(),
            slots: props["total_slots"].as_u64().filter(|slots| *slots > 0),
            context_length: context.or(model["max_model_len"].as_u64()),
            parameters,
            chat_template: text(&props["chat_template"]),
            weights_path: text(&props["model_path"]),
            end_token: text(&props["eos_token"]),
        })
    }
}

fn id(model: &Value) -> &str {
    model["id"].as_str().unwrap_or_default()
}

/// Returns whether `model` has this name, ignoring case, a publisher or directory prefix, `:latest`
/// and `.gguf`.
fn resembles(model: &Value, name: &str) -> bool {
    let plain = |name: &str| {
        let name = name.to_lowercase();
        name.trim_end_matches(":latest").trim_end_matches(".gguf").to_owned()
    };
    let name = plain(name);
    let aliases = model["aliases"].as_array().into_iter().flatten();
    let mut known = aliases.filter_map(Value::as_str).chain([id(model)]).map(plain);
    known.any(|known| known == name || known.rsplit('/').next() == Some(&name))
}

/// Returns the model name to send, and its entry in `listed`. The result never depends on list
/// order, which Ollama changes with every download.
fn choose<'a>(
    listed: &'a [Value],
    named: Option<&'a str>,
    preferred: &'a str,
) -> Result<(&'a str, &'a Value), ServerError> {
    let wanted = named.unwrap_or(preferred);
    if let Some(model) = listed.iter().find(|model| model["id"] == wanted) {
        return Ok((wanted, model));
    }
    let similar: Vec<_> = listed.iter().filter(|model| resembles(model, wanted)).collect();
    let (models, problem) = match (&similar[..], listed, named) {
        ([model], ..) => return Ok((id(model), model)),
        // `llama-server` accepts any name for its only model.
        ([], [only], _) => return Ok((named.or(only["id"].as_str()).unwrap_or(wanted), only)),
        // A proxy may serve names that it does not list.
        ([], [], _) | ([], _, Some(_)) => return Ok((wanted, &Value::Null)),
        ([], ..) if wanted.is_empty() => (listed.iter().collect(), String::new()),
        ([], ..) => (listed.iter().collect(), format!(", none named {}", quoted(wanted))),
        _ => (similar, format!(" named like {}", quoted(wanted))),
    };
    let mut names: Vec<_> =
        models.iter().take(NAMES_SHOWN).map(|entry| quoted(id(entry))).collect();
    names.extend((models.len() > NAMES_SHOWN).then(|| "...".into()));
    let count = models.len();
    let names = names.join(", ");
    let message =
        format!("the server has {count} models{problem}; {SET_MODEL_ADVICE} to one of {names}");
    Err(ServerError::new(ServerErrorKind::NotFound, message))
}

fn quoted(name: &str) -> String {
    format!("{:?}", name.chars().take(NAME_CHARS).collect::<String>())
}

/// The advice in the error about a server with several models. Commands substitute their own flag.
pub const SET_MODEL_ADVICE: &str = "set worker_model";

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn chosen(ids: &[&str], named: Option<&str>) -> Result<String, String> {
        let listed: Vec<_> = ids.iter().map(|id| json!({"id": id})).collect();
        let chosen = choose(&listed, named, "Small");
        chosen.map(|(name, _)| name.to_owned()).map_err(|error| error.message)
    }

    #[test]
    fn model_choice_is_independent_of_list_order() {
        for (mut ids, named, expected) in [
            (vec![], None, "Small"),
            (vec!["only"], None, "only"),
            (vec!["only"], Some("mine"), "mine"),
            (vec!["new:latest", "small:latest"], None, "small:latest"),
            (vec!["small:q4", "small:latest"], None, "small:latest"),
            (vec!["big", "publisher/small"], None, "publisher/small"),
            (vec!["big", "/models/small.gguf"], None, "/models/small.gguf"),
            (vec!["publisher/Small", "Small"], None, "Small"),
            (vec!["small", "mine:latest"], Some("mine"), "mine:latest"),
            (vec!["small", "big"], Some("unlisted"), "unlisted"),
        ] {
            assert_eq!(chosen(&ids, named).as_deref(), Ok(expected), "{ids:?}");
            ids.reverse();
            assert_eq!(chosen(&ids, named).as_deref(), Ok(expected), "{ids:?}");
        }
    }

    #[test]
    fn several_candidates_are_refused_with_their_names_and_the_setting() {
        assert_eq!(
            chosen(&["a", "b\n"], None).unwrap_err(),
            r#"the server has 2 models, none named "Small"; set worker_model to one of "a", "b\n""#
        );
        let error = chosen(&["x/small", "big", "y/small"], None).unwrap_err();
        assert!(error.ends_with(r#"one of "x/small", "y/small""#), "{error}");
        let long = "x".repeat(1_000);
        assert!(chosen(&[long.as_str(); 1_000], None).unwrap_err().len() < 1_000);
    }
}
