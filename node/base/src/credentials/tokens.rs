//! Credentials that their form gives away, wherever they stand.

use std::ops::Range;
use std::sync::LazyLock;

use leakguard::detectors::{
    AwsAccessKey, Detector, DiscordToken, GitHubToken, GoogleApiKey, Jwt, OpenAiKey, SlackToken,
    StripeKey, TelegramToken,
};
use regex::bytes::Regex;

use super::{Content, is_placeholder, pattern};

/// The library's rules. `OpenAiKey` also covers the many providers that use the prefix `sk-`.
const DETECTORS: [&dyn Detector; 7] = [
    &DiscordToken,
    &GitHubToken,
    &GoogleApiKey,
    &OpenAiKey,
    &SlackToken,
    &StripeKey,
    &TelegramToken,
];
/// The rules that data sets are exempt from, because signed links and web pages have such strings.
const OUTSIDE_DATA: [&dyn Detector; 2] = [&AwsAccessKey, &Jwt];
/// How far into a run of Base64 characters a token can follow a hyphen, as in `token-hf_...`.
const LABEL_BYTES_MAX: usize = 24;

/// The tokens that the library lacks: Ganglion's own API keys, and those of model hubs, model
/// providers and package indexes.
static OTHERS: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r"(?x) gk-[0-9a-f]{48} | (?:hf|api_org)_[A-Za-z0-9]{34}\b | (?:gsk_|r8_|pplx-|csk-)[A-Za-z0-9]{37,}
        | (?:xai-|nvapi-|tgp_v1_|wandb_v1_|pypi-AgE)[\w-]{40,} | (?:glpat-|gldt-)[\w-]{20,}
        | (?:npm_|AKCp|cmVmdGtu)[A-Za-z0-9]{36,}",
    )
});

/// Only such runs can hold a token, so the rules need not read the rest of a large file.
static CANDIDATE: LazyLock<Regex> = LazyLock::new(|| pattern(r"[\w.:-]{20,}"));

/// PEM files, Bittensor's key files and Ganglion's own.
static PRIVATE_KEY: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r#"(?x) (?<pem>-----BEGIN[\sA-Z0-9]*PRIVATE\s*KEY[\ A-Z]*-----) | "secretPhrase"\s*:\s*" | "secretSeed"\s*:\s*"0x
        | "type"\s*:\s*"(?:hot|cold)key"(?s:.)*?"kdf" | "kdf"(?s:.)*?"type"\s*:\s*"(?:hot|cold)key""#,
    )
});

/// What follows the header of a key, and not a mention of that header.
static PEM_BODY: LazyLock<Regex> = LazyLock::new(|| pattern(r"\A(?s:.){0,128}?[A-Za-z0-9+/]{40}"));

static WORDS: LazyLock<Regex> = LazyLock::new(|| pattern(r"\b[a-z]{3,8}(?: [a-z]{3,8}){11,}\b"));
const PHRASE_WORDS: [usize; 5] = [12, 15, 18, 21, 24];

/// Returns the byte ranges of the tokens in `text`, in order.
pub(super) fn find(text: &str, content: Content) -> impl Iterator<Item = Range<usize>> {
    let more = if content == Content::Data { &[][..] } else { &OUTSIDE_DATA };
    CANDIDATE.find_iter(text.as_bytes()).filter_map(move |run| {
        // In a JSON string or a string literal, a token can follow `\n`.
        let (before, from) = text.split_at(run.start());
        let is_escape = before.ends_with('\\') && from.starts_with(['n', 'r', 't']);
        let start = run.start() + usize::from(is_escape);
        let run = &text[start..run.end()];

        let mut matches = Vec::new();
        DETECTORS.iter().chain(more).for_each(|detector| detector.detect(run, &mut matches));
        let found = matches.iter().map(|found| found.start..found.end);
        let found = found.chain(OTHERS.find_iter(run.as_bytes()).map(|found| found.range()));
        found.map(|at| start + at.start..start + at.end).find(|at| is_token(text, start, at))
    })
}

/// Rules out slugs such as `sk-learn-compatible-estimator`, peptides, and pieces of Base64.
fn is_token(text: &str, run_start: usize, at: &Range<usize>) -> bool {
    let token = &text[at.clone()];
    let label = &text[run_start..at.start];
    let begins_word = label.is_empty()
        || label.ends_with(['.', ':'])
        || (label.ends_with('-') && label.len() <= LABEL_BYTES_MAX);
    let is_in_base64 = token.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && (text[..at.start].ends_with(['+', '/']) || text[at.end..].starts_with(['+', '/']));

    let parts = token.split(|c: char| !c.is_ascii_alphanumeric());
    let longest = parts.max_by_key(|part| part.len()).unwrap_or_default();
    let classes = [u8::is_ascii_lowercase, u8::is_ascii_uppercase, u8::is_ascii_digit];
    let classes = classes.iter().filter(|is_of| longest.as_bytes().iter().any(is_of)).count();
    begins_word && !is_in_base64 && longest.len() >= 12 && classes >= 2 && !is_placeholder(token)
}

pub(super) fn private_key(text: &str, content: Content) -> Option<usize> {
    let is_mention = |header: regex::bytes::Match<'_>| {
        content == Content::Data && !PEM_BODY.is_match(&text.as_bytes()[header.end()..])
    };
    let mut all = PRIVATE_KEY.captures_iter(text.as_bytes());
    Some(all.find(|found| !found.name("pem").is_some_and(is_mention))?.get(0)?.start())
}

/// Finds a BIP-39 phrase with a valid checksum. One in sixteen runs of twelve such words has one by
/// chance, so a list of words, which is longer or sorted, does not count.
pub(super) fn recovery_phrase(text: &str) -> Option<usize> {
    let is_listed = |word: &&str| bip39::Language::English.find_word(word).is_some();
    let is_phrase =
        |words: &[&str]| !words.is_sorted() && bip39::Mnemonic::parse(words.join(" ")).is_ok();
    let has_phrase = |run: &[&str]| {
        // A word before the phrase, such as "phrase" or "secret", may be on the list too.
        let mut lengths = PHRASE_WORDS.iter().filter(|count| run.len() <= *count + 2);
        lengths.any(|count| run.windows(*count).any(is_phrase))
    };
    let line = WORDS.find_iter(text.as_bytes()).find(|line| {
        let words: Vec<&str> = text[line.range()].split(' ').collect();
        words.split(|word| !is_listed(word)).any(has_phrase)
    });
    line.map(|line| line.start())
}
