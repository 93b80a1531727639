//! Parses the responses of model servers and workers, in all their dialects, into an [`Output`].

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::output::{IMPOSSIBLE, or_default};
use crate::tool_calls::{Assembler, Fragment};
use crate::usage::UsageReport;
use crate::{Delta, Finish, Logprob, Output, OutputError, Route, Vector};

/// A response or a chunk of one.
#[derive(Debug, Default, Deserialize)]
struct Reply {
    choices: Option<Vec<ReplyChoice>>,
    data: Option<Vec<Embedding>>,
    usage: Option<Box<UsageReport>>,
    error: Option<Box<RawValue>>,
    /// Some servers report an error as a top-level HTTP status in this field, without an `error`
    /// object.
    code: Option<Box<RawValue>>,
}

impl Reply {
    fn is_error(&self) -> bool {
        let is_blank = |error: &RawValue| matches!(error.get(), "false" | "{}" | r#""""#);
        let status = |code: &RawValue| code.get().trim_matches('"').parse::<u16>().ok();
        self.error.as_deref().is_some_and(|error| !is_blank(error))
            || self.code.as_deref().and_then(status).is_some_and(|code| (400..600).contains(&code))
    }
}

#[derive(Debug, Deserialize)]
struct Embedding {
    index: Option<usize>,
    embedding: Vector,
}

#[derive(Debug, Default, Deserialize)]
struct ReplyChoice {
    index: Option<usize>,
    delta: Option<ReplyMessage>,
    // `message` and `logprobs` are boxed, because chunks rarely have them and are moved often.
    message: Option<Box<ReplyMessage>>,
    text: Option<String>,
    logprobs: Option<Box<Logprobs>>,
    finish_reason: Option<String>,
}

#[derive(Debug, Default, Deserialize)]
struct ReplyMessage {
    content: Option<String>,
    reasoning_content: Option<String>,
    reasoning: Option<String>,
    refusal: Option<String>,
    tool_calls: Option<Vec<ReplyCall>>,
    /// Only workers put the finish reason inside the message.
    finish_reason: Option<String>,
}

#[derive(Debug, Deserialize)]
struct ReplyCall {
    index: Option<i64>,
    id: Option<String>,
    #[serde(default, deserialize_with = "or_default")]
    function: ReplyFunction,
}

#[derive(Debug, Default, Deserialize)]
struct ReplyFunction {
    name: Option<String>,
    /// The arguments, either as a string of JSON text or as inline JSON.
    arguments: Option<Box<RawValue>>,
}

impl ReplyCall {
    fn into_fragment(self) -> Result<Fragment, OutputError> {
        let arguments = match self.function.arguments.as_deref().map(RawValue::get) {
            Some(string) if string.starts_with('"') => parse(string.as_bytes())?,
            json => json.unwrap_or_default().to_owned(),
        };
        let id = self.id.unwrap_or_default();
        let name = self.function.name.unwrap_or_default();
        Ok(Fragment { index: self.index, id, name, arguments })
    }
}

/// Log-probabilities in either the chat or the legacy completions format.
#[derive(Debug, Deserialize)]
struct Logprobs {
    content: Option<Vec<Logprob>>,
    tokens: Option<Vec<String>>,
    token_logprobs: Option<Vec<Option<f64>>>,
    top_logprobs: Option<Vec<Option<BTreeMap<String, f64>>>>,
}

impl Logprobs {
    fn into_list(self) -> Vec<Logprob> {
        let entry =
            |(token, logprob)| Logprob { token, logprob, bytes: None, top_logprobs: Vec::new() };
        let mut tops = self.top_logprobs.into_iter().flatten();
        let legacy = self.tokens.into_iter().flatten().zip(self.token_logprobs.unwrap_or_default());
        let legacy = legacy.map(|(token, logprob)| Logprob {
            top_logprobs: tops.next().flatten().into_iter().flatten().map(entry).collect(),
            ..entry((token, logprob.unwrap_or(IMPOSSIBLE)))
        });
        self.content.unwrap_or_else(|| legacy.collect())
    }
}

fn parse<'a, T: Deserialize<'a>>(json: &'a [u8]) -> Result<T, OutputError> {
    // Validating UTF-8 once is faster than validating each JSON string.
    let json = std::str::from_utf8(json).map_err(|_| OutputError::Malformed)?;
    serde_json::from_str(json).map_err(|_| OutputError::Malformed)
}

fn finish(reason: Option<String>) -> Result<Option<Finish>, OutputError> {
    let Some(mut reason) = reason else { return Ok(None) };
    reason.make_ascii_lowercase();
    Ok(Some(match reason.as_str() {
        "" | "null" => return Ok(None),
        "stop" | "eos" | "eos_token" | "end_turn" | "stop_sequence" => Finish::Stop,
        // vLLM reports `repetition` when it cuts off an answer that repeats itself.
        "length" | "max_tokens" | "model_length" | "repetition" => Finish::Length,
        "tool_calls" | "tool_call" | "tool_use" | "function_call" => Finish::ToolCalls,
        "content_filter" => Finish::ContentFilter,
        // Any other reason is a failure, such as vLLM's `abort` and `error`.
        _ => return Err(OutputError::Failed),
    }))
}

impl Output {
    /// Adds a server's response, or one chunk of it, and appends the new output to `deltas`.
    ///
    /// # Errors
    /// Fails if the response is malformed, too large, or reports an error.
    pub fn parse_reply(&mut self, json: &[u8], deltas: &mut Vec<Delta>) -> Result<(), OutputError> {
        self.add_reply(parse(json)?, deltas)
    }

