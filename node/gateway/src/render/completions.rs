//! Renders chat completions and legacy completions, as one response or as chunks.

use ganglion_openai::{Choice, Delta, Finish, Logprob, Output, Request, Route, ToolCall, sse};
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::Meta;
use crate::Answer;
use crate::receipt::Signed;

#[derive(Debug)]
pub(crate) struct Completions {
    meta: Meta,
    is_chat: bool,
    include_usage: bool,
    /// The streaming progress of each choice.
    sent: Vec<Sent>,
    /// The cached bytes before and after the text, in a text-only chunk of choice 0.
    template: Option<(Vec<u8>, Vec<u8>)>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Sent {
    role: bool,
    tool_calls: usize,
    /// The next `text_offset` of legacy log-probabilities, in characters.
    offset: usize,
}

/// A response or a chunk.
#[derive(Debug, Serialize)]
struct Envelope<'a, C> {
    id: &'a str,
    object: &'static str,
    created: u64,
    model: &'a str,
    choices: &'a [C],
    #[serde(skip_serializing_if = "Option::is_none")]
    usage: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ganglion: Option<&'a Signed>,
}

#[derive(Debug, Default, Serialize)]
struct Piece<'a> {
    index: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    delta: Option<Message<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<&'a str>,
    logprobs: Value,
    finish_reason: Option<Finish>,
}

#[derive(Debug, Default, Serialize)]
struct Message<'a> {
    #[serde(skip_serializing_if = "str::is_empty")]
    role: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    content: Option<&'a str>,
    #[serde(skip_serializing_if = "str::is_empty")]
    reasoning_content: &'a str,
    /// A copy of `reasoning_content`, because clients read one field or the other.
    #[serde(skip_serializing_if = "str::is_empty")]
    reasoning: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    refusal: &'a str,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tool_calls: Vec<Value>,
}

fn usage(output: &Output) -> Value {
    let counts = output.usage;
    let mut usage = json!({"prompt_tokens": counts.prompt_tokens, "completion_tokens": counts.completion_tokens, "total_tokens": counts.total()});
    output.usage_details().add_to(&mut usage);
    usage
}

fn non_empty(text: &str) -> Option<&str> {
    Some(text).filter(|text| !text.is_empty())
}

fn tool_call(call: &ToolCall) -> Value {
    json!({"id": call.id, "type": "function", "function": {"name": call.name, "arguments": call.arguments}})
}

/// Renders a tool call delta. A call's first delta has all fields, and later ones only those that
/// grow.
fn tool_call_piece(call: &ToolCall, sent: &mut Sent) -> Value {
    let mut piece = if call.index >= sent.tool_calls {
        tool_call(call)
    } else {
        json!({"function": {"arguments": call.arguments}})
    };
    sent.tool_calls = sent.tool_calls.max(call.index + 1);

    piece["index"] = call.index.into();
    if let Some(id) = non_empty(&call.id) {
        piece["id"] = id.into();
    }
    if let Some(name) = non_empty(&call.name) {
        piece["function"]["name"] = name.into();
    }
    piece
}

impl Completions {
    pub(super) fn new(request: &Request, meta: Meta) -> Self {
        let is_chat = request.route == Route::Chat;
        let meta = Meta {
            id: format!("{}-{}", if is_chat { "chatcmpl" } else { "cmpl" }, meta.id),
            ..meta
        };
        Self {
            meta,
            is_chat,
            include_usage: request.include_usage,
            template: None,
            sent: vec![Sent::default(); request.count()],
        }
    }

