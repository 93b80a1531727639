//! Open-ended prompts for rounds and probes. They ask for long answers with many plausible
//! wordings, because short exact answers are the same for every model.

use ganglion_openai::{Request, Route};
use serde_json::{Value, json};

use super::reference::own_request;
use crate::served::draw::{self, Draw, MINER_SEED};
use crate::served::params::{Params, fraction};

pub(super) const NAMES: [&str; 24] = [
    "Anna", "Ben", "Carla", "David", "Elena", "Frank", "Grace", "Hugo", "Iris", "James", "Kate",
    "Leo", "Maya", "Noah", "Olga", "Peter", "Rosa", "Sam", "Tara", "Victor", "Wendy", "Yusuf",
    "Zoe", "Omar",
];
pub(super) const CITIES: [&str; 16] = [
    "Paris", "Cairo", "Lima", "Oslo", "Tokyo", "Delhi", "Rome", "Dublin", "Sydney", "Nairobi",
    "Boston", "Lisbon", "Seoul", "Vienna", "Toronto", "Athens",
];
const PEOPLE: [&str; 20] = [
    "baker",
    "pilot",
    "nurse",
    "farmer",
    "painter",
    "sailor",
    "teacher",
    "chemist",
    "tailor",
    "drummer",
    "lawyer",
    "gardener",
    "detective",
    "student",
    "carpenter",
    "librarian",
    "photographer",
    "chef",
    "programmer",
    "dancer",
];
const TRAITS: [&str; 16] = [
    "tired", "young", "retired", "curious", "nervous", "cheerful", "stubborn", "famous", "careful",
    "lonely", "busy", "clumsy", "patient", "proud", "quiet", "generous",
];
const THINGS: [&str; 24] = [
    "bicycle",
    "violin",
    "map",
    "lantern",
    "notebook",
    "telescope",
    "key",
    "boat",
    "clock",
    "camera",
    "kite",
    "mirror",
    "radio",
    "tent",
    "piano",
    "ladder",
    "backpack",
    "compass",
    "teapot",
    "robot",
    "blanket",
    "typewriter",
    "hammer",
    "suitcase",
];
const TOPICS: [&str; 24] = [
    "volcanoes",
    "saving money",
    "sleep",
    "chess",
    "rain forests",
    "electric cars",
    "friendship",
    "baking bread",
    "the moon",
    "public speaking",
    "recycling",
    "jazz",
    "running",
    "honey bees",
    "databases",
    "ancient trade",
    "rivers",
    "learning languages",
    "vaccines",
    "bridges",
    "coffee",
    "remote work",
    "coral reefs",
    "photography",
];
/// Prompt templates. Placeholders: `{n}` name, `{c}` city, `{p}` person, `{a}` trait, `{h}` thing,
/// `{t}` topic.
const TEMPLATES: [&str; 16] = [
    "Write a story about {n}, a {a} {p} who finds a {h} in {c}.",
    "Explain {t} to a {a} {p} from {c}, using a {h} as an example.",
    "Write a letter from {n} in {c} to a {a} {p} about a lost {h}.",
    "Describe a morning in the life of {n}, a {a} {p} in {c} who loves {t}.",
    "What could a {a} {p} in {c} learn from {t}? Answer {n} in detail.",
    "Draft a blog post by {n}, a {a} {p}, on {t} and {t}.",
    "Give {n}, a {a} {p}, detailed advice on selling a used {h} in {c}.",
    "Invent a legend from {c} about a {h}, a {a} {p} and {t}.",
    "Write a product review of a {h} by {n}, a {a} {p} from {c}.",
    "Plan a weekend in {c} for {n}, a {a} {p} interested in {t}.",
    "My friend {n} is a {a} {p}. How can I get them excited about {t} with a {h}?",
    "Compare {t} and {t} in a paragraph for {n}, a {a} {p}.",
    "can you write a diary entry where {n} the {a} {p} takes a {h} to {c}",
    "Write the opening of a speech that {n}, a {a} {p}, gives in {c} about {t}.",
    "Tell a bedtime story about a {a} {h} that wants to become a {p} in {c}.",
    "Write a news report from {c}: a {a} {p} named {n} has built a giant {h}.",
];
/// Templates with non-ASCII text, or spellings that tokenise unusually.
const UNUSUAL: [&str; 4] = [
    "Écris une histoire sur {n}, qui découvre un café très étrange à {c}.",
    "Write a story about Zoë Müller-Øst, a {a} {p} who opens a crêperie in São Paulo with {n}.",
    "Describe “{t}” for {n} — a {a} {p} in {c} — and why it's a 10/10 hobby 🙂",
    "Write a story in which {n} meets Xqybbrflax, a {a} {p} with a hyper{h}.",
];
const SYSTEMS: [&str; 4] = [
    "You are a helpful assistant.",
    "You are a creative writer.",
    "Be friendly and thorough.",
    "You write for a general audience.",
];

fn fill(template: &str, draw: &mut Draw) -> String {
    let mut parts = template.split('{');
    let mut text = parts.next().unwrap_or_default().to_owned();
    for (list, rest) in parts.filter_map(|part| part.split_once('}')) {
        let list: &[&str] = match list {
            "n" => &NAMES,
            "c" => &CITIES,
            "p" => &PEOPLE,
            "a" => &TRAITS,
            "h" => &THINGS,
            _ => &TOPICS,
        };
        text.extend([draw.pick(list), rest]);
    }
    text
}

pub(crate) fn question(draw: &mut Draw) -> String {
    fill(draw.pick(&TEMPLATES), draw)
}