    /// Adds a worker's chunk: a string, a delta object, or a chunk in a server's format.
    ///
    /// # Errors
    /// See [`Self::parse_reply`].
    pub fn parse_chunk(&mut self, json: &[u8], deltas: &mut Vec<Delta>) -> Result<(), OutputError> {
        self.add_reply(worker_reply(json)?, deltas)
    }

    /// Adds a worker's final output. If chunks came before, only its finish reasons and usage are
    /// used.
    ///
    /// # Errors
    /// See [`Self::parse_reply`].
    pub fn parse_result(
        &mut self,
        json: &[u8],
        deltas: &mut Vec<Delta>,
    ) -> Result<(), OutputError> {
        if self.route == Route::Embeddings {
            return match json.trim_ascii_start().first() {
                Some(b'[') => self.set_vectors(parse(json)?),
                _ => self.parse_reply(json, deltas),
            };
        }

        let mut reply;
        if self.bytes() == 0 {
            reply = worker_reply(json)?;
        } else {
            reply = worker_reply(json).unwrap_or_default();
            for choice in reply.choices.iter_mut().flatten() {
                let index = choice.index;
                let finish_reason = choice.finish_reason.take();
                *choice = ReplyChoice { index, finish_reason, ..ReplyChoice::default() };
            }
        }

        let usage = reply.usage.take();
        self.add_reply(reply, deltas)?;
        if let Some(usage) = usage {
            self.count_total(&usage);
        }
        for choice in self.choices.iter_mut().filter(|choice| choice.finish.is_none()) {
            choice.finish = Some(choice.normalise_finish(Finish::Stop));
        }
        Ok(())
    }

    /// Serialises the output as a worker's result, without log-probabilities.
    /// [`Self::parse_result`] reads it back.
    #[must_use]
    pub fn to_result(&self) -> Vec<u8> {
        if self.route == Route::Embeddings {
            let vectors: Vec<_> = self.vectors().iter().map(Vector::values).collect();
            return serde_json::to_vec(&vectors).expect("vectors are plain data");
        }
        let choices = self.choices.iter().enumerate().map(|(index, choice)| {
            let mut message = json!({"role": "assistant", "content": choice.content});
            let calls = choice.tool_calls.iter().map(|call| {
                json!({"id": call.id, "type": "function", "function": {"name": call.name, "arguments": call.arguments}})
            });
            let texts = [("reasoning_content", &choice.reasoning), ("refusal", &choice.refusal)];
            for (name, text) in texts.into_iter().filter(|(_, text)| !text.is_empty()) {
                message[name] = Value::from(text.as_str());
            }
            if !choice.tool_calls.is_empty() {
                message["tool_calls"] = calls.collect();
            }
            json!({"index": index, "message": message, "finish_reason": choice.finish})
        });
        let mut usage = json!(self.usage);
        self.usage_details().add_to(&mut usage);
        json!({"choices": choices.collect::<Vec<_>>(), "usage": usage}).to_string().into_bytes()
    }

