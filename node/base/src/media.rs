//! Finds pictures and sounds in tasks and answers, which carry files as base64 text.

use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::files::{self, Access, FileError};
use crate::json;
use crate::units::show_bytes;

/// Maximum number of files that are saved from one value.
const FILES_MAX: usize = 64;
/// The first bytes of a file, which decide its type.
const HEAD_BYTES: usize = 48;
/// A shorter file holds nothing beside its signature.
const FILE_BYTES_MIN: usize = 12;

/// A file type that is safe to show. Those that can hold scripts, such as SVG, are not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Media {
    /// The usual name.
    pub name: &'static str,
    /// The extension of its files.
    pub extension: &'static str,
    /// The MIME type.
    pub mime: &'static str,
}

impl Media {
    /// The names of all types, for messages.
    pub const NAMES: &str = "PNG, JPEG, GIF, WebP, WAV, FLAC, Ogg, MP3, M4A, MP4 or WebM";

    /// Recognises a file by its first bytes.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Option<Self> {
        let has = |at: usize, tag: &[u8]| bytes.get(at..at + tag.len()) == Some(tag);
        let has_brand = |brands: &[&str]| {
            has(4, b"ftyp") && brands.iter().any(|brand| has(8, brand.as_bytes()))
        };
        let (name, extension, mime) = match bytes {
            [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', ..] => ("PNG", "png", "image/png"),
            [0xff, 0xd8, 0xff, ..] => ("JPEG", "jpg", "image/jpeg"),
            [b'f', b'L', b'a', b'C', ..] => ("FLAC", "flac", "audio/flac"),
            [b'O', b'g', b'g', b'S', ..] => ("Ogg", "ogg", "audio/ogg"),
            [b'G', b'I', b'F', b'8', b'7' | b'9', b'a', ..] => ("GIF", "gif", "image/gif"),
            // An ID3 tag of a known version, or else the header of a frame of MPEG layer 3.
            [b'I', b'D', b'3', 2..=4, ..]
            | [0xff, 0xe2 | 0xe3 | 0xf2 | 0xf3 | 0xfa | 0xfb, 0x10..=0xef, ..] => {
                ("MP3", "mp3", "audio/mpeg")
            }
            // Other Matroska files begin in the same way, but name another document type.
            [0x1a, 0x45, 0xdf, 0xa3, ..] if (4..=HEAD_BYTES - 4).any(|at| has(at, b"webm")) => {
                ("WebM", "webm", "audio/webm")
            }
            _ if has(0, b"RIFF") && has(8, b"WEBP") => ("WebP", "webp", "image/webp"),
            _ if (has(0, b"RIFF") || has(0, b"RF64")) && has(8, b"WAVE") => {
                ("WAV", "wav", "audio/wav")
            }
            _ if has_brand(&["M4A"]) => ("M4A", "m4a", "audio/mp4"),
            // Browsers, Android phones and streaming sites store sound under the general brands,
            // which videos have too.
            _ if has_brand(&["iso", "mp4", "3gp", "dash"]) => ("MP4", "mp4", "audio/mp4"),
            _ => return None,
        };
        Some(Self { name, extension, mime })
    }

    /// Decodes a file from base64, which may have line breaks and may be in a `data:` address. The
    /// type that an address declares is ignored, because anyone can write it.
    fn decode(text: &str) -> Option<(Self, Vec<u8>)> {
        let base64 = split_address(text).map_or(text, |(_, base64)| base64);
        let symbols = || base64.bytes().filter(|byte| !matches!(byte, b'\r' | b'\n'));

        // Most texts are not files, so the rest is decoded only after a known beginning.
        let head: Vec<u8> = symbols().take(HEAD_BYTES / 3 * 4).collect();
        let head = STANDARD.decode(head).ok().filter(|head| head.len() >= FILE_BYTES_MIN)?;
        let media = Self::of(&head)?;
        Some((media, STANDARD.decode(symbols().collect::<Vec<u8>>()).ok()?))
    }
}

/// Splits `data:TYPE;base64,DATA` into its type and its data.
fn split_address(text: &str) -> Option<(&str, &str)> {
    text.strip_prefix("data:")?.split_once(";base64,")
}

/// Where files are saved: in `dir`, as `STEM-1.png` and so on. No part of a name comes from a task
/// or an answer.
#[derive(Clone, Copy, Debug)]
pub struct MediaFiles<'a> {
    /// An existing directory.
    pub dir: &'a Path,
    /// The beginning of each name.
    pub stem: &'a str,
}

/// Replaces each picture and sound in valid JSON with a text such as `<WAV, 96 KiB>`. With `save`,
/// also writes the first 64 to files, which replace earlier ones, and returns their paths.
///
/// # Errors
/// If a file cannot be written.
pub fn describe_media(
    value: &str,
    save: Option<MediaFiles<'_>>,
) -> Result<(String, Vec<PathBuf>), FileError> {
    let mut found = Vec::new();
    let described = json::replace_strings(value, |text| {
        let (media, bytes) = found.push_mut(Media::decode(text)?);
        Some(format!("<{}, {}>", media.name, show_bytes(bytes.len() as u64)))
    });

    let Some(MediaFiles { dir, stem }) = save else { return Ok((described, Vec::new())) };
    let saved = (1..).zip(found).take(FILES_MAX).map(|(number, (media, bytes))| {
        let path = dir.join(format!("{stem}-{number}.{}", media.extension));
        files::write_atomic(&path, &bytes, Access::Shared, true).map(|()| path)
    });
    Ok((described, saved.collect::<Result<_, _>>()?))
}

