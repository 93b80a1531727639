//! Decides which links the page keeps: those to https addresses, and those to its own headings.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_api::ReadmeElement;
use ganglion_base::text;
use percent_encoding::percent_decode_str;
use url::Url;

use super::layout::is_heading;
use super::losses::{Loss, Losses};
use super::{element, text_of};

/// The anchor at the start of every README.
const TOP: &str = "top";

/// Returns whether `address` has a scheme or a host, and so names no file of the package.
pub(super) fn is_absolute(address: &str) -> bool {
    address.starts_with("//")
        || address.split(['/', '?', '#']).next().is_some_and(|it| it.contains(':'))
}

/// Returns a link to `address`, without its content.
pub(super) fn link(address: &str) -> Result<ReadmeElement, Loss> {
    if let Some(name) = address.strip_prefix('#') {
        let target = anchor_name(&percent_decode_str(name).decode_utf8_lossy());
        return Ok(ReadmeElement { target: Some(target), ..element("a") });
    }
    if !is_absolute(address) {
        return Err(Loss::FileLink);
    }

    let rest = address.strip_prefix("https://").or_else(|| address.strip_prefix("//"));
    let address = format!("https://{}", text::line(rest.ok_or(Loss::OtherLink)?));
    // The explorer refuses `https://good.org@evil.org`, which only looks like a link to good.org.
    if !Url::parse(&address).is_ok_and(|url| url.username().is_empty() && url.password().is_none())
    {
        return Err(Loss::OtherLink);
    }
    Ok(ReadmeElement { url: Some(address), ..element("a") })
}

/// Returns an empty element to which links can lead.
pub(super) fn anchor(name: &str) -> ReadmeElement {
    ReadmeElement { id: Some(anchor_name(name)), ..element("a") }
}

/// GitHub ignores the case of an anchor, and the prefix that it adds to each.
fn anchor_name(name: &str) -> String {
    text::line(name.trim_start_matches("user-content-")).to_lowercase()
}

/// Names each heading as GitHub does, and replaces a link that leads nowhere with its content.
pub(super) fn resolve_anchors(document: &mut Vec<ReadmeElement>, losses: &mut Losses) {
    let mut ids = BTreeSet::from([TOP.to_owned()]);
    name_headings(document, &mut BTreeMap::new(), &mut ids);
    drop_dead_links(document, &ids, losses);
}

fn name_headings(
    elements: &mut [ReadmeElement],
    repeats: &mut BTreeMap<String, usize>,
    ids: &mut BTreeSet<String>,
) {
    for element in elements {
        if is_heading(element) {
            // "Set-up & run" becomes `set-up--run`, and `set-up--run-1` the second time.
            let mut name = text_of(&element.children).to_lowercase().replace(' ', "-");
            name.retain(|c| c.is_alphanumeric() || matches!(c, '-' | '_' | '\u{fe0f}'));
            let count = repeats.entry(name.clone()).or_default();
            element.id = Some(if *count == 0 { name } else { format!("{name}-{count}") });
            *count += 1;
        }
        ids.extend(element.id.clone());
        name_headings(&mut element.children, repeats, ids);
    }
}

fn drop_dead_links(elements: &mut Vec<ReadmeElement>, ids: &BTreeSet<String>, losses: &mut Losses) {
    for mut element in std::mem::take(elements) {
        drop_dead_links(&mut element.children, ids, losses);
        match element.target.as_deref() {
            Some(target) if ids.contains(target) => elements.push(element),
            Some("" | "readme") => {
                elements.push(ReadmeElement { target: Some(TOP.into()), ..element })
            }
            Some(target) => {
                losses.add(Loss::MissingAnchor, &format!("#{target}"));
                elements.extend(element.children);
            }
            None => elements.push(element),
        }
    }
}