    fn add_reply(&mut self, reply: Reply, deltas: &mut Vec<Delta>) -> Result<(), OutputError> {
        if reply.is_error() {
            return Err(OutputError::Failed);
        }
        if let Some(mut data) = reply.data {
            data.sort_by_key(|item| item.index);
            if data.iter().enumerate().any(|(at, item)| item.index.is_some_and(|index| index != at))
            {
                return Err(OutputError::Malformed);
            }
            self.set_vectors(data.into_iter().map(|item| item.embedding).collect())?;
        }
        let choices = reply.choices.unwrap_or_default();
        let only = (choices.len() == 1).then(|| choices[0].index.unwrap_or(0));
        let is_several = choices.len() > 1;
        for (position, mut choice) in choices.into_iter().enumerate() {
            let index = choice.index.unwrap_or(position);
            let reason = finish(choice.finish_reason.take())?;
            self.add_choice(index, choice, deltas)?;
            if reason.is_some() {
                self.tally.ended = Some(index);
            }
            let choice = self.choice(index)?;
            // A later `stop` must not override the finish reason of a truncated answer.
            let cut =
                choice.finish.filter(|old| matches!(old, Finish::Length | Finish::ContentFilter));
            choice.finish =
                cut.or(reason).or(choice.finish).map(|reason| choice.normalise_finish(reason));
        }
        match reply.usage {
            Some(usage) if is_several || self.route == Route::Embeddings => {
                self.count_total(&usage)
            }
            Some(usage) => self.count_usage(&usage, only),
            None => {}
        }
        Ok(())
    }

    /// Adds a choice's output, omitting the fields that the route cannot represent.
    fn add_choice(
        &mut self,
        index: usize,
        choice: ReplyChoice,
        deltas: &mut Vec<Delta>,
    ) -> Result<(), OutputError> {
        let is_complete = choice.delta.is_none();
        let message =
            choice.delta.or_else(|| choice.message.map(|message| *message)).unwrap_or_default();
        let either = |preferred: Option<String>, other: Option<String>| {
            preferred.filter(|text| !text.is_empty()).or(other).unwrap_or_default()
        };
        let mut delta = Delta {
            index,
            content: either(message.content, choice.text),
            logprobs: choice.logprobs.map_or_default(|logprobs| logprobs.into_list()),
            ..Delta::default()
        };

        let refusal = message.refusal.unwrap_or_default();
        let mut calls = message.tool_calls;
        let reasoning = either(message.reasoning_content, message.reasoning);
        match self.route {
            Route::Chat => (delta.reasoning, delta.refusal) = (reasoning, refusal),
            Route::Responses => {
                delta.content.push_str(&refusal);
                delta.reasoning = reasoning;
                delta.logprobs = Vec::new();
            }
            Route::Completions | Route::Embeddings => calls = None,
        }

        if delta.bytes() > 0 {
            self.add(&delta)?;
            deltas.push(delta);
        }

        for call in calls.into_iter().flatten() {
            self.choice(index)?;
            self.assemblers.resize_with(self.choices.len(), Assembler::default);
            let known = &self.choices[index].tool_calls;
            let fragment = call.into_fragment()?;
            if let Some(call) = self.assemblers[index].join(known, fragment, is_complete) {
                let delta = Delta { index, tool_calls: vec![call], ..Delta::default() };
                self.add(&delta)?;
                deltas.push(delta);
            }
        }
        Ok(())
    }
}

/// Parses a worker's string or message into a server reply with one choice.
fn worker_reply(json: &[u8]) -> Result<Reply, OutputError> {
    let mut reply = Reply::default();
    let mut message = ReplyMessage::default();
    match json.trim_ascii_start().first() {
        Some(b'"') => message.content = Some(parse(json)?),
        Some(b'{') => {
            reply = parse(json)?;
            if reply.choices.is_some() {
                return Ok(reply);
            }
            message = parse(json)?;
        }
        _ => return Err(OutputError::Malformed),
    }
    let finish_reason = message.finish_reason.take();
    let choice = ReplyChoice { delta: Some(message), finish_reason, ..ReplyChoice::default() };
    Ok(Reply { choices: Some(vec![choice]), ..reply })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Request, Usage};

    fn output(route: Route, more: &str) -> Output {
        let body = format!(
            r#"{{"messages":[{{"role":"user","content":"x"}}],"prompt":"x","input":["a","b"]{more}}}"#
        );
        Output::new(&Request::parse(route, body.as_bytes()).unwrap(), 400)
    }

    fn read(mut output: Output, chunks: &[&str]) -> Result<Output, OutputError> {
        chunks.iter().try_for_each(|chunk| output.parse_reply(chunk.as_bytes(), &mut vec![]))?;
        output.reasons().map(|_| output)
    }

