//! Finds what GitHub recognises in plain text: bare addresses, and the names of emoji.

use ganglion_api::ReadmeElement;

use super::links::link;
use super::plain;

/// Makes bare addresses links and `:rocket:` an emoji, except in code.
pub(super) fn decorate(elements: Vec<ReadmeElement>) -> Vec<ReadmeElement> {
    decorate_within(elements, false)
}

fn decorate_within(elements: Vec<ReadmeElement>, is_in_link: bool) -> Vec<ReadmeElement> {
    let mut decorated = Vec::new();
    for mut element in elements {
        match (element.tag.as_str(), &element.text) {
            ("text", Some(text)) if is_in_link => decorated.push(plain(&with_emoji(text))),
            ("text", Some(text)) => add_with_links(text, &mut decorated),
            ("code" | "pre", _) => decorated.push(element),
            (tag, _) => {
                element.children = decorate_within(element.children, is_in_link || tag == "a");
                decorated.push(element);
            }
        }
    }
    decorated
}

fn add_with_links(text: &str, elements: &mut Vec<ReadmeElement>) {
    let mut before = String::new();
    for word in text.split_inclusive(ends_address) {
        let found = bare_address(word).and_then(|(start, address)| {
            let prefix = if address.starts_with("www.") { "https://" } else { "" };
            Some((start, address, link(&format!("{prefix}{address}")).ok()?))
        });
        let Some((start, address, link)) = found else {
            before += word;
            continue;
        };

        before += &word[..start];
        elements.extend((!before.is_empty()).then(|| plain(&with_emoji(&before))));
        elements.push(ReadmeElement { children: vec![plain(address)], ..link });
        before = word[start + address.len()..].into();
    }
    elements.extend((!before.is_empty()).then(|| plain(&with_emoji(&before))));
}

/// Chinese and Japanese put no space after their punctuation.
fn ends_address(c: char) -> bool {
    c.is_whitespace() || "<>\"，。、；：！？（）".contains(c)
}

/// Returns the address in `word` with its offset, without the punctuation of the sentence around it.
fn bare_address(word: &str) -> Option<(usize, &str)> {
    let opening = word.len() - word.trim_start_matches(['(', '[']).len();
    let start = if word[opening..].starts_with("www.") { opening } else { word.find("https://")? };

    let mut address = &word[start..];
    let mut unopened = address.matches(')').count().saturating_sub(address.matches('(').count());
    loop {
        address = address.trim_end_matches(|c| ends_address(c) || ".,:;!?'*_~]".contains(c));
        match address.strip_suffix(')') {
            Some(shorter) if unopened > 0 => (address, unopened) = (shorter, unopened - 1),
            _ => return address.contains('.').then_some((start, address)),
        }
    }
}

fn with_emoji(text: &str) -> String {
    let mut replaced = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once(':') {
        replaced += before;
        // The colons of `1:100:1` name no emoji.
        let is_within_word = before.ends_with(|c: char| c.is_ascii_alphanumeric());
        let (shown, following) = match after.split_once(':') {
            Some((name, following)) if !is_within_word => emojis::get_by_shortcode(name)
                .map_or((":", after), |emoji| (emoji.as_str(), following)),
            _ => (":", after),
        };
        replaced += shown;
        rest = following;
    }
    replaced + rest
}
