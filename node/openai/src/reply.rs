//! Reads what model servers and workers answer, in all their dialects, into an [`Output`].

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;

use crate::output::or_default;
use crate::{Delta, Finish, Logprob, Output, OutputError, Route, ToolCall, Usage, Vector};

/// A response or a chunk of one.
#[derive(Debug, Default, Deserialize)]
struct Reply {
    choices: Option<Vec<ReplyChoice>>,
    data: Option<Vec<Embedding>>,
    usage: Option<Usage>,
    error: Option<IgnoredAny>,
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
    // Boxed, because chunks rarely have them and are moved often.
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
    /// Only in a worker's output.
    finish_reason: Option<String>,
}

#[derive(Debug, Deserialize)]
struct ReplyCall {
    index: Option<usize>,
    id: Option<String>,
    #[serde(default, deserialize_with = "or_default")]
    function: ReplyFunction,
}

#[derive(Debug, Default, Deserialize)]
struct ReplyFunction {
    name: Option<String>,
    arguments: Option<String>,
}

/// In the format of chat, or of legacy completions.
#[derive(Debug, Deserialize)]
struct Logprobs {
    content: Option<Vec<Logprob>>,
    tokens: Option<Vec<String>>,
    token_logprobs: Option<Vec<f64>>,
    top_logprobs: Option<Vec<BTreeMap<String, f64>>>,
}

impl Logprobs {
    fn into_list(self) -> Vec<Logprob> {
        let entry =
            |(token, logprob)| Logprob { token, logprob, bytes: None, top_logprobs: Vec::new() };
        let mut tops = self.top_logprobs.into_iter().flatten();
        let legacy = self.tokens.into_iter().flatten().zip(self.token_logprobs.unwrap_or_default());
        let legacy = legacy.map(|pair| Logprob {
            top_logprobs: tops.next().into_iter().flatten().map(entry).collect(),
            ..entry(pair)
        });
        self.content.unwrap_or_else(|| legacy.collect())
    }
}

fn parse<'a, T: Deserialize<'a>>(json: &'a [u8]) -> Result<T, OutputError> {
    // Checking the whole text once is faster than checking each string.
    let json = std::str::from_utf8(json).map_err(|_| OutputError::Malformed)?;
    serde_json::from_str(json).map_err(|_| OutputError::Malformed)
}

fn finish(reason: Option<&str>) -> Result<Option<Finish>, OutputError> {
    Ok(Some(match reason.unwrap_or_default() {
        "" => return Ok(None),
        "stop" | "eos" | "eos_token" | "end_turn" | "stop_sequence" => Finish::Stop,
        "length" => Finish::Length,
        "tool_calls" | "function_call" => Finish::ToolCalls,
        "content_filter" => Finish::ContentFilter,
        // Such as vLLM's `abort` and `error`.
        _ => return Err(OutputError::Failed),
    }))
}

impl Output {
    /// Adds a server's response, or one chunk of it, and appends what is new to `deltas`.
    ///
    /// # Errors
    /// If it is malformed, too large, or reports an error.
    pub fn parse_reply(&mut self, json: &[u8], deltas: &mut Vec<Delta>) -> Result<(), OutputError> {
        self.absorb(parse(json)?, deltas)
    }

    /// Adds a chunk of a worker: a string, a delta object, or a server's chunk.
    ///
    /// # Errors
    /// As [`Self::parse_reply`].
    pub fn parse_chunk(&mut self, json: &[u8], deltas: &mut Vec<Delta>) -> Result<(), OutputError> {
        self.absorb(worker_reply(json)?, deltas)
    }

