//! Detects how a model's tokenizer and chat template frame an answer, by rendering fixed texts.

use ganglion_openai::{Output, ServerError};
use serde_json::json;
use tokio::time::{Duration, timeout};

use super::prompts::user;
use super::reference::{
    Candidate, HealthError, Prompt, Reference, Token, members, own_request, unexpected,
};
use super::{dates, llama};

/// The supported opening and closing markers of reasoning. The first pair is the default.
const MARKERS: [(&str, &str); 5] = [
    ("<think>", "</think>"),
    ("[THINK]", "[/THINK]"),
    ("<seed:think>", "</seed:think>"),
    ("<|channel>thought", "<channel|>"),
    ("◁think▷", "◁/think▷"),
];
/// Prefixes that tokenizers do not merge with the following text. The second is a fallback.
const GUARDS: [&str; 2] = ["\n", "0"];
/// A placeholder answer that every template renders unchanged.
const ANSWER: &str = "0123456789";
const SAMPLE_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(super) struct Format {
    /// Each of [`GUARDS`] with its token ids. Empty unless the tokenizer adds a leading space.
    guards: Vec<(&'static str, Vec<u32>)>,
    /// The token that is forced at the end of an answer.
    pub(super) end: u32,
    /// The token that the template puts after an answer.
    pub(super) turn_end: Option<u32>,
    /// The markers before and after reasoning.
    pub(super) markers: (&'static str, &'static str),
    /// Whether the template or the model uses the reasoning markers.
    pub(super) reasons: bool,
    /// Whether the template inserts the date.
    pub(super) is_dated: bool,
    /// The rendered conversation `Hi`, up to where the assistant's earlier answer begins.
    pub(super) before_answer: String,
    /// The prompt `Hi`, and the likeliest token after it.
    greeting: (Prompt, Option<Candidate>),
}

fn ids(tokens: Vec<Token>) -> Vec<u32> {
    tokens.into_iter().map(|token| token.id).collect()
}

impl Format {
    pub(super) async fn discover(reference: &Reference) -> Result<Self, ServerError> {
        let prompt = reference.render(members(&json!({"messages": [user("Hi")]}))?).await?;
        let messages = json!([user("Hi"), {"role": "assistant", "content": ANSWER}, user("Hi")]);
        let history = reference.render(members(&json!({"messages": messages}))?).await;
        // A template may reject multi-turn conversations. That is fatal only with vLLM, where the
        // end token is read from one.
        let history = if reference.is_llama() { history.unwrap_or_default() } else { history? };
        let mut format = Self {
            guards: guards(reference).await?,
            end: 0,
            turn_end: None,
            markers: MARKERS[0],
            reasons: false,
            is_dated: !dates::on_other_days(&prompt.text, dates::today()).is_empty(),
            before_answer: history.text.split(ANSWER).next().unwrap_or_default().to_owned(),
            greeting: (prompt, None),
        };
        format.turn_end = format.after_answer(reference, &history.ids).await?;
        let end = match &reference.described.end_token {
            Some(end) => llama::ids(reference, end, false).await?.pop(),
            None => format.turn_end,
        };
        format.end = end.ok_or_else(|| unexpected("the model has no end token"))?;
        let end = [Token { id: format.end, bytes: None }];
        let first = reference.predict(&format.greeting.0.ids, &end, format.end).await?.pop();
        format.greeting.1 = first.and_then(|first| first.top.into_iter().next());
        if let Some(markers) = format.find_markers(reference).await? {
            format.markers = markers;
            format.reasons = true;
        }
        Ok(format)
    }

    /// Returns the first token after [`ANSWER`] in `history` that is not white space.
    async fn after_answer(
        &self,
        reference: &Reference,
        history: &[u32],
    ) -> Result<Option<u32>, ServerError> {
        let answer = ids(self.split(reference, ANSWER).await?);
        let mut spaces = Vec::new();
        for space in [" ", "\n", "\n\n"] {
            spaces.extend(ids(self.split(reference, space).await?));
        }
        let at = history.windows(answer.len().max(1)).position(|window| window == answer);
        let after = at.map_or(&[][..], |at| &history[at + answer.len()..]);
        Ok(after.iter().copied().find(|id| !spaces.contains(id)))
    }

    /// Returns the reasoning markers that occur in the template or that begin the model's answer.
    async fn find_markers(
        &self,
        reference: &Reference,
    ) -> Result<Option<(&'static str, &'static str)>, ServerError> {
        let (prompt, first) = &self.greeting;
        let template = reference.described.chat_template.as_deref().unwrap_or_default();
        let is_mentioned = |(open, close): &(&str, &str)| {
            [&prompt.text, template].iter().any(|text| text.contains(open) || text.contains(close))
        };
        if let Some(markers) = MARKERS.into_iter().find(is_mentioned) {
            return Ok(Some(markers));
        }
        let Some(first) = first else { return Ok(None) };
        for markers in MARKERS {
            if ids(self.split(reference, markers.0).await?).first() == Some(&first.id) {
                return Ok(Some(markers));
            }
        }
        Ok(None)
    }

    /// Tokenises `text` as a continuation, without the leading space that `SentencePiece` adds.
    pub(super) async fn split(
        &self,
        reference: &Reference,
        text: &str,
    ) -> Result<Vec<Token>, ServerError> {
        for (guard, known) in &self.guards {
            let mut tokens = reference.tokenize(&format!("{guard}{text}")).await?;
            if tokens.iter().map(|token| &token.id).take(known.len()).eq(known) {
                return Ok(tokens.split_off(known.len()));
            }
        }
        reference.tokenize(text).await
    }

    /// Fails if the model's answers have markup that the verifier cannot reconstruct, because every
    /// honest miner would then be rejected.
    pub(super) async fn check(&self, reference: &Reference) -> Result<(), HealthError> {
        let (prompt, first) = &self.greeting;
        if let Some(first) = first.as_ref().filter(|first| reference.is_control(first)) {
            let open = ids(self.split(reference, self.markers.0).await?);
            if open.first() != Some(&first.id) && !reference.is_end(&prompt.ids, first).await? {
                let cause = "the model begins its answers with an unknown control token";
                return Err(HealthError::UnsupportedFormat(cause));
            }
        }
        if self.reasons {
            return Ok(());
        }
        let request =
            own_request(&json!({"messages": [user("Hi")], "max_tokens": 6, "temperature": 0}))?;
        let mut answer = Output::new(&request, 1 << 16);
        let ask = async {
            let model = &reference.described.model;
            reference.server.ask(&request, model).await?.finish(&mut answer).await
        };
        // Errors are ignored, because a reference need not serve chat requests.
        let _ = timeout(SAMPLE_TIMEOUT, ask).await;
        if answer.choices().iter().any(|choice| !choice.reasoning.is_empty()) {
            let cause = "the model reasons between unknown markers";
            return Err(HealthError::UnsupportedFormat(cause));
        }
        Ok(())
    }
}

async fn guards(reference: &Reference) -> Result<Vec<(&'static str, Vec<u32>)>, ServerError> {
    let alone = ids(reference.tokenize("Hello").await?);
    let mut guards = Vec::new();
    if !ids(reference.tokenize("\nHello").await?).ends_with(&alone) {
        for guard in GUARDS {
            guards.push((guard, ids(reference.tokenize(guard).await?)));
        }
    }
    Ok(guards)
}
