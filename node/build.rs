//! Embeds the manual, so that `ganglion explain` can print the pages that messages name. People who
//! install a wheel have no `docs` folder.

#![allow(clippy::print_stdout, reason = "build scripts instruct Cargo through stdout")]

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// The pages outside `docs` that messages and other pages send users to.
const OTHER_PAGES: [&str; 4] = ["CHANGELOG.md", "README.md", "SECURITY.md", "sdk/python/README.md"];

/// Adds the Markdown files below `dir`, by their paths from the repository's root.
fn find_pages(dir: &str, pages: &mut Vec<String>) -> io::Result<()> {
    for entry in fs::read_dir(Path::new("..").join(dir))? {
        let entry = entry?;
        let path = format!("{dir}/{}", entry.file_name().to_string_lossy());
        if entry.file_type()?.is_dir() {
            find_pages(&path, pages)?;
        } else if entry.path().extension().is_some_and(|extension| extension == "md") {
            pages.push(path);
        }
    }
    Ok(())
}

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=../docs");

    let mut pages = Vec::from(OTHER_PAGES.map(String::from));
    find_pages("docs", &mut pages)?;
    pages.sort();

    let mut table = String::from("&[\n");
    for page in pages {
        let file = format!("concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/../\", {page:?})");
        let _ = writeln!(table, "    Page {{ path: {page:?}, text: include_str!({file}) }},");
    }
    table.push(']');

    let out = env::var_os("OUT_DIR").ok_or_else(|| io::Error::other("OUT_DIR is not set"))?;
    fs::write(PathBuf::from(out).join("pages.rs"), table)
}
