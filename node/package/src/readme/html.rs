//! Adds a README's HTML to the tree. Each known tag becomes one of the page's elements, and of its
//! attributes only checked values remain.
//!
//! The HTML is tokenized with `html5gum`. A sanitiser would pass HTML on to the browser, could not
//! name what it drops, and would add a full HTML parser to every build.

use std::collections::BTreeSet;

use ganglion_api::ReadmeElement;
use html5gum::{DefaultEmitter, Error, SpanBound, StartTag, Token, Tokenizer};

use super::losses::Loss;
use super::tree::{Shown, Tree};
use super::{element, links, plain, variant};

/// Tags that only group other elements, or change a font. The page keeps their content.
const TRANSPARENT: [&str; 22] = [
    "abbr", "bdi", "bdo", "big", "body", "col", "colgroup", "font", "html", "ins", "label", "mark",
    "nobr", "picture", "q", "small", "span", "tbody", "tfoot", "thead", "time", "u",
];
/// Tags that start a new line, and otherwise act like `div`.
const BLOCKS: [&str; 15] = [
    "address",
    "article",
    "aside",
    "caption",
    "center",
    "dd",
    "div",
    "dl",
    "dt",
    "figcaption",
    "figure",
    "footer",
    "header",
    "p",
    "section",
];
/// Tags whose content is code, or a fallback for something that the page cannot show.
const EMBEDDED: [&str; 17] = [
    "audio", "canvas", "embed", "head", "iframe", "input", "link", "math", "meta", "noscript",
    "object", "script", "select", "style", "svg", "textarea", "video",
];
/// Tags that have neither content nor an end tag.
const VOID: [&str; 10] =
    ["br", "col", "embed", "hr", "img", "input", "link", "meta", "source", "wbr"];
const HEADINGS: [&str; 6] = ["h1", "h2", "h3", "h4", "h5", "h6"];
/// Maximum width or height of a picture in pixels, and maximum span of a cell.
const LENGTH_MAX: f32 = 4_096.0;
const SPAN_MAX: u32 = 64;

type Tag = StartTag<usize>;

pub(super) struct Html {
    /// The names of all end tags in the README.
    ended: BTreeSet<String>,
    /// Whether a comment began in an earlier block. An empty line ends a block, but no comment.
    is_in_comment: bool,
}

impl Html {
    pub(super) fn new(source: &str) -> Self {
        let names = source.split("</").skip(1).filter_map(|rest| rest.split(['>', ' ']).next());
        Self { ended: names.map(str::to_ascii_lowercase).collect(), is_in_comment: false }
    }

    pub(super) const fn is_in_comment(&self) -> bool {
        self.is_in_comment
    }

    /// Returns the part of `text` that is outside a comment from an earlier block.
    pub(super) fn after_comment<'a>(&mut self, text: &'a str) -> Option<&'a str> {
        let rest = if self.is_in_comment { text.split_once("-->")?.1 } else { text };
        self.is_in_comment = false;
        Some(rest)
    }

    pub(super) fn add(&mut self, source: &str, tree: &mut Tree<'_>) {
        let Some(source) = self.after_comment(source) else { return };
        let mut emitter = DefaultEmitter::<usize>::new_with_span();
        // A `<` within a script or a style sheet begins no tag.
        emitter.naively_switch_states(true);

        for token in Tokenizer::new_with_emitter(source, emitter).flatten() {
            if !tree.take_step() {
                return;
            }
            match token {
                Token::StartTag(tag) => {
                    let written = source.get(tag.span.start..tag.span.end).unwrap_or_default();
                    self.start(&tag, written, tree);
                }
                Token::EndTag(tag) => end(&String::from_utf8_lossy(&tag.name), tree),
                Token::String(text) => add_text(&String::from_utf8_lossy(&text.value), tree),
                Token::Error(error) if error.value == Error::EofInComment => {
                    self.is_in_comment = true;
                }
                Token::Error(error) if error.value == Error::EofInTag => {
                    tree.losses.add(Loss::Unfinished, "a tag");
                }
                _ => {}
            }
        }
    }

    fn start(&self, tag: &Tag, written: &str, tree: &mut Tree<'_>) {
        let name = &*String::from_utf8_lossy(&tag.name);
        if tree.is_hidden() {
            return;
        }
        end_implied(name, tree);

        let shown = match shown(name, tag, tree) {
            Some(shown) => shown,
            // `<your key>` and `List<String>` are not meant as tags.
            None if !self.ended.contains(name) && !written.contains('=') => {
                return tree.add(plain(written));
            }
            None => {
                tree.losses.add(Loss::UnknownTag, &format!("<{name}>"));
                Shown::OnlyContent
            }
        };

        let id = match name {
            "a" => attribute(tag, "id").or_else(|| attribute(tag, "name")),
            _ => attribute(tag, "id"),
        };
        // Rows and lists hold only cells and items, so the anchor of one of those goes inside it.
        let anchor = id.map(|id| links::anchor(&id));
        let (before, within) =
            if matches!(name, "td" | "th" | "li") { (None, anchor) } else { (anchor, None) };
        before.into_iter().for_each(|anchor| tree.add(anchor));
        tree.open(Some(name), shown);
        within.into_iter().for_each(|anchor| tree.add(anchor));

        if name == "img" {
            tree.add(plain(&attribute(tag, "alt").unwrap_or_default()));
        }
        // Browsers ignore the slash in `<p/>`, but not in `<svg/>`. And `<a name="x"/>` has no end.
        if VOID.contains(&name) || (tag.self_closing && (name == "a" || EMBEDDED.contains(&name))) {
            tree.end_html(&[name], &[]);
        }
    }
}