    /// Adds a worker's final output. After chunks, only its finish reasons and usage are used.
    ///
    /// # Errors
    /// As [`Self::parse_reply`].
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
        let mut reply = if self.bytes() == 0 {
            worker_reply(json)?
        } else {
            worker_reply(json).unwrap_or_default()
        };
        if self.bytes() > 0 {
            for choice in reply.choices.iter_mut().flatten() {
                let (index, finish_reason) = (choice.index, choice.finish_reason.take());
                *choice = ReplyChoice { index, finish_reason, ..ReplyChoice::default() };
            }
        }
        // The result repeats the usage of its chunks.
        self.usage = reply.usage.take().unwrap_or(self.usage);
        self.absorb(reply, deltas)?;
        for choice in self.choices.iter_mut().filter(|choice| choice.finish.is_none()) {
            choice.finish = Some(choice.consistent(Finish::Stop));
        }
        Ok(())
    }

    /// The output as a worker's result, which [`Self::parse_result`] reads back. It has no log-probabilities.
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
            if !choice.tool_calls.is_empty() {
                message["tool_calls"] = calls.collect();
            }
            json!({"index": index, "message": message, "finish_reason": choice.finish})
        });
        json!({"choices": choices.collect::<Vec<_>>(), "usage": self.usage})
            .to_string()
            .into_bytes()
    }

    fn absorb(&mut self, reply: Reply, deltas: &mut Vec<Delta>) -> Result<(), OutputError> {
        if reply.error.is_some() {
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
        for (position, mut choice) in reply.choices.into_iter().flatten().enumerate() {
            let index = choice.index.unwrap_or(position);
            let reason = finish(choice.finish_reason.take().as_deref())?;
            let delta = self.delta(index, choice)?;
            if delta.bytes() > 0 {
                self.add(&delta)?;
                deltas.push(delta);
            }
            let choice = self.choice(index)?;
            choice.finish = reason.or(choice.finish).map(|reason| choice.consistent(reason));
        }
        if let Some(mut usage) = reply.usage {
            if self.count > 1 {
                // llama-server reports each choice on its own.
                let before = self.usage.completion_tokens;
                usage.completion_tokens = usage.completion_tokens.saturating_add(before);
            }
            self.usage = usage;
        }
        Ok(())
    }

    /// What a choice adds, without what the route cannot show.
    fn delta(&mut self, index: usize, choice: ReplyChoice) -> Result<Delta, OutputError> {
        let message =
            choice.delta.or_else(|| choice.message.map(|message| *message)).unwrap_or_default();
        let mut delta = Delta {
            index,
            content: message.content.or(choice.text).unwrap_or_default(),
            logprobs: choice.logprobs.map(|logprobs| logprobs.into_list()).unwrap_or_default(),
            ..Delta::default()
        };
        let refusal = message.refusal.unwrap_or_default();
        match self.route {
            Route::Chat => delta.refusal = refusal,
            Route::Responses => {
                (delta.content, delta.logprobs) = (delta.content + &refusal, vec![])
            }
            Route::Completions | Route::Embeddings => return Ok(delta),
        }
        delta.reasoning = message.reasoning_content.or(message.reasoning).unwrap_or_default();
        let mut count = self.choice(index)?.tool_calls.len();
        for ReplyCall { index, id, function } in message.tool_calls.into_iter().flatten() {
            let (name, arguments) = (function.name.unwrap_or_default(), function.arguments);
            // Without an index, a name starts the next call.
            let index = index.unwrap_or_else(|| count.saturating_sub(name.is_empty().into()));
            let mut call = ToolCall {
                index,
                arguments: arguments.unwrap_or_default(),
                name,
                id: String::new(),
            };
            if index >= count {
                count += 1;
                call.id = id.filter(|id| !id.is_empty()).unwrap_or_else(|| format!("call_{count}"));
            }
            let is_empty = call.id.is_empty() && call.name.is_empty() && call.arguments.is_empty();
            delta.tool_calls.extend((!is_empty).then_some(call));
        }
        Ok(delta)
    }
}

/// A worker's string or message as a server's reply with one choice.
fn worker_reply(json: &[u8]) -> Result<Reply, OutputError> {
    let (mut reply, mut message) = (Reply::default(), ReplyMessage::default());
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
    use crate::Request;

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
        let one = read(self::output(Route::Completions, r#","n":2"#), &[&end(0)]);
        assert_eq!(one.err(), Some(OutputError::Unsupported));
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
            (r#"{"choices":[{"delta":{"tool_calls":[{"index":9}]}}]}"#, OutputError::Malformed),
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
            let (mut output, mut deltas) = (output(Route::Chat, ""), Vec::new());
            output.parse_chunk(br#""a""#, &mut deltas).unwrap();
            output.parse_chunk(br#"{"content":"b"}"#, &mut deltas).unwrap();
            output.parse_result(result.as_bytes(), &mut deltas).unwrap();
            assert_eq!((deltas.len(), output.choices[0].content.as_str()), (2, "ab"));
            assert_eq!(output.reasons(), Ok(vec![Finish::Stop]));
        }
    }
}
