//! Randomised tests that the parsed answer does not depend on how a server splits it into chunks.

use serde_json::{Value, json};

use super::{Replay, Response};
use crate::{Choice, Finish, ToolCall};

const SEEDS: u64 = 400;
const TEXTS: [&str; 8] = ["a", " ", "é", "🦀", "\n\n", "data: [DONE]", "\"}", "\\"];
const KEEP_ALIVES: [&str; 5] =
    [": ping", "event: ping\ndata: 1", "data:", "data: {\"choices\":[]}", "retry: 5"];

struct Random(u64);

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) as usize % bound
    }

    fn flip(&mut self) -> bool {
        self.below(2) == 0
    }

    fn text(&mut self) -> String {
        (0..self.below(5)).map(|_| TEXTS[self.below(TEXTS.len())]).collect()
    }

    fn split<T: Clone>(&mut self, mut all: &[T]) -> Vec<Vec<T>> {
        let (longest, mut pieces) = ([1, 4, 60, 10_000][self.below(4)], Vec::new());
        while !all.is_empty() {
            let (piece, rest) = all.split_at(all.len().min(1 + self.below(longest)));
            pieces.push(piece.to_vec());
            all = rest;
        }
        pieces
    }

    fn pieces(&mut self, text: &str) -> Vec<String> {
        self.split(&text.chars().collect::<Vec<_>>()).into_iter().map(String::from_iter).collect()
    }

    /// Merges the lists and keeps the order within each.
    fn interleave(&mut self, mut lists: Vec<Vec<Value>>) -> Vec<Value> {
        std::iter::from_fn(|| {
            lists.retain(|list| !list.is_empty());
            let at = (!lists.is_empty()).then(|| self.below(lists.len()))?;
            Some(lists[at].remove(0))
        })
        .collect()
    }

    fn choice(&mut self) -> Choice {
        let call = |index| ToolCall {
            index,
            id: format!("call_{}", index + 1),
            name: ["f", "g"][self.below(2)].into(),
            arguments: json!({"a": [self.text(), {}]}).to_string(),
        };
        let tool_calls: Vec<_> = (0..3).map(call).collect();
        let tool_calls = tool_calls[..self.below(4)].to_vec();
        let end = if tool_calls.is_empty() { Finish::Stop } else { Finish::ToolCalls };
        let finish = Some(if self.below(4) == 0 { Finish::Length } else { end });
        let (content, reasoning) = (self.text(), self.text());
        Choice { content, reasoning, tool_calls, finish, ..Choice::default() }
    }

    fn call_deltas(&mut self, calls: &[ToolCall]) -> Vec<Value> {
        let (numbering, has_ids) = (self.below(6), self.flip());
        let [repeats_id, repeats_name, has_header] = [(); 3].map(|()| self.flip());
        let (mut firsts, mut rests) = (Vec::new(), Vec::new());
        for (call, at) in calls.iter().zip(0..) {
            let index = [Some(at), Some(at + 1), Some(at * 7), Some(0), Some(-1), None][numbering];
            let mut arguments = self.pieces(&call.arguments);
            arguments.splice(..0, has_header.then(String::new));
            let mut pieces = arguments.into_iter().enumerate().map(|(place, arguments)| {
                let id = (has_ids && (place == 0 || repeats_id)).then_some(&call.id);
                let name = (place == 0 || repeats_name).then_some(&call.name);
                let function = json!({"name": name, "arguments": arguments});
                json!({"tool_calls": [{"index": index, "id": id, "function": function}]})
            });
            firsts.extend(pieces.next());
            rests.push(pieces.collect::<Vec<_>>());
        }
        // Tool calls with distinct indices may be interleaved.
        if numbering < 3 && self.flip() {
            return [firsts, self.interleave(rests)].concat();
        }
        firsts
            .into_iter()
            .zip(rests)
            .flat_map(|(first, rest)| [vec![first], rest].concat())
            .collect()
    }

    /// Builds the chunks of one choice, with cumulative usage in each if `running` is set.
    fn chunks(&mut self, (index, choice): (usize, &Choice), running: bool) -> Vec<Value> {
        let name = ["reasoning", "reasoning_content"][self.below(2)];
        let mut deltas = vec![json!({"role": "assistant"})];
        deltas.extend(self.pieces(&choice.reasoning).iter().map(|text| json!({name: text})));
        deltas.extend(self.pieces(&choice.content).iter().map(|text| json!({"content": text})));
        deltas.extend(self.call_deltas(&choice.tool_calls));
        deltas.extend(self.flip().then(|| json!({})));
        let reports_stop = choice.finish == Some(Finish::ToolCalls) && self.flip();
        let (finish, last) =
            (if reports_stop { Some(Finish::Stop) } else { choice.finish }, deltas.len());
        let chunk = |(delta, place)| {
            let reason = if place == last { finish } else { None };
            let piece = json!({"index": index, "delta": delta, "finish_reason": reason});
            json!({"choices": [piece], "usage": running.then(|| usage(TOKENS * place / last))})
        };
        deltas.into_iter().zip(1..).map(chunk).collect()
    }

    fn stream(&mut self, choices: &[Choice]) -> String {
        // Usage styles: 0 cumulative, 1 cumulative plus a total, 2 only a total, 3 a count after
        // each choice.
        let counting = self.below(4);
        let lists = choices.iter().enumerate().map(|choice| self.chunks(choice, counting < 2));
        let lists = lists.collect();
        let (mut chunks, only) =
            (Vec::new(), |tokens| json!({"choices": [], "usage": usage(tokens)}));
        for chunk in self.interleave(lists) {
            let ends = !chunk["choices"][0]["finish_reason"].is_null();
            chunks.push(chunk);
            chunks.extend((ends && counting == 3).then(|| only(TOKENS)));
        }
        chunks.extend(matches!(counting, 1 | 2).then(|| only(TOKENS * choices.len())));
        let (mut text, field) =
            (String::new(), ["data: ", "data:", "event: message\ndata: "][self.below(3)]);
        for chunk in chunks {
            if self.below(5) == 0 {
                text += &format!("{}\n\n", KEEP_ALIVES[self.below(KEEP_ALIVES.len())]);
            }
            text += &format!("{field}{chunk}\n\n");
        }
        let text = match self.below(3) {
            0 => text + "data: [DONE]\n\n",
            1 => format!("\u{feff}{text}"),
            _ => text.trim_end().to_owned(),
        };
        text.replace('\n', ["\n", "\r\n", "\r"][self.below(3)])
    }

    fn plain(&mut self, choices: &[Choice]) -> String {
        let as_object = self.flip();
        let choice = |(index, choice): (usize, &Choice)| {
            let calls = choice.tool_calls.iter().map(|call| {
                let text = &call.arguments;
                let arguments: Value = if as_object { text.parse().unwrap() } else { json!(text) };
                json!({"id": call.id, "function": {"name": call.name, "arguments": arguments}})
            });
            let calls: Vec<_> = calls.collect();
            let message = json!({"content": choice.content, "reasoning": choice.reasoning, "tool_calls": calls});
            json!({"index": index, "message": message, "finish_reason": choice.finish})
        };
        let all: Vec<_> = choices.iter().enumerate().map(choice).collect();
        format!("\n{}", json!({"choices": all, "usage": usage(TOKENS * choices.len())}))
    }

    fn response(&mut self, choices: &[Choice]) -> Response {
        let text = if self.below(5) == 0 { self.plain(choices) } else { self.stream(choices) };
        let mut pieces = self.split(text.as_bytes());
        // Send the remainder as one chunk, to keep the test fast.
        let rest = pieces.split_off(pieces.len().min(300)).concat();
        pieces.push(rest);
        (200, pieces)
    }
}

/// Completion tokens per choice.
const TOKENS: usize = 50;

fn usage(completion: usize) -> Value {
    json!({
        "prompt_tokens": 9, "completion_tokens": completion, "prompt_tokens_details": {"cached_tokens": 4},
        "completion_tokens_details": {"reasoning_tokens": completion / 2},
    })
}

#[tokio::test]
async fn the_answer_does_not_depend_on_how_it_is_split() {
    let server = Replay::new().await;
    for seed in 0..SEEDS {
        let mut random = Random(seed);
        let choices: Vec<_> = (0..=random.below(3)).map(|_| random.choice()).collect();
        let response = random.response(&choices);
        let sent = format!("seed {seed}: {}", String::from_utf8_lossy(&response.1.concat()));
        let output = server.ask(choices.len(), response).await.expect(&sent);
        assert_eq!(output.choices(), choices, "{sent}");
        let mut counted = json!(output.usage);
        output.usage_details().add_to(&mut counted);
        assert_eq!(counted, usage(TOKENS * choices.len()), "{sent}");
    }
}
