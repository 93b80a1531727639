//! The encoding of requests and outputs that receipts sign. It does not depend on white space, key
//! order, number formatting or streaming, so a client can rebuild it from parsed JSON.

use serde_json::{Value, json};

use crate::{Output, Route, Vector, sse};

/// Request fields that only select how the answer is delivered, and are therefore not signed.
const UNSIGNED: [&str; 3] = ["stream", "stream_options", "encoding_format"];

/// Returns the canonical encoding of a request body.
#[must_use]
pub fn request(mut body: Value) -> Vec<u8> {
    if let Some(members) = body.as_object_mut() {
        members.retain(|key, _| !UNSIGNED.contains(&key.as_str()));
    }
    encoded(&body)
}

/// Returns the canonical encoding of a finished output.
#[must_use]
pub fn output(output: &Output) -> Vec<u8> {
    let vectors = output.vectors().iter().map(|vector| vector.to_base64().into());
    let choices = output.choices().iter().map(|choice| {
        let calls =
            choice.tool_calls.iter().map(|call| json!([call.id, call.name, call.arguments]));
        let logprobs = choice.logprobs.iter().map(|entry| json!([entry.token, entry.logprob]));
        let calls: Value = calls.collect();
        let logprobs: Value = logprobs.collect();
        json!([choice.content, choice.reasoning, choice.refusal, calls, logprobs, choice.finish])
    });
    encoded(&vectors.chain(choices).collect())
}

fn encoded(value: &Value) -> Vec<u8> {
    let mut out = Vec::with_capacity(256);
    encode(value, &mut out);
    out
}

fn encode(value: &Value, out: &mut Vec<u8>) {
    let header = |out: &mut Vec<u8>, tag: u8, length: usize| {
        out.push(tag);
        out.extend_from_slice(&(length as u64).to_be_bytes());
    };
    let string = |out: &mut Vec<u8>, text: &str| {
        header(out, b's', text.len());
        out.extend_from_slice(text.as_bytes());
    };
    match value {
        Value::Null => out.push(b'n'),
        Value::Bool(value) => out.push(if *value { b't' } else { b'f' }),
        Value::Number(number) => {
            out.push(b'd');
            // Adding zero turns -0 into 0.
            out.extend_from_slice(&(number.as_f64().unwrap_or_default() + 0.0).to_be_bytes());
        }
        Value::String(text) => string(out, text),
        Value::Array(items) => {
            header(out, b'a', items.len());
            items.iter().for_each(|item| encode(item, out));
        }
        Value::Object(members) => {
            header(out, b'o', members.len());
            let mut members: Vec<_> = members.iter().collect();
            members.sort_unstable_by_key(|(key, _)| *key);
            for (key, value) in members {
                string(out, key);
                encode(value, out);
            }
        }
    }
}

/// The output and receipt reconstructed from a gateway's response.
#[derive(Clone, Debug, PartialEq)]
pub struct Received {
    /// The route that produced the response.
    pub route: Route,
    /// The canonical encoding of the output.
    pub output: Vec<u8>,
    /// The response's `ganglion` field.
    pub receipt: Value,
}

