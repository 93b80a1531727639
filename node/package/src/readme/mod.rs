//! Reads a package's README, and parses it into the elements that a page may show.
//!
//! Every node does this without its operator's consent, and the author is not trusted. So the work
//! is bounded, no HTML is passed on, and no element makes a browser contact a host.
//!
//! `markdown` and `html` feed one `tree`, which asks `pictures` and `links` about each address.
//! Whatever the page will not show is recorded in `losses`, from which the author gets `warnings`.

mod front_matter;
mod html;
mod layout;
mod links;
mod losses;
mod markdown;
mod pictures;
mod prose;
#[cfg(test)]
mod tests;
mod tree;
pub mod warnings;

use std::fs;
use std::io::Read as _;
use std::panic::{UnwindSafe, catch_unwind};
use std::path::Path;

use ganglion_api::{PackageReadme, ReadmeElement};
use ganglion_base::text;

use self::losses::{Loss, Losses};
use self::tree::Tree;
use crate::install::FILES;

const NAMES: [&str; 6] =
    ["README.md", "readme.md", "Readme.md", "README.rst", "README.txt", "README"];
const TEXT_BYTES: u64 = 64 << 10;

/// What the page shows, and what it does not.
type Parsed = (Vec<ReadmeElement>, Losses);

/// Reads the README of the package that was just unpacked below `dir`. Later, the package's own code
/// could have replaced a file with a link.
#[must_use]
pub fn readme(dir: &Path) -> PackageReadme {
    read(&dir.join(FILES), parse).map_or_default(|(readme, _)| readme)
}

/// Returns `None` if `dir` has no README. A panic of `parser` only leaves the document empty.
fn read(
    dir: &Path,
    parser: impl FnOnce(&str, &Path) -> Parsed + UnwindSafe,
) -> Option<(PackageReadme, Losses)> {
    let (name, file) =
        NAMES.into_iter().find_map(|name| Some((name, fs::File::open(dir.join(name)).ok()?)))?;
    let truncated = file.metadata().ok()?.len() > TEXT_BYTES;
    let mut bytes = Vec::new();
    text::decoding(file.take(TEXT_BYTES)).read_to_end(&mut bytes).ok()?;

    let raw = String::from_utf8_lossy(&bytes).replace("\r\n", "\n").replace('\t', "    ");
    let text = text::lines(&raw).into_owned();
    let (document, mut losses) = catch_unwind(|| parser(&text, dir)).unwrap_or_else(|_| {
        tracing::warn!(target: "ganglion_project::readme", "cannot parse a package's README, so the front page does not show it");
        let mut losses = Losses::default();
        losses.add(Loss::Unparsed, name);
        (Vec::new(), losses)
    });

    if truncated {
        losses.add(Loss::TooLong, name);
    }
    if name.ends_with(".rst") {
        losses.add(Loss::NotMarkdown, name);
    }
    Some((PackageReadme { text: Some(text), truncated, document }, losses))
}

fn parse(source: &str, dir: &Path) -> Parsed {
    let mut tree = Tree::new(dir);
    let body = front_matter::split_off(source, &mut tree);
    markdown::add(body, &mut tree);

    let (mut document, mut losses) = tree.finish();
    links::resolve_anchors(&mut document, &mut losses);
    let document = prose::decorate(document);
    (layout::limit_depth(document, 1, &mut losses), losses)
}

fn element(tag: &str) -> ReadmeElement {
    ReadmeElement { tag: tag.into(), ..ReadmeElement::default() }
}

fn parent(tag: &str, children: Vec<ReadmeElement>) -> ReadmeElement {
    ReadmeElement { children, ..element(tag) }
}

/// Creates the HTML element `name`. The API promises a fixed set of tags, so it is a variant of the
/// similar `tag`.
fn variant(tag: &str, name: &str) -> ReadmeElement {
    ReadmeElement { variant: Some(name.into()), ..element(tag) }
}

fn plain(content: &str) -> ReadmeElement {
    // An entity such as `&#x202e;` can bring back what was escaped in the source.
    ReadmeElement { text: Some(text::lines(content).into_owned()), ..element("text") }
}

/// Returns the text that a reader sees in `elements`.
fn text_of(elements: &[ReadmeElement]) -> String {
    let one = |it: &ReadmeElement| match it.tag.as_str() {
        "text" => it.text.clone().unwrap_or_default(),
        _ => text_of(&it.children),
    };
    elements.iter().map(one).collect()
}
