//! Adds Markdown to the tree, with GitHub's extensions.

use ganglion_api::ReadmeElement;
use pulldown_cmark::{
    Alignment, BlockQuoteKind, CodeBlockKind, Event, LinkType, Options, Parser, Tag, TagEnd,
    TextMergeStream,
};

use super::html::Html;
use super::losses::Loss;
use super::tree::{Shown, Tree};
use super::{element, links, parent, plain, variant};

const OPTIONS: Options = Options::ENABLE_TABLES
    .union(Options::ENABLE_STRIKETHROUGH)
    .union(Options::ENABLE_TASKLISTS)
    .union(Options::ENABLE_FOOTNOTES)
    .union(Options::ENABLE_MATH)
    .union(Options::ENABLE_GFM);

pub(super) fn add(source: &str, tree: &mut Tree<'_>) {
    let mut reader = Reader {
        tree,
        html: Html::new(source),
        block: String::new(),
        columns: Vec::new(),
        column: 0,
    };
    for event in TextMergeStream::new(Parser::new_ext(source, OPTIONS)) {
        if !reader.tree.take_step() {
            break;
        }
        reader.read(event);
    }
    if reader.html.is_in_comment() {
        reader.tree.losses.add(Loss::Unfinished, "a comment");
    }
}

struct Reader<'a, 'b> {
    tree: &'a mut Tree<'b>,
    html: Html,
    /// The current block of HTML. It arrives in lines, but a tag may span several.
    block: String,
    /// The alignments of the current table, and the index of its next cell.
    columns: Vec<Alignment>,
    column: usize,
}

impl Reader<'_, '_> {
    fn read(&mut self, event: Event<'_>) {
        let leaf = match event {
            Event::Start(Tag::HtmlBlock) => return,
            Event::Html(line) => return self.block.push_str(&line),
            Event::End(TagEnd::HtmlBlock) => {
                return self.html.add(&std::mem::take(&mut self.block), self.tree);
            }
            Event::InlineHtml(tag) => return self.html.add(&tag, self.tree),

            Event::Start(_) if self.html.is_in_comment() || self.tree.is_hidden() => {
                return self.tree.open(None, Shown::OnlyContent);
            }
            Event::Start(tag) => return self.start(tag),
            Event::End(_) => return self.tree.end_markdown(),

            Event::Text(text) => match self.html.after_comment(&text) {
                Some(text) => plain(text),
                None => return,
            },
            _ if self.html.is_in_comment() => return,
            Event::Code(text) => parent("code", vec![plain(&text)]),
            // Two prices can look like a formula, as in `$5/$10`.
            Event::InlineMath(text) if !text.contains(char::is_alphabetic) => {
                plain(&format!("${text}$"))
            }
            Event::InlineMath(text) => self.formula("code", &text),
            Event::DisplayMath(text) => self.formula("pre", &text),
            Event::FootnoteReference(label) => {
                let target = footnote(&label).id;
                let link = ReadmeElement { target, ..parent("a", vec![plain(&label)]) };
                ReadmeElement { children: vec![link], ..variant("em", "sup") }
            }
            Event::TaskListMarker(is_done) => plain(if is_done { "☑ " } else { "☐ " }),
            Event::SoftBreak => plain(" "),
            Event::HardBreak => element("br"),
            Event::Rule => element("hr"),
        };
        self.tree.add(leaf);
    }

    fn formula(&mut self, tag: &str, source: &str) -> ReadmeElement {
        self.tree.losses.add(Loss::Source, "formulas");
        parent(tag, vec![plain(source.trim())])
    }

    fn start(&mut self, tag: Tag<'_>) {
        let shown = self.shown(&tag);
        self.tree.open(None, shown);

        match tag {
            Tag::BlockQuote(Some(kind)) => {
                self.tree.add(parent("strong", vec![plain(alert_title(kind))]));
            }
            Tag::FootnoteDefinition(label) => {
                self.tree.add(footnote(&label));
                self.tree.add(parent("strong", vec![plain(&label)]));
            }
            Tag::CodeBlock(CodeBlockKind::Fenced(language)) => match &*language {
                "math" => self.tree.losses.add(Loss::Source, "formulas"),
                "mermaid" => self.tree.losses.add(Loss::Source, "Mermaid diagrams"),
                _ => {}
            },
            Tag::Table(columns) => self.columns = columns,
            Tag::TableHead | Tag::TableRow => self.column = 0,
            Tag::TableCell => self.column += 1,
            _ => {}
        }
    }

    fn shown(&mut self, tag: &Tag<'_>) -> Shown {
        Shown::from(match tag {
            Tag::Paragraph => element("p"),
            Tag::Heading { level, .. } => element(&level.to_string()),
            Tag::BlockQuote(_) | Tag::FootnoteDefinition(_) => element("blockquote"),
            Tag::CodeBlock(_) => element("pre"),
            Tag::List(Some(first)) => {
                ReadmeElement { text: Some(first.to_string()), ..element("ol") }
            }
            Tag::List(None) => element("ul"),
            Tag::Item => element("li"),
            Tag::Table(_) => element("table"),
            Tag::TableHead => element("thead"),
            Tag::TableRow => element("tr"),
            Tag::TableCell => {
                let align = match self.columns.get(self.column) {
                    Some(Alignment::Center) => Some("center".into()),
                    Some(Alignment::Right) => Some("right".into()),
                    _ => None,
                };
                ReadmeElement { align, ..element("td") }
            }
            Tag::Emphasis => element("em"),
            Tag::Strong => element("strong"),
            Tag::Strikethrough => element("del"),
            Tag::Link { link_type: LinkType::Email, dest_url, .. } => {
                return self.tree.link(&format!("mailto:{dest_url}"));
            }
            Tag::Link { dest_url, .. } => return self.tree.link(dest_url),
            Tag::Image { dest_url, .. } => return self.tree.picture(dest_url),
            _ => return Shown::OnlyContent,
        })
    }
}

fn footnote(label: &str) -> ReadmeElement {
    links::anchor(&format!("fn-{label}"))
}

const fn alert_title(kind: BlockQuoteKind) -> &'static str {
    match kind {
        BlockQuoteKind::Note => "Note",
        BlockQuoteKind::Tip => "Tip",
        BlockQuoteKind::Important => "Important",
        BlockQuoteKind::Warning => "Warning",
        BlockQuoteKind::Caution => "Caution",
    }
}