/// Reconstructs the output from a gateway's response body, either JSON or an event stream.
///
/// # Errors
/// Fails if the response is malformed or incomplete.
pub fn parse_response(body: &[u8]) -> Result<Received, String> {
    let mut pieces = Vec::new();
    if body.trim_ascii_start().starts_with(b"{") {
        pieces.push(body.to_vec());
    } else {
        let mut reader = sse::Reader::new(body.len() + 2);
        reader.feed(&[body, b"\n\n"].concat());
        pieces.extend(std::iter::from_fn(|| reader.parse_next().ok()?));
    }
    let pieces = pieces.iter().filter(|piece| piece.trim_ascii() != b"[DONE]");
    let pieces: Result<Vec<Value>, _> = pieces.map(|piece| serde_json::from_slice(piece)).collect();
    let pieces = pieces.map_err(|error| format!("it is not JSON: {error}"))?;
    let whole = pieces.iter().map(|piece| piece.get("response").unwrap_or(piece));
    let mut signed = whole.filter(|piece| piece["ganglion"].is_object());
    let signed = signed.next_back().ok_or("it has no `ganglion` field; a stream may be cut off")?;
    let (route, output) = match signed["object"].as_str().unwrap_or_default() {
        "chat.completion" | "chat.completion.chunk" => (Route::Chat, choices(&pieces)),
        "text_completion" => (Route::Completions, choices(&pieces)),
        "list" => (Route::Embeddings, vectors(signed)),
        "response" => (Route::Responses, response(signed, &pieces)),
        _ => return Err("its `object` is of no known route".into()),
    };
    let output = output.ok_or("its output is malformed or inconsistent")?;
    let fields = signed["ganglion"].as_object().into_iter().flatten().take(64);
    let fields = fields.filter_map(|(key, value)| Some((key.clone(), scalar(value)?.clone())));
    let receipt = Value::Object(fields.collect());
    Ok(Received { route, output: encoded(&output), receipt })
}

fn items(value: &Value) -> std::slice::Iter<'_, Value> {
    value.as_array().map_or_default(|items| items.iter())
}

/// Returns `value` unless it is an array or object. This avoids cloning large trees that an
/// untrusted response has in place of a scalar.
fn scalar(value: &Value) -> Option<&Value> {
    Some(value).filter(|value| !value.is_array() && !value.is_object())
}

fn append(text: &mut Value, more: &Value) -> Option<()> {
    if !more.is_null()
        && let Value::String(text) = text
    {
        text.push_str(more.as_str()?);
    }
    Some(())
}

/// Returns the entry at `index`, first padding the list with `empty` if it is too short.
fn entry<'a>(list: &'a mut Value, index: &Value, empty: &Value) -> Option<&'a mut Value> {
    let index = usize::try_from(index.as_u64().filter(|index| *index < 1_024)?).ok()?;
    let list = list.as_array_mut()?;
    list.resize(list.len().max(index + 1), empty.clone());
    list.get_mut(index)
}

fn choices(pieces: &[Value]) -> Option<Value> {
    const LOGPROBS_MAX: usize = 1 << 20;
    let mut all = json!([]);
    let empty = json!(["", "", "", [], [], null]);
    let mut logprobs_left = LOGPROBS_MAX;
    for choice in pieces.iter().flat_map(|piece| items(&piece["choices"])) {
        let built = entry(&mut all, &choice["index"], &empty)?;
        let message = choice.get("delta").unwrap_or(&choice["message"]);
        append(&mut built[0], choice.get("text").unwrap_or(&message["content"]))?;
        append(&mut built[1], &message["reasoning_content"])?;
        // `reasoning` duplicates `reasoning_content`, so it must match the signed text too.
        let copy = &message["reasoning"];
        (copy.is_null() || *copy == message["reasoning_content"]).then_some(())?;
        append(&mut built[2], &message["refusal"])?;
        for (position, call) in items(&message["tool_calls"]).enumerate() {
            let index = call.get("index").cloned().unwrap_or_else(|| position.into());
            let built = entry(&mut built[3], &index, &json!(["", "", ""]))?;
            append(&mut built[0], &call["id"])?;
            append(&mut built[1], &call["function"]["name"])?;
            append(&mut built[2], &call["function"]["arguments"])?;
        }
        let logprobs = &choice["logprobs"];
        let chat = items(&logprobs["content"]).map(|entry| (&entry["token"], &entry["logprob"]));
        let legacy = items(&logprobs["tokens"]).zip(items(&logprobs["token_logprobs"]));
        for (token, logprob) in chat.chain(legacy) {
            logprobs_left = logprobs_left.checked_sub(1)?;
            built[4].as_array_mut()?.push(json!([scalar(token)?, scalar(logprob)?]));
        }
        if !choice["finish_reason"].is_null() {
            built[5].is_null().then_some(())?;
            built[5] = scalar(&choice["finish_reason"])?.clone();
        }
    }
    Some(all)
}

