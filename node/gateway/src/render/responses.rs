//! Renders the Responses API, as one response or as events. Every output item stays open until the
//! receipt is verified.

use ganglion_openai::{Choice, Delta, Finish, ToolCall, Usage, UsageDetails, sse};
use serde_json::{Map, Value, json};

use super::Meta;
use crate::Answer;
use crate::http::ApiError;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Item {
    Reasoning,
    Message,
    /// A function call, by its index among the tool calls.
    Call(usize),
}

#[derive(Debug)]
pub(crate) struct Responses {
    meta: Meta,
    echo: Map<String, Value>,
    /// The output items, in the order in which they began.
    items: Vec<Item>,
    events: u64,
}

fn part(item: Item, text: &str) -> Value {
    match item {
        Item::Reasoning => json!({"type": "reasoning_text", "text": text}),
        _ => json!({"type": "output_text", "text": text, "annotations": [], "logprobs": []}),
    }
}

fn text(item: Item, choice: &Choice) -> &str {
    match item {
        Item::Reasoning => &choice.reasoning,
        Item::Message => &choice.content,
        Item::Call(index) => &choice.tool_calls[index].arguments,
    }
}

fn status(choice: &Choice) -> &'static str {
    if matches!(choice.finish, Some(Finish::Stop | Finish::ToolCalls)) {
        "completed"
    } else {
        "incomplete"
    }
}

fn usage(usage: Usage, details: UsageDetails) -> Value {
    json!({
        "input_tokens": usage.prompt_tokens,
        "input_tokens_details": {"cached_tokens": details.cached_tokens, "cache_write_tokens": 0},
        "output_tokens": usage.completion_tokens,
        "output_tokens_details": {"reasoning_tokens": details.reasoning_tokens},
        "total_tokens": usage.total(),
    })
}

impl Responses {
    pub(super) const fn new(echo: Map<String, Value>, meta: Meta) -> Self {
        Self { meta, echo, items: Vec::new(), events: 0 }
    }

    fn id(&self, item: Item) -> String {
        match item {
            Item::Reasoning => format!("rs_{}", self.meta.id),
            Item::Message => format!("msg_{}", self.meta.id),
            Item::Call(index) => format!("fc_{}{index}", self.meta.id),
        }
    }

    /// Renders an output item. `text` is `None` for an item that has just been opened.
    fn item(&self, item: Item, call: Option<&ToolCall>, text: Option<&str>, status: &str) -> Value {
        let id = self.id(item);
        let content = Vec::from_iter(text.map(|text| part(item, text)));
        match (item, call) {
            (Item::Reasoning, _) => {
                json!({"type": "reasoning", "id": id, "summary": [], "content": content, "status": status})
            }
            (_, None) => {
                json!({"type": "message", "id": id, "role": "assistant", "content": content, "status": status})
            }
            (_, Some(call)) => {
                let mut item = json!({
                    "type": "function_call", "id": id, "call_id": call.id, "name": call.name,
                    "arguments": text.unwrap_or_default(), "status": status,
                });
                if let Some(namespace) = self.namespace(&call.name) {
                    item["namespace"] = namespace.clone();
                }
                item
            }
        }
    }

    /// Returns the namespace in which the request declared a function.
    fn namespace(&self, function: &str) -> Option<&Value> {
        let mut tools = self.echo.get("tools")?.as_array()?.iter();
        tools.find(|tool| tool["name"] == function)?.get("namespace")
    }

    fn finished(&self, item: Item, choice: &Choice, status: &str) -> Value {
        let call = if let Item::Call(index) = item { choice.tool_calls.get(index) } else { None };
        self.item(item, call, Some(text(item, choice)), status)
    }

    fn response(&self, status: &str, output: Vec<Value>) -> Value {
        let mut response = json!({
            "id": format!("resp_{}", self.meta.id), "object": "response", "created_at": self.meta.created,
            "model": self.meta.model, "status": status, "error": null, "incomplete_details": null,
            "previous_response_id": null, "store": false, "background": false, "completed_at": null,
            "truncation": "disabled", "top_logprobs": 0, "max_tool_calls": null,
            "service_tier": "default",
        });
        response["output"] = output.into();
        // Open Responses requires `usage`, and OpenAI's schema forbids null.
        response["usage"] = usage(Usage::default(), UsageDetails::default());
        self.echo.iter().for_each(|(key, value)| response[key] = value.clone());
        response
    }

    fn complete(&self, answer: &Answer) -> Value {
        let choice = &answer.output.choices()[0];
        let output = self.items.iter().map(|item| self.finished(*item, choice, status(choice)));
        let mut response = self.response(status(choice), output.collect());
        match choice.finish {
            Some(Finish::Length) => {
                response["incomplete_details"] = json!({"reason": "max_output_tokens"})
            }
            Some(Finish::ContentFilter) => {
                response["incomplete_details"] = json!({"reason": "content_filter"})
            }
            _ => response["completed_at"] = (ganglion_base::units::now_ms() / 1_000).into(),
        }
        response["usage"] = usage(answer.output.usage, answer.output.usage_details());
        response["ganglion"] = json!(answer.signed);
        response
    }