    fn envelope<'a, C>(&'a self, chat_object: &'static str, choices: &'a [C]) -> Envelope<'a, C> {
        let Meta { id, model, created } = &self.meta;
        let object = if self.is_chat { chat_object } else { "text_completion" };
        Envelope { id, object, created: *created, model, choices, usage: None, ganglion: None }
    }

    fn logprobs(&mut self, index: usize, tokens: &[Logprob]) -> Value {
        if tokens.is_empty() {
            return Value::Null;
        }
        if self.is_chat {
            let entry = |token: &Logprob| json!({"token": token.token, "logprob": token.logprob, "bytes": token.bytes});
            let content = tokens.iter().map(|token| {
                let mut own = entry(token);
                own["top_logprobs"] = token.top_logprobs.iter().map(entry).collect();
                own
            });
            return json!({"content": content.collect::<Value>(), "refusal": null});
        }

        let offset = &mut self.sent[index].offset;
        let mut advance =
            |token: &Logprob| std::mem::replace(offset, *offset + token.token.chars().count());
        let top = |token: &Logprob| -> Map<_, _> {
            token.top_logprobs.iter().map(|top| (top.token.clone(), top.logprob.into())).collect()
        };
        json!({
            "tokens": tokens.iter().map(|entry| entry.token.as_str()).collect::<Value>(),
            "token_logprobs": tokens.iter().map(|entry| entry.logprob).collect::<Value>(),
            "top_logprobs": tokens.iter().map(top).collect::<Value>(),
            "text_offset": tokens.iter().map(&mut advance).collect::<Value>(),
        })
    }

    fn choice(&mut self, index: usize, choice: &Choice) -> Value {
        let logprobs = self.logprobs(index, &choice.logprobs);
        let mut whole =
            json!({"index": index, "logprobs": logprobs, "finish_reason": choice.finish});
        if !self.is_chat {
            whole["text"] = choice.content.as_str().into();
            return whole;
        }
        let is_text = choice.tool_calls.is_empty() && choice.refusal.is_empty();
        let content = non_empty(&choice.content).or(is_text.then_some(""));
        let mut message =
            json!({"role": "assistant", "content": content, "refusal": non_empty(&choice.refusal)});
        if let Some(text) = non_empty(&choice.reasoning) {
            message["reasoning_content"] = text.into();
            message["reasoning"] = text.into();
        }
        if !choice.tool_calls.is_empty() {
            message["tool_calls"] = choice.tool_calls.iter().map(tool_call).collect();
        }
        whole["message"] = message;
        whole
    }

    pub(super) fn whole(&mut self, answer: &Answer) -> Vec<u8> {
        let choices = answer.output.choices().iter().enumerate();
        let choices: Vec<_> = choices.map(|(index, choice)| self.choice(index, choice)).collect();
        let usage = Some(usage(&answer.output));
        let ganglion = answer.signed.as_ref();
        let whole = Envelope { usage, ganglion, ..self.envelope("chat.completion", &choices) };
        serde_json::to_vec(&whole).expect("a response is plain data")
    }

    fn chunk(&self, piece: Piece<'_>, ganglion: Option<&Signed>, out: &mut Vec<u8>) {
        let usage = (self.is_chat && self.include_usage).then_some(Value::Null);
        sse::write(
            out,
            None,
            &Envelope { usage, ganglion, ..self.envelope("chat.completion.chunk", &[piece]) },
        );
    }

    /// Sends the role-only first chunk of each choice through `up_to`, unless already sent. Clients
    /// rely on that chunk, and on choices starting in order.
    fn begin(&mut self, up_to: usize, out: &mut Vec<u8>) {
        for index in 0..=up_to {
            if self.is_chat && !std::mem::replace(&mut self.sent[index].role, true) {
                let delta =
                    Some(Message { role: "assistant", content: Some(""), ..Message::default() });
                self.chunk(Piece { index, delta, ..Piece::default() }, None, out);
            }
        }
    }

    pub(super) fn delta(&mut self, delta: &Delta, out: &mut Vec<u8>) {
        self.begin(delta.index, out);
        if delta.index > 0 || !delta.is_text() {
            return self.any_delta(delta, out);
        }
        // Fast path: nearly all chunks differ only in their text, so reuse a serialised template.
        let (before, after) = self.template.take().unwrap_or_else(|| {
            const MARK: &[u8] = br#""\u0000""#;
            let mut chunk = Vec::new();
            self.any_delta(&Delta { content: "\0".into(), ..Delta::default() }, &mut chunk);
            let at = chunk
                .windows(MARK.len())
                .rposition(|bytes| bytes == MARK)
                .expect("the chunk contains the marker");
            (chunk[..at].to_vec(), chunk[at + MARK.len()..].to_vec())
        });
        out.extend_from_slice(&before);
        sse::write_json(out, &delta.content);
        out.extend_from_slice(&after);
        self.template = Some((before, after));
    }

    fn any_delta(&mut self, delta: &Delta, out: &mut Vec<u8>) {
        let index = delta.index;
        let message = Message {
            role: "",
            content: non_empty(&delta.content),
            reasoning_content: &delta.reasoning,
            reasoning: &delta.reasoning,
            refusal: &delta.refusal,
            tool_calls: delta
                .tool_calls
                .iter()
                .map(|call| tool_call_piece(call, &mut self.sent[index]))
                .collect(),
        };
        let text = (!self.is_chat).then_some(&*delta.content);
        let logprobs = self.logprobs(index, &delta.logprobs);
        self.chunk(
            Piece {
                index,
                delta: self.is_chat.then_some(message),
                text,
                logprobs,
                finish_reason: None,
            },
            None,
            out,
        );
    }

    pub(super) fn end(&mut self, answer: &Answer, out: &mut Vec<u8>) {
        for (index, choice) in answer.output.choices().iter().enumerate() {
            self.begin(index, out);
            let delta = self.is_chat.then(Message::default);
            let text = (!self.is_chat).then_some("");
            let piece =
                Piece { index, delta, text, logprobs: Value::Null, finish_reason: choice.finish };
            self.chunk(piece, answer.signed.as_ref(), out);
        }
        if self.include_usage {
            let usage = Some(usage(&answer.output));
            sse::write(
                out,
                None,
                &Envelope::<Value> { usage, ..self.envelope("chat.completion.chunk", &[]) },
            );
        }
        out.extend_from_slice(b"data: [DONE]\n\n");
    }
}
