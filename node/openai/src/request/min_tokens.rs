//! A lower bound on a request's tokens that needs no tokenizer.

use super::message::{Message, Role};
use super::{Body, Request};
use crate::Route;

/// Upper bound on the alphanumeric bytes in one token, for any vocabulary.
const TOKEN_BYTES_MAX: usize = 64;

/// Returns the words of `text`, each of which takes at least one token. Words that start with a
/// symbol are skipped, because templates remove switches such as `/think`, and normalisers remove
/// control characters.
fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split_ascii_whitespace().filter(|word| word.starts_with(char::is_alphanumeric))
}

/// Returns a lower bound on a text's tokens. Very long words count as several, because generative
/// models have no unknown-word token.
fn tokens(text: &str) -> usize {
    let of = |word: &str| {
        if word.len() < 2 * TOKEN_BYTES_MAX {
            return 1;
        }
        let letters: usize = word.chars().filter(|c| c.is_alphanumeric()).map(char::len_utf8).sum();
        (letters / TOKEN_BYTES_MAX).max(1)
    };
    words(text).map(of).sum()
}

/// Returns whether every chat template includes this message's text in the prompt.
fn is_shown(position: usize, message: &Message) -> bool {
    match message.role {
        Role::User => true,
        Role::System => position == 0,
        // Templates drop earlier reasoning, so skip messages that may contain some: those with
        // markup or tool calls.
        Role::Assistant => {
            message.tool_calls.is_none()
                && !message.texts().any(|text| text.contains(['<', '[', '◁']))
        }
        Role::Tool => false,
    }
}

impl Request {
    /// Returns an approximate lower bound on the prompt tokens that a server reports for the
    /// untruncated input.
    pub(crate) fn min_tokens(&self) -> usize {
        match &self.body {
            Body::Embed(embed) => embed.input.iter().map(|text| words(text).count()).sum(),
            // A server may report the token count of only one of several prompts.
            _ if self.route == Route::Completions => {
                self.texts().map(|(text, _)| tokens(text)).min().unwrap_or(0)
            }
            Body::Generation(generation) => {
                let messages = generation.messages.iter().flatten().enumerate();
                let shown = messages.filter(|(position, message)| is_shown(*position, message));
                shown.flat_map(|(_, message)| message.texts()).map(tokens).sum()
            }
        }
    }
}