/// Sets a field of compact JSON to a file's content. Dots in `field` lead into objects, which are
/// created if needed, and into arrays. Returns `None` if something else is in the way.
///
/// The content is written as base64. If the field holds a `data:` address, the task expects that
/// form, so the field gets an address again.
#[must_use]
pub fn attach(value: &str, field: &str, bytes: &[u8]) -> Option<String> {
    json::set(value, &Vec::from_iter(field.split('.')), |old| {
        let old: String = serde_json::from_str(old).unwrap_or_default();
        let address = split_address(&old).map_or_default(|(declared, _)| {
            format!("data:{};base64,", Media::of(bytes).map_or(declared, |media| media.mime))
        });
        serde_json::Value::from(address + &STANDARD.encode(bytes)).to_string()
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const PNG: &[u8] = b"\x89PNG\r\n\x1a\n and the rest";
    const WAV: &[u8] = b"RIFF\0\0\0\0WAVEfmt ";

    #[test]
    fn attached_files_are_saved_intact_under_names_that_no_answer_chooses() {
        let value = json!({"../../etc": [0, STANDARD.encode(PNG)], "text": "RIFF is a format"});
        let value = attach(&value.to_string(), "clip.audio", WAV).unwrap();
        assert_eq!(attach(&value, "text.inner", WAV), None);

        let dir = tempfile::tempdir().unwrap();
        let save = MediaFiles { dir: dir.path(), stem: "5" };
        let (described, paths) = describe_media(&value, Some(save)).unwrap();

        let mut saved: Vec<_> = paths.iter().map(|path| std::fs::read(path).unwrap()).collect();
        saved.sort();
        assert_eq!(saved, [WAV, PNG]);
        assert!(paths.iter().all(|path| path.parent() == Some(dir.path())), "{paths:?}");
        assert_eq!(
            described,
            r#"{"../../etc":[0,"<PNG, 21 B>"],"text":"RIFF is a format","clip":{"audio":"<WAV, 16 B>"}}"#
        );
    }

    #[test]
    fn each_type_is_saved_from_plain_or_wrapped_base64_and_from_an_address() {
        let beginnings: [(&[u8], &str); 11] = [
            (b"GIF87a", "gif"),
            (b"GIF89a", "gif"),
            (b"ID3\x04\0", "mp3"),
            (b"\xff\xfb\x90\x64", "mp3"),
            (b"\xff\xf3\x48\xc4", "mp3"),
            (b"\0\0\0\x1cftypM4A ", "m4a"),
            (b"\0\0\0\x1cftypiso5", "mp4"),
            (b"\0\0\0\x18ftyp3gp4", "mp4"),
            (b"\0\0\0\x18ftypdash", "mp4"),
            (b"\x1a\x45\xdf\xa3\x9f\x42\x86\x81\x01\x42\x82\x84webm", "webm"),
            (b"RF64\xff\xff\xff\xffWAVE", "wav"),
        ];
        for (beginning, extension) in beginnings {
            let file = [beginning, &[7; 100]].concat();
            let plain = STANDARD.encode(&file);
            let wrapped = format!("{}\r\n{}\n", &plain[..10], &plain[10..]);
            let address = format!("data:text/html;codecs=opus;base64,{plain}");

            let dir = tempfile::tempdir().unwrap();
            let save = MediaFiles { dir: dir.path(), stem: "5" };
            let value = json!([plain, wrapped, address]).to_string();
            let (_, paths) = describe_media(&value, Some(save)).unwrap();

            assert_eq!(paths.len(), 3, "{extension}");
            for path in paths {
                assert_eq!(path.extension().unwrap(), extension);
                assert_eq!(std::fs::read(path).unwrap(), file);
            }
            assert!(Media::NAMES.contains(Media::of(&file).unwrap().name));
        }
    }

    #[test]
    fn files_that_only_begin_like_a_known_type_are_not_recognised() {
        let others: [&[u8]; 5] = [
            b"ID3 is a tag",
            b"\xff\xfea\0 text in UTF-16",
            b"\xff\xf1\x50\x80 AAC",
            b"\0\0\0\x18ftypheic",
            b"\x1a\x45\xdf\xa3\xa3\x42\x82\x88matroska",
        ];
        for other in others {
            assert_eq!(Media::of(other), None, "{other:?}");
        }
    }

    #[test]
    fn a_field_with_an_address_gets_an_address() {
        let value = r#"["data:image/gif;base64,AAAA","data:text/csv;base64,","data: 5"]"#;
        let value = attach(value, "0", PNG).unwrap();
        let value = attach(&value, "1", b"a,b").unwrap();
        let value = attach(&value, "2", b"a,b").unwrap();

        let picture = format!("data:image/png;base64,{}", STANDARD.encode(PNG));
        assert_eq!(value, json!([picture, "data:text/csv;base64,YSxi", "YSxi"]).to_string());
    }

    #[test]
    fn other_files_stay_text_and_the_number_of_files_is_bounded() {
        let svg = STANDARD.encode("<svg onload='alert(1)'></svg>");
        let disguised = format!("data:image/png;base64,{svg}");
        let cut_off = format!("{}é", STANDARD.encode(PNG));
        let as_key = json!({STANDARD.encode(PNG): 1});
        let others = json!([svg, disguised, cut_off, "aaaaaaaaaaaaaaaé", as_key]).to_string();
        assert_eq!(describe_media(&others, None).unwrap().0, others);

        let dir = tempfile::tempdir().unwrap();
        let many = json!(vec![STANDARD.encode(PNG); 70]).to_string();
        describe_media(&many, Some(MediaFiles { dir: dir.path(), stem: "a" })).unwrap();
        assert_eq!(dir.path().read_dir().unwrap().count(), FILES_MAX);
    }
}
