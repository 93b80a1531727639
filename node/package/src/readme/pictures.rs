//! Turns the pictures that a README names into `data:` addresses, within limits for all of them.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ganglion_base::{Media, files};
use html5gum::{Token, Tokenizer};
use percent_encoding::percent_decode_str;

use super::html::attribute;
use super::links::is_absolute;
use super::losses::Loss;

/// Limits on all pictures together. A picture counts each time that it is shown, since it is sent
/// each time.
pub(super) const BYTES_MAX: u64 = 8 << 20;
pub(super) const PIXELS_MAX: usize = 64_000_000;
/// The explorer shows no larger picture.
pub(super) const PIXELS_EACH_MAX: usize = 4_096 * 4_096;
/// An SVG file's first element must begin and end within this many bytes.
const SVG_HEAD_BYTES: usize = 16 << 10;
const SVG: &str = "image/svg+xml";

/// The package's files, and what is left of the limits.
pub(super) struct Pictures<'a> {
    dir: &'a Path,
    bytes: u64,
    pixels: usize,
    /// A refused file costs nothing of the limits, so it must not be read again and again.
    refused: BTreeMap<PathBuf, Loss>,
}

impl<'a> Pictures<'a> {
    pub(super) const fn new(dir: &'a Path) -> Self {
        Self { dir, bytes: BYTES_MAX, pixels: PIXELS_MAX, refused: BTreeMap::new() }
    }

    /// Returns the picture at `address` as a `data:` address.
    pub(super) fn inline(&mut self, address: &str) -> Result<String, Loss> {
        if address.ends_with("#gh-dark-mode-only") {
            return Err(Loss::AlternativePicture);
        }
        if let Some(data) = address.strip_prefix("data:") {
            let bytes = data.split_once(";base64,").and_then(|(_, it)| STANDARD.decode(it).ok());
            return self.admit(bytes.ok_or(Loss::UnknownPicture)?);
        }
        if is_absolute(address) {
            return Err(Loss::RemotePicture);
        }

        let path = self.dir.join(path_in_package(address).ok_or(Loss::MissingPicture)?);
        if let Some(loss) = self.refused.get(&path) {
            return Err(*loss);
        }
        let file = path.metadata().ok().filter(std::fs::Metadata::is_file);
        if file.ok_or(Loss::MissingPicture)?.len() > self.bytes {
            return Err(Loss::LargePicture);
        }

        let bytes = files::read_bytes(&path, self.bytes).map_err(|_| Loss::MissingPicture)?;
        self.admit(bytes).inspect_err(|loss| {
            self.refused.insert(path, *loss);
        })
    }

    fn admit(&mut self, file: Vec<u8>) -> Result<String, Loss> {
        let (mime, pixels, bytes) = match Media::of(&file) {
            Some(media) if media.mime.starts_with("image/") => {
                let size = imagesize::blob_size(&file).ok();
                let pixels = size.map(|size| size.width.saturating_mul(size.height));
                (media.mime, pixels.filter(|count| *count > 0).ok_or(Loss::UnknownPicture)?, file)
            }
            // A browser draws an SVG at the size that it has on the page.
            _ => (SVG, 0, framed_svg(&file).ok_or(Loss::UnknownPicture)?.into_bytes()),
        };
        if bytes.len() as u64 > self.bytes || pixels > self.pixels.min(PIXELS_EACH_MAX) {
            return Err(Loss::LargePicture);
        }

        self.bytes -= bytes.len() as u64;
        self.pixels -= pixels;
        Ok(data_address(mime, &bytes))
    }
}

fn data_address(mime: &str, bytes: &[u8]) -> String {
    format!("data:{mime};base64,{}", STANDARD.encode(bytes))
}

/// Reads an address as GitHub does: `/docs/a%20b.png?raw=true` is the file `docs/a b.png`. Returns
/// `None` if it leads out of the package.
fn path_in_package(address: &str) -> Option<PathBuf> {
    let encoded = address.split(['?', '#']).next()?;
    let decoded = percent_decode_str(encoded).decode_utf8().ok()?;

    let mut path = PathBuf::new();
    for part in Path::new(&*decoded).components() {
        match part {
            Component::Normal(name) => path.push(name),
            Component::ParentDir if !path.pop() => return None,
            _ => {}
        }
    }
    Some(path)
}

/// Returns an SVG file of our own that shows `file` as a picture, or `None` if that is no SVG.
///
/// Browsers run no script and load no address in an SVG that they show as a picture, but they do
/// both if it is opened as a page, as with "Open image in new tab". Within this frame it is a
/// picture even then, so nothing depends on finding all that could be harmful in it.
fn framed_svg(file: &[u8]) -> Option<String> {
    let head = &file[..file.len().min(SVG_HEAD_BYTES)];
    let root = Tokenizer::new(head).flatten().find_map(|token| match token {
        Token::StartTag(tag) => Some(tag),
        _ => None,
    })?;
    // Without its namespace, a browser shows the file as a broken picture.
    if root.name != b"svg" || attribute(&root, "xmlns").is_none() {
        return None;
    }

    // The frame takes the picture's size, from values that cannot hold markup.
    let is_plain = |c: char| c.is_ascii_alphanumeric() || " .,%+-".contains(c);
    let value = |name| attribute(&root, name).filter(|value| value.chars().all(is_plain));
    let mut size = String::new();
    for name in ["width", "height"] {
        size.extend(value(name).map(|value| format!(r#" {name}="{value}""#)));
    }
    let view = value("viewbox").unwrap_or_default();
    if let [_, _, width, height] = view.replace(',', " ").split_whitespace().collect::<Vec<_>>()[..]
    {
        // The box gives the shape only if the two sides do not.
        let side = |name| value(name).filter(|value| !value.ends_with('%'));
        if side("width").and(side("height")).is_none() {
            size += &format!(r#" viewBox="0 0 {width} {height}""#);
        }
    }

    let address = data_address(SVG, file);
    let image = format!(r#"<image width="100%" height="100%" href="{address}"/>"#);
    Some(format!(r#"<svg xmlns="http://www.w3.org/2000/svg"{size}>{image}</svg>"#))
}
