//! Reassembles tool calls from streamed fragments.
//!
//! OpenAI numbers calls from 0 and sends a call's id and name once. Other servers give all calls
//! one index, omit it or number them differently, and repeat, change or omit ids and names. So an
//! index is only a label here, and a call counts as ended once its arguments are a complete JSON
//! value.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use crate::ToolCall;

/// A tool call fragment as the server sent it. Missing strings are empty.
#[derive(Debug, Default)]
pub(crate) struct Piece {
    pub(crate) index: Option<i64>,
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) arguments: String,
}

/// An incremental scanner that detects the end of a JSON object or array.
#[derive(Clone, Copy, Debug, Default)]
struct Nesting {
    has_begun: bool,
    is_closed: bool,
    depth: usize,
    in_string: bool,
    is_escaped: bool,
}

impl Nesting {
    fn after(mut self, text: &str) -> Self {
        for byte in text.bytes() {
            self.has_begun |= !byte.is_ascii_whitespace();
            match byte {
                _ if self.is_escaped => self.is_escaped = false,
                b'\\' => self.is_escaped = self.in_string,
                b'"' => self.in_string = !self.in_string,
                b'{' | b'[' if !self.in_string => self.depth += 1,
                b'}' | b']' if !self.in_string => {
                    self.depth = self.depth.saturating_sub(1);
                    self.is_closed |= self.depth == 0;
                }
                _ => {}
            }
        }
        self
    }
}

/// The reassembly state of one tool call.
#[derive(Clone, Copy, Debug)]
struct Seen {
    index: Option<i64>,
    /// A hash of the call's id, stored instead of the id to bound memory use.
    id: Option<u64>,
    arguments: Nesting,
    /// Whether the name was repeated after the arguments ended, which may start another call to
    /// that function.
    is_named_again: bool,
}

/// Reassembles the tool calls of one choice.
#[derive(Clone, Debug, Default)]
pub(crate) struct Joiner(Vec<Seen>);

fn hash(id: &str) -> Option<u64> {
    let mut hasher = DefaultHasher::new();
    id.hash(&mut hasher);
    (!id.is_empty()).then(|| hasher.finish())
}

impl Joiner {
    /// Returns the delta that `fragment` adds to `calls`, in OpenAI's numbering. The caller must
    /// apply it before the next fragment. If `is_complete` is set, the fragment is always a new
    /// call.
    pub(crate) fn join(
        &mut self,
        calls: &[ToolCall],
        mut piece: Piece,
        is_whole: bool,
    ) -> Option<ToolCall> {
        let id = hash(&piece.id);
        if id.is_none() && piece.name.is_empty() && piece.arguments.is_empty() {
            return None;
        }
        let unseen =
            Seen { index: None, id: None, arguments: Nesting::default(), is_named_again: false };
        self.0.resize(calls.len(), unseen);
        if let Some(at) = self.nearest(&piece, id).filter(|_| !is_whole) {
            let (seen, call) = (&mut self.0[at], &calls[at]);
            if seen.is_continued_by(call, &piece, id) {
                return seen.extend(call, piece, id);
            }
            if piece.name.is_empty() && seen.is_named_again {
                piece.name.clone_from(&call.name);
            }
        }
        let arguments = Nesting::default().after(&piece.arguments);
        self.0.push(Seen { index: piece.index, id, arguments, ..unseen });
        // Tool results refer to calls by id, so replace a missing or duplicate id.
        let ids = (calls.len() + 1..).map(|number| format!("call_{number}"));
        let is_free = |id: &String| !id.is_empty() && calls.iter().all(|call| call.id != *id);
        let id = std::iter::once(piece.id).chain(ids).find(is_free)?;
        Some(ToolCall { index: calls.len(), id, name: piece.name, arguments: piece.arguments })
    }

    /// Returns the index of the only call that the fragment may continue.
    fn nearest(&self, piece: &Piece, id: Option<u64>) -> Option<usize> {
        let has_id = |seen: &Seen| id.is_some() && seen.id == id;
        let has_index = |seen: &Seen| piece.index.is_some() && seen.index == piece.index;
        let both = self.0.iter().rposition(|seen| has_id(seen) && has_index(seen));
        let by_id = self.0.iter().rposition(has_id);
        let by_index = self.0.iter().rposition(has_index);
        let last = self.0.len().checked_sub(1)?;
        if !piece.name.is_empty() {
            return if piece.index.is_some() { both.or(by_index) } else { by_id.or(Some(last)) };
        }
        if id.is_some() {
            return both.or(by_id).or(by_index).or(piece.index.is_none().then_some(last));
        }
        // SGLang may send a call's name and its arguments under different indices.
        let is_open = |at: &usize| !self.0[*at].arguments.is_closed;
        let is_blank = piece.arguments.trim_ascii().is_empty();
        let fitting = by_index.filter(|at| is_open(at) || is_blank || self.0[*at].is_named_again);
        let open = Some(last).filter(|at| is_open(at) || piece.index.is_none());
        fitting.or(open).or(by_index)
    }
}

impl Seen {
    fn is_continued_by(&self, call: &ToolCall, piece: &Piece, id: Option<u64>) -> bool {
        let Nesting { has_begun, is_closed, .. } = self.arguments;
        let (is_named, has_arguments) = (!piece.name.is_empty(), !piece.arguments.is_empty());
        let has_other_name = is_named && !call.name.is_empty() && piece.name != call.name;
        let is_value = || Nesting::default().after(&piece.arguments).is_closed;
        if id.is_some() && self.id.is_some() && id != self.id {
            // Some servers generate a new id for each fragment.
            let goes_on = has_arguments && (has_begun || !is_named || !is_value());
            return !has_other_name && !is_closed && goes_on;
        }
        if has_other_name {
            // The name itself may be split across fragments.
            return !has_begun && piece.index.is_some() && (self.id.is_some() || !has_arguments);
        }
        if !is_closed || call.name.is_empty() {
            return true;
        }
        if id.is_some() && id == self.id && piece.arguments == call.arguments {
            return true;
        }
        let begins = piece.arguments.trim_ascii_start().starts_with(['{', '[']);
        let has_first_id = id.is_some() && self.id.is_none();
        !(is_named && has_first_id || begins && (is_named || self.is_named_again))
    }

    /// Returns the delta that the fragment adds to this call, without a repeated name or arguments.
    fn extend(&mut self, call: &ToolCall, mut piece: Piece, id: Option<u64>) -> Option<ToolCall> {
        self.id = self.id.or(id);
        if piece.name == call.name {
            self.is_named_again |= self.arguments.is_closed && !piece.name.is_empty();
            piece.name.clear();
        }
        if self.arguments.is_closed && piece.arguments == call.arguments {
            piece.arguments.clear();
        }
        self.arguments = self.arguments.after(&piece.arguments);
        let Piece { name, arguments, .. } = piece;
        let adds = !name.is_empty() || !arguments.is_empty();
        adds.then(|| ToolCall { index: call.index, id: String::new(), name, arguments })
    }
}
