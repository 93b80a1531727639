//! Compares chat templates by the prompt token counts of fixed conversations. Servers report those
//! counts, but most do not expose their template.

use ganglion_openai::{Output, Request, ServerError};
use ganglion_worker::printable;
use serde_json::{Value, json};
use tokio::time::{Duration, timeout};

use super::Finding;
use super::subject::{self, REQUEST_TIMEOUT, Subject};
use crate::chat::prompts::user;
use crate::chat::reference::Reference;
use crate::served::pins;

/// The task parameter with the reference's [`Counts`].
pub(crate) const PARAM: &str = "prompt_tokens";

/// The prompt token count of each of the [`conversations`].
pub(crate) type Counts = [u32; 3];

/// Timeout for counting a prompt's tokens after a rejection. It is short because the reference has
/// just processed the same prompt.
const COUNT_TIMEOUT: Duration = Duration::from_secs(2);

const LABELS: [&str; 3] = ["a question", "a question with a system prompt", "a conversation"];

/// Returns the test conversations. Manifests store their token counts, so they must never change.
fn conversations() -> [Value; 3] {
    let system = json!({"role": "system", "content": "Be brief."});
    let greeting = json!({"role": "assistant", "content": "Hello!"});
    let question = user("Why is the sky blue?");
    [json!([question]), json!([system, question]), json!([user("Hi"), greeting, question])]
}

/// Returns the server's prompt token count for `messages`, or `None` if it reports no usage.
async fn count(model: &Reference, messages: &Value) -> Result<Option<u32>, ServerError> {
    let body = json!({"messages": messages, "max_tokens": 1, "temperature": 0});
    let request = subject::request(&body, None)?;
    let output = subject::ask((&model.server, &model.described.model), &request).await?;
    Ok(Some(output.usage.prompt_tokens).filter(|count| *count > 0))
}

/// Counts the tokens of each test conversation. Returns `None` if that fails for the first. A later
/// failure counts as 0, because some templates allow no system prompt.
pub(crate) async fn counts(model: &Reference) -> Option<Counts> {
    let mut counts = Counts::default();
    for (messages, tokens) in conversations().iter().zip(&mut counts) {
        *tokens = count(model, messages).await.ok().flatten().unwrap_or(0);
    }
    (counts[0] > 0).then_some(counts)
}

/// How a server's template differs from the reference's.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Difference {
    /// The server omits the default system prompt that the reference adds.
    MissingSystem,
    /// The server adds a system prompt, or a longer one than the reference.
    AddedSystem,
    /// Every count is off by one, as when the start token is handled differently.
    OneToken,
    Other,
}

/// Returns the kind of difference between the counts and its description, or `None` if they match.
pub(crate) fn compare(own: Counts, expected: Counts) -> Option<(Difference, String)> {
    let excess = |at: usize| match (own[at], expected[at]) {
        (0, _) | (_, 0) => None,
        (own, expected) => Some(i64::from(own) - i64::from(expected)),
    };
    let excess = [0, 1, 2].map(excess);
    let at = excess.iter().position(|excess| excess.is_some_and(|excess| excess != 0))?;
    let (difference, cause) = match excess {
        [Some(..=-3), Some(0), _] => {
            (Difference::MissingSystem, "the model's default system prompt is missing or shorter")
        }
        [Some(3..), Some(0), _] => (Difference::AddedSystem, "the server adds a system prompt"),
        [Some(first @ (-1 | 1)), ..] if excess.iter().flatten().all(|other| *other == first) => {
            (Difference::OneToken, "the start token or the chat template differs")
        }
        _ => (Difference::Other, "the chat template or the tokenizer differs"),
    };
    let what = LABELS[at];
    let own = own[at];
    let expected = expected[at];
    Some((difference, format!("{cause}: {what} has {own} tokens, and {expected} on the reference")))
}