/// Returns the value of an attribute, whose `name` must be in lower case.
pub(super) fn attribute<S: SpanBound>(tag: &StartTag<S>, name: &str) -> Option<String> {
    let value = &tag.attributes.get(name.as_bytes())?.value;
    Some(String::from_utf8_lossy(value).trim().into())
}

fn add_text(text: &str, tree: &mut Tree<'_>) {
    if tree.is_within("pre") {
        return tree.add(plain(text));
    }
    let mut collapsed = String::new();
    for c in text.chars() {
        if !c.is_ascii_whitespace() {
            collapsed.push(c);
        } else if !collapsed.ends_with(' ') {
            collapsed.push(' ');
        }
    }
    tree.add(plain(&collapsed));
}

/// Ends the element whose end tag HTML lets an author omit before `name`.
fn end_implied(name: &str, tree: &mut Tree<'_>) {
    match name {
        "td" | "th" => tree.end_html(&["td", "th"], &["table"]),
        "tr" => tree.end_html(&["tr"], &["table"]),
        "li" => tree.end_html(&["li"], &["ul", "ol"]),
        "p" => tree.end_html(&["p"], &["table", "div", "details", "li"]),
        "a" => tree.end_html(&["a"], &[]),
        _ => {}
    }
}

fn end(name: &str, tree: &mut Tree<'_>) {
    match name {
        // Browsers forgive both `</br>` and `<h1>…</h2>`.
        "br" => tree.add(element("br")),
        _ if HEADINGS.contains(&name) => tree.end_html(&HEADINGS, &["table"]),
        _ => tree.end_html(&[name], &["table"]),
    }
}

/// Returns `None` for an unknown tag.
fn shown(name: &str, tag: &Tag, tree: &mut Tree<'_>) -> Option<Shown> {
    let align = match attribute(tag, "align").map(|it| it.to_ascii_lowercase()).as_deref() {
        Some(side @ ("left" | "center" | "right")) => Some(side.to_owned()),
        Some("middle") => Some("center".into()),
        _ => (name == "center").then(|| "center".into()),
    };
    let span = |name| attribute(tag, name)?.parse().ok().filter(|n| (2..=SPAN_MAX).contains(n));

    Some(Shown::from(match name {
        "img" => return Some(picture(tag, tree)),
        "a" => return Some(attribute(tag, "href").map_or(Shown::OnlyContent, |it| tree.link(&it))),
        "source" => {
            let address = attribute(tag, "srcset").or_else(|| attribute(tag, "src"))?;
            tree.losses.add(Loss::AlternativePicture, &address);
            return Some(Shown::Nothing);
        }

        "b" | "strong" => element("strong"),
        "i" | "em" | "cite" | "dfn" | "var" => element("em"),
        "s" | "strike" | "del" => element("del"),
        "code" | "samp" | "tt" => element("code"),
        "kbd" => variant("code", name),
        "sub" | "sup" => variant("em", name),
        "br" | "hr" | "pre" | "blockquote" | "ul" | "table" => element(name),
        "ol" => {
            let first = attribute(tag, "start").and_then(|it| it.parse::<u32>().ok()).unwrap_or(1);
            ReadmeElement { text: Some(first.to_string()), ..element("ol") }
        }
        "details" => {
            let open = attribute(tag, "open").map(|_| true);
            ReadmeElement { open, ..variant("blockquote", name) }
        }
        "summary" => variant("p", name),

        "li" if tree.is_within("ul") || tree.is_within("ol") => element(name),
        "tr" if tree.is_within("table") => element(name),
        "td" | "th" if tree.is_within("table") => {
            let cell = if name == "th" { variant("td", name) } else { element(name) };
            ReadmeElement { align, columns: span("colspan"), rows: span("rowspan"), ..cell }
        }
        "li" | "tr" | "td" | "th" => element("p"),

        _ if HEADINGS.contains(&name) => ReadmeElement { align, ..element(name) },
        _ if BLOCKS.contains(&name) => ReadmeElement { align, ..element("p") },
        _ if TRANSPARENT.contains(&name) || name == "wbr" => return Some(Shown::OnlyContent),
        _ if EMBEDDED.contains(&name) => {
            let address = attribute(tag, "src").map_or_default(|it| format!(" src={it}"));
            tree.losses.add(Loss::Embedded, &format!("<{name}{address}>"));
            return Some(Shown::Nothing);
        }
        _ => return None,
    }))
}

fn picture(tag: &Tag, tree: &mut Tree<'_>) -> Shown {
    let mut shown = tree.picture(&attribute(tag, "src").unwrap_or_default());
    if let Shown::As(picture) = &mut shown {
        picture.width = attribute(tag, "width").and_then(|it| length(&it));
        // With one side free, a picture keeps its shape on a narrow screen.
        if picture.width.is_none() {
            let height = attribute(tag, "height").filter(|it| !it.ends_with('%'));
            picture.height = height.and_then(|it| length(&it));
        }
    }
    shown
}

/// Returns a length as `400` for pixels, or as `37.5%`.
fn length(text: &str) -> Option<String> {
    let (number, unit) = match text.strip_suffix('%') {
        Some(number) => (number, "%"),
        None => (text.trim_end_matches("px"), ""),
    };
    let number = number.parse::<f32>().ok().filter(|number| (1.0..=LENGTH_MAX).contains(number))?;
    Some(format!("{number}{unit}"))
}