    #[test]
    fn tool_calls_are_joined_and_given_ids() {
        let call = |call: &str| format!(r#"{{"choices":[{{"delta":{{"tool_calls":[{call}]}}}}]}}"#);
        let chunks = [
            &call(r#"{"index":0,"id":"a","function":{"name":"f","arguments":"{"}}"#),
            &call(r#"{"index":0,"id":"a","function":{"arguments":"}"}}"#),
            &call(r#"{"function":{"name":"g","arguments":"[]"}}"#),
            r#"{"choices":[{"delta":{},"finish_reason":"stop"}]}"#,
        ];
        let choice = read(output(Route::Chat, ""), &chunks).unwrap().choices.remove(0);
        let calls =
            choice.tool_calls.iter().map(|c| format!("{} {} {}", c.id, c.name, c.arguments));
        assert_eq!(calls.collect::<Vec<_>>(), ["a f {}", "call_2 g []"]);
        assert_eq!(choice.finish, Some(Finish::ToolCalls));
    }

    #[test]
    fn usage_of_separate_choices_is_summed() {
        let end = |index| {
            let usage = r#"{"prompt_tokens":5,"completion_tokens":2}"#;
            format!(
                r#"{{"choices":[{{"index":{index},"finish_reason":"length"}}],"usage":{usage}}}"#
            )
        };
        let output = read(output(Route::Completions, r#","n":2"#), &[&end(1), &end(0)]).unwrap();
        assert_eq!(output.usage, Usage { prompt_tokens: 5, completion_tokens: 4 });
        let partial = read(self::output(Route::Completions, r#","n":2"#), &[&end(0)]);
        assert_eq!(partial.err(), Some(OutputError::Unsupported));
    }

    #[test]
    fn bad_replies_are_never_complete() {
        let long = format!(r#"{{"choices":[{{"text":"{}"}}]}}"#, "x".repeat(401));
        for (chunk, error) in [
            ("garbage", OutputError::Malformed),
            ("{}", OutputError::Incomplete),
            (r#"{"choices":[{"delta":{"content":"x"}}]}"#, OutputError::Incomplete),
            (r#"{"choices":[{"index":1,"finish_reason":"stop"}]}"#, OutputError::Malformed),
            (r#"{"choices":[{"finish_reason":"abort"}]}"#, OutputError::Failed),
            (r#"{"error":{"code":500}}"#, OutputError::Failed),
            (r#"{"choices":[{"delta":{"tool_calls":[{"id":9}]}}]}"#, OutputError::Malformed),
            (&long, OutputError::TooLarge),
        ] {
            assert_eq!(read(output(Route::Chat, ""), &[chunk]).err(), Some(error), "{chunk}");
        }
    }

    #[test]
    fn embeddings_are_ordered_and_checked() {
        let reply = |first: &str| {
            format!(
                r#"{{"data":[{{"index":1,"embedding":"AACAPw=="}},{{"index":0,"embedding":{first}}}]}}"#
            )
        };
        let embed = |more, first| read(output(Route::Embeddings, more), &[&reply(first)]);
        let output = embed("", "[0.5]").unwrap();
        assert_eq!(output.vectors().iter().map(Vector::values).collect::<Vec<_>>(), [[0.5], [1.0]]);
        assert_eq!(embed(r#","dimensions":2"#, "[0.5]").err(), Some(OutputError::Unsupported));
        for bad in ["[]", "[1,2]", "[1e99]", "\"AAA=\""] {
            assert_eq!(embed("", bad).err(), Some(OutputError::Malformed), "{bad}");
        }
    }

    #[test]
    fn a_workers_result_does_not_repeat_its_chunks() {
        for result in [r#""ab""#, r#"["a",{"content":"b"}]"#, r#"{"content":"ab"}"#] {
            let mut output = output(Route::Chat, "");
            let mut deltas = Vec::new();
            output.parse_chunk(br#""a""#, &mut deltas).unwrap();
            output.parse_chunk(br#"{"content":"b"}"#, &mut deltas).unwrap();
            output.parse_result(result.as_bytes(), &mut deltas).unwrap();
            assert_eq!((deltas.len(), output.choices[0].content.as_str()), (2, "ab"));
            assert_eq!(output.reasons(), Ok(vec![Finish::Stop]));
        }
    }
}
