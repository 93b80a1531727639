//! Forced decoding of a transcript on the reference, token by token.
//!
//! A model may generate a text with other tokens than its tokenizer would choose, and a server may
//! have removed white space. So when a token is too unlikely, the walk backtracks a few tokens and
//! tries other likely tokens that match the text.
//!
//! The subnet pins `min_p`, because otherwise any sampled token would be possible, and no answer
//! could be judged.

use std::collections::VecDeque;

use ganglion_openai::ServerError;

use super::format::Format;
use super::reference::{Candidate, GAP_MAX, Position, Prediction, Reference, Token, unexpected};
use super::transcript::Transcript;
use crate::served::draw::random_below;

/// Number of tokens verified in each window after the head of a long answer.
const WINDOW_TOKENS: usize = 64;
/// A window starts about this many bytes before the transcript part that it verifies.
const LEAD_BYTES: usize = 24;
/// Number of tokens left unverified after skipped text, because the skip may end inside a token.
const LEAD_TOKENS: usize = 2;
/// Maximum backtracking depth in steps, including the failed step.
const BACKTRACK_STEPS: usize = 3;
/// Maximum number of consecutive white-space tokens that are restored.
const SPACES_MAX: usize = 4;
/// A generous estimate of bytes per token, which sets how much text is tokenised ahead.
const TOKEN_BYTES_ESTIMATE: usize = 8;
/// An upper bound on bytes per token, far above that of any real text.
const TOKEN_BYTES_MAX: usize = 64;

/// Bounds on how much of a transcript is verified, and how strictly.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// Number of tokens verified at the start of the answer.
    pub(super) head: usize,
    /// Maximum number of prompt and answer tokens sent to the reference.
    pub(super) context: usize,
    /// An answer with fewer tokens than this was ended by the model, so its end token is verified
    /// too.
    pub(super) ended_below: usize,
    /// The largest acceptable gap of one token.
    pub(super) gap: f64,
    /// Whether to stop at the first token that exceeds `gap`.
    pub(super) fail_fast: bool,
    /// Whether to restore trimmed white space wherever the model prefers it, instead of only when
    /// backtracking.
    pub(super) prefers_space: bool,
}

#[derive(Debug)]
pub(super) struct WalkResult {
    pub(super) positions: Vec<Position>,
    /// Whether the other value of [`Limits::prefers_space`] would have chosen a different token.
    pub(super) had_choice: bool,
}

/// A token that matches the transcript at the current offset.
#[derive(Clone, Debug)]
struct TokenMatch {
    id: u32,
    /// The text offset after the token.
    to: usize,
    position: Option<Position>,
    /// Whether the token restores white space and is likelier than the tokenizer's choice.
    is_preferred_space: bool,
}

#[derive(Clone, Debug)]
struct Step {
    /// The context length in tokens before this step.
    context: usize,
    from: usize,
    taken: TokenMatch,
    /// Acceptable alternatives that have not been tried yet, best first.
    others: VecDeque<TokenMatch>,
}

/// The part of a walk that backtracking restores.
#[derive(Clone, Debug, Default)]
struct State {
    context: Vec<u32>,
    offset: usize,
    steps: Vec<Step>,
    /// The tokens still to force: the tokenisation of the text from `offset` to `plan_end`.
    plan: VecDeque<Token>,
    plan_end: usize,
    /// Predictions for the next planned tokens, which arrived with an earlier response.
    ahead: VecDeque<Prediction>,
    /// Whether the server returned no usable token text, which leaves `offset` unknown until `plan`
    /// is empty.
    is_offset_unknown: bool,
    /// Whether the last token ended inside a character.
    is_partial: bool,
    is_ended: bool,
}

#[derive(Debug)]
struct Walk<'a> {
    reference: &'a Reference,
    format: &'a Format,
    transcript: &'a Transcript,
    limits: Limits,
    prompt: usize,
    state: State,
    /// The failed attempt that got furthest since the last settled step.
    furthest: Option<State>,
    /// Number of initial steps that backtracking may no longer undo.
    settled: usize,
    backtracks_left: usize,
    /// The indices of the steps that the current window verifies.
    window: std::ops::Range<usize>,
    /// Start offsets of the remaining windows, in descending order.
    window_starts: Vec<usize>,
    had_choice: bool,
}