    pub(super) fn whole(&mut self, answer: &Answer) -> Value {
        let choice = &answer.output.choices()[0];
        let has_message = !choice.content.is_empty() || choice.tool_calls.is_empty();
        self.items.extend((!choice.reasoning.is_empty()).then_some(Item::Reasoning));
        self.items.extend(has_message.then_some(Item::Message));
        self.items.extend((0..choice.tool_calls.len()).map(Item::Call));
        self.complete(answer)
    }

    fn event(&mut self, name: &str, mut event: Value, out: &mut Vec<u8>) {
        event["type"] = name.into();
        event["sequence_number"] = self.events.into();
        self.events += 1;
        sse::write(out, Some(name), &event);
    }

    /// Appends an event about the content of the item at `index`.
    fn item_event(&mut self, index: usize, name: &str, mut event: Value, out: &mut Vec<u8>) {
        let item = self.items[index];
        event["item_id"] = self.id(item).into();
        event["output_index"] = index.into();
        if !matches!(item, Item::Call(_)) {
            event["content_index"] = 0.into();
        }
        if name.starts_with("response.output_text") {
            event["logprobs"] = json!([]);
        }
        self.event(name, event, out);
    }

    fn begin(&mut self, out: &mut Vec<u8>) {
        if self.events == 0 {
            for name in ["response.created", "response.in_progress"] {
                let response = self.response("in_progress", Vec::new());
                self.event(name, json!({"response": response}), out);
            }
        }
    }

    /// Returns an item's output index, first appending its opening events if it is new.
    fn open(&mut self, item: Item, call: Option<&ToolCall>, out: &mut Vec<u8>) -> usize {
        if let Some(index) = self.items.iter().position(|open| *open == item) {
            return index;
        }
        self.begin(out);
        let index = self.items.len();
        self.items.push(item);
        let added =
            json!({"output_index": index, "item": self.item(item, call, None, "in_progress")});
        self.event("response.output_item.added", added, out);
        if call.is_none() {
            self.item_event(
                index,
                "response.content_part.added",
                json!({"part": part(item, "")}),
                out,
            );
        }
        index
    }

    pub(super) fn delta(&mut self, delta: &Delta, out: &mut Vec<u8>) {
        for (item, name, text) in [
            (Item::Reasoning, "response.reasoning_text.delta", &delta.reasoning),
            (Item::Message, "response.output_text.delta", &delta.content),
        ] {
            if !text.is_empty() {
                let index = self.open(item, None, out);
                self.item_event(index, name, json!({"delta": text}), out);
            }
        }
        for call in &delta.tool_calls {
            let index = self.open(Item::Call(call.index), Some(call), out);
            if !call.arguments.is_empty() {
                self.item_event(
                    index,
                    "response.function_call_arguments.delta",
                    json!({"delta": call.arguments}),
                    out,
                );
            }
        }
    }

    pub(super) fn end(&mut self, answer: &Answer, out: &mut Vec<u8>) {
        let choice = &answer.output.choices()[0];
        if choice.tool_calls.is_empty() {
            self.open(Item::Message, None, out);
        }

        for (index, item) in self.items.clone().into_iter().enumerate() {
            let text = text(item, choice);
            if let Item::Call(call) = item {
                let done = json!({"name": choice.tool_calls[call].name, "arguments": text});
                self.item_event(index, "response.function_call_arguments.done", done, out);
            } else {
                let name = if item == Item::Message {
                    "response.output_text.done"
                } else {
                    "response.reasoning_text.done"
                };
                self.item_event(index, name, json!({"text": text}), out);
                let done = json!({"part": part(item, text)});
                self.item_event(index, "response.content_part.done", done, out);
            }

            let done =
                json!({"output_index": index, "item": self.finished(item, choice, status(choice))});
            self.event("response.output_item.done", done, out);
        }

        let name = format!("response.{}", status(choice));
        self.event(&name, json!({"response": self.complete(answer)}), out);
    }

    pub(super) fn fail(&mut self, answer: Option<&Answer>, error: &ApiError, out: &mut Vec<u8>) {
        self.begin(out);
        let items =
            answer.into_iter().flat_map(|answer| answer.output.choices()).flat_map(|choice| {
                self.items.iter().map(|item| self.finished(*item, choice, "incomplete"))
            });
        let mut response = self.response("failed", items.collect());
        // Coding agents shorten their history on `context_length_exceeded`, and retry on
        // `server_error`.
        let code =
            if error.code == "context_length_exceeded" { error.code } else { "server_error" };
        response["error"] = json!({"code": code, "message": error.message});
        self.event("response.failed", json!({"response": response}), out);
        let event = json!({"code": error.code, "message": error.message, "param": null, "error": error.json()});
        self.event("error", event, out);
    }
}
