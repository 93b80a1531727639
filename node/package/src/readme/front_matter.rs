//! Shows the YAML at the start of a README, such as a model card's, as a folded table.

use ganglion_api::ReadmeElement;

use super::tree::Tree;
use super::{parent, plain, variant};

/// Adds the front matter of `source` to `tree`, and returns the Markdown after it.
///
/// The YAML is only split at its outermost keys. A real parser would expand aliases, with which a
/// few lines can fill the memory.
pub(super) fn split_off<'a>(source: &'a str, tree: &mut Tree<'_>) -> &'a str {
    let Some((fields, body)) = fields_of(source) else { return source };
    let row = |(key, value): (&str, Vec<&str>)| {
        let key = ReadmeElement { children: vec![plain(key)], ..variant("td", "th") };
        parent("tr", vec![key, parent("td", vec![plain(&value.join(", "))])])
    };

    let summary = ReadmeElement { children: vec![plain("Metadata")], ..variant("p", "summary") };
    let rows = fields.into_iter().take_while(|_| tree.take_step()).map(row);
    let children = vec![summary, parent("table", rows.collect())];
    tree.add(ReadmeElement { children, ..variant("blockquote", "details") });
    body
}

/// A key, with the lines of its value.
type Field<'a> = (&'a str, Vec<&'a str>);

/// Returns `None` unless `source` starts with YAML, since `---` is also a rule in Markdown.
fn fields_of(source: &str) -> Option<(Vec<Field<'_>>, &str)> {
    let (_, mut rest) = source.split_once('\n').filter(|(first, _)| first.trim_end() == "---")?;
    let mut fields: Vec<Field<'_>> = Vec::new();
    while !rest.is_empty() {
        let (line, following) = rest.split_once('\n').unwrap_or((rest, ""));
        rest = following;
        if matches!(line.trim_end(), "---" | "...") {
            return (!fields.is_empty()).then_some((fields, rest));
        }

        let mut value = line.trim();
        if value.is_empty() || value.starts_with('#') {
            continue;
        }
        if !line.starts_with([' ', '-']) {
            let (key, first) = line.split_once(':')?;
            fields.push((key, Vec::new()));
            value = first.trim();
        }
        let value = value.trim_start_matches("- ");
        if !matches!(value, "" | "|" | "|-" | ">" | ">-") {
            fields.last_mut()?.1.push(value);
        }
    }
    None
}