/// Returns a word boundary at or shortly before `at`. Tokenizers also split at word boundaries.
fn word_start(text: &str, at: usize) -> usize {
    let at = text.floor_char_boundary(at);
    let near = text.floor_char_boundary(at.saturating_sub(TOKEN_BYTES_MAX));
    let is_start = |space: &usize| text[..*space].ends_with(|c: char| !c.is_whitespace());
    let spaces = text[near..at].rmatch_indices(' ');
    spaces.map(|(space, _)| near + space).find(is_start).unwrap_or(at)
}

/// Verifies the head of the transcript, the start of each later part, and one window at an
/// unpredictable offset.
pub(super) async fn walk(
    reference: &Reference,
    prompt: &[u32],
    transcript: &Transcript,
    limits: Limits,
) -> Result<WalkResult, ServerError> {
    let text = &transcript.text;
    // Pick an offset that probably fits in the context, assuming 3 bytes per token.
    let random = random_below(text.len().min(3 * limits.context.saturating_sub(prompt.len())));
    let window_starts =
        transcript.parts.iter().map(|at| at.saturating_sub(LEAD_BYTES)).chain([random]);
    let mut window_starts: Vec<_> = window_starts.map(|at| word_start(text, at)).collect();
    window_starts.sort_unstable_by(|a, b| b.cmp(a));
    let mut walk = Walk {
        reference,
        format: reference.format().await?,
        transcript,
        limits,
        prompt: prompt.len(),
        state: State { context: prompt.to_vec(), ..State::default() },
        furthest: None,
        settled: 0,
        backtracks_left: 16 + limits.head / 4,
        window: 0..limits.head,
        window_starts,
        had_choice: false,
    };
    walk.run().await?;
    let positions = walk.state.steps.into_iter().filter_map(|step| step.taken.position);
    Ok(WalkResult { positions: positions.collect(), had_choice: walk.had_choice })
}