pub(crate) fn unusual_question(draw: &mut Draw) -> String {
    fill(draw.pick(&UNUSUAL), draw)
}

pub(crate) fn varied_question(draw: &mut Draw) -> String {
    if draw.below(10) == 0 { unusual_question(draw) } else { question(draw) }
}

pub(crate) fn user(text: &str) -> Value {
    json!({"role": "user", "content": text})
}

/// Sets every sampling option of a chat request, so that no server default applies.
pub(super) fn pinned(body: Value, min_p: f64) -> Value {
    let pinned = own_request(&body).ok().and_then(|mut request| {
        request.pin_sampling(min_p);
        request.chat_body()
    });
    pinned.unwrap_or(body)
}

/// Draws a round's task, greedy or sampled. Its `messages` are a placeholder, which [`prepare`]
/// replaces for each miner.
pub(crate) fn task(draw: &mut Draw, params: &Params) -> Value {
    let task = json!({
        "messages": [user(&question(draw))],
        "max_tokens": params.max_tokens,
        "temperature": draw.pick(&[0, 0, 1]),
    });
    let mut task = pinned(task, fraction(params.min_p));
    task[MINER_SEED] = draw.seed().into();
    task
}

/// Derives one miner's input from a round's task. Sampling is pinned again, because older
/// validators leave some options unset.
pub(crate) fn prepare(task: &[u8], hotkey: &str) -> Option<Vec<u8>> {
    let messages = |draw: &mut Draw| json!([user(&draw::mark(&question(draw)))]);
    let own = draw::for_miner(task, hotkey, "messages", messages)?;
    let Ok(mut request) = Request::parse(Route::Chat, &own) else { return Some(own) };
    request.pin_sampling(fraction(Params::default().min_p));
    Some(request.to_input())
}

/// Draws a request that resembles a user's. If it allows a long answer, also returns the number of
/// bytes after which to close the stream.
pub(crate) fn probe(draw: &mut Draw, params: &Params) -> (Value, Option<usize>) {
    let mut messages = match draw.below(6) {
        0 | 1 => vec![json!({"role": "system", "content": draw.pick(&SYSTEMS)})],
        2 => vec![
            user(draw.pick(&["Hi!", "hello", "Good morning"])),
            json!({"role": "assistant", "content": "Hello! How can I help?"}),
        ],
        _ => Vec::new(),
    };
    messages.push(user(&varied_question(draw)));

    let mut request = json!({"messages": messages});
    if let Some(tenths) =
        draw.pick(&[None, None, None, Some(10), Some(9), Some(7), Some(8), Some(0), Some(0)])
    {
        request["temperature"] = (f64::from(tenths) / 10.0).into();
    }
    if draw.below(8) == 0 {
        request["top_p"] = draw.pick(&[0.9, 0.95, 1.0]).into();
    }

    let tokens = params.max_tokens + draw.below(params.max_tokens / 2);
    let key = draw.pick(&["max_tokens", "max_completion_tokens"]);
    let fits_long_answer = params.context_length.is_none_or(|all| all > u64::from(tokens) * 8);
    let (stream, limit) = match draw.below(5) {
        0 | 1 => (false, Some(tokens)),
        2 => (true, Some(tokens)),
        3 if fits_long_answer => (true, Some(tokens * 4)),
        _ => (true, None),
    };
    if let Some(limit) = limit {
        request[key] = limit.into();
    }
    if stream {
        request["stream"] = true.into();
    }
    (request, (limit != Some(tokens)).then_some(tokens as usize * 4))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Pack as _;
    use crate::served::Scoring;

    fn is_admitted(input: &[u8]) -> bool {
        Scoring::ChatFidelity.admit(&mut Request::parse(Route::Chat, input).unwrap(), &Value::Null)
    }

    #[test]
    fn each_hotkey_gets_its_own_prompt_which_no_miner_serves_to_users() {
        for seed in 0..200_u8 {
            let draw = &mut Draw::new(&[&[seed]]);
            let task = task(draw, &Params::default()).to_string().into_bytes();
            let [own, again, other] = ["a", "a", "b"].map(|hotkey| prepare(&task, hotkey).unwrap());
            assert!(own == again && own != other);
            assert!(!is_admitted(&own) && is_admitted(&task));
            let wrapped = format!(
                "<|im_start|>user\n{}<|im_end|>",
                draw::mark(&question(draw)).to_uppercase()
            );
            assert!(draw::is_marked(&wrapped), "{wrapped}");
            assert!(is_admitted(probe(draw, &Params::default()).0.to_string().as_bytes()));
        }
        assert!(!draw::is_marked("Request 123456: a user may write this"));
    }

    #[test]
    fn a_task_reaches_the_server_with_its_sampling_pinned() {
        let params = Params { min_p: 100_000, ..Params::default() };
        let older = json!({"messages": [], "temperature": 0, "min_p": 0.1, MINER_SEED: "s"});
        let tasks = (0..20).map(|seed| task(&mut Draw::new(&[&[seed]]), &params));
        for task in tasks.chain([older]) {
            let own = prepare(task.to_string().as_bytes(), "a").unwrap();
            let sent = Request::parse(Route::Chat, &own).unwrap().chat_body().unwrap();
            assert!(sent["repeat_penalty"] == 1 && sent["repetition_penalty"] == 1, "{sent}");
            assert_eq!(sent["min_p"].as_f64(), (sent["temperature"] == 1.0).then_some(0.1));
        }
    }
}
