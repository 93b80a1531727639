//! Builds one tree from Markdown's events and HTML's tags.
//!
//! Markdown's elements always nest. HTML's may lack their end, or begin in one block of the Markdown
//! and end in a later one, as in `<details>`, a few paragraphs, `</details>`.

use std::path::Path;

use ganglion_api::ReadmeElement;

use super::losses::{Loss, Losses};
use super::pictures::Pictures;
use super::{Parsed, element, layout, links, plain, text_of};

/// Limits on what a short text can expand to, through tables and repeated references.
const STEPS_MAX: usize = 32_768;
const LINK_BYTES: usize = 128 << 10;
/// Maximum number of open elements. It bounds the search for an end tag's start, and each recursion
/// over the tree.
const OPEN_MAX: usize = 48;

/// What becomes of an element and its content.
pub(super) enum Shown {
    As(Box<ReadmeElement>),
    OnlyContent,
    Nothing,
}

impl From<ReadmeElement> for Shown {
    fn from(element: ReadmeElement) -> Self {
        Self::As(Box::new(element))
    }
}

/// An element whose content is still being read.
struct Open {
    /// The HTML tag that opened it, or `None` for Markdown.
    name: Option<String>,
    shown: Shown,
    children: Vec<ReadmeElement>,
    /// Whether its end tag came within a Markdown element, with which it then ends.
    is_ending: bool,
}

pub(super) struct Tree<'a> {
    document: Vec<ReadmeElement>,
    open: Vec<Open>,
    /// The number of open Markdown elements for which `open` had no room.
    too_deep: usize,
    steps: usize,
    link_bytes: usize,
    pictures: Pictures<'a>,
    pub(super) losses: Losses,
}

impl<'a> Tree<'a> {
    pub(super) fn new(dir: &'a Path) -> Self {
        Self {
            document: Vec::new(),
            open: Vec::new(),
            too_deep: 0,
            steps: 0,
            link_bytes: LINK_BYTES,
            pictures: Pictures::new(dir),
            losses: Losses::default(),
        }
    }

    /// Counts one event or tag, and returns whether it is within the limit.
    pub(super) const fn take_step(&mut self) -> bool {
        self.steps += 1;
        self.steps <= STEPS_MAX
    }

    /// Returns whether the open elements hide all that follows.
    pub(super) fn is_hidden(&self) -> bool {
        self.open.iter().any(|open| matches!(open.shown, Shown::Nothing))
    }

    pub(super) fn is_within(&self, name: &str) -> bool {
        self.open.iter().any(|open| open.name.as_deref() == Some(name))
    }

    fn children(&mut self) -> &mut Vec<ReadmeElement> {
        self.open.last_mut().map_or(&mut self.document, |open| &mut open.children)
    }

    pub(super) fn add(&mut self, element: ReadmeElement) {
        self.children().push(element);
    }

    /// Opens an element, of HTML if it has a `name`.
    pub(super) fn open(&mut self, name: Option<&str>, shown: Shown) {
        if self.open.len() == OPEN_MAX {
            self.too_deep += usize::from(name.is_none());
            self.losses.add(Loss::TooComplex, "nesting");
            return;
        }
        let name = name.map(String::from);
        self.open.push(Open { name, shown, children: Vec::new(), is_ending: false });
    }

    /// Ends the innermost Markdown element, and any HTML that was left open within it.
    pub(super) fn end_markdown(&mut self) {
        if self.too_deep > 0 {
            self.too_deep -= 1;
        } else if let Some(at) = self.open.iter().rposition(|open| open.name.is_none()) {
            self.close_from(at);
        }
    }

    /// Ends the innermost HTML element among `names`, unless one of `fences` is open within it.
    pub(super) fn end_html(&mut self, names: &[&str], fences: &[&str]) {
        let is_among =
            |open: &Open, all: &[&str]| open.name.as_deref().is_some_and(|it| all.contains(&it));
        let found = self
            .open
            .iter()
            .rposition(|open| !open.is_ending && (is_among(open, names) || is_among(open, fences)));
        let Some(at) = found.filter(|at| is_among(&self.open[*at], names)) else { return };

        if self.open[at..].iter().any(|open| open.name.is_none()) {
            self.open[at].is_ending = true;
        } else {
            self.close_from(at);
        }
    }

    fn close_from(&mut self, mut at: usize) {
        // An element whose end tag has been read ends as soon as no Markdown is open within it.
        let html =
            self.open[..at].iter().rposition(|open| open.name.is_none()).map_or(0, |at| at + 1);
        at = (html..at).find(|at| self.open[*at].is_ending).unwrap_or(at);

        while self.open.len() > at
            && let Some(Open { shown, children, .. }) = self.open.pop()
        {
            let closed = match shown {
                Shown::As(picture) if picture.tag == "img" => {
                    vec![ReadmeElement { text: Some(text_of(&children)), ..*picture }]
                }
                Shown::As(element) => layout::arrange(ReadmeElement { children, ..*element }),
                Shown::OnlyContent => children,
                Shown::Nothing => Vec::new(),
            };
            self.children().extend(closed);
        }
    }

    pub(super) fn link(&mut self, address: &str) -> Shown {
        let Some(left) = self.link_bytes.checked_sub(address.len()) else {
            self.losses.add(Loss::TooComplex, "links");
            return Shown::OnlyContent;
        };
        self.link_bytes = left;
        links::link(address).map(Shown::from).unwrap_or_else(|loss| {
            self.losses.add(loss, address);
            Shown::OnlyContent
        })
    }

    /// A picture's content is its description, which stands in for a picture that is not shown.
    pub(super) fn picture(&mut self, address: &str) -> Shown {
        match self.pictures.inline(address) {
            Ok(url) => ReadmeElement { url: Some(url), ..element("img") }.into(),
            Err(loss) => {
                self.losses.add(loss, address);
                if loss == Loss::AlternativePicture { Shown::Nothing } else { Shown::OnlyContent }
            }
        }
    }

    pub(super) fn finish(mut self) -> Parsed {
        self.close_from(0);
        if self.steps > STEPS_MAX {
            self.losses.add(Loss::TooComplex, "elements");
            self.add(plain("…"));
        }
        (layout::blocks(self.document), self.losses)
    }
}
