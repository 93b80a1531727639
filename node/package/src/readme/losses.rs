//! Records what a README has and the front page lacks, and words it for the author.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_base::units::show_bytes;

use super::pictures::{BYTES_MAX, PIXELS_EACH_MAX, PIXELS_MAX};
use super::{TEXT_BYTES, layout};

/// A longer name is cut, since an address may hold a whole file.
const NAME_CHARS_MAX: usize = 160;

/// Why something is not on the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Loss {
    Unparsed,
    NotMarkdown,
    TooLong,
    TooComplex,
    Unfinished,
    MissingPicture,
    LargePicture,
    UnknownPicture,
    RemotePicture,
    AlternativePicture,
    FileLink,
    OtherLink,
    MissingAnchor,
    Embedded,
    UnknownTag,
    Source,
}

impl Loss {
    /// Returns what the page does, and what the author can do about it.
    fn explain(self) -> (String, String) {
        let (what, cure) = match self {
            Self::Unparsed => {
                ("omits this file, on which the parser failed", "Please report this as a bug.")
            }
            Self::NotMarkdown => ("reads this file as Markdown", "Add a README.md."),
            Self::TooLong => {
                let what = format!("shows only the first {} of", show_bytes(TEXT_BYTES));
                return (what, "Move the rest to another file.".into());
            }
            Self::TooComplex => {
                let what = "omits the formatting or text that exceeds its limits on".into();
                let depth = layout::DEPTH_MAX;
                return (what, format!("Use fewer elements, at most {depth} levels deep."));
            }
            Self::Unfinished => {
                ("omits the text after the start of", "End it, or write `&lt;` for `<`.")
            }
            Self::MissingPicture => (
                "omits pictures that are not in the package",
                "Name them under `include` in ganglion.toml. Names that begin with a dot are \
                 never packed.",
            ),
            Self::LargePicture => {
                let cure = format!(
                    "Make them smaller: all pictures together may have {} and {} million pixels, \
                     and one may have {} million.",
                    show_bytes(BYTES_MAX),
                    PIXELS_MAX / 1_000_000,
                    PIXELS_EACH_MAX / 1_000_000
                );
                return ("omits pictures that exceed its limits".into(), cure);
            }
            Self::UnknownPicture => (
                "omits pictures that are damaged or in another format",
                "Use PNG, JPEG, GIF, WebP or SVG.",
            ),
            Self::RemotePicture => (
                "contacts no other host, so it shows only the description of",
                "Pack the pictures that matter, and name them by their paths.",
            ),
            Self::AlternativePicture => (
                "omits the alternatives for other themes and screens",
                "It shows each picture's default on white.",
            ),
            Self::FileLink => (
                "serves no files, so it shows only the text of the links to",
                "Link to an https address instead.",
            ),
            Self::OtherLink => (
                "shows only the text of the links to",
                "A link needs an https address without a user name.",
            ),
            Self::MissingAnchor => (
                "has no such heading or anchor, so it shows only the text of the links to",
                "Correct their names.",
            ),
            Self::Embedded => {
                ("omits these elements with their content", "Use a picture or a link.")
            }
            Self::UnknownTag => {
                ("shows only the content of these tags", "Put a tag in backticks to show it.")
            }
            Self::Source => ("shows only the source code of", "Use a picture instead."),
        };
        (what.into(), cure.into())
    }
}

/// The names of what is lost, by reason. Each comes from the README, which bounds their number.
#[derive(Debug, Default)]
pub(super) struct Losses(pub(super) BTreeMap<Loss, BTreeSet<String>>);

impl Losses {
    pub(super) fn add(&mut self, loss: Loss, name: &str) {
        let name = match name.char_indices().nth(NAME_CHARS_MAX) {
            Some((end, _)) => format!("{}…", &name[..end]),
            None if name.is_empty() => "an empty address".into(),
            None => name.into(),
        };
        self.0.entry(loss).or_default().insert(name);
    }

    /// Returns one warning for each reason.
    pub(super) fn warnings(self) -> Vec<String> {
        let warning = |(loss, names): (Loss, BTreeSet<String>)| {
            let (what, cure) = loss.explain();
            format!("README: the front page {what}: {}. {cure}", Vec::from_iter(names).join(", "))
        };
        self.0.into_iter().map(warning).collect()
    }
}
