//! Reconstructs the text that a model generated from the answer that its server returned.
//!
//! Servers remove the markers around reasoning, and some trim white space. An answer may therefore
//! have several transcripts, and it passes if one of them does.

use std::ops::Range;

use ganglion_openai::Choice;

use super::format::Format;
use super::reference::{Candidate, Position};

/// Maximum number of bytes before a stop string that may share a token with the stop string.
const LAST_TOKEN_BYTES: usize = 16;

/// Selects the alternatives that a token is compared with. Where a grammar may have constrained the
/// model, only alternatives that the grammar must also have allowed are used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rule {
    /// Unconstrained text: compare with all alternatives.
    Free,
    /// The token is not judged.
    Skipped,
    /// At the start of a tool call: compare with tokens that would begin prose.
    Opening,
    /// In a tool's name: compare with tokens that continue the name of any tool in the request.
    Name,
    /// In a JSON string: compare with tokens that neither end the string nor need escaping.
    Text,
    /// In a number: compare with tokens made of digits.
    Number,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Transcript {
    pub(super) text: String,
    /// Offsets at which a server may have removed white space.
    trimmed: Vec<usize>,
    /// Start offsets of the parts that are always verified, however much text precedes them.
    pub(super) parts: Vec<usize>,
    /// The offset from which only `spans` are verified. If set, the end token is not verified.
    pub(super) constrained: Option<usize>,
    pub(super) spans: Vec<(Range<usize>, Rule)>,
    /// The names of the request's tools.
    pub(super) names: Vec<String>,
}

/// Strips trailing replacement characters, which appear if the token limit splits a character.
fn trim_partial_char(text: &str) -> &str {
    (0..3).fold(text, |text, _| text.strip_suffix('\u{fffd}').unwrap_or(text))
}

fn is_plain(bytes: &[u8]) -> bool {
    !bytes.is_empty() && bytes.iter().all(|byte| !matches!(byte, 0..0x20 | b'"' | b'\\'))
}

impl Transcript {
    /// Returns the possible transcripts of `answer` after `prompt`, likeliest first, each with the
    /// offset of its content.
    pub(super) fn all(answer: &Choice, prompt: &str, format: &Format) -> Vec<(Self, usize)> {
        let (open, close) = format.markers;
        let is_open = prompt.trim_end().ends_with(open);
        let mut reasoning = trim_partial_char(&answer.reasoning);
        let mut content = trim_partial_char(&answer.content);
        if content.trim_start().starts_with(open) && content.contains(reasoning.trim()) {
            reasoning = "";
        }
        // With inline reasoning, llama-server repeats the markers at the end of the prompt.
        let tail = prompt.rfind(open).map(|at| &prompt[at..]);
        if let Some(tail) = tail.filter(|tail| ["", close].contains(&tail[open.len()..].trim())) {
            if let Some(rest) = content.strip_prefix(tail) {
                content = rest;
            } else if is_open && let Some(rest) = content.trim_start().strip_prefix(open) {
                content = rest;
            }
        }
        let open = if is_open { "" } else { open };
        let mut all = Vec::new();
        if !reasoning.is_empty() {
            // Leading white space in the reasoning may have come from the prompt.
            let mut texts = vec![reasoning, reasoning.trim_start()];
            texts.dedup();
            for reasoning in texts {
                if content.is_empty() && answer.tool_calls.is_empty() {
                    // Always verify the end of the reasoning, to confirm that the model stopped
                    // before any content.
                    let (mut unclosed, end) = Self::new(&[open, reasoning], None, "");
                    unclosed.parts.push(end);
                    all.push((unclosed, end));
                }
                all.push(Self::new(&[open, reasoning], Some(close), content));
            }
        } else if let Some((inline, content)) = content.split_once(close) {
            all.push(Self::new(&[inline], Some(close), content));
        } else {
            all.push(Self::new(&[], None, content));
            if format.reasons {
                all.push(Self::new(&[open], Some(close), content));
            }
        }
        all
    }

    fn new(before: &[&str], close: Option<&str>, content: &str) -> (Self, usize) {
        let mut new = Self { trimmed: vec![0], ..Self::default() };
        before.iter().for_each(|text| new.push(text));
        if let Some(close) = close {
            new.parts.push(new.text.len());
            new.push(close);
        }
        let start = new.text.len();
        new.push(content);
        (new, start)
    }

    pub(super) fn push(&mut self, text: &str) {
        self.text.push_str(text);
        self.trimmed.push(self.text.len());
    }

    pub(super) fn constrain(&mut self, from: usize) {
        self.constrained = Some(self.constrained.map_or(from, |before| before.min(from)));
    }

    /// Excludes the last word from verification, because a stop string may have truncated its
    /// token.
    pub(super) fn allow_stop(&mut self) {
        let least = self.text.floor_char_boundary(self.text.len().saturating_sub(LAST_TOKEN_BYTES));
        let space = self.text[least..].trim_end().rfind(char::is_whitespace);
        self.constrain(least + space.unwrap_or(0));
    }

    fn may_have_space(&self, at: usize) -> bool {
        self.trimmed.iter().any(|trimmed| {
            let between = &self.text.as_bytes()[at.min(*trimmed)..at.max(*trimmed)];
            between.iter().all(u8::is_ascii_whitespace)
        })
    }

    /// Matches `token` against the text at `from`, and returns the offset after it.
    pub(super) fn advance(&self, from: usize, token: &[u8]) -> Option<usize> {
        let mut at = from;
        for byte in token {
            if self.text.as_bytes().get(at) == Some(byte) {
                at += 1;
            } else if !(byte.is_ascii_whitespace() && self.may_have_space(at)) {
                return None;
            }
        }
        Some(at)
    }

    /// Measures the gap of the token at `range`. Returns `None` if that token is not verified.
    pub(super) fn judge(
        &self,
        range: Range<usize>,
        logprob: f64,
        top: &[Candidate],
    ) -> Option<Position> {
        let (rule, start) = self.rule(&range);
        let text = self.text.as_bytes();
        if rule == Rule::Skipped || rule == Rule::Text && !is_plain(&text[range.clone()]) {
            return None;
        }
        let is_comparable = |candidate: &&Candidate| {
            let bytes = candidate.bytes.as_deref().unwrap_or_default();
            match rule {
                Rule::Free | Rule::Skipped => true,
                Rule::Opening => bytes.trim_ascii().first().is_some_and(u8::is_ascii_alphanumeric),
                Rule::Name => {
                    let begun = [&text[start..range.start], bytes].concat();
                    is_plain(bytes) && self.names.iter().any(|n| n.as_bytes().starts_with(&begun))
                }
                Rule::Text => is_plain(bytes),
                Rule::Number => !bytes.is_empty() && bytes.iter().all(u8::is_ascii_digit),
            }
        };
        Some(Position::new(
            logprob,
            top.iter().filter(is_comparable).map(|candidate| candidate.logprob),
        ))
    }

    /// Returns the rule for a token's range, and the start offset of that rule's span.
    fn rule(&self, token: &Range<usize>) -> (Rule, usize) {
        if self.constrained.is_none_or(|from| token.start < from) {
            return (Rule::Free, 0);
        }
        let applies = |(span, rule): &&(Range<usize>, Rule)| {
            span.contains(&token.start) && (token.end <= span.end || *rule == Rule::Opening)
        };
        self.spans
            .iter()
            .find(applies)
            .map_or((Rule::Skipped, 0), |(span, rule)| (*rule, span.start))
    }
}