/// Prefixes a rejection's `reason` with a template mismatch, if the miner's prompt token count
/// differs from the reference's. The count never affects the verdict, because a miner can report
/// anything.
pub(crate) async fn with_cause(
    reason: String,
    reference: &Reference,
    (request, answer): (&Request, &Output),
) -> String {
    let reported = answer.usage.prompt_tokens;
    if reported == 0 {
        return reason;
    }
    let Some(body) = request.chat_body() else { return reason };
    match timeout(COUNT_TIMEOUT, count(reference, &body["messages"])).await {
        Ok(Ok(Some(expected))) if expected.abs_diff(reported) > 1 => {
            format!(
                "its chat template differs ({reported} prompt tokens, not {expected}), so {reason}"
            )
        }
        _ => reason,
    }
}

/// Returns the first test conversation as the reference renders it, if it has `/apply-template`.
async fn rendered(reference: Option<&Reference>) -> Option<String> {
    let Reference { server, described, .. } = reference?;
    let body = json!({"messages": conversations()[0], "model": described.model});
    let url = server.at_root("/apply-template");
    let page: Value = timeout(REQUEST_TIMEOUT, server.json(&url, Some(&body))).await.ok()?.ok()?;
    Some(printable(format!("{:?}", page["prompt"].as_str()?).as_bytes(), 600))
}

pub(super) async fn check(
    subject: &Subject,
    reference: Option<&Reference>,
    params: &Value,
) -> Finding {
    let count_at = |at: usize| u32::try_from(params[PARAM][at].as_u64()?).ok();
    let stated = || Some([count_at(0)?, count_at(1)?, count_at(2)?]);
    let expected = match reference {
        Some(reference) => counts(reference).await.or_else(stated),
        None => stated(),
    };
    let own = if expected.is_some() { counts(&subject.model).await } else { None };

    let general = subject.remedy(
        "Write the model's chat template as TEMPLATE, and its default system prompt as SYSTEM,",
        "Use the subnet's model with its own chat template, and start the server without options \
         that change the template or the reasoning mode.",
    );
    let Some((own, expected)) = own.zip(expected) else {
        let digest = subject.model.described.chat_template.as_deref().map(pins::sha256);
        return match (digest.zip(subject.params.chat_template_sha256.as_ref()), expected) {
            (Some((own, pinned)), _) if own.eq_ignore_ascii_case(pinned) => {
                Finding::passed("the chat template is the pinned one")
            }
            (Some(_), _) => Finding::warning("the chat template is not the pinned one", general),
            (None, Some(_)) => Finding::skipped("the server does not count prompt tokens"),
            (None, None) => Finding::skipped("the subnet has no prompt_tokens; give --reference"),
        };
    };

    let Some((difference, message)) = compare(own, expected) else {
        return Finding::passed("prompts have as many tokens as on the reference");
    };

    let mut remedy = match difference {
        Difference::MissingSystem if subject.is_ollama => {
            subject.remedy("Put the system prompt of the model's chat template as SYSTEM", "")
        }
        Difference::AddedSystem if subject.is_ollama => subject.remedy("Put SYSTEM \"\"", ""),
        _ => general,
    };
    if let Some(prompt) = rendered(reference).await {
        remedy += &format!(" The reference's prompt is {prompt}.");
    }
    match difference {
        Difference::OneToken => Finding::warning(message, remedy),
        _ => Finding::failed(message, remedy),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_counts_identify_the_template_difference() {
        let difference = |own| compare(own, [36, 23, 50]).map(|(difference, _)| difference);
        assert_eq!(difference([36, 23, 50]), None);
        assert_eq!(difference([36, 0, 50]), None);
        assert_eq!(difference([15, 23, 29]), Some(Difference::MissingSystem));
        assert_eq!(difference([48, 23, 62]), Some(Difference::AddedSystem));
        assert_eq!(difference([37, 24, 51]), Some(Difference::OneToken));
        assert_eq!(difference([40, 27, 54]), Some(Difference::Other));
        assert_eq!(difference([36, 23, 54]), Some(Difference::Other));
    }
}