impl Walk<'_> {
    async fn run(&mut self) -> Result<(), ServerError> {
        let mut has_failed = false;
        while !self.state.is_ended && self.context_left() > 0 {
            if self.state.steps.len() >= self.window.end && (has_failed || !self.skip().await?) {
                break;
            }
            while self.window_starts.pop_if(|at| *at <= self.state.offset).is_some() {
                self.window.end = self.window.end.max(self.state.steps.len() + WINDOW_TOKENS);
            }
            if !self.step().await? {
                break;
            }
            let last = self.state.steps.last().and_then(|step| step.taken.position.as_ref());
            if last.is_some_and(|last| last.gap > self.limits.gap) && !self.backtrack() {
                has_failed = true;
                if self.limits.fail_fast {
                    break;
                }
            }
        }
        Ok(())
    }

    const fn written(&self) -> usize {
        self.state.context.len() - self.prompt
    }

    /// Returns how many more tokens fit in the context, reserving a few for the server.
    const fn context_left(&self) -> usize {
        self.limits.context.saturating_sub(self.state.context.len() + 4)
    }

    /// Forces the next token. Returns false if there is none.
    async fn step(&mut self) -> Result<bool, ServerError> {
        let from = self.state.offset;
        let text = &self.transcript.text;
        if self.state.plan.is_empty() && from == text.len() {
            return self.end().await;
        }
        if self.state.plan.is_empty() {
            self.plan().await?;
        }
        if self.state.plan.is_empty() {
            // The tokenizer cannot encode the remaining text.
            let position = Some(Position { gap: GAP_MAX, alternatives: Vec::new() });
            let id = self.format.end;
            self.push(
                TokenMatch { id, to: from, position, is_preferred_space: false },
                VecDeque::new(),
            );
            self.state.is_ended = true;
            return Ok(true);
        }
        let Prediction { forced, top } = self.predict().await?;
        self.state.plan.pop_front();
        let bytes = if self.state.is_offset_unknown { None } else { forced.bytes.as_deref() };
        let to = bytes.and_then(|bytes| self.transcript.advance(from, bytes));
        let to = to.filter(|to| *to <= self.state.plan_end);
        let others =
            if to.is_some() { self.matching_tokens(&forced, &top) } else { VecDeque::new() };
        self.state.is_offset_unknown = to.is_none();
        self.state.is_partial = to.is_some_and(|to| to == from || !text.is_char_boundary(to));
        let position = match to {
            Some(to) => self.transcript.judge(from..to, forced.logprob, &top),
            None if self.transcript.constrained.is_some_and(|at| at < self.state.plan_end) => None,
            None => self.transcript.judge(from..from, forced.logprob, &top),
        };
        let to = if self.state.plan.is_empty() { self.state.plan_end } else { to.unwrap_or(from) };
        self.state.is_offset_unknown &= !self.state.plan.is_empty();
        let space = others.iter().position(|matched| matched.is_preferred_space);
        self.had_choice |= space.is_some();
        self.push(TokenMatch { id: forced.id, to, position, is_preferred_space: false }, others);
        if self.limits.prefers_space
            && let Some(space) = space
        {
            self.take_alternative(self.state.steps.len() - 1, space);
        }
        Ok(true)
    }

    /// Tokenises the next part of the text into `plan`, up to the first token that does not match
    /// it.
    async fn plan(&mut self) -> Result<(), ServerError> {
        let from = self.state.offset;
        let text = &self.transcript.text;
        let wanted = from + TOKEN_BYTES_ESTIMATE * self.limits.head.max(2 * WINDOW_TOKENS);
        let end = if wanted < text.len() { word_start(text, wanted) } else { text.len() };
        let Some(part) = text.get(from..end) else { return Ok(()) };
        let mut rest = Some(part.as_bytes());
        let state = &mut self.state;
        state.plan_end = from;
        state.ahead = VecDeque::new();
        for token in self.format.split(self.reference, part).await? {
            rest = match &token.bytes {
                Some(bytes) => rest.and_then(|rest| rest.strip_prefix(&bytes[..])),
                None => Some(&[]),
            };
            let Some(rest) = rest else { break };
            state.plan_end = end - rest.len();
            state.plan.push_back(token);
        }
        Ok(())
    }

    /// Returns the prediction for the next planned token, or for the end token if none is planned.
    async fn predict(&mut self) -> Result<Prediction, ServerError> {
        if self.state.ahead.is_empty() {
            let state = &self.state;
            let end = self.format.end;
            let wanted = self.window.end.saturating_sub(state.steps.len()) + 1;
            let is_last = state.plan.is_empty() || state.plan_end == self.transcript.text.len();
            let last = is_last.then_some(Token { id: end, bytes: None });
            let tokens =
                state.plan.iter().cloned().chain(last).take(wanted.min(self.context_left()));
            let tokens: Vec<_> = tokens.collect();
            self.state.ahead = self.reference.predict(&state.context, &tokens, end).await?.into();
        }
        self.state.ahead.pop_front().ok_or_else(|| unexpected("the server predicts no token"))
    }

    /// Forces the end token if the model, rather than a limit, ended the answer.
    async fn end(&mut self) -> Result<bool, ServerError> {
        if self.transcript.constrained.is_some() || self.written() >= self.limits.ended_below {
            return Ok(false);
        }
        let Prediction { mut forced, top } = self.predict().await?;
        for other in &top {
            if other.logprob <= forced.logprob {
                break;
            }
            if self.reference.is_end(&self.state.context, other).await? {
                forced = other.clone();
            }
        }
        let to = self.state.offset;
        let position = self.transcript.judge(to..to, forced.logprob, &top);
        let others = self.matching_tokens(&forced, &top);
        self.push(TokenMatch { id: forced.id, to, position, is_preferred_space: false }, others);
        self.state.is_ended = true;
        Ok(true)
    }

    /// Returns the acceptable tokens other than `forced` that match the text at the current offset.
    fn matching_tokens(&self, forced: &Candidate, top: &[Candidate]) -> VecDeque<TokenMatch> {
        let from = self.state.offset;
        let transcript = self.transcript;
        let spaces = self.state.steps.iter().rev().take_while(|step| step.from == from).count();
        let best = top.first().map_or(0.0, |best| best.logprob);
        let matched = |candidate: &Candidate| {
            let bytes = candidate.bytes.as_deref().filter(|bytes| !bytes.is_empty())?;
            let to = transcript.advance(from, bytes)?;
            let adds_space = bytes.len() > to - from;
            let mut position = transcript.judge(from..to, candidate.logprob, top);
            let gap = match &position {
                Some(position) if !adds_space => position.gap,
                _ => best - candidate.logprob,
            };
            let is_usable = candidate.id != forced.id
                && gap <= self.limits.gap
                && transcript.text.is_char_boundary(to)
                && (to > from || spaces < SPACES_MAX);
            let is_preferred_space = adds_space && candidate.logprob > forced.logprob;
            // Do not verify white space before a tool call, because it is not evidence about the
            // call.
            if to <= from && transcript.constrained == Some(from) {
                position = None;
            }
            is_usable.then_some(TokenMatch { id: candidate.id, to, position, is_preferred_space })
        };
        top.iter().filter_map(matched).collect()
    }

    fn push(&mut self, mut taken: TokenMatch, others: VecDeque<TokenMatch>) {
        let state = &mut self.state;
        if state.steps.len() < self.window.start {
            taken.position = None;
        }
        let context = state.context.len();
        let from = state.offset;
        state.context.push(taken.id);
        state.offset = taken.to;
        state.steps.push(Step { context, from, taken, others });
    }

    /// Discards the steps from `at` on, and takes that step's alternative with index `other`.
    fn take_alternative(&mut self, at: usize, other: usize) {
        let state = &mut self.state;
        state.steps.truncate(at + 1);
        let Some(Step { context, from, mut others, .. }) = state.steps.pop() else { return };
        let Some(matched) = others.remove(other) else { return };
        state.context.truncate(context);
        let context = std::mem::take(&mut state.context);
        let steps = std::mem::take(&mut state.steps);
        *state = State { context, steps, offset: from, ..State::default() };
        self.push(matched, others);
    }

    /// Tries another tokenisation after the last token has failed. If none is left, restores the
    /// attempt that got furthest and returns false.
    fn backtrack(&mut self) -> bool {
        let reached = |state: &State| state.steps.last().map_or(0, |step| step.from);
        if self.furthest.as_ref().is_none_or(|before| reached(before) < reached(&self.state)) {
            self.furthest = Some(self.state.clone());
        }
        let failed = self.furthest.as_ref().map_or(0, |state| state.steps.len());
        let steps =
            self.settled.max(failed.saturating_sub(BACKTRACK_STEPS))..self.state.steps.len();
        let at = steps.rev().find(|at| !self.state.steps[*at].others.is_empty());
        if self.backtracks_left > 0
            && let Some(at) = at
        {
            self.backtracks_left -= 1;
            self.take_alternative(at, 0);
            return true;
        }
        if let Some(furthest) = self.furthest.take() {
            self.state = furthest;
        }
        self.settled = self.state.steps.len();
        false
    }

    /// Appends the text before the next window to the context, unverified. Returns false if no
    /// window remains or the context is full.
    async fn skip(&mut self) -> Result<bool, ServerError> {
        let Some(window_start) = self.window_starts.pop() else { return Ok(false) };
        let context_left = self.context_left();
        let seen = self.state.context.len();

        let State {
            mut context,
            steps,
            mut offset,
            plan,
            plan_end,
            is_offset_unknown,
            is_partial,
            ..
        } = std::mem::take(&mut self.state);
        if is_offset_unknown || is_partial {
            context.extend(plan.iter().map(|token| token.id));
            offset = plan_end;
        }

        let skipped = self.transcript.text.get(offset..window_start).unwrap_or_default();
        let is_near = skipped.len() <= context_left * TOKEN_BYTES_MAX;
        if is_near && !skipped.is_empty() {
            let tokens = self.format.split(self.reference, skipped).await?;
            context.extend(tokens.iter().map(|token| token.id));
        }

        self.settled = steps.len();
        self.furthest = None;
        self.window = steps.len() + LEAD_TOKENS..steps.len() + WINDOW_TOKENS;
        self.state = State { context, steps, offset: offset + skipped.len(), ..State::default() };

        if !is_near || self.context_left() == 0 {
            return Ok(false);
        }
        self.reference.prefill(&self.state.context, seen).await?;
        Ok(true)
    }
}
