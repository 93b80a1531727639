//! Gives elements the shape that the page expects, however loosely the author's HTML was written.

use ganglion_api::ReadmeElement;

use super::losses::{Loss, Losses};
use super::{element, parent};

/// Deeper elements are replaced by their content.
pub(super) const DEPTH_MAX: usize = 15;

pub(super) fn is_heading(element: &ReadmeElement) -> bool {
    matches!(element.tag.as_bytes(), [b'h', b'1'..=b'6'])
}

fn is_block(element: &ReadmeElement) -> bool {
    const BLOCKS: [&str; 7] = ["p", "blockquote", "pre", "ul", "ol", "table", "hr"];
    is_heading(element)
        || BLOCKS.contains(&element.tag.as_str())
        || element.children.iter().any(is_block)
}

fn is_space(element: &ReadmeElement) -> bool {
    element.tag == "text" && element.text.as_deref().is_some_and(|it| it.trim_ascii().is_empty())
}

/// Returns what stands for an element that has just ended.
pub(super) fn arrange(mut element: ReadmeElement) -> Vec<ReadmeElement> {
    let children = std::mem::take(&mut element.children);
    element.children = match (element.tag.as_str(), element.variant.as_deref()) {
        // A paragraph also stands for `div` and its like, which may hold other blocks.
        ("p", None) => {
            let mut blocks = blocks(children);
            element.align.iter().for_each(|align| inherit(&mut blocks, align));
            return blocks;
        }
        ("table", _) => return table(children),
        ("blockquote", _) => blocks(children),
        ("tr" | "thead", _) => wrap_others(children, "td", |child| child.tag == "td"),
        ("ul" | "ol", _) => {
            wrap_others(children, "li", |child| child.tag == "li" || is_block(child))
        }
        // A badge without a description leaves nothing to click.
        ("a", _) if children.iter().all(is_space) => return children,
        _ => children,
    };
    vec![element]
}

/// Puts what lies between blocks into paragraphs.
pub(super) fn blocks(children: Vec<ReadmeElement>) -> Vec<ReadmeElement> {
    wrap_others(children, "p", is_block)
}

/// Puts each run of children that do not fit into a new element `tag`. Runs of spaces are dropped,
/// and anchors need no element around them.
fn wrap_others(
    children: Vec<ReadmeElement>,
    tag: &str,
    fits: impl Fn(&ReadmeElement) -> bool,
) -> Vec<ReadmeElement> {
    let mut wrapped = Vec::new();
    let mut children = children.into_iter().peekable();
    while children.peek().is_some() {
        let mut run = Vec::from_iter(std::iter::from_fn(|| children.next_if(|it| !fits(it))));
        if run.iter().all(|it| is_space(it) || it.id.is_some()) {
            run.retain(|it| !is_space(it));
            wrapped.extend(run);
        } else {
            wrapped.push(parent(tag, run));
        }
        wrapped.extend(children.next());
    }
    wrapped
}

/// Aligns the paragraphs and headings that have no alignment of their own.
fn inherit(elements: &mut [ReadmeElement], align: &str) {
    for element in elements {
        if element.tag == "p" || is_heading(element) {
            element.align.get_or_insert_with(|| align.into());
        }
        if is_heading(element) || element.tag == "a" {
            inherit(&mut element.children, align);
        }
    }
}

/// Returns a table of rows, after whatever else was in it, such as its caption.
fn table(children: Vec<ReadmeElement>) -> Vec<ReadmeElement> {
    let children = wrap_cells(children);
    let (mut rows, others): (Vec<_>, Vec<_>) =
        children.into_iter().partition(|child| matches!(child.tag.as_str(), "tr" | "thead"));

    // A cell cannot span from the head of a table into its body.
    let is_head = |cell: &ReadmeElement| cell.variant.is_some() && cell.rows.is_none();
    if let Some(first) = rows.first_mut().filter(|row| row.children.iter().all(is_head)) {
        first.tag = "thead".into();
    }

    let mut arranged = blocks(others);
    arranged.push(ReadmeElement { children: rows, ..element("table") });
    arranged
}

/// Gives a row to each run of cells that lacks one.
fn wrap_cells(mut children: Vec<ReadmeElement>) -> Vec<ReadmeElement> {
    children.retain(|child| !is_space(child));
    wrap_others(children, "tr", |child| child.tag != "td")
}

/// Replaces the elements that would lie too deep with their content. `elements` are at `depth`.
pub(super) fn limit_depth(
    elements: Vec<ReadmeElement>,
    depth: usize,
    losses: &mut Losses,
) -> Vec<ReadmeElement> {
    let mut kept = Vec::new();
    for mut element in elements {
        let children = std::mem::take(&mut element.children);
        // A table is shown only with its rows and cells.
        let levels = if element.tag == "table" { 3 } else { 1 };
        if children.is_empty() {
            kept.push(element);
        } else if depth + levels <= DEPTH_MAX {
            element.children = limit_depth(children, depth + 1, losses);
            kept.push(element);
        } else {
            losses.add(Loss::TooComplex, "nesting");
            kept.extend(limit_depth(children, DEPTH_MAX, losses));
        }
    }
    kept
}