fn vectors(response: &Value) -> Option<Value> {
    let vector = |(index, item): (usize, &Value)| {
        items(&item["embedding"]).try_for_each(|number| scalar(number).map(drop))?;
        let vector: Vector = serde::Deserialize::deserialize(&item["embedding"]).ok()?;
        (item["index"] == index).then(|| Value::from(vector.to_base64()))
    };
    items(&response["data"]).enumerate().map(vector).collect()
}

fn response(response: &Value, events: &[Value]) -> Option<Value> {
    let mut built = json!(["", "", "", [], [], null]);
    for item in items(&response["output"]) {
        let text = match item["type"].as_str()? {
            "message" => 0,
            "reasoning" => 1,
            "function_call" => {
                let call = ["call_id", "name", "arguments"].map(|key| scalar(&item[key]).cloned());
                let call = call.into_iter().collect::<Option<Value>>()?;
                built[3].as_array_mut()?.push(call);
                continue;
            }
            _ => return None,
        };
        items(&item["content"]).try_for_each(|part| append(&mut built[text], part.get("text")?))?;
    }
    built[5] = match (response["status"].as_str()?, &response["incomplete_details"]["reason"]) {
        ("incomplete", reason) if reason == "max_output_tokens" => "length",
        ("incomplete", reason) if reason == "content_filter" => "content_filter",
        ("completed", _) if items(&built[3]).len() > 0 => "tool_calls",
        ("completed", _) => "stop",
        _ => return None,
    }
    .into();
    // The streamed deltas, which the client displayed, must add up to the signed text.
    let deltas = events.iter().filter(|event| event["type"] == "response.output_text.delta");
    let shown: Option<String> = deltas.map(|event| event["delta"].as_str()).collect();
    (events.len() == 1 || built[0] == shown?).then(|| json!([built]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nested_values_in_scalar_fields_are_dropped_or_rejected() {
        let parse = |choice: Value| {
            let ganglion = json!({"uid": 1, "tree": [[]]});
            let body =
                json!({"object": "text_completion", "ganglion": ganglion, "choices": [choice]});
            parse_response(body.to_string().as_bytes()).map(|received| received.receipt)
        };
        assert_eq!(parse(json!({"index": 0})), Ok(json!({"uid": 1})));
        assert!(parse(json!({"index": 0, "finish_reason": [[]]})).is_err());
        assert!(parse(json!({"index": 0, "logprobs": {"content": [{"token": [[]]}]}})).is_err());
    }

    fn of(text: &str) -> Vec<u8> {
        request(serde_json::from_str(text).unwrap())
    }

    #[test]
    fn encoding_matches_the_specification() {
        let length = |tag: u8, length: u8| [tag, 0, 0, 0, 0, 0, 0, 0, length];
        let one = [b'd', 0x3f, 0xf0, 0, 0, 0, 0, 0, 0];
        let expected = [
            &length(b'o', 1)[..],
            &length(b's', 2),
            "é".as_bytes(),
            &length(b'a', 4),
            b"ntf",
            &one,
        ];
        assert_eq!(of(r#"{"é":[null,true,false,1],"stream":true}"#), expected.concat());
    }

    #[test]
    fn encoding_depends_on_content_but_not_formatting() {
        let plain = of(r#"{"a":1,"b":[0,"é"]}"#);
        assert_eq!(plain, of(r#" { "b": [-0.0, "\u00e9"], "a": 1.0e0 }"#));
        assert_ne!(plain, of(r#"{"a":"1","b":[0,"é"]}"#));
        assert_ne!(of(r#"["ab","c"]"#), of(r#"["a","bc"]"#));
    }
}
